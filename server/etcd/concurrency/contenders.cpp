#include "server/etcd/concurrency/contenders.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/etcd/codec.h"
#include "server/etcd/concurrency/contender_keys.h"

namespace paddock::etcd {
namespace {

constexpr int64_t kImplicitLeaseSeconds = 60;

Compare created_at(std::string_view key, int64_t revision) {
  return {.target = CompareTarget::create, .key = key, .create_revision = revision};
}

// Requires: the service has produced `bytes`. The result points into them.
template <class Response>
Response inner_response(const std::string& bytes) {
  Response response;
  const Error error = decode(bytes, response, SIZE_MAX);
  PADDOCK_CHECK(error == Error::ok, "the etcd service cannot decode its own response");
  return response;
}

class Contenders final : public Extension {
 public:
  explicit Contenders(ExtensionHost& host) : host_(host) {}

  bool serves(Method method) const override {
    return method >= Method::lock && method <= Method::resign && method != Method::observe;
  }

  void open(CallId call, Method method, const Identity& identity, std::string_view request) override {
    const Error error = method == Method::unlock   ? unlock(call, identity, request)
                        : method == Method::leader ? find_leader(call, identity, request)
                        : method == Method::proclaim || method == Method::resign
                            ? change_own_key(call, method, identity, request)
                            : contend(call, method, identity, request);
    if (error != Error::ok) host_.finish(call, {error});
  }

  void cancelled(CallId call) override {
    const auto found = contenders_.find(call);
    if (found == contenders_.end()) return;
    found->second.is_cancelled = true;
    if (!found->second.is_busy) withdraw(found->second);
  }

  void key_changed(const Change& change) override {
    if (watched_.empty() || !change.deletion) return;
    std::set<CallId> woken;
    if (change.deletion->keys.size() > watched_.size()) {
      for (const auto& [name, calls] : watched_) {
        const Key* const key = change.deletion->first_from(name);
        if (key != nullptr && key->name() == name) woken.insert(calls.begin(), calls.end());
      }
      return wake(woken);
    }
    for (const Key* const key : change.deletion->keys) {
      if (const auto found = watched_.find(key->name()); found != watched_.end())
        woken.insert(found->second.begin(), found->second.end());
    }
    wake(woken);
  }

  void loaded() override {
    std::set<CallId> all;
    for (const auto& [call, contender] : contenders_) all.insert(call);
    wake(all);
  }

 private:
  struct Contender {
    CallId call;
    bool is_campaign = false;
    Identity identity;
    CampaignRequest request;
    ContenderKeys keys;
    std::string key = {};
    int64_t revision = 0;          // at which the key was created; 0 until that is known
    ResponseHeader enqueued = {};  // of the transaction that created or found it
    std::string predecessor = {};  // the key that it waits for, or empty
    bool is_busy = false;          // an inner call is in flight
    bool is_cancelled = false;
    bool is_delayed = false;  // its key was requested during Header::lock_delay
  };
  using Step = void (Contenders::*)(Contender&, const Outcome&);

  // --- Calls that take one request

  Error unlock(CallId call, const Identity& identity, std::string_view bytes) {
    UnlockRequest request;
    if (const Error error = decode(bytes, request); error != Error::ok) return error;
    host_.execute(Method::delete_range, identity, encode(DeleteRangeRequest{.key = request.key}),
                  [this, call](Outcome outcome) {
                    if (outcome.error != Error::ok) return fail(call, std::move(outcome));
                    reply(call, HeaderResponse{inner_response<DeleteRangeResponse>(outcome.response).header});
                  });
    return Error::ok;
  }

  Error find_leader(CallId call, const Identity& identity, std::string_view bytes) {
    LeaderRequest request;
    if (const Error error = decode(bytes, request); error != Error::ok) return error;
    host_.execute(Method::range, identity, encode(ContenderKeys(request.name).first()),
                  [this, call](Outcome outcome) {
                    if (outcome.error != Error::ok) return fail(call, std::move(outcome));
                    const auto range = inner_response<RangeResponse>(outcome.response);
                    if (range.kvs.empty()) return fail(call, {Error::election_no_leader});
                    reply(call, LeaderResponse{range.header, range.kvs.front()});
                  });
    return Error::ok;
  }

  // A ResignRequest is a ProclaimRequest without a value.
  Error change_own_key(CallId call, Method method, const Identity& identity, std::string_view bytes) {
    ProclaimRequest request;
    if (const Error error = decode(bytes, request); error != Error::ok) return error;
    if (!request.leader) return Error::leader_field_missing;
    const LeaderKey& leader = *request.leader;
    TxnRequest txn;
    txn.compare = {created_at(leader.key, leader.rev)};
    // Without a lease in the request, an existing key keeps its own rather than lasting for ever.
    const PutRequest put{
        .key = leader.key, .value = request.value, .lease = leader.lease, .ignore_lease = leader.lease == 0};
    txn.success = {method == Method::proclaim ? RequestOp{put}
                                              : RequestOp{DeleteRangeRequest{.key = leader.key}}};
    host_.execute(Method::txn, identity, encode(txn), [this, call, method](Outcome outcome) {
      if (outcome.error == Error::key_not_found) return fail(call, {Error::election_not_leader});
      if (outcome.error != Error::ok) return fail(call, std::move(outcome));
      const auto response = inner_response<TxnResponse>(outcome.response);
      if (!response.succeeded && method == Method::proclaim) return fail(call, {Error::election_not_leader});
      reply(call, HeaderResponse{response.header});
    });
    return Error::ok;
  }

  // --- Lock and Campaign

  // A LockRequest is a CampaignRequest without a value.
  Error contend(CallId call, Method method, const Identity& identity, std::string_view bytes) {
    CampaignRequest request;
    if (const Error error = decode(bytes, request); error != Error::ok) return error;
    const bool is_campaign = method == Method::campaign;
    if (!is_campaign) request.value.clear();
    ContenderKeys keys(request.name);
    Contender& contender =
        contenders_.emplace(call, Contender{call, is_campaign, identity, std::move(request), std::move(keys)})
            .first->second;
    if (contender.request.lease == 0) {
      run(contender, Method::lease_grant, encode(LeaseGrantRequest{kImplicitLeaseSeconds}),
          &Contenders::granted);
    } else {
      enqueue(contender);
    }
    return Error::ok;
  }

  void granted(Contender& contender, const Outcome& outcome) {
    if (outcome.error != Error::ok || contender.is_cancelled) return abandon(contender, outcome);
    contender.request.lease = inner_response<LeaseGrantResponse>(outcome.response).id;
    enqueue(contender);
  }

  void enqueue(Contender& contender) {
    if (contender.key.empty()) {
      contender.key = contender.keys.key_of(contender.request.lease);
      ++calls_of_key_[contender.key];
    }
    contender.is_delayed = host_.store().header().lock_delay.covers(host_.now().wall);
    const RequestOp put{
        PutRequest{.key = contender.key, .value = contender.request.value, .lease = contender.request.lease}};
    const RequestOp get_own{RangeRequest{.key = contender.key, .keys_only = true}};
    RangeRequest get_first = contender.keys.first();
    get_first.keys_only = true;
    TxnRequest txn;
    txn.compare = {created_at(contender.key, 0)};
    txn.success = {put, get_own, {get_first}};
    txn.failure = {get_own, {get_first}};
    if (contender.is_campaign) {
      TxnRequest update;
      update.compare = {{.result = CompareResult::not_equal,
                         .target = CompareTarget::value,
                         .key = contender.key,
                         .value = contender.request.value}};
      update.success = {put};
      txn.failure.insert(txn.failure.begin(), RequestOp{std::move(update)});
    }
    run(contender, Method::txn, encode(txn), &Contenders::enqueued);
  }

  void enqueued(Contender& contender, const Outcome& outcome) {
    if (outcome.error == Error::timeout && contender.is_delayed && !contender.is_cancelled)
      return enqueue(contender);
    if (outcome.error != Error::ok) return abandon(contender, outcome);
    const auto txn = inner_response<TxnResponse>(outcome.response);
    const auto created = [&](size_t from_end) {
      const ResponseOp& op = txn.responses.at(txn.responses.size() - from_end);
      return std::get<RangeResponse>(op.response).kvs.at(0).create_revision;
    };
    contender.revision = created(2);
    contender.enqueued = txn.header;
    // etcd updates the value of a repeated Campaign after it has taken the header.
    const auto* const update = std::get_if<TxnResponse>(&txn.responses.front().response);
    if (update != nullptr && update->succeeded) --contender.enqueued.revision;
    if (created(1) != contender.revision) return advance(contender);
    // A key that was first before this call belongs to an earlier call that has succeeded.
    if (contender.is_cancelled && txn.succeeded) return withdraw(contender);
    succeed(contender, txn.header);
  }

  // Looks for the predecessor. A stale read is safe here: no key can appear before the contender's own.
  void advance(Contender& contender) {
    unwatch(contender);
    if (contender.is_cancelled) return withdraw(contender);
    if (!host_.store().is_ready()) return;  // until loaded()
    if (!exists(contender.key, contender.revision)) return expire(contender);
    RangeRequest range = contender.keys.last_before(contender.revision);
    range.serializable = true;
    run(contender, Method::range, encode(range), &Contenders::found_predecessor);
  }

  void found_predecessor(Contender& contender, const Outcome& outcome) {
    if (contender.is_cancelled || outcome.error == Error::timeout || outcome.error == Error::compacted ||
        !host_.store().is_ready()) {
      return advance(contender);
    }
    if (outcome.error != Error::ok) return abandon(contender, outcome);
    const auto range = inner_response<RangeResponse>(outcome.response);
    if (range.kvs.empty()) {
      const RangeRequest own{.key = contender.key, .keys_only = true};
      return run(contender, Method::range, encode(own), &Contenders::confirmed);
    }
    const KeyValue& predecessor = range.kvs.front();
    if (!exists(predecessor.key, predecessor.create_revision) || !exists(contender.key, contender.revision))
      return advance(contender);
    contender.predecessor = predecessor.key;
    watched_[contender.key].insert(contender.call);
    watched_[contender.predecessor].insert(contender.call);
  }

  void confirmed(Contender& contender, const Outcome& outcome) {
    if (contender.is_cancelled || outcome.error == Error::timeout) return advance(contender);
    if (outcome.error != Error::ok) return abandon(contender, outcome);
    const auto range = inner_response<RangeResponse>(outcome.response);
    if (range.kvs.empty() || range.kvs.front().create_revision != contender.revision)
      return expire(contender);
    succeed(contender, range.header);
  }

  void run(Contender& contender, Method method, std::string request, Step next) {
    contender.is_busy = true;
    host_.execute(method, contender.identity, std::move(request),
                  [this, call = contender.call, next](const Outcome& outcome) {
                    Contender& waiting = contenders_.at(call);
                    waiting.is_busy = false;
                    (this->*next)(waiting, outcome);
                  });
  }

  bool exists(std::string_view key, int64_t create_revision) const {
    const Version* const version = find_applied(host_.store(), key);
    return version != nullptr && version->decoded().create_revision == create_revision;
  }

  void wake(const std::set<CallId>& calls) {
    for (const CallId call : calls) {
      const auto found = contenders_.find(call);
      if (found != contenders_.end() && !found->second.is_busy) advance(found->second);
    }
  }

  void unwatch(Contender& contender) {
    for (const std::string& key : {contender.key, std::exchange(contender.predecessor, {})}) {
      const auto found = watched_.find(key);
      if (found == watched_.end()) continue;
      found->second.erase(contender.call);
      if (found->second.empty()) watched_.erase(found);
    }
  }

  // --- The ends of a contender. Each destroys it.

  void succeed(Contender& contender, const ResponseHeader& header) {
    if (contender.is_campaign) {
      const LeaderKey leader{contender.request.name, contender.key, contender.revision,
                             contender.request.lease};
      reply(contender.call, CampaignResponse{contender.enqueued, leader});
    } else {
      reply(contender.call, LockResponse{header, contender.key});
    }
    forget(contender);
  }

  void expire(Contender& contender) {
    fail(contender.call,
         {Error::election_not_leader, contender.is_campaign ? "" : "mutex: session is expired"});
    forget(contender);
  }

  void abandon(Contender& contender, const Outcome& outcome) {
    fail(contender.call, outcome);
    withdraw(contender);
  }

  // A client that repeats its call with the same lease shares the key with the call that it has given up.
  void withdraw(Contender& contender) {
    if (contender.revision != 0 && calls_of_key_.at(contender.key) == 1) {
      TxnRequest txn;
      txn.compare = {created_at(contender.key, contender.revision)};
      txn.success = {{DeleteRangeRequest{.key = contender.key}}};
      host_.execute(Method::txn, contender.identity, encode(txn), [](const Outcome&) {});
    }
    forget(contender);
  }

  void forget(Contender& contender) {
    unwatch(contender);
    if (const auto found = calls_of_key_.find(contender.key);
        found != calls_of_key_.end() && --found->second == 0)
      calls_of_key_.erase(found);
    contenders_.erase(CallId(contender.call));
  }

  template <class Response>
  void reply(CallId call, const Response& response) {
    host_.finish(call, {.response = encode(response)});
  }

  void fail(CallId call, Outcome outcome) { host_.finish(call, as_concurrency_error(std::move(outcome))); }

  ExtensionHost& host_;
  std::map<CallId, Contender> contenders_;
  std::map<std::string, std::set<CallId>, std::less<>> watched_;  // the calls that a key's deletion wakes
  std::map<std::string, size_t> calls_of_key_;
};

}  // namespace

std::unique_ptr<Extension> make_contenders(ExtensionHost& host) {
  return std::make_unique<Contenders>(host);
}

}  // namespace paddock::etcd
