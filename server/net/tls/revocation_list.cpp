#include "server/net/tls/revocation_list.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>

#include "protocol/base/check.h"
#include "protocol/base/text.h"

namespace paddock::net {
namespace {

// The end of the year 9999. A larger number is probably in milliseconds.
constexpr int64_t kLatestCertificateTime = 253'402'300'799;

bool begins_with_attribute(std::string_view text) {
  constexpr std::array<std::string_view, 9> kKeywords = {"CN", "C",      "L",  "ST", "O",
                                                         "OU", "STREET", "DC", "UID"};
  const size_t equals = text.find('=');
  if (equals == 0 || equals == std::string_view::npos || text.substr(equals + 1).starts_with(' '))
    return false;
  const std::string_view type = text.substr(0, equals);
  return std::ranges::count(kKeywords, type) > 0 ||
         type.find_first_not_of("0123456789.") == std::string_view::npos;
}

// Any other spelling, such as OpenSSL's "CN = web" or a comment after the subject, would revoke nothing.
bool is_written_as_subject(std::string_view text) {
  const auto is_control = [](unsigned char byte) { return byte < ' '; };
  if (std::ranges::any_of(text, is_control) || !begins_with_attribute(text)) return false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      if (++i == text.size()) return false;
    } else if (text[i] == ',' || text[i] == '+') {
      if (!begins_with_attribute(text.substr(i + 1))) return false;
    } else if (text[i] == '#' && text[i - 1] != '=') {
      return false;
    }
  }
  return true;
}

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
    const std::string_view subject = trim(line.substr(blank));
    if (time < 0 || time > kLatestCertificateTime)
      return make_fault("line {} does not begin with a Unix time in seconds, as in: 1798797917 CN=web",
                        number);
    if (!is_written_as_subject(subject))
      return make_fault("line {} does not end with a subject as an ACL has it, such as CN=web,O=Example",
                        number);
    int64_t& earliest = list.earliest_[std::string(subject)];
    earliest = std::max(earliest, time);
  }
  return list;
}

bool RevocationList::revokes(std::string_view subject, int64_t not_before) const {
  const auto found = earliest_.find(subject);
  return found != earliest_.end() && not_before < found->second;
}

int64_t RevocationList::latest() const {
  int64_t latest = 0;
  for (const auto& [subject, time] : earliest_) latest = std::max(latest, time);
  return latest;
}

std::string RevocationList::text() const {
  std::string lines;
  for (const auto& [subject, time] : earliest_) lines += fmt::format("{} {}\n", time, subject);
  return lines;
}

std::string RevocationList::checksum() const {
  const std::string lines = text();
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  const int done = EVP_Digest(lines.data(), lines.size(), hash.data(), nullptr, EVP_sha256(), nullptr);
  PADDOCK_CHECK(done == 1, "OpenSSL has no SHA-256");
  return fmt::format("{:02x}", fmt::join(hash.begin(), hash.begin() + 8, ""));
}

}  // namespace paddock::net
