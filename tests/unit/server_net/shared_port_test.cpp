#include "protocol/quorum/shared_port.h"

#include <catch2/catch.hpp>

#include "protocol/quorum/address_check.h"
#include "protocol/quorum/records.h"
#include "server/net/peers/channel_request.h"
#include "server/net/peers/learner_gate.h"

namespace paddock::net {
namespace {

struct GateFixture {
  // Returns the listener's end of a connection on which a learner has requested its channel.
  Stream request() {
    using boost::asio::ip::tcp;
    tcp::acceptor acceptor(io, {boost::asio::ip::address_v4::loopback(), 0});
    tcp::socket learner(io);
    learner.connect(acceptor.local_endpoint());
    learner.non_blocking(true);
    std::make_shared<ChannelRequest>(Stream(std::move(learner)))
        ->start(quorum::kLearnerRequest, 60'000, [this](auto outcome, const std::string& reason, Stream) {
          CHECK(reason.empty());
          outcomes.push_back(outcome);
        });
    return Stream(acceptor.accept());
  }

  boost::asio::io_context io;
  std::vector<Stream> admitted;
  std::vector<ChannelRequest::Outcome> outcomes;
  std::shared_ptr<LearnerGate> gate = std::make_shared<LearnerGate>(
      io, 1, [this](Stream stream, std::string_view) { admitted.push_back(std::move(stream)); });
};

TEST_CASE_METHOD(GateFixture, "a shared port closes a learner's connection unless the server leads") {
  gate->add(request(), {});
  io.run();
  CHECK(outcomes == std::vector{ChannelRequest::Outcome::closed});
  CHECK(admitted.empty());
}

TEST_CASE_METHOD(GateFixture, "a shared port admits the newest waiting learners once the server leads") {
  gate->add(request(), {});
  gate->add(request(), {});
  gate->set_open(true);
  CHECK(admitted.empty());
  io.run();
  CHECK(std::ranges::count(outcomes, ChannelRequest::Outcome::granted) == 1);
  CHECK(admitted.size() == 1);
}

TEST_CASE("a shared port recognizes requests and responses that arrive in pieces") {
  for (const std::string_view request : {quorum::kElectionRequest, quorum::kLearnerRequest}) {
    for (size_t size = 0; size < request.size(); ++size)
      CHECK(quorum::classify_opening(request.substr(0, size)) == quorum::Opening::incomplete);
  }
  CHECK(quorum::classify_opening(quorum::encode_hello({ServerId{1}, "h:1"})) == quorum::Opening::hello);
  CHECK(quorum::classify_opening("GET /raft/stream") == quorum::Opening::other_http);
  const std::string_view version = "HTTP/1.1 200 OK\r\n\r\n{\"etcdserver\"";
  for (size_t size = 0; size < version.size(); ++size)
    CHECK(quorum::classify_response(version.substr(0, size)) == quorum::ChannelResponse::incomplete);
  CHECK(quorum::classify_response(version) == quorum::ChannelResponse::etcd);
  CHECK(quorum::classify_response("SSH-2.0") == quorum::ChannelResponse::other);
}

TEST_CASE("a shared port and a claim fit into one hello") {
  const std::string address = "h:2491" + quorum::shared_port_suffix(2380) + quorum::claim_suffix({7, 8});
  CHECK(quorum::shared_port_in(address) == 2380);
  CHECK(quorum::claim_in(address) == quorum::MemberClaim{7, 8});
  CHECK(quorum::shared_port_in("h:2491") == 0);
}

}  // namespace
}  // namespace paddock::net
