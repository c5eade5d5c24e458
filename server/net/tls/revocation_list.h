// The file revoked-certificates, which locks certificates out without their serial numbers and never expires:
//
//   # a comment
//   1798797917 CN=web
//
// A line has a Unix time in seconds and a subject, as parse_subject() reads it. It revokes the certificates
// of that subject whose validity begins before that time, whoever issued them. The latest time of a subject
// applies, so two files are merged by joining them.
//
// A RevocationList never changes, so any thread may use it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace paddock::net {

class RevocationList {
 public:
  // A fault names the line.
  static Result<RevocationList> parse(std::string_view text);

  bool revokes(std::string_view subject, int64_t not_before) const;
  size_t size() const { return earliest_.size(); }
  // The latest time of all subjects; 0 without any.
  int64_t latest() const;
  // One line for each subject, sorted.
  std::string text() const;
  // 16 hexadecimal digits, which are equal for files with the same effect.
  std::string checksum() const;

 private:
  std::map<std::string, int64_t, std::less<>> earliest_;
};

}  // namespace paddock::net
