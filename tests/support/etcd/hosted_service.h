// HostedService: the etcd service of one server in a test, with a transport in memory. It is attached to the
// replica in place of the service and forwards every hook, so a subclass can observe or delay any of them.
//
// Owner: the test. It outlives restarts of its server. Misuse of the transport throws a sim::Violation.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/etcd/service.h"
#include "server/etcd/store.h"
#include "server/replica/api/front_end.h"
#include "tests/support/etcd/exchange.h"

namespace paddock::etcd::testing {

class HostedService : public replica::FrontEnd {
 public:
  bool is_up() const { return service_ != nullptr; }

  // --- These require is_up().
  Service& service() { return *service_; }
  const Store& store() const { return service_->store(); }
  const replica::FrontEndHost& host() const { return *host_; }

  // Of the calls from now on.
  void set_caller(const Caller& caller) { caller_ = std::make_shared<const Caller>(caller); }
  // The exchange lives as long as this object. Responses reach it in deliver().
  Exchange& open(Method method, std::string request = {}, bool require_leader = false);
  void send(const Exchange& exchange, std::string message);
  void half_close(const Exchange& exchange);
  void cancel(Exchange& exchange);
  // The client stops reading, with the call's window already full. Requires: the service has seen the call.
  void stall(Exchange& exchange);

 protected:
  // The caller then attaches this object to the new replica.
  void create_service(const ServiceOptions& options, Random random);
  // The open calls end with status Unavailable.
  void destroy_service();
  // Moves the service's output to the exchanges. Returns true if that has posted an event.
  bool deliver();
  // Passes the event to the service, now or later, in order.
  virtual void post(CallEvent event) = 0;

  replica::FrontEnd& inner() const { return service_->front_end(); }
  void attached(replica::FrontEndHost& host) override;
  void state_ready(Now now) override { inner().state_ready(now); }
  void state_lost(Now now) override { inner().state_lost(now); }
  void data_moved(znode::NodeIndex node, const char* old_data) override {
    inner().data_moved(node, old_data);
  }
  void before(const txn::Txn& txn, replica::Ticket ticket, Now now) override {
    inner().before(txn, ticket, now);
  }
  void applied(const txn::Txn& txn, replica::Ticket ticket, Now now) override {
    inner().applied(txn, ticket, now);
  }
  void server_changed(Now now) override { inner().server_changed(now); }
  void lost(replica::Ticket ticket, Now now) override { inner().lost(ticket, now); }
  void answered(replica::Ticket ticket, std::optional<std::string_view> answer, Now now) override {
    inner().answered(ticket, answer, now);
  }
  void read_round_done(uint64_t round, Now now) override { inner().read_round_done(round, now); }
  ErrorCode plan(std::string_view request, replica::Proposer& proposer, Now now) override {
    return inner().plan(request, proposer, now);
  }
  std::string answer(std::string_view question, Now now) override { return inner().answer(question, now); }
  void tick(Now now) override { inner().tick(now); }
  void work(Now now) override { inner().work(now); }
  bool has_work() const override { return inner().has_work(); }

 private:
  std::unique_ptr<Service> service_;
  const replica::FrontEndHost* host_ = nullptr;
  std::deque<Exchange> exchanges_;  // a call's stream number is its index + 1
  std::vector<Exchange*> unread_;
  std::shared_ptr<const Caller> caller_ = std::make_shared<const Caller>(Caller{"10.0.0.7"});
};

// The keys that a server with this tree would serve.
std::vector<std::string> stored_keys(const znode::State& state);

// Requires that a store that is loaded from the server's tree has the applied content of its live store.
void check_rebuild(const HostedService& node);

}  // namespace paddock::etcd::testing
