#include "client/program/shell/output/output.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "protocol/base/utf8.h"
#include "protocol/json/document.h"

namespace paddock::client::shell {
namespace {

std::string_view code_of(std::string_view colour) {
  if (colour == "red") return "\033[31m";
  if (colour == "green") return "\033[32m";
  if (colour == "yellow") return "\033[33m";
  if (colour == "cyan") return "\033[36m";
  return "\033[1m";
}

}  // namespace

std::string escape_controls(std::string_view text) {
  std::string shown;
  while (!text.empty()) {
    const std::string_view character = text.substr(0, first_character(text).size);
    const unsigned last = static_cast<unsigned char>(character.back());
    const bool is_layout = last == '\t' || last == '\n' || text.starts_with("\r\n");
    const bool is_control = !is_layout && (last < 0x20 || (last >= 0x7f && last < 0xa0));
    if (is_control && (last == 0x7f || character.front() == '\xc2')) {
      shown += fmt::format("\\u{:04x}", last);
    } else if (is_control && character.size() == 1) {
      shown += fmt::format("\\x{:02x}", last);
    } else {
      shown += character;
    }
    text.remove_prefix(character.size());
  }
  return shown;
}

std::string for_standard_error(std::string_view text) {
  return ::isatty(STDERR_FILENO) ? escape_controls(text) : std::string(text);
}

std::string painted(std::string_view colour, std::string_view text) {
  return fmt::format("{}{}\033[0m", code_of(colour), text);
}

bool wants_colours(int descriptor) {
  const char* terminal = std::getenv("TERM");
  const char* none = std::getenv("NO_COLOR");
  const bool refused = none != nullptr && *none != '\0';
  return ::isatty(descriptor) && terminal != nullptr && std::string_view(terminal) != "dumb" && !refused;
}

Output::Output(Format format, bool colours, Sink sink, bool is_terminal)
    : format_(format),
      colours_(colours && format != Format::json),
      sink_(std::move(sink)),
      is_terminal_(is_terminal) {}

void Output::raw(std::string_view bytes, Highlight highlight) {
  if (colours_ && !highlight.colour.empty()) {
    const std::string_view part = bytes.substr(0, std::min(highlight.bytes, bytes.find('\n')));
    sink_(painted(highlight.colour, escape_controls(part)));
    bytes.remove_prefix(part.size());
  }
  is_terminal_ ? sink_(escape_controls(bytes)) : sink_(bytes);
}

void Output::line(std::string_view text) {
  std::string whole(text);
  whole += '\n';
  raw(whole);
}

void Output::show(std::string_view plain, const Json& document) {
  if (format_ == Format::plain) return line(plain);
  if (format_ == Format::json) return line(json::write(document));
  if (const std::string text = document_text(document); !text.empty()) line(text);
}

void Output::row(std::string_view plain, Json document, Highlight highlight) {
  if (format_ == Format::plain) return raw(std::string(plain) + '\n', highlight);
  if (format_ == Format::table) {
    rows_.push_back(std::move(document));
  } else {
    show(plain, document);
  }
}

void Output::flush() {
  if (rows_.empty()) return;
  line(table_text(rows_));
  rows_.clear();
}

}  // namespace paddock::client::shell
