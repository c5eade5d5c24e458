#include "protocol/errands/name_look_ups.h"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/error.hpp>
#include <cerrno>
#include <cstring>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "protocol/errands/fork_gate.h"
#include "protocol/errands/process_local.h"
#include "protocol/errands/stray_thread.h"

namespace paddock::errands {
namespace {

namespace asio = boost::asio;
using asio::ip::address;
using boost::system::error_code;
using Clock = std::chrono::steady_clock;
using Hear = std::function<bool(const NameAnswer&)>;

error_code reason_of(int code, int system_error) {
  switch (code) {
    case EAI_AGAIN:
      return asio::error::host_not_found_try_again;
    case EAI_FAIL:
      return asio::error::no_recovery;
    case EAI_MEMORY:
      return asio::error::no_memory;
    case EAI_SYSTEM:
      return {system_error, boost::system::system_category()};
    default:
      return asio::error::host_not_found;
  }
}

address address_of(const sockaddr& known) {
  if (known.sa_family == AF_INET) {
    sockaddr_in v4;
    std::memcpy(&v4, &known, sizeof v4);
    return asio::ip::address_v4(ntohl(v4.sin_addr.s_addr));
  }
  sockaddr_in6 v6;
  std::memcpy(&v6, &known, sizeof v6);
  asio::ip::address_v6::bytes_type bytes;
  std::memcpy(bytes.data(), &v6.sin6_addr, bytes.size());
  return asio::ip::address_v6(bytes, v6.sin6_scope_id);
}

// Blocks for as long as the system's resolver does.
NameAnswer ask_system(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_protocol = IPPROTO_TCP;
  addrinfo* found = nullptr;
  const int code = ::getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (code != 0) return {reason_of(code, errno), {}};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, &::freeaddrinfo);
  NameAnswer answer;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    if (each->ai_family != AF_INET && each->ai_family != AF_INET6) continue;
    const address known = address_of(*each->ai_addr);
    const auto& all = answer.addresses;
    if (std::find(all.begin(), all.end(), known) == all.end()) answer.addresses.push_back(known);
  }
  // Java prefers IPv4, so the firewalls of a ZooKeeper installation may never have passed IPv6.
  std::stable_partition(answer.addresses.begin(), answer.addresses.end(),
                        [](const address& each) { return each.is_v4(); });
  if (answer.addresses.empty()) answer.error = asio::error::host_not_found;
  return answer;
}

class LookUps {
 public:
  void ask(const std::string& host, Hear hear);
  void remember(const std::string& host);
  LastAddresses last(const std::string& host);

 private:
  struct Kept {
    NameAnswer answer;
    Clock::time_point until;
  };

  void work();
  // Both require mutex_.
  void begin(const std::string& host, Hear hear);
  void tell(const std::string& host, const NameAnswer& answer);

  std::mutex mutex_;
  std::map<std::string, std::vector<Hear>> under_way_;  // who waits, by name
  std::deque<std::string> queue_;                       // of these, what no thread has begun with
  std::map<std::string, Kept> kept_;
  std::map<std::string, LastAddresses> remembered_;
  size_t threads_ = 0;
};

void LookUps::ask(const std::string& host, Hear hear) {
  const std::lock_guard lock(mutex_);
  std::erase_if(kept_, [now = Clock::now()](const auto& entry) { return entry.second.until < now; });
  if (const auto late = kept_.extract(host)) {
    hear(late.mapped().answer);
    return;
  }
  begin(host, std::move(hear));
}

void LookUps::remember(const std::string& host) {
  const std::lock_guard lock(mutex_);
  remembered_.try_emplace(host);
  if (!under_way_.contains(host)) begin(host, nullptr);
}

LastAddresses LookUps::last(const std::string& host) {
  const std::lock_guard lock(mutex_);
  const auto found = remembered_.find(host);
  return found == remembered_.end() ? LastAddresses{} : found->second;
}

void LookUps::begin(const std::string& host, Hear hear) {
  const auto [asked, is_first] = under_way_.try_emplace(host);
  asked->second.push_back(std::move(hear));
  if (!is_first) return;
  if (remembered_.contains(host)) remembered_[host].asked_at = Clock::now();
  queue_.push_back(host);
  if (threads_ == kMostNames) return;
  ++threads_;
  if (start_stray_thread([this] { work(); })) return;
  --threads_;
  queue_.pop_back();
  tell(host, {asio::error::no_memory, {}});
}

void LookUps::work() {
  std::unique_lock lock(mutex_);
  while (!queue_.empty()) {
    const std::string host = std::move(queue_.front());
    queue_.pop_front();
    lock.unlock();
    delay_fork_until_thread_exits();
    const NameAnswer answer = ask_system(host);
    lock.lock();
    tell(host, answer);
  }
  --threads_;
}

void LookUps::tell(const std::string& host, const NameAnswer& answer) {
  const auto asked = under_way_.extract(host);
  if (const auto last = remembered_.find(host); last != remembered_.end()) {
    last->second.asked_at.reset();
    if (!answer.error) last->second.addresses = answer.addresses;
  }
  if (!answer.error) kept_.erase(host);
  bool heard = false;
  // An answer that no caller has asked for is not kept, so that the next one gets a newer one.
  std::vector<Hear> callers = asked.mapped();
  std::erase(callers, nullptr);
  for (const Hear& hear : callers) heard = hear(answer) || heard;
  if (!heard && !callers.empty() && !answer.error) kept_[host] = {answer, Clock::now() + kLateAnswerIsKept};
}

}  // namespace

void look_up(const std::string& host, Hear hear) {
  process_local<LookUps>().ask(host, std::move(hear));
}

void remember_addresses(const std::string& host) {
  error_code no_number;
  asio::ip::make_address(host, no_number);
  if (no_number) process_local<LookUps>().remember(host);
}

LastAddresses last_addresses(const std::string& host) {
  return process_local<LookUps>().last(host);
}

}  // namespace paddock::errands
