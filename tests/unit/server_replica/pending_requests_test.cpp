#include "server/replica/pending/pending_requests.h"

#include <catch2/catch.hpp>
#include <string>
#include <utility>
#include <vector>

#include "server/replica/api/session_ids.h"
#include "sessions.h"

namespace paddock::replica {
namespace {

using client::OpCode;
using Names = std::vector<std::string>;

// A follower's table. It records the bodies that it sends, and the tags that are lost or synced.
struct Table final : Route, RequestOwner {
  static constexpr size_t kWindow = 1 << 20;

  Table() { begin(2, 5); }

  Bytes send(const Request& request, Now) override {
    sent.emplace_back(request.type == OpCode::sync ? "sync" : request.body.substr(0, 2));
    if (request.type == kFrontEndRequest) front_end = request.session;
    return {};
  }
  void lost(uint64_t tag, const Request&, Now) override { ended.push_back("lost " + std::to_string(tag)); }
  void synced(uint64_t tag, std::string_view, Now) override {
    ended.push_back("synced " + std::to_string(tag));
  }

  void begin(int64_t leader, uint32_t epoch, bool can_submit = true) {
    server.has_leader = true;
    server.can_submit = can_submit;
    server.epoch = epoch;
    pending.resolve(pending.role_began(*this, ServerId{leader}), {});
    pending.flush({});
  }
  void end(bool is_transfer = false) {
    server.has_leader = server.can_submit = false;
    pending.role_ended(is_transfer, {});
    sent.clear();
  }
  void write(SessionId session, int32_t cxid, uint64_t tag, std::string_view body = "z",
             OpCode type = OpCode::set_data) {
    const OnFailover policy = type == OpCode::sync ? OnFailover::repeat : OnFailover::resubmit_in_order;
    pending.send({this, tag}, {session, Xid{cxid}, type, body}, policy, {});
  }
  Ticket enqueue(std::string body, OnFailover policy = OnFailover::resubmit) {
    const Ticket ticket = pending.enqueue(*this, std::move(body), policy);
    pending.flush({});
    return ticket;
  }
  // The tag of the request that the transaction answers, or 0.
  uint64_t commit(SessionId session, int32_t cxid, OpCode type = OpCode::set_data, uint32_t epoch = 5) {
    const Origin origin =
        pending.match({session.value, cxid, Zxid::of(epoch, 1).value, 0, static_cast<int32_t>(type)});
    return origin.owner != nullptr ? origin.tag : 0;
  }
  void answer_sync() {
    pending.sync_answered({}, {});
    pending.flush({});
  }

  ServerState server{.self = ServerId{1}};
  PendingRequests pending{server, kWindow, false, 7};
  SessionId front_end;
  Names sent;
  Names ended;
};

}  // namespace

TEST_CASE("only the oldest pending write matches a transaction") {
  Table table;
  table.write(kA, 1, 10);
  table.write(kB, 1, 20);
  table.write(kA, 2, 10);
  CHECK(table.commit(kB, 1) == 0);
  CHECK(table.commit(kA, 1) == 10);
  CHECK(table.commit(kA, 2) == 0);
  CHECK(table.commit(kB, 1, OpCode::error) == 20);
  CHECK(table.commit(kA, 2) == 10);
  CHECK(table.pending.is_idle());
  CHECK(table.commit(kA, 2) == 0);
}

TEST_CASE("the expiry of a session does not answer its write with xid 0") {
  Table table;
  table.write(kA, 0, 10);
  CHECK(table.commit(kA, 0, OpCode::close_session) == 0);
  CHECK(table.commit(kA, 0, OpCode::error) == 10);
  table.write(kB, 0, 20, "", OpCode::close_session);
  CHECK(table.commit(kB, 0, OpCode::close_session) == 20);
}

TEST_CASE("a resumed session adopts its writes, but not its syncs") {
  Table table;
  table.write(kA, 1, 10);
  table.write(kB, 1, 20);
  table.write(kA, 2, 10, "", OpCode::sync);
  CHECK(table.pending.adopt(kA, {&table, 11}) == 1);
  table.answer_sync();
  table.answer_sync();
  CHECK(table.ended == Names{"synced 10"});
  CHECK(table.commit(kA, 1) == 11);
  CHECK(table.commit(kB, 1) == 20);
}

TEST_CASE("a failover resubmits a write only when no leader can still propose it") {
  Table table;
  table.write(kA, 1, 10, "z1");
  table.write(kA, 2, 20, "z2");
  table.write(kA, 3, 30, "", OpCode::sync);
  table.enqueue("e1");

  SECTION("another leader gets what the catch-up lacks") {
    table.end();
    CHECK(table.commit(kA, 1) == 10);
    CHECK(table.commit(kA, 2, OpCode::set_data, 6) == 0);
    table.begin(3, 6);
    CHECK(table.sent == Names{"z2", "sync", "e1"});
    CHECK(table.ended.empty());
  }
  SECTION("so does any leader after a transfer") {
    table.end(true);
    table.begin(2, 6);
    CHECK(table.sent == Names{"z1", "z2", "sync", "e1"});
  }
  SECTION("so does the same Paddock leader in a later epoch") {
    table.end();
    table.begin(2, 6);
    CHECK(table.sent == Names{"z1", "z2", "sync", "e1"});
    CHECK(table.ended.empty());
  }
  SECTION("the same Apache leader, and an observer master, get no write") {
    table.end();
    table.begin(GENERATE(2, -1), 6, false);
    CHECK(table.sent == Names{"sync"});
    CHECK(table.ended == Names{"lost 10", "lost 20", "lost 1"});
  }
  SECTION("a write that the same leader has kept is answered, and is not sent again") {
    table.end();
    table.begin(2, 5);
    table.enqueue("e2");
    CHECK(table.commit(table.front_end, 1, OpCode::set_data, 5) == 1);
    table.answer_sync();
    CHECK(table.sent == Names{"sync", "sync"});
    table.answer_sync();
    CHECK(table.sent == Names{"sync", "sync", "e2"});
  }
  SECTION("in the same epoch, all writes are lost") {
    table.end();
    table.begin(2, 5);
    table.answer_sync();
    table.answer_sync();
    CHECK(table.ended == Names{"lost 10", "lost 20", "synced 30", "lost 1"});
  }
  SECTION("a snapshot loses all writes") {
    table.end();
    table.pending.snapshot_began({});
    table.begin(3, 6);
    CHECK(table.ended == Names{"lost 10", "lost 20", "lost 1"});
    CHECK(table.sent == Names{"sync"});
  }
  SECTION("an Apache leader gets the ordered writes only") {
    table.end();
    table.begin(3, 6, false);
    CHECK(table.sent == Names{"z1", "z2", "sync"});
    CHECK(table.ended == Names{"lost 1"});
  }
  SECTION("forgotten writes are neither resubmitted nor reported") {
    table.end();
    table.pending.forget(table);
    table.begin(3, 6);
    CHECK(table.sent == Names{"e1"});
    CHECK(table.ended.empty());
  }
}

TEST_CASE("a dropped or withdrawn write keeps its place, so that later writes still match") {
  Table table;
  table.enqueue("e1", OnFailover::drop);
  CHECK_FALSE(table.pending.withdraw(table.enqueue("e2")));
  table.enqueue("e3");
  table.end();
  CHECK(table.pending.withdraw(table.enqueue("e4")));
  CHECK(table.ended == Names{"lost 1"});
  CHECK(table.commit(table.front_end, 1) == 0);
  CHECK(table.commit(table.front_end, 2) == 0);
  CHECK(table.commit(table.front_end, 3) == 3);
  table.begin(3, 6);
  CHECK(table.sent.empty());
  CHECK(table.pending.independent_bytes() == 0);
}

TEST_CASE("ordered and independent writes have separate windows") {
  Table table;
  table.enqueue("e1" + std::string(Table::kWindow, 'x'));
  table.enqueue("e2");
  CHECK(table.sent == Names{"e1"});
  CHECK(table.pending.has_room(SIZE_MAX));
  table.write(kA, 1, 10, "z1" + std::string(Table::kWindow, 'x'));
  CHECK_FALSE(table.pending.has_room(Table::kWindow / 1024 + 1));
  CHECK(table.pending.has_room(Table::kWindow / 1024));
  CHECK(table.commit(table.front_end, 1) == 1);
  table.pending.flush({});
  CHECK(table.sent == Names{"e1", "z1", "e2"});
  CHECK(table.commit(kA, 1) == 10);
  CHECK(table.pending.has_room(SIZE_MAX));
}

TEST_CASE("writes that are forgotten between roles leave the window") {
  Table table;
  table.write(kA, 1, 10, std::string(Table::kWindow, 'x'));
  table.end();
  table.pending.forget(table);
  CHECK(table.pending.has_room(SIZE_MAX));
  CHECK(table.commit(kA, 1) == 0);
  CHECK(table.pending.has_room(SIZE_MAX));
}

TEST_CASE("only the questions that still wait are sent after an outage") {
  Table table;
  table.end();
  const Ticket withdrawn = table.pending.ask(table, "q1");
  const Ticket waiting = table.pending.ask(table, "q2");
  CHECK(table.pending.withdraw(withdrawn));
  table.pending.flush({});
  table.begin(3, 6);
  CHECK(table.sent == Names{"sync"});
  table.answer_sync();
  CHECK(table.ended == Names{"synced " + std::to_string(waiting)});
}

}  // namespace paddock::replica
