#include "server/etcd/concurrency/election_observers.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/etcd/codec.h"
#include "server/etcd/concurrency/contender_keys.h"

namespace paddock::etcd {
namespace {

class ElectionObservers final : public Extension {
 public:
  explicit ElectionObservers(ExtensionHost& host) : host_(host) {}

  bool serves(Method method) const override { return method == Method::observe; }

  void open(CallId call, Method, const Identity& identity, std::string_view bytes) override {
    LeaderRequest request;
    if (const Error error = decode(bytes, request); error != Error::ok) return host_.finish(call, {error});
    Observer& observer =
        observers_.emplace(call, Observer{call, identity, ContenderKeys(request.name)}).first->second;
    by_prefix_[observer.keys.prefix()].insert(call);
    longest_prefix_ = std::max(longest_prefix_, observer.keys.prefix().size());
    search(observer);
  }

  void cancelled(CallId call) override {
    const auto found = observers_.find(call);
    if (found == observers_.end()) return;
    const auto calls = by_prefix_.find(found->second.keys.prefix());
    calls->second.erase(call);
    if (calls->second.empty()) by_prefix_.erase(calls);
    observers_.erase(found);
    if (observers_.empty()) longest_prefix_ = 0;
  }

  void drained(uint64_t connection) override {
    for (auto entry = observers_.lower_bound({connection, 0});
         entry != observers_.end() && entry->first.connection == connection; ++entry) {
      flush(entry->second);
    }
  }

  void key_changed(const Change& change) override {
    if (observers_.empty()) return;
    if (!change.deletion) return notify(change.key->name(), change.key->put_at(change.position));
    if (change.deletion->keys.size() <= observers_.size()) {
      for (const Key* const key : change.deletion->keys) notify(key->name(), nullptr);
      return;
    }
    for (auto& [call, observer] : observers_) {
      const std::string_view prefix = observer.keys.prefix();
      const Key* const key = change.deletion->first_from(observer.leader.empty() ? prefix : observer.leader);
      if (key != nullptr && key->name().starts_with(prefix)) notify(observer, key->name(), nullptr);
    }
  }

  void loaded() override {
    for (auto& [call, observer] : observers_) search(observer);
  }

 private:
  struct Observer {
    CallId call;
    Identity identity;
    ContenderKeys keys;
    std::string leader = {};  // its key; empty if there is none, and during a search
    bool is_searching = false;
    bool is_outdated = false;  // keys have changed during the search
    bool has_searched = false;
    std::pair<std::string, int64_t> last_sent = {};  // key and revision
    std::string unsent = {};
  };

  // `put`: null for a deletion.
  void notify(std::string_view key, const Version* put) {
    for (size_t slash = key.find('/'); slash < longest_prefix_; slash = key.find('/', slash + 1)) {
      const auto found = by_prefix_.find(key.substr(0, slash + 1));
      if (found == by_prefix_.end()) continue;
      for (const CallId call : found->second) notify(observers_.at(call), key, put);
    }
  }

  void notify(Observer& observer, std::string_view key, const Version* put) {
    if (observer.is_searching) {
      observer.is_outdated = true;
    } else if (put == nullptr) {
      if (key == observer.leader) search(observer);
    } else if (observer.leader.empty() || key == observer.leader) {
      ResponseHeader header = host_.response_header();
      header.revision = revision_of(put->begin);
      announce(observer, header, put->decoded());
    }
  }

  // The first search is linearizable. Later ones start from a state that this server has already applied.
  void search(Observer& observer) {
    observer.leader.clear();
    observer.is_outdated = observer.is_searching;
    if (std::exchange(observer.is_searching, true)) return;
    RangeRequest range = observer.keys.first();
    range.serializable = observer.has_searched;
    host_.execute(Method::range, observer.identity, encode(range),
                  [this, call = observer.call](Outcome outcome) {
                    if (const auto found = observers_.find(call); found != observers_.end())
                      searched(found->second, std::move(outcome));
                  });
  }

  void searched(Observer& observer, Outcome outcome) {
    observer.is_searching = false;
    if (outcome.error == Error::timeout || outcome.error == Error::compacted) return search(observer);
    RangeResponse range;
    if (outcome.error == Error::ok) outcome.error = decode(outcome.response, range);
    if (outcome.error != Error::ok) {
      const CallId call = observer.call;
      cancelled(call);
      return host_.finish(call, as_concurrency_error(std::move(outcome)));
    }
    observer.has_searched = true;
    if (!range.kvs.empty()) announce(observer, range.header, range.kvs.front());
    if (observer.is_outdated) search(observer);
  }

  void announce(Observer& observer, const ResponseHeader& header, const KeyValue& kv) {
    observer.leader = kv.key;
    std::pair<std::string, int64_t> version(observer.leader, kv.mod_revision);
    if (version == observer.last_sent) return;
    observer.last_sent = std::move(version);
    observer.unsent = encode(LeaderResponse{header, kv});
    flush(observer);
  }

  void flush(Observer& observer) {
    if (!observer.unsent.empty() && host_.outbox().room(observer.call) > 0)
      host_.outbox().send(observer.call, std::exchange(observer.unsent, {}));
  }

  ExtensionHost& host_;
  std::map<CallId, Observer> observers_;
  std::map<std::string, std::set<CallId>, std::less<>> by_prefix_;
  size_t longest_prefix_ = 0;
};

}  // namespace

std::unique_ptr<Extension> make_election_observers(ExtensionHost& host) {
  return std::make_unique<ElectionObservers>(host);
}

}  // namespace paddock::etcd
