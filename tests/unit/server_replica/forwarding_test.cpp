#include "server/replica/learner/learner_role.h"

#include <catch2/catch.hpp>

#include "protocol/jute/codec.h"
#include "protocol/quorum/records.h"
#include "sessions.h"

namespace paddock::replica {
namespace {

using client::OpCode;

SharedIdentities ip(const char* address) {
  return std::make_shared<const znode::Identities>(znode::Identities{{"ip", address}});
}

}  // namespace

TEST_CASE("a REQUEST carries session, cxid, type and body, and the client's identities") {
  RequestEncoder encoder;
  Request submission{kA, Xid{7}, OpCode::set_data, "body"};
  submission.identities = ip("1.2.3.4");
  const Bytes data = encoder.data_of(submission);
  jute::Reader reader(data.view());
  quorum::ForwardedHead head;
  REQUIRE(jute::decode(reader, head));
  CHECK(head == quorum::ForwardedHead{kA.value, 7, static_cast<int32_t>(OpCode::set_data)});
  CHECK(reader.rest() == "body");
  using Ids = jute::Vector<client::Id>;
  CHECK(jute::decoded<Ids>(encoder.authinfo_of(submission).view()) == Ids{{"ip", "1.2.3.4"}});

  SECTION("another client's request carries its own") {
    submission.identities = ip("5.6.7.8");
    CHECK(jute::decoded<Ids>(encoder.authinfo_of(submission).view()) == Ids{{"ip", "5.6.7.8"}});
  }
  SECTION("without identities it carries an empty list, not null") {
    submission.identities = nullptr;
    CHECK(jute::decoded<Ids>(encoder.authinfo_of(submission).view()) == Ids{});
  }
  SECTION("createSession carries null") {
    submission.type = OpCode::create_session;
    CHECK(encoder.authinfo_of(submission).empty());
  }
}

}  // namespace paddock::replica
