#include "server/net/address_watch.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <map>
#include <mutex>
#include <utility>

namespace paddock::net {
namespace {

constexpr std::chrono::seconds kPresencePeriod{1};
constexpr std::chrono::seconds kOwnLookupPeriod{5};

std::chrono::steady_clock::time_point next_multiple_of(std::chrono::seconds period) {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::steady_clock::time_point(now - now % period + period);
}

// A bind also knows all of 127.0.0.0/8, and IPv6 addresses that are not usable yet; getifaddrs() does not.
// A lack of descriptors says nothing about the address.
bool machine_has(const boost::asio::ip::address& address) {
  const boost::asio::ip::tcp::endpoint any_port(address, 0);
  const int probe = ::socket(any_port.protocol().family(), SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (probe < 0) return errno != EAFNOSUPPORT;
  const bool has =
      ::bind(probe, any_port.data(), static_cast<socklen_t>(any_port.size())) == 0 || errno != EADDRNOTAVAIL;
  ::close(probe);
  return has;
}

bool is_host_name(const std::string& host) {
  boost::system::error_code no_number;
  boost::asio::ip::make_address(host, no_number);
  return no_number.failed();
}

struct BoundHostList {
  std::atomic<uint64_t> last_id = 0;
  std::mutex mutex;
  std::map<uint64_t, BoundHost> by_watch;                       // guarded by the mutex; the oldest first
  std::map<std::string, errands::Resolver::Endpoints> answers;  // guarded by the mutex
};

// Never destroyed, because the threads of other ports may outlive main().
BoundHostList& bound_host_list() {
  static BoundHostList& list = *new BoundHostList;
  return list;
}

errands::Resolver::Endpoints own_addresses(const std::string& host) {
  BoundHostList& list = bound_host_list();
  const std::lock_guard lock(list.mutex);
  return list.answers[host];
}

}  // namespace

void remember_own_addresses(const std::string& host, const errands::Resolver::Endpoints& found) {
  BoundHostList& list = bound_host_list();
  const std::lock_guard lock(list.mutex);
  list.answers[host] = found;
}

boost::asio::ip::tcp::endpoint prefer_local(const errands::Resolver::Endpoints& found) {
  if (found.size() == 1) return found.front();
  const auto local =
      std::ranges::find_if(found, [](const auto& each) { return machine_has(each.address()); });
  return local != found.end() ? *local : found.front();
}

std::vector<BoundHost> bound_hosts() {
  const auto severity = [](const BoundHost& state) {
    return std::pair(state.is_down, !state.problem.empty());
  };
  BoundHostList& list = bound_host_list();
  const std::lock_guard lock(list.mutex);
  std::vector<BoundHost> hosts;
  for (const auto& [id, state] : list.by_watch) {
    const auto known = std::ranges::find(hosts, state.host, &BoundHost::host);
    if (known == hosts.end()) {
      hosts.push_back(state);
    } else if (severity(state) > severity(*known)) {
      *known = state;
    }
  }
  return hosts;
}

std::string own_address_problem() {
  const std::vector<BoundHost> hosts = bound_hosts();
  const auto down = std::ranges::find_if(hosts, &BoundHost::is_down);
  return down == hosts.end() ? "" : down->problem;
}

std::shared_ptr<AddressWatch> AddressWatch::start(boost::asio::io_context& io, std::string host,
                                                  const std::optional<Address>& address, Rebind rebind,
                                                  BindFurther bind_further) {
  auto watch = std::make_shared<AddressWatch>(io, std::move(host), address, std::move(rebind));
  if (bind_further && watch->is_name_ && address && !address->is_unspecified()) {
    watch->bind_further_ = std::move(bind_further);
    // Another listener may be configured for one of those addresses, and must get it first.
    boost::asio::post(io, [weak = std::weak_ptr(watch)] {
      if (const auto self = weak.lock()) self->bind_further_addresses();
    });
  }
  const bool is_literal = !watch->is_name_ || watch->host_ == "localhost";
  if (address && (address->is_unspecified() || (address->is_loopback() && is_literal))) return watch;
  watch->publish();
  watch->check_later();
  return watch;
}

AddressWatch::AddressWatch(boost::asio::io_context& io, std::string host, std::optional<Address> address,
                           Rebind rebind)
    : host_(std::move(host)),
      is_name_(is_host_name(host_)),
      rebind_(std::move(rebind)),
      id_(++bound_host_list().last_id),
      address_(std::move(address)),
      next_lookup_(next_multiple_of(kOwnLookupPeriod)),
      timer_(io),
      resolver_(io.get_executor()) {}

AddressWatch::~AddressWatch() {
  BoundHostList& list = bound_host_list();
  const std::lock_guard lock(list.mutex);
  list.by_watch.erase(id_);
}

void AddressWatch::check_later() {
  timer_.expires_at(next_multiple_of(kPresencePeriod));
  timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& stopped) {
    if (const auto self = weak.lock(); self && !stopped) self->check();
  });
}

void AddressWatch::check() {
  check_later();
  check_presence();
  if (!further_failure_.empty()) bind_further_addresses();
  publish();
  const bool is_due = is_down() || std::chrono::steady_clock::now() >= next_lookup_;
  if (!is_name_ || !is_due || resolver_.is_busy()) return;
  resolver_.resolve(host_, 0, [this](const boost::system::error_code& error, const auto& found) {
    next_lookup_ = next_multiple_of(kOwnLookupPeriod);
    check_presence();  // the lookup may have taken long
    follow(error, found);
    bind_further_addresses();
    publish();
  });
}

void AddressWatch::check_presence() {
  const bool is_missing = !address_ || !machine_has(*address_);
  if (std::exchange(is_missing_, is_missing) != is_missing && !has_rebind_failed_) obstacle_.clear();
}

void AddressWatch::follow(const boost::system::error_code& error, const errands::Resolver::Endpoints& found) {
  if (error) {
    if (is_missing_ && !has_rebind_failed_)
      obstacle_ = fmt::format("{} cannot be resolved: {}", host_, error.message());
    return;
  }
  remember_own_addresses(host_, found);
  obstacle_.clear();
  has_rebind_failed_ = false;
  const bool is_listed =
      std::ranges::any_of(found, [this](const auto& each) { return each.address() == address_; });
  if (is_listed && !is_missing_) return;
  // Name servers that block a name answer with 0.0.0.0.
  const auto usable = std::ranges::find_if(found, [](const auto& each) {
    return !each.address().is_unspecified() && machine_has(each.address());
  });
  if (usable == found.end()) {
    if (!is_listed) {
      obstacle_ = fmt::format("{} resolves to {}, which is not an address of this machine", host_,
                              found.front().address().to_string());
    }
    return;
  }
  if (rebind_ && usable->address() != address_) {
    further_.erase(usable->address());
    if (const Status bound = rebind_(usable->address()); !bound) {
      obstacle_ = bound.fault().message;
      has_rebind_failed_ = true;
      return;
    }
    previous_ = address_;
  }
  address_ = usable->address();
  is_missing_ = false;
}

void AddressWatch::bind_further_addresses() {
  if (!bind_further_) return;
  const errands::Resolver::Endpoints found = own_addresses(host_);
  // A lookup can fail for one IP version only, so a socket stays until that version has another address.
  std::erase_if(further_, [&](const auto& entry) {
    const auto is_same = [&](const auto& each) { return each.address() == entry.first; };
    const auto has_version = [&](const auto& each) { return each.address().is_v4() == entry.first.is_v4(); };
    return std::ranges::none_of(found, is_same) && std::ranges::any_of(found, has_version);
  });
  further_failure_.clear();
  for (const auto& each : found) {
    const Address address = each.address();
    if (address == address_ || address == previous_ || further_.contains(address)) continue;
    if (address.is_unspecified() || !machine_has(address)) continue;
    if (auto socket = bind_further_(address)) {
      further_[address] = std::move(*socket);
    } else {
      further_failure_ = socket.fault().message;
      publish();
    }
  }
}

void AddressWatch::publish() const {
  if (!rebind_ || !address_) return;
  BoundHost state{host_, address_->to_string(), obstacle_.empty() ? further_failure_ : obstacle_, is_down()};
  if (is_missing_) {
    state.problem = fmt::format("this machine no longer has the address {}{}{}", state.address,
                                obstacle_.empty() ? "" : "; ", obstacle_);
  }
  BoundHostList& list = bound_host_list();
  const std::lock_guard lock(list.mutex);
  list.by_watch[id_] = std::move(state);
}

}  // namespace paddock::net
