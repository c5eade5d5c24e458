#include "tests/support/etcd/hosted_service.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace paddock::etcd::testing {
namespace {

constexpr uint64_t kConnection = 1;

class NoObserver final : public StoreObserver {
  void unloading() override {}
  void loaded() override {}
  void before_sweep() override {}
  void key_changed(const Change&) override {}
  void node_changed(std::string_view, std::optional<std::string_view>) override {}
};

// All that clients can learn from a store.
std::string applied_content(const Store& store) {
  const Index& index = store.index();
  const int64_t oldest = std::max<int64_t>(store.header().compact_revision, 1);
  std::string text = encode_header(store.header()) + fmt::format("revision {}\n", store.revision());
  for (const int64_t revision : {oldest, (oldest + store.revision()) / 2, store.revision()}) {
    Budget budget = Budget::unlimited();
    int64_t count = 0;
    index.keys().count({kZeroByte, kZeroByte}, end_of(revision), budget, count);
    text += fmt::format("{} keys\n", count);
    index.for_each({kZeroByte, kZeroByte}, end_of(revision), [&](const Version& version) {
      text += version.encoded();
      return true;
    });
  }
  auto change = index.log_from(position_of(oldest));
  for (; change != index.log().end() && change->position < store.position(); ++change) {
    text += fmt::format("\n{:x} {}", change->position, change->deletion ? "" : change->key->name());
    for (size_t i = 0; change->deletion && i < change->deletion->keys.size(); ++i) {
      text += change->deletion->keys[i]->name();
    }
  }
  std::set<std::string> leases;
  for (const auto& [id, lease] : store.leases().all()) {
    leases.insert(fmt::format("{} {}", id, encode_lease(lease.record)));
    for (const auto key : index.keys_of_lease(id, store.position()))
      leases.insert(fmt::format("{} {}", id, key));
  }
  for (const std::string& lease : leases) text += lease;
  return text;
}

}  // namespace

void HostedService::create_service(const ServiceOptions& options, Random random) {
  service_ = std::make_unique<Service>(options, random);
}

void HostedService::attached(replica::FrontEndHost& host) {
  host_ = &host;
  inner().attached(host);
}

void HostedService::destroy_service() {
  service_.reset();
  host_ = nullptr;
  unread_.clear();
  for (Exchange& exchange : exchanges_) {
    if (!std::exchange(exchange.is_over, true)) exchange.code = GrpcCode::unavailable;
  }
}

Exchange& HostedService::open(Method method, std::string request, bool require_leader) {
  Exchange& exchange = exchanges_.emplace_back();
  exchange.call = {kConnection, static_cast<uint32_t>(exchanges_.size())};
  post({.call = exchange.call,
        .message = std::move(request),
        .method = method,
        .require_leader = require_leader,
        .caller = caller_});
  return exchange;
}

void HostedService::send(const Exchange& exchange, std::string message) {
  post({CallEvent::Kind::message, exchange.call, std::move(message)});
}

void HostedService::half_close(const Exchange& exchange) {
  post({CallEvent::Kind::half_close, exchange.call});
}

void HostedService::cancel(Exchange& exchange) {
  exchange.is_over = true;
  exchange.is_stalled = false;
  exchange.code = GrpcCode::cancelled;
  post({CallEvent::Kind::cancel, exchange.call});
}

void HostedService::stall(Exchange& exchange) {
  Outbox& outbox = service_->outbox();
  outbox.continue_message(exchange.call, std::string(Outbox::kCallWindow, ' '));
  outbox.outputs().pop_back();
  if (exchange.unread == 0) unread_.push_back(&exchange);
  exchange.unread += Outbox::kCallWindow;
  exchange.is_stalled = true;
}

bool HostedService::deliver() {
  for (CallOutput& output : std::exchange(service_->outbox().outputs(), {})) {
    Exchange& exchange = exchanges_.at(output.call.stream - 1);
    if (exchange.unread == 0 && output.size() > 0) unread_.push_back(&exchange);
    exchange.unread += output.size();
    require_rule(!exchange.is_over || exchange.code == GrpcCode::cancelled, "replies",
                 "output after the end of a call");
    if (exchange.is_over) continue;
    if (output.kind == CallOutput::Kind::message) {
      require_rule(exchange.missing == 0, "replies", "a message begins inside another one");
      exchange.missing = output.size() + output.remaining;
    }
    if (output.kind == CallOutput::Kind::message || output.kind == CallOutput::Kind::part) {
      require_rule(output.size() <= exchange.missing, "replies", "a message is longer than it was measured");
      exchange.partial.append(output.head).append(output.shared.view());
      exchange.missing -= output.size();
      if (exchange.missing == 0) exchange.messages.push_back(std::exchange(exchange.partial, {}));
    }
    if (output.kind == CallOutput::Kind::pause) exchange.is_paused = true;
    if (output.kind == CallOutput::Kind::resume) exchange.is_paused = false;
    if (!output.last) continue;
    require_rule(output.code != GrpcCode::ok || exchange.missing == 0, "replies",
                 "a message is shorter than it was measured");
    exchange.is_over = true;
    exchange.code = output.code;
    exchange.error = output.error;
  }
  return std::erase_if(unread_, [this](Exchange* exchange) {
           if (exchange->is_stalled) return false;
           const size_t bytes = std::exchange(exchange->unread, 0);
           post({.kind = CallEvent::Kind::drained,
                 .call = exchange->call,
                 .call_bytes = bytes,
                 .connection_bytes = bytes});
           return true;
         }) > 0;
}

std::vector<std::string> stored_keys(const znode::State& state) {
  NoObserver observer;
  Store store(observer);
  store.open(state);
  Budget budget = Budget::unlimited();
  store.work(budget);
  require_rule(store.is_ready(), "rebuild", store.problem());
  std::vector<std::string> keys;
  store.index().for_each({kZeroByte, kZeroByte}, store.position(), [&](const Version& version) {
    keys.emplace_back(parsed<KeyValue>(version.encoded()).key);
    return true;
  });
  return keys;
}

void check_rebuild(const HostedService& node) {
  if (!node.is_up()) return;
  require_rule(node.store().problem().empty(), "rebuild", node.store().problem());
  if (!node.store().is_ready()) return;
  NoObserver observer;
  Store rebuilt(observer);
  rebuilt.open(node.host().state());
  Budget budget = Budget::unlimited();
  rebuilt.work(budget);
  require_rule(rebuilt.is_ready(), "rebuild", rebuilt.problem());
  require_rule(applied_content(rebuilt) == applied_content(node.store()), "rebuild", "the contents differ");
  require_rule(current_revision(node.host().state()) == rebuilt.revision(), "rebuild",
               "the revisions differ");
  const Index::Log& log = node.store().index().log();
  const bool has_plans = !log.empty() && log.back().position >= node.store().position();
  require_rule(has_plans || rebuilt.size_bytes() == node.store().size_bytes(), "rebuild", "the sizes differ");
  // A follower keeps swept history in its index while a read holds it.
  if (node.store().holds().has_delayed()) return;
  require_rule(has_plans || rebuilt.index().stored_bytes() == node.store().index().stored_bytes(), "rebuild",
               "the stored bytes differ");
}

}  // namespace paddock::etcd::testing
