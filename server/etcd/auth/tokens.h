// Tokens: issues and verifies the tokens of Authenticate. A token is signed with the replicated secret and
// the user's password hash, so every server accepts it, and a new password invalidates it.
//
// A server accepts a token that was issued, or that was used on this server, within the last TTL. It judges
// the time of issue in two ways, and either suffices: by the wall clock, which also works after a restart,
// and by when it applied the transaction of the login, which also works if the servers' clocks differ.
//
// Owner: Authentication.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "server/etcd/auth/auth_store.h"
#include "server/etcd/request.h"

namespace paddock::etcd {

class Tokens {
 public:
  explicit Tokens(int64_t ttl_ms) : ttl_ms_(ttl_ms) {}

  // `login`: the zxid of a transaction that was made for this login. Requires: `user` is in `store`.
  static std::string issue(const AuthStore& store, const StoredUser& user, Zxid login, WallTime now);
  // Counts as a use. Access still has to compare the credential.
  Identity identify(const AuthStore& store, std::string_view token, Now now);

  // Call it often while this server is up to date.
  void note_applied(Zxid zxid, Instant now);

 private:
  struct Use {
    Identity identity;
    Instant last;
  };

  bool is_recent(Zxid login, WallTime issued, Now now) const;

  const int64_t ttl_ms_;
  std::map<std::string, Use, std::less<>> uses_;  // only of tokens with a valid signature
  Instant next_purge_;
  std::deque<std::pair<Instant, Zxid>> applied_;  // samples of the last TTL
};

}  // namespace paddock::etcd
