#include "server/net/peers/peer_security.h"

#include "peer_keys.h"
#include "tests/support/certs/wildcard_cases.h"

namespace paddock::net {
namespace {

namespace ip = boost::asio::ip;

constexpr ServerId kCaller{7};

PeerProof proof(const Issued& shown, const char* from = "127.0.0.1") {
  X509_up_ref(shown.certificate.get());
  return {certs::CertificatePtr(shown.certificate.get()), ip::make_address(from)};
}

// One who is called by server 7, whose configured hosts are these.
struct Called : Loop {
  explicit Called(const std::vector<PeerAddress>& hosts, bool verifies = true) {
    auto options = shows(peer_keys().here);
    options.checks_callers = verifies;
    security = secured(*this, options);
    security->set_members({{kCaller, hosts}});
  }
  std::string fault(const PeerProof& shown, ServerId claimed = kCaller) const {
    const auto verified = security->verify_caller(claimed, shown);
    return verified ? "" : verified.fault().message;
  }
  std::shared_ptr<PeerSecurity> security;
};

TEST_CASE("PeerSecurity: an id belongs to who has a certificate for one of its hosts") {
  const Issued wild = peer_keys().authority.issue({{"CN", "any"}}, "DNS:*.example.com");
  const Issued common = peer_keys().authority.issue({{"CN", "zk9.example.com"}});
  const Called called({{"zk1.example.com", 1}, {"zk9.example.com", 1}});
  CHECK(called.fault(proof(peer_keys().elsewhere)) == "");
  CHECK(called.fault(proof(wild)) == "");
  CHECK(called.fault(proof(common)) == "");
  CHECK(called.fault(proof(peer_keys().here)) ==
        "it claims to be server 7, but presented the certificate of CN=here (from 127.0.0.1), which is not "
        "for zk1.example.com, zk9.example.com; see ssl.quorum.clientHostnameVerification");
}

TEST_CASE("PeerSecurity: with etcd's rules, names also match as in Go") {
  // The columns: the certificate's name, the host, Go's VerifyHostname(), and the default rules.
  const auto row = GENERATE(table<std::string, std::string, bool, bool>({
      {"*.etcd", "etcd-0.etcd", true, true},
      {"*.ETCD", "Etcd-0.etcd.", true, false},
      {"*.etcd.ns", "etcd-0.etcd.ns.", true, false},
      {"*.my_net.ns", "etcd_0.my_net.ns", true, true},
      {"a.etcd", "a.etcd.", true, false},
      {"a.etcd.", "a.etcd.", true, true},
      {"a.etcd.", "a.etcd", false, false},
      {"a.etcd", "a.etcd..", false, false},
      {"*.etcd.", "a.etcd.", false, true},
      {"*.etcd", "etcd", false, false},
      {"*.etcd", "a.b.etcd", false, false},
      {"*.etcd", "a.etcd.ns", false, false},
      {"*.etcd", "-a.etcd", false, true},
      {"*", "etcd", false, true},
      {"e*.etcd", "etcd-0.etcd", false, true},
      {"*.*.etcd", "a.b.etcd", false, false},
      {"*.0.0.9", "127.0.0.9", false, false},
  }));
  const std::vector<PeerAddress> hosts = {{std::get<1>(row), 1}};
  const Issued shown = peer_keys().authority.issue({{"CN", "any"}}, "DNS:other,DNS:" + std::get<0>(row));
  for (const bool as_go : {true, false}) {
    CAPTURE(std::get<0>(row), std::get<1>(row), as_go);
    Loop loop;
    auto options = shows(peer_keys().here);
    options.accepts_go_names = as_go;
    CHECK(secured(loop, options)->verify_dialled(hosts, proof(shown)).ok() ==
          (as_go ? std::get<2>(row) : std::get<3>(row)));
  }
}

TEST_CASE("PeerSecurity: a wildcard covers the hosts that it covers in Apache ZooKeeper") {
  for (const tests::WildcardCase& each : tests::kWildcardCases) {
    CAPTURE(each.common_name, each.alternative_names, each.host);
    const Issued shown = peer_keys().authority.issue({{"CN", each.common_name}}, each.alternative_names);
    Loop loop;
    const auto security = secured(loop, shows(peer_keys().here));
    CHECK(security->verify_dialled({{each.host, 1}}, proof(shown, "10.9.8.7")).ok() == each.is_accepted);
  }
}

TEST_CASE("PeerSecurity: an id whose host is a number belongs to who has a certificate for the number") {
  const Called called({{"10.9.8.7", 1}});
  CHECK(called.fault(proof(peer_keys().elsewhere)) == "");
  CHECK(called.fault(proof(peer_keys().here)) != "");
  CHECK(Called({{"::1", 1}}).fault(proof(peer_keys().authority.issue({{"CN", "six"}}, "IP:::1"))) == "");
}

TEST_CASE("PeerSecurity: a certificate for the caller's address counts if a host of the id stands for it") {
  Called called({{"localhost", 1}});
  called.until([&] { return called.fault(proof(peer_keys().here)).empty(); });
  // For its address, but that is not the host's; and for an address that it does not speak from.
  CHECK(called.fault(proof(peer_keys().elsewhere, "10.9.8.7")) != "");
  CHECK(called.fault(proof(peer_keys().elsewhere)) != "");
}

TEST_CASE("PeerSecurity: who is not configured, or was asked for no certificate, has nothing to compare") {
  const Called called({{"zk1.example.com", 1}});
  CHECK(called.fault(proof(peer_keys().here), ServerId{8}) == "");
  CHECK(called.fault({nullptr, ip::make_address("127.0.0.1")}) == "");
  CHECK(Called({{"zk1.example.com", 1}}, false).fault(proof(peer_keys().here)) == "");
}

TEST_CASE("PeerSecurity: a learner without a line needs the certificate of a member") {
  const auto claimed = GENERATE(std::optional(ServerId{8}), std::optional<ServerId>());
  const Called called({{"zk9.example.com", 1}});
  CHECK(called.security->verify_learner(claimed, proof(peer_keys().elsewhere)).ok());
  const Status refused = called.security->verify_learner(claimed, proof(peer_keys().here));
  REQUIRE(!refused);
  CHECK_THAT(refused.fault().message, Catch::Contains("CN=here") && Catch::Contains("add its server.N line"));
  CHECK(Called({{"zk9.example.com", 1}}, false).security->verify_learner(claimed, proof(peer_keys().here)).ok());
}

TEST_CASE("PeerSecurity: where unlisted learners are admitted, a member's id still needs its certificate") {
  Loop loop;
  auto options = shows(peer_keys().here);
  options.admits_unlisted = true;
  const auto security = secured(loop, options);
  security->set_members({{kCaller, {{"zk1.example.com", 1}}}});
  CHECK(security->verify_learner(ServerId{8}, proof(peer_keys().here)).ok());
  CHECK_FALSE(security->verify_learner(kCaller, proof(peer_keys().here)).ok());
}

TEST_CASE("PeerSecurity: a key that cannot be read is refused by the setting and the file") {
  Loop loop;
  auto options = shows(peer_keys().here);
  options.tls.keys.location = "/nowhere.pem";
  PeerSecurity security(loop.io, options, [](std::string_view) {});
  const auto opened = security.open();
  REQUIRE(!opened);
  CHECK(opened.fault().message ==
        "ssl.quorum.keyStore.location: /nowhere.pem: cannot be read: No such file or directory");
}

}  // namespace
}  // namespace paddock::net
