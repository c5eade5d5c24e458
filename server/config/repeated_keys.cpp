#include "server/config/repeated_keys.h"

#include <map>

#include "protocol/base/text.h"

namespace paddock::config {
namespace {

// server.01 is server.1.
std::string same_name(std::string_view key) {
  key = trim(key);
  const auto id = key.starts_with("server.") ? parse_number(key.substr(7)) : std::nullopt;
  return id ? fmt::format("server.{}", *id) : std::string(key);
}

std::string remark_on_repeated(const std::string& file, const PropertyLine& line, const PropertyLine& last) {
  const std::string key(trim(line.key));
  const char* const advice = key.starts_with("server.") ? "; each server needs a number of its own" : "";
  return fmt::format("{}:{}: {}: without effect: it is given again in line {}, which takes precedence{}",
                     file, line.line, key, last.line, advice);
}

}  // namespace

std::vector<PropertyLine> last_of_each(const std::vector<PropertyLine>& lines, const std::string& file,
                                       std::vector<std::string>& remarks) {
  std::map<std::string, const PropertyLine*> last_lines;
  for (const PropertyLine& line : lines) last_lines[same_name(line.key)] = &line;
  std::vector<PropertyLine> kept;
  for (const PropertyLine& line : lines) {
    const PropertyLine* const last = last_lines.at(same_name(line.key));
    if (last == &line) {
      kept.push_back(line);
    } else {
      remarks.push_back(remark_on_repeated(file, line, *last));
    }
  }
  return kept;
}

}  // namespace paddock::config
