// Asks the system's resolver for the addresses of names. It may take half a minute to say nothing, so each
// name is looked up on a thread of its own.
//
// Threads: any. A look-up shares nothing that is ever destroyed, so a process may end meanwhile.
//
// Invariants
// 1. A name that hangs holds up no other one, as long as fewer than kMostNames hang.
// 2. Each name is looked up once at a time, whoever asks for it: an answer is for all who ask until it comes.
// 3. An answer that came too late for those who asked is kept for the next one who does: where name servers
//    are slow, asking again and again would otherwise never come to an end.
// 4. The last good answer for a name is stored only after remember_addresses(). A failure does not erase it.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <boost/system/error_code.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace paddock::errands {

inline constexpr size_t kMostNames = 64;  // at a time; more wait for one of these
inline constexpr auto kLateAnswerIsKept = std::chrono::seconds(30);

struct NameAnswer {
  boost::system::error_code error;
  // None twice, IPv4 first and otherwise in the order of the resolver; not empty without an error.
  std::vector<boost::asio::ip::address> addresses;
};

// `hear` is called once, on another thread or at once on this one; it returns false if nobody waits any more.
// Requires: it does not ask for a name.
void look_up(const std::string& host, std::function<bool(const NameAnswer&)> hear);

// Looks up the name of a server in the background, unless that is in progress, and from now on stores its
// last good addresses in this process. A Resolver uses them while DNS fails. A numeric address is ignored.
void remember_addresses(const std::string& host);

struct LastAddresses {
  std::vector<boost::asio::ip::address> addresses;               // empty: none are stored
  std::optional<std::chrono::steady_clock::time_point> asked_at;  // of the lookup that is in progress
};
LastAddresses last_addresses(const std::string& host);

}  // namespace paddock::errands
