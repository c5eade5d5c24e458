#include "server/etcd_entry/translate.h"

#include <catch2/catch.hpp>

#include "protocol/membership/membership_lines.h"
#include "server/config/config.h"

namespace paddock::etcd_entry {
namespace {

constexpr const char* kThree =
    " --initial-cluster=a=http://h1:2380,b=http://h2:2380,c=http://h3:2380 "
    "--listen-peer-urls=http://0.0.0.0:2380";
constexpr const char* kThreeWithTls =
    " --initial-cluster=a=https://h1:2380,b=https://h2:2380,c=https://h3:2380 --name=a"
    " --listen-peer-urls=https://10.0.0.1:2380 --peer-cert-file=p.crt --peer-key-file=p.key";

Result<Translation> translated(const std::string& line, const Environment& environment = {},
                               const DataDirectory& directory = {}) {
  return translate(parse_arguments(config::split_options(line))->flags, environment, directory);
}

std::string refusal(const std::string& line, const Environment& environment = {},
                    const DataDirectory& directory = {}) {
  const auto result = translated(line, environment, directory);
  return result ? "accepted" : result.fault().message;
}

// As the server reads it.
config::Config config_of(const std::string& line, const Environment& environment = {},
                         const DataDirectory& directory = {}) {
  REQUIRE(refusal(line, environment, directory) == "accepted");
  const auto config =
      config::parse_config(translated(line, environment, directory)->config_text(), "cfg", {});
  REQUIRE(config);
  CHECK(config->unknown_keys.empty());
  CHECK(config->remarks.empty());
  return *config;
}

DataDirectory after_running(const std::string& line) {
  const Translation first = *translated(line);
  Cluster cluster = *cluster_in(first.config_text());
  cluster.self = first.cluster.self;
  return {true, cluster.self, cluster};
}

TEST_CASE("the ttl of a JWT becomes that of Paddock's tokens, with a notice") {
  const std::string line = "--auth-token=jwt,priv-key=a,ttl=10m --auth-token-ttl=5";
  CHECK(config_of(line).property("paddock.etcd.tokenTtlSeconds") == "600");
  CHECK_THAT(translated(line)->notices.back(), Catch::Contains("not JWTs"));
}

TEST_CASE("peers stay verified if certificate files accompany --peer-auto-tls") {
  const std::string line = kThreeWithTls + std::string(" --peer-auto-tls");
  CHECK(config_of(line).property("paddock.peerCertificateRules") == "etcd");
  CHECK(translated(line)->auto_certificates.empty());
}

TEST_CASE("without flags a lone member listens on localhost and can grow") {
  const config::Config config = config_of("");
  CHECK(config.data_dir == "default.etcd/member");
  CHECK(config.has_member_changes());
  CHECK(!config.reconfig_enabled);
  CHECK(config.client_port == -1);
  CHECK(!config.flag("admin.enableServer"));
  CHECK(config.property("paddock.etcd.listenUrls") == "http://127.0.0.1:2379");
  CHECK(config.property("paddock.etcd.advertiseClientUrl") == "http://localhost:2379");
  CHECK(config.property("paddock.etcd.advertisePeerUrl") == "http://localhost:2380");
  CHECK(config_of("'--data-dir=a\\b = c'").data_dir == "a\\b = c/member");
  CHECK(
      config_of("--listen-peer-urls=unix://peer:0 --peer-auto-tls --peer-cert-allowed-cn=x").is_standalone());
}

TEST_CASE("etcd's flags turn follower commit on, unless PADDOCK_SETTINGS turns it off") {
  const std::string line = GENERATE(std::string(), kThree + std::string(" --name=a"));
  CHECK(config_of(line).flag("paddock.followerCommit", false));
  const Environment off = {{"PADDOCK_SETTINGS", "paddock.followerCommit=false"}};
  CHECK(!config_of(line, off).flag("paddock.followerCommit", true));
}

TEST_CASE("follower commit is not the default of a member that serves ZooKeeper's clients") {
  const Environment open = GENERATE(Environment{{"PADDOCK_CLIENT_ADDRESS", "2181"}},
                                    Environment{{"PADDOCK_SETTINGS", "clientPort=2181"}},
                                    Environment{{"PADDOCK_SETTINGS", "secureClientPort=2281"}});
  CHECK(!config_of(kThree + std::string(" --name=a"), open).property("paddock.followerCommit"));
}

TEST_CASE("Paddock's own variables open its ports and override settings") {
  const config::Config config =
      config_of("--log-level=warn", {{"PADDOCK_CLIENT_ADDRESS", "2181"},
                                     {"PADDOCK_ADMIN_ADDRESS", "[::1]:8080"},
                                     {"PADDOCK_SETTINGS", "paddock.log.level=trace"}});
  CHECK(config.client_port == 2181);
  CHECK(config.client_port_address == "127.0.0.1");
  CHECK(config.property("admin.enableServer") == "true");
  CHECK(config.property("admin.serverAddress") == "::1");
  CHECK(config.property("paddock.log.level") == "trace");
  CHECK_THAT(refusal("", {{"PADDOCK_CLIENT_ADDRESS", "yes"}}), Catch::Contains("PADDOCK_CLIENT_ADDRESS"));
  CHECK_THAT(refusal("", {{"PADDOCK_SETTINGS", "server.2=a:1:2"}}), Catch::Contains("only through"));
}

TEST_CASE("ids and ports do not depend on the order of --initial-cluster") {
  const std::string own = " --name=etcd-10 --listen-peer-urls=http://0.0.0.0:65500 --initial-cluster=";
  const auto first = translated(own + "etcd-2=http://h:2380,etcd-10=http://h:65500,etcd-1=http://h:2381");
  const auto second = translated(own + "etcd-10=http://h:65500,etcd-1=http://h:2381,etcd-2=http://h:2380");
  CHECK(first->config_text() == second->config_text());
  CHECK(first->cluster.self == 3);
  CHECK(first->cluster.member_names == "1=etcd-1,2=etcd-2,3=etcd-10");
  CHECK(first->cluster.membership.members.at(ServerId{2}).election.front().port == 2491);
  CHECK(first->cluster.membership.members.at(ServerId{3}).election.front().port == 65389);
  CHECK(translated(std::string("--name=a") + kThree, {{"PADDOCK_SERVER_IDS", "b=1,c=2,a=7"}})->cluster.self ==
        7);

  const std::string close = "--name=a --initial-cluster=a=http://localhost:2380,b=http://127.0.0.1:2491";
  CHECK_THAT(refusal(close), Catch::Contains("PADDOCK_ELECTION_PORT_OFFSET"));
  CHECK(refusal(close, {{"PADDOCK_ELECTION_PORT_OFFSET", "1"}}) == "accepted");
}

TEST_CASE("only a new member of a new cluster may bootstrap") {
  const std::string line = std::string("--name=b") + kThree;
  CHECK(translated(line)->may_bootstrap);
  CHECK(!translated(line, {}, after_running(line))->may_bootstrap);
  const std::string existing = line + " --initial-cluster-state=existing";
  CHECK(!translated(existing)->may_bootstrap);
  CHECK(config_of(existing).property("db.autocreate") == "false");
  CHECK(!config_of(existing, {}, after_running(line)).property("db.autocreate"));
  CHECK_THAT(refusal("--initial-cluster-state=existing"), Catch::Contains("no other member"));
  CHECK(refusal("--initial-cluster-state=existing", {}, after_running("")) == "accepted");
}

TEST_CASE("a member with data keeps its cluster, whatever the initial flags say") {
  const std::string line = std::string("--name=b") + kThree;
  DataDirectory directory = after_running(line);
  CHECK(translated(line, {}, directory)->notices.empty());
  const std::string listen = "--name=b --listen-peer-urls=http://0.0.0.0:2380";
  CHECK(translated(listen, {}, directory)->config_text() == translated(line)->config_text());
  const std::string alone = listen + " --initial-cluster=b=http://h2:2380";
  CHECK(translated(alone, {}, directory)->cluster.membership.members.size() == 3);
  CHECK_THAT(translated(alone, {}, directory)->notices.at(0), Catch::Contains("differs from the members"));
  CHECK(translated(line, {}, after_running("--name=b"))->cluster.is_alone());

  directory.has_data = false;
  CHECK(translated(alone, {}, directory)->cluster.is_alone());
  CHECK_THAT(refusal(listen, {}, {true, 2, std::nullopt}), Catch::Contains("belongs to server 2"));
  CHECK_THAT(refusal("--name=a", {}, after_running(kThreeWithTls)), Catch::Contains("all use https"));
}

TEST_CASE(
    "a member with data takes its name from the flag, and keeps a peer URL that is not etcd's default") {
  const std::string listen = " --listen-peer-urls=http://0.0.0.0:2380";
  const std::string other = "--name=other --initial-advertise-peer-urls=http://other:2380";
  const bool is_alone = GENERATE(true, false);
  DataDirectory directory = after_running(is_alone ? "--name=a --initial-advertise-peer-urls=http://h1:2380"
                                                   : std::string("--name=a") + kThree);
  directory.is_forced = GENERATE(true, false);
  for (const std::string& line : {listen, other + listen}) {
    const config::Config config = config_of(line, {}, directory);
    CHECK(config.property("paddock.etcd.name") == (line == listen ? "default" : "other"));
    CHECK_THAT(config.property("paddock.ownServer").value_or(""), Catch::StartsWith("h1:2380:"));
  }
  const config::Config corrected = config_of(other + listen, {}, after_running(""));
  CHECK(corrected.property("paddock.etcd.name") == "other");
  CHECK(corrected.property("paddock.etcd.advertisePeerUrl") == "http://other:2380");
}

TEST_CASE("a repeated --force-new-cluster may act only on the older of two voters") {
  const auto obstacle = [](int64_t self, const std::vector<std::vector<int64_t>>& configurations) {
    std::vector<zab::Membership> memberships;
    for (const auto& ids : configurations) {
      zab::Membership& membership = memberships.emplace_back();
      for (const int64_t id : ids) membership.members[ServerId{id}].id = ServerId{id};
    }
    return obstacle_to_forcing(memberships, ServerId{self});
  };
  CHECK(obstacle(2, {{2, 4}}).empty());
  CHECK(obstacle(2, {{2}, {2, 4}}).empty());
  CHECK_THAT(obstacle(4, {{2, 4}}), Catch::Contains("older"));
  CHECK_THAT(obstacle(2, {{2}}), Catch::Contains("only voter"));
  CHECK_THAT(obstacle(2, {{2, 4}, {2, 4, 5}}), Catch::Contains("quorum"));
  CHECK_THAT(obstacle(2, {{2, 4}, {4}}), Catch::Contains("quorum"));
}

TEST_CASE("the listen URLs decide what a member with several peer URLs opens") {
  const std::string line =
      "--initial-advertise-peer-urls=http://10.0.0.1:2380,http://192.0.2.1:12380 --listen-peer-urls=";
  const config::Config all = config_of(line + "http://0.0.0.0:2380");
  CHECK(all.flag("quorumListenOnAllIPs"));
  CHECK(all.property("paddock.peerListenPort") == "2380");
  const config::Config one = config_of(line + "http://172.17.0.2:2390");
  CHECK(one.property("paddock.peerListenAddress") == "172.17.0.2");
  CHECK(one.property("paddock.peerListenPort") == "2390");
  CHECK(config_of(line + "http://10.0.0.1:2380,http://127.0.0.1:2380").property("electionPortBindRetry") ==
        "0");
}

TEST_CASE("an empty member takes the id that its peers have for its URL, and never bootstraps beside them") {
  const std::string line = std::string("--name=a") + kThree;
  CHECK(translated(line)->cluster.lookup.peers.size() == 2);
  zab::MemberDirectory reported{*zab::parse_membership("server.1=h3:2380:2491")};
  CHECK_THAT(refusal(line, {}, {false, {}, {}, reported}),
             Catch::Contains("member add a --peer-urls=http://h1:2380"));
  reported.joining = *zab::parse_membership("server.7=H1:2380:2491");
  const Translation joined = *translated(line, {}, {false, {}, {}, reported});
  CHECK((joined.cluster.self == 7 && !joined.may_bootstrap));

  Cluster stored = *cluster_in(joined.config_text());
  stored.self = 7;
  CHECK(translated(line, {}, {true, 7, stored})->config_text() == joined.config_text());
}

TEST_CASE("the first member of a cluster that has grown starts no second one when its store is lost") {
  Cluster stored = translated(std::string("--name=a") + kThree)->cluster;
  stored.membership.version = 0x100000005;
  const auto again = translated("--name=a --initial-cluster=a=http://h1:2380", {}, {false, {}, stored});
  CHECK((again->cluster.membership == stored.membership && !again->may_bootstrap));
}

TEST_CASE("a lone member whose peer port is 0 runs standalone") {
  CHECK(config_of("--listen-peer-urls=http://localhost:0").is_standalone());
  CHECK(config_of("--initial-advertise-peer-urls=http://h:0 --listen-peer-urls=http://h:0").is_standalone());
}

TEST_CASE("TLS flags protect the client port and both peer ports") {
  const std::string clients =
      " --listen-client-urls=https://h:2379,http://localhost:2379 --cert-file=s.crt --key-file=s.key";
  const config::Config config =
      config_of(kThreeWithTls + clients +
                " --trusted-ca-file=ca.crt --peer-trusted-ca-file=peers.crt --tls-max-version=TLS1.2"
                " --cipher-suites=TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305");
  CHECK(config.property("paddock.etcd.listenUrls") == "https://h:2379,http://127.0.0.1:2379");
  CHECK(config.property("paddock.etcd.ssl.keyStore.keyLocation") == "s.key");
  CHECK(config.property("paddock.etcd.ssl.clientAuth") == "need");
  CHECK(config.property("paddock.etcd.certificateUsers") == "false");
  CHECK(config.flag("sslQuorum"));
  CHECK(config.property("ssl.quorum.clientAuth") == "need");
  CHECK(config.property("ssl.quorum.trustStore.location") == "peers.crt");
  CHECK(config.property("ssl.quorum.enabledProtocols") == "TLSv1.2");
  CHECK(config.property("ssl.ciphersuites") == "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");
  CHECK(config.property("paddock.peerListenAddress") == "10.0.0.1");
  CHECK(config_of(clients).property("paddock.etcd.ssl.clientAuth") == "none");
  CHECK_THAT(*config_of(clients + " --cipher-suites=TLS_A_WITH_B").property("ssl.ciphersuites"),
             Catch::StartsWith("TLS_A_WITH_B,TLS_AES_128_GCM_SHA256"));
}

TEST_CASE("a flag for security or membership that cannot be honored is a fault that names it") {
  const std::string secure = "--listen-client-urls=https://h:2379 ";
  const std::string three = kThree + std::string(" --name=a ");
  const std::string peers = kThreeWithTls + std::string(" ");
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"--discovery-srv=example.org", "--discovery-srv"},
      {"--proxy=on", "--proxy"},
      {"--auth-token=jtw,priv-key=a", "--auth-token"},
      {"--auth-token=jwt,ttl=10", "--auth-token"},
      {"--client-crl-file=a", "--client-crl-file"},
      {"--host-whitelist=a", "--host-whitelist"},
      {"--client-cert-auth", "--client-cert-auth"},
      {"--listen-client-urls=unix://socket:0", "Unix sockets"},
      {"--listen-peer-urls=localhost:2380", "--listen-peer-urls"},
      {secure, "--cert-file"},
      {secure + "--auto-tls --self-signed-cert-validity=0", "--self-signed-cert-validity"},
      {peers + "--peer-cert-file= --peer-key-file= --peer-auto-tls --peer-trusted-ca-file=a",
       "--peer-auto-tls"},
      {secure + "--cert-file=a --key-file=b --client-cert-auth", "--trusted-ca-file"},
      {three + "--peer-client-cert-auth", "--peer-client-cert-auth"},
      {three + "--name=d", "no member named 'd'"},
      {three + "--listen-peer-urls=http://0.0.0.0:2390,http://0.0.0.0:2391", "peer port 2380"},
      {three + "--initial-advertise-peer-urls=http://h1:2390", "--initial-advertise-peer-urls"},
      {three + "--initial-cluster=a=http://h1:2380,b=https://h2:2380", "all use https"},
      {three + "--initial-cluster=a=http://h1:2380,b=http://h1:2380", "a port of its own"},
      {peers + "--listen-peer-urls=http://0.0.0.0:2380", "all use https"},
      {peers + "--peer-cert-allowed-cn=etcd", "--peer-cert-allowed-cn"},
      {peers + "--peer-client-cert-file=other.crt", "--peer-client-cert-file"},
      {"'--name=a\nb'", "control character"},
  };
  for (const auto& mistake : cases) CHECK_THAT(refusal(mistake.first), Catch::Contains(mistake.second));
  CHECK(
      refusal("--force-new-cluster=false --proxy=off --auth-token=simple --discovery= --host-whitelist=*") ==
      "accepted");
}

TEST_CASE("limits and compaction keep etcd's units, and tuning flags are listed once") {
  const auto setting = [](const std::string& line, const std::string& key) {
    return config_of(line).property("paddock.etcd." + key).value_or("unset");
  };
  CHECK(setting("--auto-compaction-retention=2", "autoCompactionSeconds") == "7200");
  CHECK(setting("--auto-compaction-retention=5m", "autoCompactionSeconds") == "300");
  CHECK(setting("--auto-compaction-retention=0", "autoCompactionSeconds") == "unset");
  CHECK(setting("--auto-compaction-mode=revision --auto-compaction-retention=1000",
                "autoCompactionRevisions") == "1000");
  CHECK(setting("--name=a", "maxConnections") == "0");
  CHECK(setting("--quota-backend-bytes=0", "quotaBytes") == "unset");
  CHECK(setting("--quota-backend-bytes=-1", "quotaBytes") == "0");
  CHECK(setting("--max-request-bytes=33554432", "maxRequestBytes") == "16777216");
  CHECK(translated("--max-request-bytes=33554432")->notices.size() == 1);
  CHECK(setting("--experimental-watch-progress-notify-interval=5s", "progressIntervalMs") == "5000");
  CHECK(translated("--snapshot-count=1 --snapshot-count=2 --name=a --enable-pprof")->ignored_flags ==
        std::vector<std::string>{"--enable-pprof", "--snapshot-count"});
}

TEST_CASE("etcd's corruption checks become scrubs") {
  const auto scrub = [](const std::string& flags, const std::string& key) {
    return std::string(translated(flags)->settings["paddock.scrub." + key]);
  };
  CHECK(scrub("--experimental-corrupt-check-time=4h", "intervalSeconds") == "14400");
  CHECK(scrub("--corrupt-check-time=0s", "intervalSeconds").empty());
  CHECK(scrub("--compact-hash-check-time=2h", "intervalSeconds").empty());
  CHECK(scrub("--feature-gates=CompactHashCheck=true --corrupt-check-time=4h", "intervalSeconds") == "3600");
  CHECK(scrub("--experimental-initial-corrupt-check", "atStart") == "true");
  CHECK(scrub("--feature-gates=LeaseCheckpoint=true,InitialCorruptCheck=true", "atStart") == "true");
  CHECK(scrub("--feature-gates=InitialCorruptCheck=false", "atStart").empty());
  CHECK_FALSE(translated("--feature-gates=InitialCorruptCheck=ture").ok());
}

}  // namespace
}  // namespace paddock::etcd_entry
