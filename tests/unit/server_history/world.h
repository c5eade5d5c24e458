// World is a tree whose changes are recorded, together with a model that remembers every node after every
// transaction.
#pragma once

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/random.h"
#include "protocol/jute/codec.h"
#include "server/history/query.h"
#include "server/history/recorder.h"
#include "server/history/responder.h"
#include "server/history/segment_set.h"
#include "server/history/timeline.h"
#include "tests/support/disks/faulty_env.h"

namespace paddock::history {

// A value that takes its full size in the files.
inline std::string incompressible(size_t bytes, uint64_t seed) {
  Random random(seed);
  std::vector<uint64_t> words(bytes / sizeof(uint64_t) + 1);
  for (uint64_t& word : words) word = random.next();
  return {reinterpret_cast<const char*>(words.data()), bytes};
}

using client::PastReach;
using client::PastRefusal;
using client::PastTask;
using client::Presence;

inline const znode::AclView kOpen{client::Acl{client::kPermAll, {"world", "anyone"}}};
inline znode::AclView only(const char* user) {
  return {client::Acl{client::kPermAll, {"sasl", user}}};
}
inline znode::Identities user(const char* name) {
  return {znode::ip_identity("10.0.0.1"), {"sasl", name}};
}

// A decoded answer, with the bytes that it has views into.
struct Told {
  std::shared_ptr<const std::string> bytes;
  client::PastAnswer answer;

  explicit Told(const std::string& body)
      : bytes(std::make_shared<const std::string>(body)), answer(decode(*bytes)) {}

  static client::PastAnswer decode(std::string_view body) {
    const auto decoded = jute::decoded<client::PastAnswer>(body);
    PADDOCK_CHECK(decoded.has_value(), "an answer of {} bytes is malformed", body.size());
    return *decoded;
  }

  bool is_reached() const { return answer.reach == static_cast<int32_t>(PastReach::reached); }
  client::PastDetails details() const { return answer.details.value_or(client::PastDetails{}); }
  PastRefusal refusal() const { return static_cast<PastRefusal>(details().refusal); }
  Presence presence(size_t node = 0) const {
    return static_cast<Presence>(answer.nodes.items.at(node).presence);
  }
  // The data of the first node, or a word in parentheses.
  std::string value() const {
    if (!is_reached()) return "(refused)";
    if (presence() != Presence::present) return presence() == Presence::absent ? "(absent)" : "(hidden)";
    return answer.nodes.items[0].data.str();
  }
  std::vector<std::string> names() const {
    std::vector<std::string> names;
    for (const auto& name : answer.names) names.push_back(name.str());
    return names;
  }
};

class World {
 public:
  struct Node {
    std::optional<std::string> data;
    client::Stat stat;
    std::vector<std::string> children;  // sorted
    bool is_open = true;
  };
  using Nodes = std::map<std::string, Node>;
  using Operation = std::pair<client::OpCode, txn::TxnBody>;

  static constexpr int64_t kStartMs = 1'800'000'000'000;

  explicit World(std::optional<ResumePoint> resume = std::nullopt) {
    options.sasl_auth = true;
    state = std::make_unique<znode::State>(options);
    recorder = std::make_unique<Recorder>(resume);
    recorder->begin(Zxid{}, WallTime{now_ms});
    remember();
  }

  // --- Transactions. Each takes 10 ms.

  Zxid commit(client::OpCode type, txn::TxnBody body, int64_t session = 7) {
    pass(10);
    txn::Txn txn;
    txn.header = {session, 1, now().value + 1, clock_ms(), static_cast<int32_t>(type)};
    txn.body = std::move(body);
    const znode::Identities who = user("ann");
    AuthorMark mark;
    const LocalAuthor client = session == 7 ? LocalAuthor{&who, &mark} : LocalAuthor{};
    state->apply(txn, recorder->before(txn, *state, client));
    log.push_back({{}, txn.zxid(), Bytes(txn::encode_txn(txn))});
    remember();
    return txn.zxid();
  }
  Zxid create(const std::string& path, const std::string& data, const znode::AclView& acl = kOpen,
              bool ephemeral = false, int64_t session = 7) {
    return commit(client::OpCode::create, txn::CreateTxn{path, data, acl, ephemeral, -1}, session);
  }
  Zxid set(const std::string& path, const std::string& data) {
    return commit(client::OpCode::set_data, txn::SetDataTxn{path, data, stat_of(path).version + 1});
  }
  Zxid set_acl(const std::string& path, const znode::AclView& acl) {
    return commit(client::OpCode::set_acl, txn::SetAclTxn{path, acl, stat_of(path).aversion + 1});
  }
  Zxid remove(const std::string& path) { return commit(client::OpCode::remove, txn::DeleteTxn{path}); }
  Zxid multi(const std::vector<Operation>& operations) {
    std::vector<std::string> bodies;
    bodies.reserve(operations.size());
    txn::MultiTxn multi;
    for (const auto& [type, body] : operations)
      multi.txns.items.push_back({static_cast<int32_t>(type), bodies.emplace_back(txn::encode_body(body))});
    return commit(client::OpCode::multi, multi);
  }

  // --- Time and the life of the server

  Zxid now() const { return state->last_applied(); }
  int64_t clock_ms() const { return now_ms + clock_error_ms; }
  void pass(int64_t ms) {
    now_ms += ms;
    recorder->observe({Instant{}.plus_ms(now_ms - kStartMs), WallTime{clock_ms()}}, is_live);
  }
  void set_clock_error(int64_t ms) {
    clock_error_ms = ms;
    pass(0);
  }
  void begin_epoch(uint32_t epoch) {
    state->advance_to(Zxid::of(epoch, 0));
    recorder->begin(now(), WallTime{clock_ms()});
    remember();
  }
  // The history does not see what `work` does.
  template <class Work>
  void in_gap(Work work) {
    recorder->cut();
    recorder->end();
    work();
    recorder->begin(now(), WallTime{clock_ms()});
  }

  void open_files(uint64_t max_bytes = 2 << 20) {
    auto opened = SegmentSet::open(env, {"/history", max_bytes, 168, [] { return int64_t{1} << 40; }},
                                   [](const Notice&) {});
    REQUIRE(opened.ok());
    files = std::move(*opened);
    caches = std::make_unique<ReadCaches>();
  }
  void take() {
    for (Batch& batch : recorder->take()) batches.push_back(std::make_shared<const Batch>(std::move(batch)));
  }
  void write_files() {
    if (!files) open_files();
    take();
    while (!batches.empty()) {
      const auto added = files->add(batches);
      REQUIRE(added.ok());
      batches.erase(batches.begin(), batches.begin() + static_cast<ptrdiff_t>(*added));
    }
  }
  // Loses what is not in the files, replays the whole log, and begins the next epoch.
  void kill_and_restart() {
    batches.clear();
    open_files();
    store::Recovered recovered;
    recovered.tail = log;
    recovered.last_logged = log.back().zxid;
    files->reconcile({}, recovered, false);
    recorder = std::make_unique<Recorder>(files->resume_point());
    const uint32_t epoch = now().epoch();
    state = std::make_unique<znode::State>(options);
    for (const store::Append& entry : log) {
      const auto txn = txn::decode_txn(entry.txn.view());
      state->apply(*txn, recorder->before(*txn, *state, {}));
    }
    begin_epoch(epoch + 1);
  }

  // --- Queries

  Query question(PastTask task, std::vector<std::string> paths, Zxid at, const znode::Identities& who) {
    Query query;
    query.task = task;
    query.at = at;
    query.who = std::make_shared<const znode::Identities>(who);
    query.data_bytes = task == PastTask::onward ? SIZE_MAX : 1000;
    query.paths = std::move(paths);
    if (task != PastTask::onward && task != PastTask::subtree) {
      const size_t listed_bytes = std::exchange(query.data_bytes, SIZE_MAX);
      while (query.present.size() < query.paths.size()) add_present_node(query, *state);
      query.data_bytes = listed_bytes;
    }
    add_present_children(query, *state);
    stamp(query);
    return query;
  }
  Timeline timeline() {
    take();
    Batches all = batches;
    all.push_back(recorder->open_batch(now()));
    return {env, *caches, files ? files->segments() : Segments(), all, now()};
  }
  // As the replica asks: with a second round if the first one needs live nodes.
  Told ask(Query query, const WindowLimits& limits = {}) {
    auto response = respond(timeline(), query, options, retention, limits);
    if (response.ok() && response->next) {
      query = *response->next;
      add_present_nodes(query, *state);
      stamp(query);
      response = respond(timeline(), query, options, retention, limits);
    }
    if (!response.ok()) FAIL(response.fault().message);
    return Told(response->body);
  }
  Told ask(PastTask task, const std::string& path, Zxid at, const znode::Identities& who = user("ann")) {
    return ask(question(task, {path}, at, who));
  }
  Told ask_at_time(const std::string& path, int64_t ms) {
    Query query = question(PastTask::nodes, {path}, {}, user("ann"));
    query.at_ms = ms;
    return ask(query);
  }

  znode::Options options;
  std::unique_ptr<znode::State> state;
  std::unique_ptr<Recorder> recorder;
  Batches batches;  // not in the files
  store::FaultyEnv env;
  std::unique_ptr<SegmentSet> files;
  std::unique_ptr<ReadCaches> caches = std::make_unique<ReadCaches>();
  Retention retention;
  std::vector<store::Append> log;
  int64_t now_ms = kStartMs;  // the true time
  int64_t clock_error_ms = 0;
  bool is_live = true;
  bool keeps_model = true;
  std::map<Zxid, Nodes> past;

 private:
  client::StatPersisted stat_of(const std::string& path) const {
    return state->tree().persisted(state->tree().find(path));
  }
  void stamp(Query& query) const {
    query.now = now();
    query.open_batch = recorder->open_batch(now());
    query.pending_step = recorder->pending_step();
  }
  void remember() {
    if (!keeps_model) return;
    Nodes& nodes = past[now()];
    nodes.clear();
    const znode::Tree& tree = state->tree();
    std::vector<znode::NodeIndex> left = {znode::kRoot};
    while (!left.empty()) {
      const znode::NodeIndex index = left.back();
      left.pop_back();
      Node& node = nodes[tree.path(index)];
      node.data = tree.data(index).copy();
      node.stat = tree.stat(index);
      node.is_open = tree.acl(index) == znode::kOpenAcl;
      for (auto child = tree.first_child(index); child != znode::kNoNode; child = tree.next_sibling(child)) {
        node.children.emplace_back(tree.name(child));
        left.push_back(child);
      }
      std::sort(node.children.begin(), node.children.end());
    }
  }
};

}  // namespace paddock::history
