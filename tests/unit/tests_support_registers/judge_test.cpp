#include "tests/support/registers/judge.h"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "protocol/base/random.h"

namespace paddock::registers {
namespace {

using Kind = Request::Kind;
using Result = Verdict::Kind;

// One node, and what is done with it.
struct Scene {
  History history;

  size_t read() { return history.asked("/a", {Kind::read}); }
  size_t create(std::string data) { return history.asked("/a", {Kind::create, std::move(data)}); }
  size_t set(std::string data, int32_t version = -1) {
    return history.asked("/a", {Kind::set, std::move(data), version});
  }
  size_t remove() { return history.asked("/a", {Kind::remove}); }
  void found(size_t read, std::string data, int32_t version) {
    history.answered(read, {ErrorCode::ok, std::move(data), version});
  }
  void done(size_t write, int32_t version = 0) { history.answered(write, {ErrorCode::ok, {}, version}); }
  void failed(size_t request, ErrorCode err) { history.answered(request, {err}); }
  // One behind the other
  void has(std::string data, int32_t version) { found(read(), std::move(data), version); }
  void creates(std::string data) { done(create(std::move(data))); }
  void sets(std::string data, int32_t version) { done(set(std::move(data)), version); }

  Result verdict() const { return judge(history).kind; }
};

// Every order that the times allow, without any cleverness.
class Patient {
 public:
  explicit Patient(const History& history) : entries_(history.entries()), placed_(entries_.size()) {}

  bool finds_an_order(const std::string* data = nullptr, int32_t version = 0) {
    bool all = true;
    for (size_t i = 0; i < entries_.size(); ++i) all = all && (placed_[i] || !entries_[i].answer);
    if (all) return true;
    for (size_t i = 0; i < entries_.size(); ++i) {
      if (placed_[i] || !may_be_next(i)) continue;
      placed_[i] = true;
      const bool found = continues(entries_[i], data, version);
      placed_[i] = false;
      if (found) return true;
    }
    return false;
  }

 private:
  bool may_be_next(size_t candidate) const {
    for (size_t i = 0; i < entries_.size(); ++i) {
      const bool before = entries_[i].answer && entries_[i].answered_at < entries_[candidate].asked_at;
      if (!placed_[i] && before) return false;
    }
    return true;
  }
  bool continues(const History::Entry& entry, const std::string* data, int32_t version) {
    const Request& request = entry.request;
    ErrorCode err = ErrorCode::ok;
    const std::string* next = data;
    int32_t next_version = version;
    if (request.kind == Kind::create) {
      err = data ? ErrorCode::node_exists : ErrorCode::ok;
      if (!data) next = &request.data, next_version = 0;
    } else if (!data) {
      err = ErrorCode::no_node;
    } else if (request.kind != Kind::read && request.version != -1 && request.version != version) {
      err = ErrorCode::bad_version;
    } else if (request.kind == Kind::set) {
      next = &request.data, next_version = version + 1;
    } else if (request.kind == Kind::remove) {
      next = nullptr, next_version = 0;
    }
    if (entry.answer) {
      const Answer& answer = *entry.answer;
      const bool tells = err == ErrorCode::ok && (request.kind == Kind::read || request.kind == Kind::set);
      if (answer.err != err || (tells && answer.version != next_version)) return false;
      if (err == ErrorCode::ok && request.kind == Kind::read && answer.data != *data) return false;
    }
    return finds_an_order(next, next_version);
  }

  const std::vector<History::Entry>& entries_;
  std::vector<bool> placed_;
};

// Three clients and a node that answers as nodes do, but for one answer in ten, which is of an earlier state.
History random_history(Random& random) {
  struct Asked {
    size_t number;
    Answer answer;
  };
  History history;
  std::vector<std::pair<std::string, int32_t>> past{{"", -1}};  // version -1: missing
  std::optional<Asked> clients[3];
  for (int step = 0; step < 12; ++step) {
    auto& client = clients[random.below(3)];
    if (client) {
      if (!random.one_in(4)) history.answered(client->number, client->answer);
      client.reset();
      continue;
    }
    const auto kind = static_cast<Kind>(random.below(4));
    const Request request{kind, kind == Kind::create || kind == Kind::set ? std::to_string(step) : "",
                          random.one_in(3) ? static_cast<int32_t>(random.below(2)) : -1};
    const auto [data, version] = past[random.one_in(10) ? random.below(past.size()) : past.size() - 1];
    Answer answer;
    if (kind == Kind::create) {
      if (version >= 0) answer.err = ErrorCode::node_exists;
      if (version < 0) past.emplace_back(request.data, 0);
    } else if (version < 0) {
      answer.err = ErrorCode::no_node;
    } else if (kind == Kind::read) {
      answer = {ErrorCode::ok, data, version};
    } else if (request.version != -1 && request.version != version) {
      answer.err = ErrorCode::bad_version;
    } else if (kind == Kind::set) {
      answer.version = version + 1;
      past.emplace_back(request.data, version + 1);
    } else {
      past.emplace_back("", -1);
    }
    client = {history.asked("/a", request), answer};
  }
  return history;
}

}  // namespace

TEST_CASE("what was answered is seen by every later request") {
  Scene scene;
  scene.creates("a");
  scene.sets("b", 1);
  SECTION("the newest data") {
    scene.has("b", 1);
    CHECK(scene.verdict() == Result::linearizable);
  }
  SECTION("not older data") {
    scene.has("a", 0);
    const Verdict verdict = judge(scene.history);
    CHECK(verdict.kind == Result::impossible);
    CHECK(verdict.why.find("read /a") == 0);
  }
  SECTION("not a missing node") {
    scene.failed(scene.read(), ErrorCode::no_node);
    CHECK(scene.verdict() == Result::impossible);
  }
  SECTION("not data that nobody has written") {
    scene.has("c", 1);
    CHECK(scene.verdict() == Result::impossible);
  }
  SECTION("not the same data under another version") {
    scene.has("b", 2);
    CHECK(scene.verdict() == Result::impossible);
  }
}

TEST_CASE("of two requests at the same time either may come first") {
  Scene scene;
  scene.creates("a");
  const size_t write = scene.set("b");
  const size_t slow = scene.read();
  SECTION("a read sees the old data or the new one") {
    const bool is_new = GENERATE(false, true);
    scene.found(slow, is_new ? "b" : "a", is_new ? 1 : 0);
    scene.done(write, 1);
    CHECK(scene.verdict() == Result::linearizable);
  }
  SECTION("a slow read may see what is older than a quick one's answer") {
    scene.has("b", 1);
    scene.found(slow, "a", 0);
    scene.done(write, 1);
    CHECK(scene.verdict() == Result::linearizable);
  }
  SECTION("but nobody reads new data and then old") {
    scene.has("b", 1);
    scene.has("a", 0);
    scene.found(slow, "a", 0);
    scene.done(write, 1);
    CHECK(scene.verdict() == Result::impossible);
  }
}

TEST_CASE("two writers of one version cannot both have won") {
  Scene scene;
  scene.creates("a");
  const size_t first = scene.set("b", 0), second = scene.set("c", 0);
  scene.done(first, 1);
  SECTION("one has") {
    scene.failed(second, ErrorCode::bad_version);
    CHECK(scene.verdict() == Result::linearizable);
  }
  SECTION("both have") {
    scene.done(second, 1);
    CHECK(scene.verdict() == Result::impossible);
  }
}

TEST_CASE("a write without an answer was done at any time since, or never") {
  Scene scene;
  scene.creates("a");
  scene.set("lost");
  scene.has("a", 0);
  SECTION("never") {
    scene.sets("b", 1);
    scene.has("b", 1);
    CHECK(scene.verdict() == Result::linearizable);
  }
  SECTION("late") {
    scene.sets("b", 1);
    scene.has("b", 1);
    scene.has("lost", 2);
    CHECK(scene.verdict() == Result::linearizable);
  }
  SECTION("unseen between two others, as the version tells") {
    scene.sets("b", 2);
    CHECK(scene.verdict() == Result::linearizable);
  }
  SECTION("but not twice") {
    scene.sets("b", 3);
    CHECK(scene.verdict() == Result::impossible);
  }
  SECTION("and not before it was asked for") {
    Scene early;
    early.creates("a");
    early.has("lost", 1);
    early.set("lost");
    CHECK(early.verdict() == Result::impossible);
  }
}

TEST_CASE("a node that was removed and made again begins anew") {
  Scene scene;
  scene.creates("a");
  scene.sets("b", 1);
  scene.done(scene.remove());
  scene.failed(scene.set("c"), ErrorCode::no_node);
  scene.creates("d");
  scene.has("d", 0);
  CHECK(scene.verdict() == Result::linearizable);
  scene.has("b", 1);
  CHECK(scene.verdict() == Result::impossible);
}

TEST_CASE("each node is judged by itself") {
  Scene scene;
  scene.creates("a");
  scene.history.answered(scene.history.asked("/b", {Kind::read}), {ErrorCode::no_node});
  CHECK(scene.verdict() == Result::linearizable);
  scene.history.answered(scene.history.asked("/b", {Kind::read}), {ErrorCode::ok, "a", 0});
  CHECK(scene.verdict() == Result::impossible);
}

TEST_CASE("many writes without an answer are no explosion") {
  Scene scene;
  scene.creates("a");
  for (int i = 0; i < 200; ++i) scene.set("lost " + std::to_string(i));
  scene.has("lost 17", 150);
  CHECK(scene.verdict() == Result::linearizable);
  scene.has("lost 17", 151);
  CHECK(scene.verdict() == Result::impossible);
}

TEST_CASE("at its limit the judge says that it does not know") {
  Scene scene;
  for (int i = 0; i < 10; ++i) scene.failed(scene.read(), ErrorCode::no_node);
  CHECK(judge(scene.history, 100).kind == Result::linearizable);
  CHECK(judge(scene.history, 5).kind == Result::undecided);
}

TEST_CASE("it says what a patient search through all orders says") {
  Random random(7);
  int impossible = 0;
  for (int i = 0; i < 3000; ++i) {
    const History history = random_history(random);
    const bool has_order = Patient(history).finds_an_order();
    INFO("history " << i);
    REQUIRE(judge(history).kind == (has_order ? Result::linearizable : Result::impossible));
    impossible += has_order ? 0 : 1;
  }
  CHECK(impossible > 100);
  CHECK(impossible < 2000);
}

}  // namespace paddock::registers
