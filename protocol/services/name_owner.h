// NameOwner: which directories a lookup of a service shows, among those whose names differ only in letter
// case. Pure.
//
// DNS and Consul's API ignore letter case, but an ACL guards only one spelling. A directory is reserved if
// world:anyone may not create instances in it. The oldest reserved directory owns the name, and hides the
// others. Without one, they are all one service. A directory that the reader may not read takes no part.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>

namespace paddock::services {

class NameOwner {
 public:
  // `directory`: its name, or in all calls its path.
  void add_reserved(const std::string& directory, int64_t czxid) {
    if (exists() && std::tie(czxid_, directory_) < std::tie(czxid, directory)) return;
    directory_ = directory;
    czxid_ = czxid;
  }

  bool exists() const { return !directory_.empty(); }
  const std::string& directory() const { return directory_; }
  bool hides(const std::string& directory) const { return exists() && directory != directory_; }

 private:
  std::string directory_;
  int64_t czxid_ = 0;
};

}  // namespace paddock::services
