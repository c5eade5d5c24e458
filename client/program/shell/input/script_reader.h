// ScriptReader: reads the lines of a script as editors save it: UTF-8 with or without a byte order mark, or
// UTF-16 with one, and with LF or CRLF line ends.
//
// A UTF-8 script is read line by line, so a command such as `set -f -` can read the rest of the same input.
// Owner: one thread.
#pragma once

#include <cstdio>
#include <optional>
#include <string>

#include "protocol/base/result.h"

namespace paddock::client::shell {

class ScriptReader {
 public:
  // `input` must outlive the reader. `max_data` is the value of --max-data, which also limits a line.
  ScriptReader(std::FILE* input, size_t max_data) : input_(input), max_data_(max_data) {}

  // Returns false at the end of the input, after an interrupt and after a fault. A partial line is never
  // returned in the last two cases.
  bool next(std::string& line);
  const std::optional<Fault>& fault() const { return fault_; }

 private:
  bool read_raw(std::string& line);
  bool decode_rest(const std::string& first_line);
  bool read_decoded(std::string& line);

  std::FILE* const input_;
  const size_t max_data_;
  size_t lines_ = 0;
  std::optional<std::string> decoded_;  // the whole script, if it is UTF-16
  size_t decoded_position_ = 0;
  std::optional<Fault> fault_;
};

}  // namespace paddock::client::shell
