// History: what clients have asked of some nodes and what they were answered, for judge(). A node is a
// register here: it is missing, or has data and a version.
//
// Owner: one thread. The order of the calls is the order in time, so no clock is needed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/error_code.h"

namespace paddock::registers {

struct Request {
  enum class Kind : uint8_t { read, create, set, remove };
  Kind kind = Kind::read;
  std::string data = {};  // that create and set write: no two requests of a history the same
  int32_t version = -1;   // that set and remove are to find; -1: any
};

struct Answer {
  // ok, no_node, node_exists or bad_version: another error says nothing of the node, and such a request is
  // left without an answer.
  ErrorCode err = ErrorCode::ok;
  std::string data = {};  // of a read
  int32_t version = 0;    // of a read, and of what a set has made
};

class History {
 public:
  struct Entry {
    std::string path;
    Request request;
    size_t asked_at = 0;
    std::optional<Answer> answer = {};  // nothing: nobody knows whether it was done, or ever will be
    size_t answered_at = 0;
  };

  // Returns the request's number.
  size_t asked(std::string path, Request request) {
    entries_.push_back({std::move(path), std::move(request), ++clock_});
    return entries_.size() - 1;
  }
  void answered(size_t number, Answer answer) {
    Entry& entry = entries_.at(number);
    entry.answer = std::move(answer);
    entry.answered_at = ++clock_;
  }
  const std::vector<Entry>& entries() const { return entries_; }

 private:
  std::vector<Entry> entries_;
  size_t clock_ = 0;
};

}  // namespace paddock::registers
