// Random transactions, ACL changes, clock steps, gaps and crashes. Point-in-time reads, lists of changes and
// mirrors of the stream must agree with a model that remembers every state.
#include <set>

#include "protocol/base/random.h"
#include "world.h"

namespace paddock::history {
namespace {

using client::OpCode;

// Applies a stream as its reader would.
struct Mirror {
  const char* reader;
  Zxid position;
  std::map<std::string, std::string> values = {};
};

class ModelRun {
 public:
  ModelRun(uint64_t seed, bool has_gaps) : random_(seed), has_gaps_(has_gaps) {
    world_.begin_epoch(1);
    world_.create("/t", "");
    note_transaction(false);
    for (const char* reader : {"ann", "eve"}) mirrors_.push_back({reader, world_.now(), readable(reader)});
  }

  void step() {
    if (random_.one_in(25)) {
      write_with_wrong_clock();
    } else if (has_gaps_ && random_.one_in(40)) {
      world_.in_gap([&] { change(); });
      world_.write_files();  // otherwise a replay would fill the gap
    } else {
      change();
    }
    if (random_.one_in(10)) world_.pass(static_cast<int64_t>(random_.below(20'000)));
    if (random_.one_in(3)) world_.recorder->cut();
    if (random_.one_in(12)) world_.write_files();
    if (world_.files && random_.one_in(60)) REQUIRE(world_.files->seal().ok());
    if (random_.one_in(50)) world_.kill_and_restart();
    if (random_.one_in(15)) follow(mirrors_[random_.below(mirrors_.size())]);
  }

  void check_end() {
    for (Mirror& mirror : mirrors_) follow(mirror);
    if (!has_gaps_) check_subtree();
  }

  void check_point() {
    const Stamp& stamp = stamps_[random_.below(stamps_.size())];
    const char* const reader = random_.one_in(2) ? "ann" : "eve";
    const std::string path = random_.one_in(6) ? "/t" : any_path();
    CAPTURE(stamp.zxid.value, reader, path);
    const Told told = world_.ask(PastTask::children, path, stamp.zxid, user(reader));
    if (has_gaps_ && told.refusal() == PastRefusal::gap) return;
    REQUIRE(told.is_reached());
    const World::Nodes& nodes = world_.past.at(stamp.zxid);
    const auto node = nodes.find(path);
    REQUIRE((told.presence() == Presence::absent) == (node == nodes.end()));
    if (node == nodes.end()) return;
    const bool may_read = std::string_view(reader) == "ann" || stayed_open(path, stamp.zxid);
    if (!has_gaps_ || !may_read) REQUIRE((told.presence() == Presence::present) == may_read);
    if (told.presence() != Presence::present) return;
    CHECK(told.names() == node->second.children);
    const Told read = world_.ask(PastTask::nodes, path, stamp.zxid, user(reader));
    CHECK(read.value() == node->second.data);
    CHECK(read.answer.nodes.items.at(0).stat == node->second.stat);
  }

  // A stray timestamp that was replayed cannot be placed between its neighbours.
  void check_time() {
    const size_t i = 1 + random_.below(stamps_.size() - 2);
    const auto pause = static_cast<uint64_t>(stamps_[i + 1].true_ms - stamps_[i].true_ms);
    const int64_t ms = stamps_[i].true_ms + static_cast<int64_t>(random_.below(pause));
    CAPTURE(stamps_[i].zxid.value, ms);
    const Told told = world_.ask_at_time("/t", ms);
    if (has_gaps_ && told.refusal() == PastRefusal::gap) return;
    REQUIRE(told.is_reached());
    const auto found = values(std::prev(world_.past.upper_bound(Zxid{told.answer.zxid}))->second);
    CHECK((found == values(world_.past.at(stamps_[i].zxid)) ||
           (stamps_[i].is_stray && found == values(world_.past.at(stamps_[i - 1].zxid)))));
  }

 private:
  struct Stamp {
    Zxid zxid;
    int64_t true_ms = 0;
    bool is_stray = false;
  };

  const World::Nodes& live() const { return world_.past.rbegin()->second; }
  std::string any_path() {
    const std::string top = "/t/" + std::to_string(random_.below(3));
    return random_.one_in(2) ? top : top + "/" + std::to_string(random_.below(2));
  }
  void note_transaction(bool is_stray) { stamps_.push_back({world_.now(), world_.now_ms, is_stray}); }

  void write_with_wrong_clock() {
    world_.set_clock_error(7'200'000);
    world_.set("/t", "stray " + std::to_string(world_.now().value));
    note_transaction(true);
    world_.set_clock_error(0);
    world_.set("/t", "corrected " + std::to_string(world_.now().value));
    note_transaction(false);
  }

  void change() {
    const std::string path = any_path();
    const std::string parent = path.substr(0, path.rfind('/'));
    const std::string data = "value " + std::to_string(world_.now().value);
    const znode::AclView acl = random_.one_in(3) ? only("ann") : kOpen;
    const World::Operation create{OpCode::create, txn::CreateTxn{path, data, acl, false, -1}};
    const World::Operation remove{OpCode::remove, txn::DeleteTxn{path}};
    const auto node = live().find(path);
    if (!live().contains(parent) || live().at(parent).stat.ephemeral_owner != 0 || random_.one_in(30)) {
      world_.commit(OpCode::close_session, txn::BareCloseSessionTxn{}, 8);
    } else if (node == live().end()) {
      const bool is_ephemeral = random_.one_in(6);
      random_.one_in(6) ? world_.multi({create, remove})
                        : world_.create(path, data, acl, is_ephemeral, is_ephemeral ? 8 : 7);
    } else if (node->second.children.empty() && random_.one_in(3)) {
      const World::Operation set{OpCode::set_data,
                                 txn::SetDataTxn{path, data, node->second.stat.version + 1}};
      const uint64_t kind = random_.below(3);
      kind == 0   ? world_.remove(path)
      : kind == 1 ? world_.multi({remove, create})
                  : world_.multi({set, remove});
    } else {
      random_.one_in(3) ? world_.set_acl(path, acl) : world_.set(path, data);
    }
    note_transaction(false);
  }

  bool is_nearest_open(std::string path) const {
    while (!live().contains(path)) path.resize(path.rfind('/'));
    return live().at(path).is_open;
  }

  bool stayed_open(const std::string& path, Zxid from) const {
    const int64_t czxid = world_.past.at(from).at(path).stat.czxid;
    for (auto state = world_.past.find(from); state != world_.past.end(); ++state) {
      const auto node = state->second.find(path);
      if (node == state->second.end() || node->second.stat.czxid != czxid) return is_nearest_open(path);
      if (!node->second.is_open) return false;
    }
    return true;
  }

  static std::map<std::string, std::string> values(const World::Nodes& nodes, bool only_open = false) {
    std::map<std::string, std::string> all;
    for (const auto& [path, node] : nodes) {
      if (path.starts_with("/t") && (node.is_open || !only_open)) all[path] = node.data.value_or("");
    }
    return all;
  }
  std::map<std::string, std::string> readable(std::string_view reader) const {
    return values(live(), reader != "ann");
  }

  void follow(Mirror& mirror) {
    CAPTURE(mirror.reader, mirror.position.value);
    const size_t limit = random_.one_in(2) ? 400 : 1 << 20;
    for (bool has_more = true; has_more;) {
      const Told told = world_.ask(
          world_.question(PastTask::onward, {"/t"}, mirror.position, user(mirror.reader)), {limit});
      if (!told.is_reached()) {
        REQUIRE((has_gaps_ && told.refusal() == PastRefusal::gap));
        mirror = {mirror.reader, Zxid{told.answer.oldest_zxid}, readable(mirror.reader)};
        continue;
      }
      for (const client::PastChange& change : told.answer.changes) {
        const std::string path = change.path.str();
        REQUIRE(change.zxid > mirror.position.value);
        if (change.after.presence != static_cast<int32_t>(Presence::present)) {
          mirror.values.erase(path);
          continue;
        }
        const World::Node& node = world_.past.at(Zxid{change.zxid}).at(path);
        REQUIRE(change.after.data.copy() == node.data);
        REQUIRE(change.after.stat == node.stat);
        REQUIRE((std::string_view(mirror.reader) == "ann" || stayed_open(path, Zxid{change.zxid})));
        mirror.values[path] = change.after.data.str();
      }
      mirror.position = Zxid{told.answer.zxid};
      has_more = told.answer.more;
    }
    REQUIRE(mirror.values == readable(mirror.reader));
  }

  void check_subtree() {
    using Changes = std::multiset<std::pair<int64_t, std::string>>;
    Changes expected, listed;
    const auto version = [](const World::Nodes& nodes, const std::string& path) {
      const auto node = nodes.find(path);
      return node == nodes.end() ? std::pair<int64_t, int32_t>()
                                 : std::pair(node->second.stat.mzxid, node->second.stat.aversion);
    };
    for (auto state = std::next(world_.past.begin()); state != world_.past.end(); ++state) {
      const World::Nodes& before = std::prev(state)->second;
      auto paths = values(before);
      paths.merge(values(state->second));
      for (const auto& [path, value] : paths) {
        if (version(before, path) != version(state->second, path)) expected.emplace(state->first.value, path);
      }
    }
    Query query = world_.question(PastTask::subtree, {"/t"}, {}, user("ann"));
    for (bool has_more = true; has_more;) {
      const Told told = world_.ask(query, {3000});
      for (const client::PastChange& change : told.answer.changes)
        listed.emplace(change.zxid, change.path.str());
      query.before = Zxid{told.answer.zxid};
      has_more = told.answer.more;
    }
    CHECK(listed == expected);
  }

  World world_;
  Random random_;
  const bool has_gaps_;
  std::vector<Stamp> stamps_;
  std::vector<Mirror> mirrors_;
};

TEST_CASE("point-in-time reads and stream mirrors agree with a model through ACLs, clock steps and crashes") {
  const auto seed = static_cast<uint64_t>(GENERATE(range(1, 9)));
  CAPTURE(seed);
  ModelRun run(seed, seed % 2 == 0);
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 100; ++i) run.step();
    for (int i = 0; i < 30; ++i) {
      run.check_point();
      run.check_time();
    }
  }
  run.check_end();
}

}  // namespace
}  // namespace paddock::history
