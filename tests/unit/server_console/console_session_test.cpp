#include "server/console/console_session.h"

#include <catch2/catch.hpp>

#include "protocol/client/records.h"
#include "protocol/jute/codec.h"

namespace paddock::console {
namespace {

using client::OpCode;

std::string framed(const std::string& frame) {
  std::string bytes;
  jute::Writer writer(bytes);
  const size_t start = writer.begin_frame();
  writer.write_raw(frame);
  writer.end_frame(start);
  return bytes;
}

std::string connected(int32_t timeout_ms) {
  client::ConnectResponse response;
  response.timeout_ms = timeout_ms;
  response.session_id = 7;
  response.password = "0123456789abcdef";
  return framed(jute::encoded(response));
}

std::string replied(int32_t xid, ErrorCode err, const std::string& body = "") {
  return framed(jute::encoded(client::ReplyHeader{xid, 1, static_cast<int32_t>(err)}) + body);
}

client::RequestHeader head_of(const std::optional<std::string>& frame) {
  return jute::decoded<client::RequestHeader>(frame.value_or("")).value_or(client::RequestHeader{});
}

// The outcome of a question.
struct Heard {
  int times = 0;
  std::optional<Replies> replies;
  ConsoleSession::Done done() {
    return [this](std::optional<Replies> given) {
      ++times;
      replies = std::move(given);
    };
  }
};

constexpr Instant kNow{1'000'000'000};

}  // namespace

TEST_CASE("a visit connects, logs in, and asks then") {
  ConsoleSession visit("ann:pw", kNow);
  Heard heard;
  visit.ask({{OpCode::exists, "a"}, {OpCode::get_data, "b"}}, heard.done(), kNow);
  const auto connect = jute::decoded<client::ConnectRequest>(visit.next_frame(kNow).value_or(""));
  REQUIRE(connect);
  CHECK(connect->session_id == 0);
  CHECK_FALSE(visit.has_frame());
  visit.take(connected(10'000));
  const auto login = visit.next_frame(kNow);
  CHECK(head_of(login).xid == client::kXidAuth);
  CHECK(login->ends_with("ann:pw"));
  CHECK(head_of(visit.next_frame(kNow)).type == static_cast<int32_t>(OpCode::exists));
  CHECK(head_of(visit.next_frame(kNow)).type == static_cast<int32_t>(OpCode::get_data));
  CHECK_FALSE(visit.next_frame(kNow));
  visit.take(replied(client::kXidAuth, ErrorCode::ok) + replied(1, ErrorCode::no_node));
  CHECK(heard.times == 0);
  visit.take(replied(client::kXidPing, ErrorCode::ok) + replied(2, ErrorCode::ok, "data"));
  REQUIRE(heard.times == 1);
  REQUIRE(heard.replies);
  CHECK(heard.replies->at(0).err == ErrorCode::no_node);
  CHECK(heard.replies->at(1).body == "data");
}

TEST_CASE("who waits when the connection is lost hears so, once") {
  ConsoleSession visit("ann:wrong", kNow);
  Heard heard;
  visit.ask({{OpCode::exists, ""}}, heard.done(), kNow);
  visit.next_frame(kNow);
  visit.take(connected(10'000));
  visit.take(replied(client::kXidAuth, ErrorCode::auth_failed));
  visit.lose();
  CHECK(visit.is_lost());
  CHECK(visit.was_refused());
  CHECK(heard.times == 1);
  CHECK_FALSE(heard.replies);
  CHECK_FALSE(visit.next_frame(kNow));
}

TEST_CASE("a session is kept alive while it is used, and ended behind that") {
  ConsoleSession visit("", kNow);
  visit.next_frame(kNow);
  visit.take(connected(10'000));
  visit.tick(kNow.plus_ms(1000));
  CHECK_FALSE(visit.has_frame());
  visit.tick(kNow.plus_ms(4000));
  CHECK(head_of(visit.next_frame(kNow.plus_ms(4000))).xid == client::kXidPing);
  const Instant late = kNow.plus_ms(ConsoleSession::kIdleMs);
  visit.tick(late);
  CHECK(head_of(visit.next_frame(late)).type == static_cast<int32_t>(OpCode::close_session));
  visit.tick(late.plus_ms(10'000));
  CHECK_FALSE(visit.has_frame());
}

TEST_CASE("a refresh does not postpone the idle limit, and a request of the user does") {
  const bool is_refresh = GENERATE(true, false);
  ConsoleSession session("", kNow);
  session.next_frame(kNow);
  session.take(connected(10'000));
  Heard heard;
  const Instant late = kNow.plus_ms(ConsoleSession::kIdleMs);
  if (is_refresh)
    session.refresh({{OpCode::exists, ""}}, heard.done());
  else
    session.ask({{OpCode::exists, ""}}, heard.done(), late.plus_ms(-1));
  CHECK(head_of(session.next_frame(late.plus_ms(-1))).type == static_cast<int32_t>(OpCode::exists));
  session.take(replied(1, ErrorCode::ok));
  CHECK(heard.times == 1);
  session.tick(late);
  CHECK((head_of(session.next_frame(late)).type == static_cast<int32_t>(OpCode::close_session)) ==
        is_refresh);
}

}  // namespace paddock::console
