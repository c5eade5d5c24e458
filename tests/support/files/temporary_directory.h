// A directory of the real file system that goes away with its owner.
// No two have the same name: the builds of one test with and without sanitizers run side by side.
#pragma once

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>
#include <system_error>

namespace paddock::tests {

inline void write_file(const std::string& path, std::string_view content) {
  std::ofstream(path, std::ios::binary) << content;
}

inline std::string content_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

class TemporaryDirectory {
 public:
  // Throws std::system_error if the directory cannot be made.
  TemporaryDirectory() : path_(std::filesystem::temp_directory_path() / "paddock-test-XXXXXX") {
    if (::mkdtemp(path_.data()) == nullptr) throw std::system_error(errno, std::generic_category(), path_);
  }
  ~TemporaryDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

  const std::string& path() const { return path_; }
  std::string at(const std::string& name) const { return path_ + "/" + name; }

  // Returns the path of the file. A rename puts it in place, so a reader never sees half of it.
  std::string write(const std::string& name, std::string_view content) const {
    write_file(at(name + ".new"), content);
    std::filesystem::rename(at(name + ".new"), at(name));
    return at(name);
  }

 private:
  std::string path_;
};

}  // namespace paddock::tests
