// DataDirectory: the files in which an agent keeps its identity and the services that were registered over
// HTTP. Only its owner can read them, because checks may hold credentials. One agent at a time can open it.
//
//   node-id
//   <SHA-256 of the service id>.service   the definition
//   <SHA-256 of the service id>.checks    checks added to the node (empty id) or to a service from a file
//   <SHA-256 of the service id>.state     the maintenance mode and the last heartbeats
//
// A file is replaced atomically. After a fault it has its old or its new content. All functions block, and
// only one thread at a time may write.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::agent {

class DataDirectory {
 public:
  // Creates the directory if it is missing.
  static Result<std::unique_ptr<DataDirectory>> open(const std::string& path);
  DataDirectory(std::string path, int descriptor) : path_(std::move(path)), descriptor_(descriptor) {}
  ~DataDirectory();
  DataDirectory(const DataDirectory&) = delete;
  DataDirectory& operator=(const DataDirectory&) = delete;

  const std::string& node_id() const { return node_id_; }

  Result<std::vector<std::string>> definition_files() const;
  // Empty if there is none.
  std::string state_of(const std::string& id) const;
  std::string checks_of(const std::string& id) const;

  Status save_definition(const std::string& id, std::string_view text) const;
  Status save_checks(const std::string& id, std::string_view text) const;
  // Without `is_durable`, a crash of the machine may lose the file.
  Status save_state(const std::string& id, std::string_view text, bool is_durable) const;
  Status remove(const std::string& id) const;

 private:
  Status replace(const std::string& name, std::string_view text, bool is_durable) const;

  const std::string path_;
  const int descriptor_;  // holds the lock
  std::string node_id_;
};

// The files in `directory` whose names end with `extension`, sorted.
Result<std::vector<std::string>> files_in(const std::string& directory, std::string_view extension);

}  // namespace paddock::agent
