// A list that is longer than what servers and most clients take by default (jute.maxbuffer).
#include "session.h"
#include "stages.h"

namespace paddock::tour {
namespace {

const std::string kRoot = "/crowds";
constexpr int kChildren = 12000;

void crowd(Session& s) {
  if (s.is_there(kRoot)) return;
  s.create(kRoot, "crowded");
  const std::string tail(90, 'c');
  for (int first = 0; first < kChildren; first += 1000) {
    Transaction order;
    for (int i = first; i < first + 1000; ++i) order.create(kRoot + "/" + std::to_string(i) + tail, "");
    ok(s.zk.commit(order));
  }
}

}  // namespace

void crowds(const Arguments& arguments) {
  Session other(arguments.direct);
  crowd(other);
  Session session(arguments.servers);
  step("a list of more than a million bytes is read");
  expect_number(kChildren, static_cast<int64_t>(session.names(kRoot).size()));
  step("so it is by twenty calls at once, and the connection stays");
  std::vector<std::future<Outcome<Children>>> answers = session.zk.read([](AsyncClient& zk) {
    std::vector<std::future<Outcome<Children>>> begun;
    for (int i = 0; i < 20; ++i) begun.push_back(zk.async_children(kRoot, false, boost::asio::use_future));
    return begun;
  });
  for (auto& answer : answers) {
    expect_number(kChildren, static_cast<int64_t>(ok(answer_of(std::move(answer))).names.size()));
  }
  session.states.expect_next("connected");
  session.states.note("and nothing else");
  session.states.expect_next("and nothing else");
}

// A client that takes no more than others do.
void narrow(const Arguments& arguments) {
  Session other(arguments.direct);
  crowd(other);
  ClientOptions options = options_of(kPatient_ms);
  options.session.max_frame = 0xfffff;
  Session session(arguments.servers, options);
  step("an answer that the client was told not to take is an error, and costs a connection each time");
  const int64_t id = session.id();
  for (int connections = 2; connections <= 4; ++connections) {
    expect_error(ErrorCode::marshalling_error, session.zk.children(kRoot));
    session.wait_connections(connections);
  }
  step("the session goes on");
  expect_text("crowded", session.text(kRoot));
  expect_number(kChildren, session.stat(kRoot).num_children);
  expect_number(id, session.id());
}

}  // namespace paddock::tour
