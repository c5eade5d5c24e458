#include "server/main/ensemble/reconfiguration.h"

#include <pthread.h>

#include <chrono>
#include <utility>

#include "server/logging/logger.h"
#include "server/net/address_watch.h"

namespace paddock {
namespace {

// On a healthy disk, the files are there before the client hears of the change. A slow disk must not block
// the loop (rule "slow is not dead").
constexpr std::chrono::milliseconds kFilePatience{100};

bool is_number(const std::string& host) {
  boost::system::error_code no_number;
  boost::asio::ip::make_address(host, no_number);
  return !no_number;
}

}  // namespace

Reconfiguration::Reconfiguration(boost::asio::io_context& io, const Settings& settings,
                                 net::ClientServer& clients, Peers& peers)
    : self_{settings.server_id},
      backs_up_(!settings.dynamic_file_in_use),
      written_version_(settings.membership.version),
      clients_(clients),
      peers_(peers),
      resolver_(io.get_executor()) {
  if (!settings.config_file.empty()) files_.emplace(settings.config_file);
  const auto own = settings.membership.members.find(self_);
  if (own != settings.membership.members.end()) client_address_ = own->second.client;
}

void Reconfiguration::start() {
  if (!files_ || !backs_up_) return;
  const auto kept = files_->back_up();
  if (!kept) logging::warn("no_backup_of_configuration", {{"reason", kept.fault().message}});
}

void Reconfiguration::apply(const zab::MembershipChanged& changed) {
  if (changed.committed && changed.membership.version == written_version_) return;
  logging::info(
      "configuration",
      {{"state", logging::word(changed.committed ? "committed" : "proposed")},
       {"version", logging::word(fmt::format("{:x}", static_cast<uint64_t>(changed.membership.version)))},
       {"members", changed.membership.members.size()}});
  if (files_) write(changed);
  if (!changed.committed) return;
  written_version_ = changed.membership.version;
  const auto self = changed.membership.members.find(self_);
  if (self == changed.membership.members.end()) return;
  peers_.move(self->second);
  move_client_port(self->second);
}

void Reconfiguration::write(const zab::MembershipChanged& changed) {
  const bool is_idle =
      !written_.valid() || written_.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  auto write_files = [files = *files_, self = self_, changed, previous = std::move(written_)]() mutable {
    ::pthread_setname_np(::pthread_self(), "paddock-task");
    if (previous.valid()) previous.get();
    const auto written =
        changed.committed ? files.commit(changed.membership, self) : files.propose(changed.membership);
    if (!written) logging::error("configuration_not_written", {{"reason", written.fault().message}});
  };
  written_ = std::async(std::launch::async, std::move(write_files));
  if (is_idle) written_.wait_for(kFilePatience);
}

// Without an address in its line the port is zoo.cfg's, and stays.
void Reconfiguration::move_client_port(const zab::Member& self) {
  if (!self.client || self.client == client_address_) return;
  client_address_ = self.client;
  resolver_.cancel();
  const auto& [host, port] = *client_address_;
  if (host == "0.0.0.0" || host == "::") return move_client_port_to("", "", port);
  // The client that asked for the new port may dial it at once.
  if (is_number(host)) return move_client_port_to(host, host, port);
  resolver_.resolve(host, static_cast<uint16_t>(port),
                    [this, host = host, port = port](const auto& error, const auto& found) {
                      if (!error) {
                        net::remember_own_addresses(host, found);
                        const std::string address = net::prefer_local(found).address().to_string();
                        return move_client_port_to(host, address, port);
                      }
                      logging::error(
                          "client_port_not_moved",
                          {{"reason", fmt::format("{} cannot be resolved: {}", host, error.message())}});
                    });
}

void Reconfiguration::move_client_port_to(const std::string& host, const std::string& address, int32_t port) {
  const auto moved = clients_.move(host, address, port);
  if (moved) {
    logging::info("listening", {{"port", clients_.port()}});
  } else {
    logging::error("client_port_not_moved", {{"reason", moved.fault().message}});
  }
}

}  // namespace paddock
