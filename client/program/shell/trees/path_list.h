// PathList: counts the nodes that a warning is about, and keeps the first few to name them. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace paddock::client::shell {

class PathList {
 public:
  // "" is the root of a tree.
  void add(std::string_view path) {
    const std::string_view shown = path.empty() ? "/" : path;
    if (std::ranges::find(named_, shown) != named_.end()) return;
    if (named_.size() < kMostNamed) {
      named_.emplace_back(shown);
    } else {
      ++others_;
    }
  }
  bool empty() const { return named_.empty(); }
  size_t count() const { return named_.size() + others_; }

  // "/a, /b and 3 more"
  std::string text() const {
    std::string all;
    for (const std::string& path : named_) all += (all.empty() ? "" : ", ") + path;
    return others_ == 0 ? all : all + " and " + std::to_string(others_) + " more";
  }

 private:
  static constexpr size_t kMostNamed = 10;

  std::vector<std::string> named_;
  size_t others_ = 0;
};

}  // namespace paddock::client::shell
