#include "server/etcd/auth/tokens.h"

#include <fmt/format.h>
#include <openssl/crypto.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include "protocol/base/base64.h"
#include "server/etcd/auth/access.h"

namespace paddock::etcd {
namespace {

constexpr int64_t kTokenSamplesPerTtl = 300;

// "<user in base64>.<credential>.<zxid>.<time>.<signature>", with hexadecimal numbers.
struct ParsedToken {
  std::string user;
  std::array<uint64_t, 3> numbers{};
  std::string_view signed_part;
  std::string_view signature;
};

std::optional<ParsedToken> parse_token(std::string_view token) {
  ParsedToken parsed;
  size_t dot = token.find('.');
  auto user = dot == std::string_view::npos ? std::nullopt : from_base64(token.substr(0, dot));
  if (!user) return std::nullopt;
  parsed.user = std::move(*user);
  const char* const end = token.data() + token.size();
  for (uint64_t& number : parsed.numbers) {
    const auto [next, error] = std::from_chars(token.data() + dot + 1, end, number, 16);
    if (error != std::errc() || next == end || *next != '.') return std::nullopt;
    dot = static_cast<size_t>(next - token.data());
  }
  parsed.signed_part = token.substr(0, dot);
  parsed.signature = token.substr(dot + 1);
  return parsed;
}

Identity identity_with(Proof proof, std::string user = {}, uint64_t credential = 0) {
  return {std::move(user), credential, static_cast<uint8_t>(proof)};
}

}  // namespace

std::string Tokens::issue(const AuthStore& store, const StoredUser& user, Zxid login, WallTime now) {
  const std::string text =
      fmt::format("{}.{:x}.{:x}.{:x}", base64(user.name), store.rights_of(user.name)->credential,
                  static_cast<uint64_t>(login.value), static_cast<uint64_t>(now.ms));
  return text + '.' + store.sign(user, text);
}

Identity Tokens::identify(const AuthStore& store, std::string_view token, Now now) {
  if (const auto used = uses_.find(token); used != uses_.end()) {
    if (now.monotonic >= used->second.last.plus_ms(ttl_ms_)) return identity_with(Proof::invalid_token);
    used->second.last = now.monotonic;
    return used->second.identity;
  }
  auto parsed = parse_token(token);
  if (!parsed) return identity_with(Proof::invalid_token);
  const auto [credential, login, issued_ms] = parsed->numbers;
  const Rights* const rights = store.rights_of(parsed->user);
  if (rights == nullptr || rights->credential != credential)
    return identity_with(Proof::unverified_token, std::string(kUnverifiedPrefix) + parsed->user, credential);
  const std::string expected = store.sign(*store.find_user(parsed->user), parsed->signed_part);
  if (parsed->signature.size() != expected.size() ||
      CRYPTO_memcmp(parsed->signature.data(), expected.data(), expected.size()) != 0 ||
      !is_recent(Zxid{static_cast<int64_t>(login)}, WallTime{static_cast<int64_t>(issued_ms)}, now)) {
    return identity_with(Proof::invalid_token);
  }
  const Use use{identity_with(Proof::token, std::move(parsed->user), credential), now.monotonic};
  return uses_.emplace(token, use).first->second.identity;
}

bool Tokens::is_recent(Zxid login, WallTime issued, Now now) const {
  if (issued.ms > now.wall.ms - ttl_ms_ && issued.ms < now.wall.ms + ttl_ms_) return true;
  const auto oldest = std::find_if(applied_.begin(), applied_.end(), [&](const auto& sample) {
    return now.monotonic < sample.first.plus_ms(ttl_ms_);
  });
  return oldest != applied_.end() && login > oldest->second;
}

void Tokens::note_applied(Zxid zxid, Instant now) {
  if (applied_.empty() || now >= applied_.back().first.plus_ms(ttl_ms_ / kTokenSamplesPerTtl))
    applied_.emplace_back(now, zxid);
  while (!applied_.empty() && now >= applied_.front().first.plus_ms(ttl_ms_)) applied_.pop_front();
  if (now < next_purge_) return;
  next_purge_ = now.plus_ms(ttl_ms_);
  std::erase_if(uses_, [&](const auto& entry) { return now >= entry.second.last.plus_ms(ttl_ms_); });
}

}  // namespace paddock::etcd
