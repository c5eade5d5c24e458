#include "server/etcd_entry/translate.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"
#include "protocol/config/urls.h"
#include "protocol/membership/membership_lines.h"
#include "server/config/config.h"
#include "server/etcd_entry/auto_tls.h"
#include "server/etcd_entry/member_layout.h"

namespace paddock::etcd_entry {
namespace {

using Urls = std::vector<config::Url>;

constexpr int64_t kMaxInt = std::numeric_limits<int32_t>::max();
constexpr int64_t kMaxSize = int64_t{1} << 50;
constexpr int64_t kTickMs = 2000;

std::string comma_separated(const std::vector<std::string>& texts) {
  return fmt::format("{}", fmt::join(texts, ","));
}

bool has_https(const Urls& urls) {
  return std::ranges::any_of(urls, &config::Url::has_tls);
}

bool is_loopback(const std::string& host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

bool has_host_name(const zab::Address& address) {
  return address.host.find(':') == std::string::npos &&
         address.host.find_first_not_of("0123456789.") != std::string::npos;
}

std::string listen_text(const Urls& urls) {
  std::string text;
  for (config::Url url : urls) {
    // Go listens on the IPv4 address, whichever the resolver returns first.
    if (url.host == "localhost") url.host = "127.0.0.1";
    text += (text.empty() ? "" : ",") + url.text();
  }
  return text;
}

// Each step adds the settings of one subject to the result.
class Translator {
 public:
  Translator(const Flags& flags, const Environment& environment, const DataDirectory& directory)
      : flags_(flags), environment_(environment), directory_(directory) {}

  Result<Translation> run() {
    for (const auto step :
         {&Translator::add_own_variables, &Translator::add_members, &Translator::add_client_urls,
          &Translator::add_peer_ports, &Translator::add_tls_parameters, &Translator::add_tokens,
          &Translator::add_limits, &Translator::add_compaction, &Translator::add_scrub, &Translator::add_log,
          &Translator::check_other_flags, &Translator::check_values}) {
      if (auto done = (this->*step)(); !done) return done.fault();
    }
    return std::move(result_);
  }

 private:
  // PADDOCK_SETTINGS is added first, and so takes precedence.
  void set(config::KeyName key, const auto& value) {
    result_.settings.try_emplace(std::string(key.name), fmt::format("{}", value));
  }

  bool is_on(config::KeyName key) const {
    const auto found = result_.settings.find(std::string(key.name));
    return found != result_.settings.end() && to_lower(found->second) == "true";
  }

  void set_within(config::NumberKey key, const char* flag, int64_t value,
                  std::optional<config::Range> narrower = {}) {
    const config::Range range = narrower.value_or(config::range_of(key));
    const int64_t limited = std::clamp(value, range.least, range.most);
    if (limited != value) notice(flag, fmt::format("it is out of range, so {} is {}", key.name, limited));
    set(key, limited);
  }

  void notice(std::string_view flag, std::string_view text) {
    result_.notices.push_back(flags_.fault(flag, text).message);
  }

  Result<Urls> urls_of(const char* flag, std::string_view otherwise = "") const {
    auto urls = config::parse_urls(flags_.text(flag, otherwise));
    if (!urls) return flags_.fault(flag, urls.fault().message);
    if (urls->empty() && !otherwise.empty()) return flags_.fault(flag, "it lists no URL");
    return urls;
  }

  bool has_peers() const {
    return !result_.cluster.is_alone() || to_lower(result_.settings.at("standaloneEnabled")) == "false";
  }

  Status add_own_port(const char* variable, config::KeyName port_key, config::KeyName address_key) {
    const std::string value = variable_of(environment_, variable);
    if (value.empty()) return ok_status();
    auto address = split_host_port(value);
    if (address && !address->port) address = HostPortText{"127.0.0.1", address->host};
    const auto port = address ? parse_port_number(*address->port) : std::nullopt;
    if (!port || !config::is_host(address->host))
      return make_fault("{}: '{}' does not have the form PORT or HOST:PORT", variable, value);
    set(port_key, *port);
    set(address_key, address->host);
    return ok_status();
  }

  Status add_own_variables() {
    for (const std::string& word : config::split_options(variable_of(environment_, "PADDOCK_SETTINGS"))) {
      const std::string key = word.substr(0, word.find('='));
      if (key == word || !config::is_host(key) || key.find(':') != std::string::npos)
        return make_fault("PADDOCK_SETTINGS: '{}' does not have the form KEY=VALUE", word);
      if (zab::MembershipLines::is_mine(key) || key == "dynamicConfigFile" || key == "dataDir" ||
          key == "dataLogDir") {
        return make_fault("PADDOCK_SETTINGS: {} can be set only through etcd's flags", key);
      }
      result_.settings[key] = word.substr(key.size() + 1);
    }
    Status added = add_own_port("PADDOCK_CLIENT_ADDRESS", "clientPort", "clientPortAddress");
    if (added) added = add_own_port("PADDOCK_ADMIN_ADDRESS", "admin.serverPort", "admin.serverAddress");
    set("admin.enableServer", result_.settings.contains("admin.serverPort"));
    return added;
  }

  Status add_members() {
    constexpr const char* kState = "initial-cluster-state";
    const std::string state = flags_.text(kState, "new");
    if (state != "new" && state != "existing")
      return flags_.fault(kState, fmt::format("'{}' is neither new nor existing", state));
    auto chosen = choose_cluster(flags_, environment_, directory_, result_.notices);
    if (!chosen) return chosen.fault();
    const Cluster& cluster = result_.cluster = std::move(*chosen);
    if (!directory_.has_data && (state == "existing" || cluster.is_established)) {
      if (cluster.is_alone())
        return flags_.fault(kState, "the data directory is empty, and there is no other member to join");
      // A member that has never voted has nothing to forget.
      if (cluster.is_listed()) set("db.autocreate", false);
    }
    result_.is_forced = directory_.is_forced;
    result_.may_bootstrap =
        !directory_.has_data && state == "new" && !cluster.is_alone() && !cluster.is_established;

    set("dataDir", MemberLayout{data_dir_of(flags_)}.member());
    if (const std::string wal = flags_.text("wal-dir"); !wal.empty()) set("dataLogDir", wal);
    set("paddock.etcd.name", flags_.text("name", "default"));
    if (!cluster.member_names.empty()) set("paddock.etcd.memberNames", cluster.member_names);
    if (!cluster.dynamic_file.empty()) set("dynamicConfigFile", cluster.dynamic_file);
    // A lone member is an ensemble of one, so that it can grow.
    const std::string& problem = directory_.peer_port_problem;
    if (!cluster.is_alone()) result_.settings.erase("standaloneEnabled");
    set("standaloneEnabled", cluster.is_alone() && !problem.empty());
    if (!has_peers() && !problem.empty())
      result_.notices.push_back("this member opens no peer port, so no other can be added: " + problem);
    if (!cluster.lone_peer_url.empty()) set("paddock.etcd.advertisePeerUrl", cluster.lone_peer_url);
    set("paddock.etcd.memberChanges", true);
    if (const auto learners = flags_.number("max-learners"))
      set_within("paddock.etcd.maxLearners", "max-learners", *learners);
    if (flags_.text("strict-reconfig-check") == "false") set("paddock.etcd.strictReconfigCheck", false);
    return ok_status();
  }

  // `group` is "" for the flags of the client port and "peer-" for those of the peer ports.
  Status add_key_files(const std::string& group, const std::string& prefix) {
    std::string certificate = flags_.text(group + "cert-file");
    std::string key = flags_.text(group + "key-file");
    if (generates_certificate(flags_, group)) {
      const auto generated = auto_certificate(flags_, group);
      if (!generated) return generated.fault();
      certificate = generated->certificate_file();
      key = generated->key_file();
      result_.auto_certificates.push_back(*generated);
      notice(group + "auto-tls",
             "the self-signed certificate encrypts the traffic, but authenticates nobody");
    }
    if (certificate.empty() || key.empty())
      return make_fault("https URLs need --{0}cert-file and --{0}key-file", group);
    set(prefix + "keyStore.location", certificate);
    set(prefix + "keyStore.keyLocation", key);
    const std::string authorities = flags_.text(group + "trusted-ca-file");
    if (authorities.empty() && flags_.is_on(group + "client-cert-auth")) {
      return flags_.fault(
          group + "client-cert-auth",
          fmt::format("it needs --{}trusted-ca-file, because the system's CAs are not trusted", group));
    }
    if (!authorities.empty()) set(prefix + "trustStore.location", authorities);
    // As in etcd, a CA alone makes certificates mandatory.
    set(prefix + "clientAuth", authorities.empty() ? "none" : "need");
    return ok_status();
  }

  Status check_plaintext(const std::string& group, const char* urls_flag) {
    const std::string reason = fmt::format("{} has no https URL", flags_.source(urls_flag));
    if (flags_.is_on(group + "client-cert-auth"))
      return flags_.fault(group + "client-cert-auth", "no certificate can be required, because " + reason);
    for (const std::string& flag : {group + "cert-file", group + "trusted-ca-file", group + "auto-tls"}) {
      const std::string value = flags_.text(flag);
      if (!value.empty() && value != "false") notice(flag, "the traffic is not protected, because " + reason);
    }
    return ok_status();
  }

  Status add_client_urls() {
    constexpr const char* kListen = "listen-client-urls";
    constexpr const char* kAdvertise = "advertise-client-urls";
    auto listen = urls_of(kListen, "http://localhost:2379");
    const auto http = urls_of("listen-client-http-urls");
    const auto metrics = urls_of("listen-metrics-urls");
    const auto advertised = urls_of(kAdvertise, flags_.has(kListen) ? "" : "http://localhost:2379");
    for (const auto* urls : {&std::as_const(listen), &http, &metrics, &advertised}) {
      if (!*urls) return urls->fault();
    }
    listen->insert(listen->end(), http->begin(), http->end());
    set("paddock.etcd.listenUrls", listen_text(*listen));
    if (!metrics->empty()) set("paddock.etcd.metricsUrls", listen_text(*metrics));
    std::vector<std::string> texts;
    for (const config::Url& url : *advertised) {
      texts.push_back(url.text());
      if (is_wildcard_host(url.host)) notice(kAdvertise, "other hosts cannot reach " + url.text());
    }
    if (!texts.empty()) set("paddock.etcd.advertiseClientUrl", comma_separated(texts));
    if (flags_.text("enable-grpc-gateway") == "false") set("paddock.etcd.gateway", false);

    if (!has_https(*listen)) {
      if (auto plain = check_plaintext("", kListen); !plain || !has_https(*metrics)) return plain;
    }
    set("paddock.etcd.certificateUsers", flags_.is_on("client-cert-auth"));
    set("paddock.etcd.ignoreKeyUsage", true);
    return add_key_files("", "paddock.etcd.ssl.");
  }

  // The advertised addresses may belong to a NAT or a proxy, so the listen URLs decide what is opened.
  Status add_peer_address(const zab::Member& self, const Urls& listen) {
    constexpr const char* kListen = "listen-peer-urls";
    const config::Url* chosen = nullptr;
    const auto rank = [&](const config::Url& url) {
      if (is_wildcard_host(url.host)) return 3;
      if (std::ranges::count(self.quorum, url.host, &zab::Address::host) > 0) return 2;
      return is_loopback(url.host) ? 0 : 1;
    };
    for (const config::Url& url : listen) {
      if (std::ranges::count(self.quorum, url.port, &zab::Address::port) == 0) continue;
      if (chosen == nullptr || rank(url) > rank(*chosen)) chosen = &url;
    }
    // As with `docker run -p 12380:2380`.
    const bool is_forwarded =
        chosen == nullptr && flags_.has(kListen) && listen.size() == 1 && listen.front().port != 0;
    if (is_forwarded) {
      chosen = &listen.front();
      notice(kListen, fmt::format("peers connect to port {}, which must be forwarded to port {}",
                                  self.quorum.front().port, chosen->port));
    }
    if (chosen == nullptr) {
      return flags_.fault(
          kListen, fmt::format("it has no URL with this member's peer port {}", self.quorum.front().port));
    }
    const bool is_wildcard = is_wildcard_host(chosen->host);
    if (is_wildcard) set("quorumListenOnAllIPs", true);
    if (listen.size() > 1 && self.quorum.size() > 1 &&
        (rank(*chosen) >= 2 || std::ranges::any_of(self.quorum, has_host_name))) {
      set("electionPortBindRetry", 0);
      if (!is_wildcard) notice(kListen, "only the advertised addresses that this machine has are opened");
      return ok_status();
    }
    // Both are set even if they are the advertised ones, which `member update` can change at any time.
    if (is_forwarded || is_on("paddock.sharedPeerPort")) set("paddock.peerListenPort", chosen->port);
    if (is_on("quorumListenOnAllIPs")) return ok_status();
    set("paddock.peerListenAddress", chosen->host == "localhost" ? "127.0.0.1" : chosen->host);
    if (listen.size() > 1) notice(kListen, "only " + chosen->text() + " is opened");
    return ok_status();
  }

  Status add_peer_ports() {
    constexpr const char* kListen = "listen-peer-urls";
    // A lone member can do without peers, so test fixtures may name a Unix socket.
    if (!has_peers() && flags_.text(kListen).starts_with("unix")) return ok_status();
    const auto listen = urls_of(kListen, "http://localhost:2380");
    if (!listen) return listen.fault();
    if (!has_peers()) return ok_status();
    set("tickTime", kTickMs);
    set("paddock.verifyPeerAddresses", true);
    set("paddock.sharedPeerPort", true);
    // etcd's reads are linearizable by default, so they see a write that only a follower has committed.
    // ZooKeeper's are not, and one voter without the setting turns it off for the cluster.
    if (!result_.settings.contains("clientPort") && !result_.settings.contains("secureClientPort"))
      set("paddock.followerCommit", true);
    // Paddock's defaults correspond to etcd's default of 1000 ms.
    const int64_t timeout_ms =
        std::clamp<int64_t>(flags_.number("election-timeout").value_or(0), 1000, 50'000);
    set("paddock.unreachableMs", timeout_ms / 2);
    set("paddock.leaderStallMs", timeout_ms * 3 / 2);
    const int64_t sync_ticks = std::max<int64_t>(5, 2 * timeout_ms / kTickMs);
    set("syncLimit", sync_ticks);
    set("initLimit", std::max<int64_t>(30, sync_ticks));

    const Cluster& cluster = result_.cluster;
    const auto self = cluster.own_server();
    if (!self)
      return make_fault("server {} has been removed from the cluster in the data directory", cluster.self);
    if (self->quorum.front().port == 0) return make_fault("the peer URL has the port 0");
    set("paddock.ownServer", zab::server_line_of(*self));
    if (auto added = add_peer_address(*self, *listen); !added) return added;
    // The scheme may change on a restart, but leaving out the flag must not turn TLS off.
    const bool has_tls = directory_.has_data && directory_.cluster && flags_.has(kListen)
                             ? has_https(*listen)
                             : cluster.has_peer_tls;
    if (std::ranges::any_of(*listen, [&](const config::Url& url) { return url.has_tls != has_tls; }))
      return flags_.fault(kListen, "the listen and peer URLs must all use http or all use https");
    if (auto url = config::parse_url(cluster.lone_peer_url); url && url->has_tls != has_tls) {
      url->has_tls = has_tls;
      result_.settings["paddock.etcd.advertisePeerUrl"] = url->text();
    }
    if (!has_tls) return check_plaintext("peer-", kListen);

    set("sslQuorum", true);
    for (const char* file : {"cert-file", "key-file"}) {
      const std::string flag = fmt::format("peer-client-{}", file);
      const std::string own = flags_.text(fmt::format("peer-{}", file));
      if (flags_.text(flag, own) != own)
        return flags_.fault(flag, "a member uses one certificate for incoming and outgoing peer connections");
    }
    if (flags_.is_on("peer-skip-client-san-verification"))
      set("ssl.quorum.clientHostnameVerification", false);
    set("paddock.peerCertificateRules", generates_certificate(flags_, "peer-") ? "none" : "etcd");
    return add_key_files("peer-", "ssl.quorum.");
  }

  Status add_tls_parameters() {
    const std::string least = flags_.text("tls-min-version", "TLS1.2");
    const std::string most = flags_.text("tls-max-version", "TLS1.3");
    for (const char* flag : {"tls-min-version", "tls-max-version"}) {
      const std::string version = flags_.text(flag, "TLS1.2");
      if (version != "TLS1.2" && version != "TLS1.3")
        return flags_.fault(flag, fmt::format("'{}' is neither TLS1.2 nor TLS1.3", version));
    }
    if (least > most) return flags_.fault("tls-min-version", "it is greater than the maximum version");
    const std::string listed = flags_.text("cipher-suites");
    std::vector<std::string> suites;
    for (const std::string_view suite : parts_of(listed, ',')) {
      const auto has = [&](std::string_view part) { return suite.find(part) != std::string_view::npos; };
      if (has("_WITH_3DES_") || has("_WITH_RC4_")) {
        notice("cipher-suites", fmt::format("{} is left out, because it is insecure", suite));
      } else if (has("_WITH_") || !suite.starts_with("TLS_")) {
        // Go has short names for the ChaCha20 suites.
        suites.push_back(fmt::format("{}{}", suite, suite.ends_with("_POLY1305") ? "_SHA256" : ""));
      }
    }
    if (!listed.empty() && least == "TLS1.3")
      return flags_.fault("cipher-suites", "cipher suites cannot be configured when only TLS1.3 is enabled");
    // In Go the list does not restrict TLS 1.3.
    if (most == "TLS1.3")
      suites.emplace_back("TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384,TLS_CHACHA20_POLY1305_SHA256");
    if (!listed.empty() && suites.empty()) return flags_.fault("cipher-suites", "it has no suite for TLS1.2");
    for (const std::string prefix : {"ssl.", "ssl.quorum."}) {
      if (least == most) set(prefix + "enabledProtocols", least == "TLS1.2" ? "TLSv1.2" : "TLSv1.3");
      if (!listed.empty()) set(prefix + "ciphersuites", comma_separated(suites));
    }
    return ok_status();
  }

  // Clients treat a token as opaque. Like a JWT, Paddock's is valid on every member and after a restart.
  Status add_tokens() {
    constexpr const char* kToken = "auth-token";
    const std::string value = flags_.text(kToken, "simple");
    const std::string type = value.substr(0, value.find(','));
    if (type == "simple") return ok_status();
    if (type != "jwt") return flags_.fault(kToken, fmt::format("'{}' is neither simple nor jwt", type));
    notice(kToken,
           "the tokens are Paddock's own, not JWTs; the keys are not used, and other tokens are rejected");
    for (const std::string_view option : parts_of(value, ',')) {
      if (!option.starts_with("ttl=")) continue;
      const int64_t ms = parse_duration_ms(option.substr(4)).value_or(0);
      if (ms <= 0) return flags_.fault(kToken, fmt::format("'{}' is not a positive duration", option));
      set_within("paddock.etcd.tokenTtlSeconds", kToken, (ms + 999) / 1000);
    }
    return ok_status();
  }

  Status add_scrub() {
    bool at_start = flags_.is_on("experimental-initial-corrupt-check");
    bool checks_hash = flags_.is_on("experimental-compact-hash-check-enabled");
    bool has_other_gates = false;
    const std::string gates = flags_.text("feature-gates");
    for (const std::string_view gate : parts_of(gates, ',')) {
      const size_t equals = gate.find('=');
      const std::string_view name = trim(gate.substr(0, equals));
      const std::string value = to_lower(trim(gate.substr(equals + 1)));
      const bool is_on = value == "true" || value == "t" || value == "1";
      if (name != "InitialCorruptCheck" && name != "CompactHashCheck") {
        has_other_gates = has_other_gates || !name.empty();
      } else if (is_on || value == "false" || value == "f" || value == "0") {
        (name == "CompactHashCheck" ? checks_hash : at_start) = is_on;
      } else {
        return flags_.fault("feature-gates", fmt::format("{} must be true or false", name));
      }
    }
    if (has_other_gates) result_.ignored_flags.push_back(flags_.source("feature-gates"));
    if (at_start) set("paddock.scrub.atStart", true);
    int64_t interval_ms = parse_duration_ms(flags_.text("corrupt-check-time")).value_or(0);
    if (checks_hash) {
      // etcd only compares hashes that it already has, so its default of a minute would be far too often.
      const int64_t hash_ms =
          std::max<int64_t>(parse_duration_ms(flags_.text("compact-hash-check-time")).value_or(0), 3'600'000);
      interval_ms = interval_ms > 0 ? std::min(interval_ms, hash_ms) : hash_ms;
    }
    if (interval_ms > 0)
      set_within("paddock.scrub.intervalSeconds", "corrupt-check-time", interval_ms / 1000,
                 config::Range{1, 31'536'000});
    return ok_status();
  }

  Status add_limits() {
    struct Limit {
      const char* flag;
      config::NumberKey key;
    };
    constexpr auto kLimits = std::to_array<Limit>({
        {"max-request-bytes", "paddock.etcd.maxRequestBytes"},
        {"max-txn-ops", "paddock.etcd.maxTxnOps"},
        {"max-concurrent-streams", "paddock.etcd.maxStreams"},
        {"auth-token-ttl", "paddock.etcd.tokenTtlSeconds"},
    });
    // 0 stands for the default.
    for (const Limit& limit : kLimits) {
      if (const int64_t value = flags_.number(limit.flag).value_or(0); value != 0)
        set_within(limit.key, limit.flag, value);
    }
    // As in etcd, the default replaces an invalid cost. The nearest valid one would be weak, or take days.
    if (const int64_t cost = flags_.number("bcrypt-cost").value_or(0); cost >= 4 && cost <= 31) {
      set("paddock.etcd.bcryptCost", cost);
    } else if (cost != 0) {
      notice("bcrypt-cost", "it is not from 4 to 31, so the default applies");
    }
    // Members with different request limits must still accept each other's largest transactions.
    set("jute.maxbuffer.extrasize", 32 << 20);
    // etcd accepts connections until its file descriptors run out.
    set("paddock.etcd.maxConnections", 0);
    if (const int64_t quota = flags_.number("quota-backend-bytes").value_or(0); quota != 0)
      set("paddock.etcd.quotaBytes", std::clamp<int64_t>(quota, 0, kMaxSize));
    constexpr const char* kProgress = "watch-progress-notify-interval";
    if (const int64_t interval_ms = parse_duration_ms(flags_.text(kProgress)).value_or(0); interval_ms > 0)
      set_within("paddock.etcd.progressIntervalMs", kProgress, interval_ms);
    if (flags_.is_on("unsafe-no-fsync")) set("forceSync", "no");
    return ok_status();
  }

  Status add_compaction() {
    constexpr const char* kRetention = "auto-compaction-retention";
    const std::string mode = flags_.text("auto-compaction-mode", "periodic");
    if (mode != "periodic" && mode != "revision")
      return flags_.fault("auto-compaction-mode", fmt::format("'{}' is neither periodic nor revision", mode));
    const std::string retention = flags_.text(kRetention, "0");
    const auto count = parse_number(retention);
    const auto ms =
        count ? std::clamp<int64_t>(*count, -1, kMaxInt) * 3'600'000 : parse_duration_ms(retention);
    if (!ms || *ms < 0)
      return flags_.fault(kRetention, fmt::format("'{}' is neither a number nor a duration", retention));
    if (*ms == 0) return ok_status();
    if (mode == "periodic") {
      set_within("paddock.etcd.autoCompactionSeconds", kRetention, (*ms + 999) / 1000);
    } else if (count) {
      set_within("paddock.etcd.autoCompactionRevisions", kRetention, *count);
    } else {
      // etcd reads the nanoseconds as revisions, which amounts to the same.
      notice(kRetention, "nothing is compacted, because the mode revision needs a number of revisions");
    }
    return ok_status();
  }

  Status add_log() {
    const std::map<std::string, const char*> levels = {
        {"debug", "debug"}, {"info", "info"},       {"warn", "warning"},   {"warning", "warning"},
        {"error", "error"}, {"dpanic", "critical"}, {"panic", "critical"}, {"fatal", "critical"}};
    const std::string level = flags_.text("log-level", flags_.is_on("debug") ? "debug" : "info");
    const auto found = levels.find(to_lower(level));
    if (found == levels.end()) {
      return flags_.fault("log-level",
                          fmt::format("'{}' is not debug, info, warn, error, panic or fatal", level));
    }
    set("paddock.log.level", found->second);
    const std::string listed = flags_.text("log-outputs");
    const std::vector<std::string_view> outputs = parts_of(listed, ',');
    if (outputs.empty()) return ok_status();
    const std::string_view output = outputs.front();
    if (outputs.size() > 1) notice("log-outputs", fmt::format("the log goes only to {}", output));
    result_.logs_to_stdout = output == "stdout";
    if (output != "stdout" && output != "stderr" && output != "default" && output != "systemd/journal")
      set("paddock.log.file", output);
    return ok_status();
  }

  Status check_other_flags() {
    using Handling = FlagSpec::Handling;
    for (const FlagSpec& flag : flag_specs()) {
      if (flag.handling == Handling::translated || !flags_.has(flag.name)) continue;
      const std::string value = flags_.text(flag.name);
      const bool is_off = value.empty() || value == flag.harmless ||
                          (flag.type == FlagSpec::Type::boolean && value == "false");
      if (flag.handling == Handling::ignored ||
          (flag.handling == Handling::refused_with_peers && !has_peers())) {
        result_.ignored_flags.push_back(fmt::format("--{}", flag.name));
      } else if (!is_off) {
        return make_fault("{} is not supported: {}", flags_.source(flag.name), flag.description);
      }
    }
    return ok_status();
  }

  // A zoo.cfg cannot hold every value.
  Status check_values() {
    for (const auto& [key, value] : result_.settings) {
      const bool has_control = std::ranges::any_of(value, [](unsigned char byte) { return byte < ' '; });
      if (has_control || trim(value) != value)
        return make_fault("the value for {} has a control character, or a space at its start or end", key);
    }
    return ok_status();
  }

  const Flags& flags_;
  const Environment& environment_;
  const DataDirectory& directory_;
  Translation result_;
};

}  // namespace

std::string Translation::config_text() const {
  std::string text =
      "# Written at each start from etcd's flags. Only the members are kept from the last start.\n";
  for (const auto& [key, value] : settings) {
    text += key + "=";
    for (const char byte : value) text.append(byte == '\\' ? 2 : 1, byte);
    text += '\n';
  }
  const bool has_members = cluster.dynamic_file.empty() && !cluster.membership.members.empty();
  return has_members ? text + cluster.membership.to_text() + "\n" : text;
}

std::string data_dir_of(const Flags& flags) {
  return flags.text("data-dir", flags.text("name", "default") + ".etcd");
}

Result<Translation> translate(const Flags& flags, const Environment& environment,
                              const DataDirectory& directory) {
  auto translation = Translator(flags, environment, directory).run();
  if (translation || !directory.peer_port_problem.empty()) return translation;
  // A lone member also starts if its flags for peers cannot be honored.
  DataDirectory without_peers = directory;
  without_peers.peer_port_problem = translation.fault().message;
  return Translator(flags, environment, without_peers).run();
}

Result<Cluster> cluster_in(std::string_view config_text) {
  const auto lines = config::parse_properties(config_text);
  if (!lines) return lines.fault();
  Cluster cluster;
  zab::MembershipLines members;
  for (const config::PropertyLine& line : *lines) {
    if (line.key == "paddock.etcd.memberNames") cluster.member_names = line.value;
    if (line.key == "paddock.etcd.advertisePeerUrl") cluster.lone_peer_url = line.value;
    if (line.key == "sslQuorum") cluster.has_peer_tls = line.value == "true";
    if (line.key == "dynamicConfigFile") cluster.dynamic_file = line.value;
    if (line.key == "paddock.ownServer") {
      auto own = zab::parse_server_line(ServerId{}, line.value);
      if (!own) return own.fault();
      cluster.unlisted_self = std::move(*own);
    }
    if (!zab::MembershipLines::is_mine(line.key)) continue;
    if (auto added = members.add(line.key, line.value); !added) return added.fault();
  }
  auto membership = members.finish();
  if (!membership) return membership.fault();
  if (membership->members.empty() && cluster.dynamic_file.empty()) return make_fault("it lists no members");
  if (!cluster.dynamic_file.empty()) cluster.lone_peer_url.clear();
  cluster.membership = std::move(*membership);
  return cluster;
}

}  // namespace paddock::etcd_entry
