#include "server/net/tls/revocation_list.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/base/hash.h"
#include "protocol/base/hex.h"
#include "protocol/base/text.h"
#include "server/net/tls/subject_parser.h"

namespace paddock::net {
namespace {

// The end of the year 9999. A larger number is probably in milliseconds.
constexpr int64_t kLatestCertificateTime = 253'402'300'799;

}  // namespace

Result<RevocationList> RevocationList::parse(std::string_view text) {
  RevocationList list;
  int number = 0;
  for (const std::string_view whole : split(text, '\n')) {
    ++number;
    const std::string_view line = trim(whole);
    // Lines that end with CR alone would otherwise hide in a comment.
    if (line.empty() || (line.starts_with('#') && line.find('\r') == std::string_view::npos)) continue;
    const size_t blank = std::min(line.find_first_of(" \t"), line.size());
    const int64_t time = parse_number(line.substr(0, blank)).value_or(-1);
    if (time < 0 || time > kLatestCertificateTime)
      return make_fault("line {} does not begin with a Unix time in seconds, as in: 1798797917 CN=web",
                        number);
    const auto subject = parse_subject(trim(line.substr(blank)));
    if (!subject) return make_fault("line {}: the subject {}", number, subject.fault().message);
    int64_t& earliest = list.earliest_[*subject];
    earliest = std::max(earliest, time);
  }
  return list;
}

bool RevocationList::revokes(std::string_view subject, int64_t not_before) const {
  const auto found = earliest_.find(comparable_subject(subject));
  return found != earliest_.end() && not_before < found->second;
}

int64_t RevocationList::latest() const {
  int64_t latest = 0;
  for (const auto& [subject, time] : earliest_) latest = std::max(latest, time);
  return latest;
}

std::string RevocationList::text() const {
  std::string lines;
  for (const auto& [subject, time] : earliest_)
    lines += fmt::format("{} {}\n", time, printable_subject(subject));
  return lines;
}

std::string RevocationList::checksum() const {
  return to_hex(sha256(text()).substr(0, 8));
}

}  // namespace paddock::net
