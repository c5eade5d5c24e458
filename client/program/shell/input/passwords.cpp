#include "client/program/shell/input/passwords.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "client/program/shell/output/errors.h"
#include "client/program/shell/output/text_forms.h"
#include "protocol/base/base64.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

bool is_base64_hash(std::string_view text) {
  constexpr std::array<size_t, 6> kHashSizes = {16, 20, 28, 32, 48, 64};  // MD5, SHA-1, SHA-2 and SHA-3
  const auto bytes = from_base64(text);
  return bytes && std::find(kHashSizes.begin(), kHashSizes.end(), bytes->size()) != kHashSizes.end();
}

// Servers ignore the id of an "auth" entry, but many tutorials write "auth:user:password:cdrwa".
bool is_entry_with_password(std::string_view word) {
  const size_t scheme_end = word.find(':');
  if (scheme_end == word.npos) return false;
  const size_t user_end = word.find(':', scheme_end + 1);
  if (user_end == word.npos) return false;
  const std::string scheme = to_lower(word.substr(0, scheme_end));
  const std::string_view rest = word.substr(user_end + 1);
  if (scheme.ends_with("auth")) return rest.find_first_not_of("cdrwa") != rest.npos;
  return scheme.ends_with("digest") && !is_base64_hash(rest.substr(0, rest.find(':')));
}

}  // namespace

bool has_unhashed_digest(const OwnedAcl& entry) {
  const size_t colon = entry.id.find(':');
  return entry.scheme == "digest" && colon != std::string::npos &&
         !is_base64_hash(entry.id.substr(colon + 1));
}

std::optional<std::string> with_hashed_digests(std::string_view acl_text) {
  const auto acl = parse_acl(acl_text);
  if (!acl || std::none_of(acl->begin(), acl->end(), has_unhashed_digest)) return std::nullopt;
  std::string corrected;
  for (OwnedAcl entry : *acl) {
    if (has_unhashed_digest(entry)) {
      const size_t colon = entry.id.find(':');
      entry = digest_acl(entry.id.substr(0, colon), entry.id.substr(colon + 1), entry.perms);
    }
    corrected += fmt::format("{}{}:{}:{}", corrected.empty() ? "" : ",", entry.scheme, entry.id,
                             permission_letters(entry.perms));
  }
  return corrected;
}

std::string unhashed_digest_advice(std::string_view replacement) {
  return fmt::format(
      "warning: a digest ACL takes a hash, not the password; no login matches this entry. "
      "With the servers' default algorithm, SHA-1, use:\n  {}\n"
      "Or log in with 'addauth digest USER:PASSWORD' or --digest, and use the ACL auth::cdrwa.",
      replacement);
}

void warn_about_unhashed_digests(std::string_view acl_text) {
  if (const auto corrected = with_hashed_digests(acl_text)) print_notice(unhashed_digest_advice(*corrected));
}

bool may_contain_password(std::string_view line) {
  constexpr std::string_view kSeparators = " \t\r'\",;";
  bool after_digest = false;
  for (size_t begin = line.find_first_not_of(kSeparators); begin != line.npos;) {
    const size_t end = line.find_first_of(kSeparators, begin);
    const std::string_view word = line.substr(begin, end - begin);
    const std::string lower = to_lower(word);
    const bool is_login = (after_digest || lower.starts_with("--digest=")) && word.find(':') != word.npos;
    const size_t at = word.rfind('@', word.find('/', word.find("//") + 2));
    const bool is_url_login = lower.starts_with("zk://") && at != word.npos && word.find(':', 3) < at;
    if (is_login || is_url_login || lower.starts_with("addauth") || is_entry_with_password(word)) return true;
    after_digest = lower == "digest" || lower == "--digest" || lower == "--digest=";
    begin = line.find_first_not_of(kSeparators, end);
  }
  return false;
}

}  // namespace paddock::client::shell
