#include "client/program/shell/input/script_reader.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "client/program/shell/input/file_bytes.h"
#include "protocol/config/text_file.h"

namespace paddock::client::shell {

bool ScriptReader::next(std::string& line) {
  if (fault_ || !(decoded_ ? read_decoded(line) : read_raw(line))) return false;
  if (++lines_ == 1) {
    line = config::without_utf8_mark(line);
    if (config::has_utf16_mark(line) && !(decode_rest(line) && read_decoded(line))) return false;
  }
  if (line.ends_with('\n')) line.pop_back();
  if (line.ends_with('\r')) line.pop_back();
  return true;
}

bool ScriptReader::read_raw(std::string& line) {
  const size_t limit = max_encoded_size(max_data_);
  line.clear();
  size_t size = 0;
  for (int byte = 0; byte != '\n' && (byte = getc_unlocked(input_)) != EOF;) {
    if (size++ == limit) {
      fault_ = data_too_large(fmt::format("Line {} of the script", lines_ + 1), max_data_);
      return false;
    }
    line.push_back(static_cast<char>(byte));
  }
  if (std::ferror(input_) == 0) return size > 0;
  if (errno != EINTR) fault_ = make_fault("cannot read the script: {}", std::strerror(errno));
  return false;
}

bool ScriptReader::decode_rest(const std::string& first_line) {
  auto text = read_rest(input_, "The UTF-16 script", max_data_);
  if (text) text = config::decode_text(first_line + *text);
  if (!text) {
    fault_ = text.fault();
    return false;
  }
  decoded_ = std::move(*text);
  return true;
}

bool ScriptReader::read_decoded(std::string& line) {
  if (!decoded_ || decoded_position_ >= decoded_->size()) return false;
  const size_t end = std::min(decoded_->find('\n', decoded_position_), decoded_->size());
  line = decoded_->substr(decoded_position_, end - decoded_position_);
  decoded_position_ = end + 1;
  return true;
}

}  // namespace paddock::client::shell
