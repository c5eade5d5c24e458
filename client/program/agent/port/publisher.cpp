#include "client/program/agent/port/publisher.h"

#include <utility>

#include "client/program/agent/definitions.h"
#include "client/program/agent/port/clock.h"
#include "client/program/shell/output/errors.h"
#include "protocol/base/paths.h"
#include "protocol/services/service_record.h"

namespace paddock::agent {
namespace {

using RegistrationPtr = std::shared_ptr<recipes::ServiceRegistration>;
using OnPublished = std::function<void(ErrorCode)>;

constexpr int64_t kPublicationMs = 3000;
constexpr int64_t kRepairEveryMs = 5000;

client::Async<void> update_registration(RegistrationPtr registration,
                                        std::shared_ptr<const recipes::ServiceInstance> instance,
                                        client::Limits limits, OnPublished done) {
  const client::Outcome<client::Nothing> outcome = co_await registration->update(*instance, limits);
  done(outcome.err);
}

client::Async<void> end_registration(RegistrationPtr registration, client::Limits limits,
                                     std::function<void()> done) {
  co_await registration->unregister(limits);
  done();
}

services::AgentRegistration agent_in(std::string_view data) {
  const auto record = services::parse_service_record(data);
  return (record ? record->agent : std::nullopt).value_or(services::AgentRegistration());
}

// The agent that registers last takes the znode, as it must after the loss of its data directory.
void warn_of_namesake(client::Client& zk, const std::string& directory,
                      const recipes::ServiceInstance& node) {
  const std::string own_id = agent_in(recipes::format_instance(node).value_or("")).node_id;
  zk.get(directory + "/" + node.id, false, [own_id](const client::Outcome<client::NodeData>& found) {
    const services::AgentRegistration other = agent_in(found.value.data);
    if (other.node.empty() || other.node_id == own_id) return;
    client::shell::print_notice(
        fmt::format("the agent at {} also has the node name {}; give each agent its own with --node",
                    other.node_address, other.node));
  });
}

}  // namespace

int64_t Publisher::patience_ms() const {
  return has_server_() ? kPublicationMs : 0;
}

void Publisher::reserve(const std::string& id, const recipes::ServiceInstance& instance) {
  if (id != kNodeId) copies_.reserve(id, instance.name + "/" + instance.id);
}

void Publisher::publish(const std::string& id, recipes::ServiceInstance instance, Done done) {
  const std::string directory = id == kNodeId ? services::nodes_path(base_) : base_ + "/" + instance.name;
  instance.name = last_component(directory);
  if (const auto old = published_.find(id); old != published_.end() && old->second.directory != directory)
    withdraw(id, [] {});
  const auto [entry, is_new] = published_.try_emplace(id);
  Published& published = entry->second;
  instance.registered_at_ms = is_new ? both_clocks().wall.ms : published.instance.registered_at_ms;
  if (published.instance == instance) return done();
  published.instance = std::move(instance);
  published.directory = directory;
  reserve(id, published.instance);
  uncopied_.insert(id);
  if (is_new) {
    if (id == kNodeId) warn_of_namesake(*zk_, directory, published.instance);
    published.registration = std::make_shared<recipes::ServiceRegistration>(
        zk_, std::string(parent_path(directory)), published.instance);
  }
  write(id, std::move(done));
}

void Publisher::write(const std::string& id, Done done) {
  const Instant deadline = monotonic_now().plus_ms(patience_ms());
  const OnPublished report = [this, id, deadline, done = std::move(done)](ErrorCode err) {
    // Only this one: a start or a node's check writes all services at once.
    if (uncopied_.contains(id) && copy_if_registered(id)) uncopied_.erase(id);
    copies_.update(holds_node());
    copies_.when_settled(deadline, done);
    // no_node: it has been withdrawn meanwhile.
    if (err == ErrorCode::ok || err == ErrorCode::operation_timeout || err == ErrorCode::no_node) return;
    const auto found = published_.find(id);
    if (found == published_.end() || std::exchange(found->second.reported_error, err) == err) return;
    if (const std::string conflict = found->second.registration->name_conflict(); !conflict.empty())
      return client::shell::print_notice(found->second.directory + ": not registered: " + conflict);
    client::shell::print_notice(fmt::format("{}: the server rejects the {}: {}; trying again",
                                            found->second.directory, id == kNodeId ? "node" : "instance",
                                            name_of(err)));
  };
  const Published& published = published_.at(id);
  const auto instance = std::make_shared<const recipes::ServiceInstance>(published.instance);
  boost::asio::co_spawn(
      zk_->executor(),
      update_registration(published.registration, instance, client::Deadline::in_ms(patience_ms()), report),
      boost::asio::detached);
}

void Publisher::withdraw(const std::string& id, Done done) {
  const auto removed = published_.extract(id);
  uncopied_.erase(id);
  copies_.forget(id, removed && removed.mapped().registration->is_registered());
  if (!removed) return done();
  boost::asio::co_spawn(zk_->executor(),
                        end_registration(removed.mapped().registration,
                                         client::Deadline::in_ms(patience_ms()), std::move(done)),
                        boost::asio::detached);
}

void Publisher::leave(Instant deadline, Done done) {
  update_copies();
  for (const auto& [id, published] : published_) copies_.forget(id, published.registration->is_registered());
  copies_.leave(deadline, std::move(done));
}

bool Publisher::copy_if_registered(const std::string& id) {
  const Published& published = published_.at(id);
  if (!published.registration->is_registered()) return false;
  copies_.put(id, recipes::format_instance(published.instance).value_or(""));
  return true;
}

bool Publisher::holds_node() const {
  const auto node = published_.find(kNodeId);
  return node != published_.end() && node->second.registration->is_registered();
}

void Publisher::update_copies() {
  std::erase_if(uncopied_, [this](const std::string& id) { return copy_if_registered(id); });
  copies_.update(holds_node());
}

void Publisher::tick(Instant now) {
  update_copies();
  if (now < next_repair_ || zk_->connection_state() != client::ConnectionState::connected) return;
  next_repair_ = now.plus_ms(kRepairEveryMs);
  for (const auto& [id, published] : published_) {
    if (!published.registration->is_registered()) write(id, [] {});
  }
}

}  // namespace paddock::agent
