// Lists directories before the store is open. One that is missing or unreadable has no entries.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "server/store/directory/survey.h"

namespace paddock {

inline std::vector<std::string> names_in_directory(const std::string& directory) {
  auto names = store::posix_env().list(directory);
  return names ? std::move(*names) : std::vector<std::string>();
}

// The entries of the store in a dataDir or dataLogDir.
inline store::Listing list_store(const std::string& directory) {
  auto entries = store::list_directory(store::posix_env(), store::DataDirs{directory}.store().data);
  return entries ? std::move(*entries) : store::Listing();
}

}  // namespace paddock
