#include "server/net/tls/tls_context.h"

#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <string_view>

#include "protocol/certs/context_keys.h"
#include "protocol/certs/java_trust.h"
#include "server/net/tls/certificate_ends.h"
#include "server/net/tls/certificate_registry.h"
#include "server/net/tls/session_tickets.h"
#include "server/net/tls/subject_name.h"
#include "server/net/tls/trial_handshake.h"
#include "server/net/tls/trust_anchors.h"

namespace paddock::net {
namespace {

constexpr auto kBetweenLooks = std::chrono::seconds(5);
constexpr auto kBetweenWarnings = std::chrono::hours(24);
constexpr auto kBetweenIndulgences = std::chrono::minutes(1);

Fault refused(const TlsOptions& options, const char* setting, const std::string& why) {
  return make_fault("{}{}: {}", options.prefix, setting, why);
}

Status set_key(SSL_CTX* context, const TlsOptions& options) {
  if (options.keys.location.empty()) {
    return refused(options, "keyStore.location", "it is not set, and TLS needs a key and a certificate");
  }
  return certs::use_key(context, options.keys, options.prefix + options.key_store + ".location");
}

void set_peer_certificate(SSL_CTX* context, TlsOptions::PeerCertificate wanted) {
  int mode = SSL_VERIFY_NONE;
  if (wanted == TlsOptions::PeerCertificate::taken) mode = SSL_VERIFY_PEER;
  if (wanted == TlsOptions::PeerCertificate::demanded)
    mode = SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  SSL_CTX_set_verify(context, mode, nullptr);
}

Status set_protocols(SSL_CTX* context, const TlsOptions& options) {
  const auto wanted = [&](const char* name) {
    return options.protocols.empty() ||
           std::find(options.protocols.begin(), options.protocols.end(), name) != options.protocols.end();
  };
  const bool v12 = wanted("TLSv1.2");
  const bool v13 = wanted("TLSv1.3");
  if (!v12 && !v13) {
    return refused(options, "enabledProtocols",
                   "it names neither TLSv1.2 nor TLSv1.3; older versions are not supported");
  }
  SSL_CTX_set_min_proto_version(context, v12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(context, v13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  return ok_status();
}

bool has_any_of(std::string_view name, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(
      parts, [name](std::string_view part) { return name.find(part) != std::string_view::npos; });
}

// Old lists still name these suites. Java knows them, but has disabled them too.
bool is_obsolete_suite(std::string_view name) {
  return (name.starts_with("TLS_") || name.starts_with("SSL_")) &&
         has_any_of(name, {"TLS_ECDH_", "TLS_DH_", "TLS_KRB5_", "_anon_", "_NULL_", "_EXPORT_", "_RC4_",
                           "_DES_", "_3DES_", "_SCSV"});
}

// Tells a suite that this build of OpenSSL lacks from a misspelled one, with which ZooKeeper serves nobody.
bool is_java_suite(std::string_view name) {
  for (const char* exchange :
       {"ECDHE_ECDSA_WITH_", "ECDHE_RSA_WITH_", "DHE_RSA_WITH_", "DHE_DSS_WITH_", "RSA_WITH_", ""}) {
    for (const char* cipher :
         {"AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "CHACHA20_POLY1305_SHA256", "AES_128_CBC_SHA",
          "AES_256_CBC_SHA", "AES_128_CBC_SHA256", "AES_256_CBC_SHA256", "AES_256_CBC_SHA384"}) {
      if (name == fmt::format("TLS_{}{}", exchange, cipher)) return true;
    }
  }
  return false;
}

// OpenSSL keeps the suites of TLS 1.3 in a list of their own.
Status set_ciphers(SSL_CTX* context, const TlsOptions& options, std::vector<std::string>& notices) {
  if (options.ciphers.empty()) return ok_status();
  std::string v12;
  std::string v13;
  std::vector<std::string> skipped;
  for (const std::string& name : options.ciphers) {
    const bool modern = name.starts_with("TLS_") && name.find("_WITH_") == std::string::npos;
    const std::string known = OPENSSL_cipher_name(name.c_str());
    const bool is_known = known != "(NONE)";
    if (!is_known && !is_obsolete_suite(name) && !is_java_suite(name))
      return refused(options, "ciphersuites", name + " is not known to OpenSSL");
    if (!is_known || is_obsolete_suite(name) ||
        (!modern && SSL_CTX_set_cipher_list(context, known.c_str()) != 1)) {
      skipped.push_back(name);
      continue;
    }
    std::string& list = modern ? v13 : v12;
    list += (list.empty() ? "" : ":") + (modern ? name : known);
  }
  ERR_clear_error();
  if (v12.empty() && v13.empty())
    return refused(options, "ciphersuites",
                   "all of its suites are obsolete or missing from OpenSSL; add an ECDHE suite or one of TLS "
                   "1.3, or remove the setting");
  if (!skipped.empty())
    notices.push_back(
        fmt::format("{}ciphersuites: ignored, because they are obsolete or missing from OpenSSL: {}",
                    options.prefix, fmt::join(skipped, ", ")));
  const bool set = SSL_CTX_set_ciphersuites(context, v13.c_str()) == 1 &&
                   (v12.empty() || SSL_CTX_set_cipher_list(context, v12.c_str()) == 1);
  if (!set) return refused(options, "ciphersuites", certs::take_openssl_reason());
  if (v12.empty()) SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  if (v13.empty()) SSL_CTX_set_max_proto_version(context, TLS1_2_VERSION);
  // Only for suites that are named, because OpenSSL's default list prefers slow DHE to some ECDHE suites.
  SSL_CTX_set_dh_auto(context, 1);
  return ok_status();
}

Status check_negotiation(SSL_CTX* context, const TlsOptions& options) {
  const Status negotiated = can_negotiate(context);
  if (negotiated) return ok_status();
  if (options.ciphers.empty()) {
    return make_fault(
        "{}{}.location: {}: no handshake can succeed with this key ({}); use an RSA key, or an EC key on "
        "P-256 or P-384",
        options.prefix, options.key_store, options.keys.location, negotiated.fault().message);
  }
  return make_fault(
      "{0}ciphersuites: no handshake can succeed ({1}); add a suite that fits both the enabled TLS versions "
      "and the "
      "type of the key in {0}{2}.location, or remove the setting",
      options.prefix, negotiated.fault().message, options.key_store);
}

// Sessions are resumed only through enable_session_tickets(). Buffers of idle connections are given back.
void set_habits(SSL_CTX* context) {
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_read_ahead(context, 1);
}

Result<certs::SslContextPtr> make_ssl_context(const TlsOptions& options, std::vector<std::string>& notices) {
  certs::SslContextPtr context(SSL_CTX_new(TLS_method()));
  PADDOCK_CHECK(context, "OpenSSL gave no context: {}", certs::take_openssl_reason());
  set_habits(context.get());
  TlsSession::enable_alpn(context.get());
  if (options.resumption && options.revocation == TlsOptions::Revocation::ignored)
    enable_session_tickets(context.get());
  if (!options.strict) certs::allow_keys_as_java(context.get());
  set_peer_certificate(context.get(), options.peer_certificate);
  if (auto done = set_key(context.get(), options); !done) return done.fault();
  if (auto done = set_trust(context.get(), options, notices); !done) return done.fault();
  if (auto done = set_protocols(context.get(), options); !done) return done.fault();
  if (auto done = set_ciphers(context.get(), options, notices); !done) return done.fault();
  ERR_clear_error();
  return context;
}

std::shared_ptr<Revocations> make_revocations(boost::asio::io_context& io, const TlsOptions& options) {
  if (options.revocation == TlsOptions::Revocation::ignored) return nullptr;
  return std::make_shared<Revocations>(io, options.revocation == TlsOptions::Revocation::by_ocsp,
                                       options.needs_revocation_source);
}

}  // namespace

Status TlsContext::load_contexts(const TlsOptions& options) {
  auto incoming = make_ssl_context(options, notices_);
  if (!incoming) return incoming.fault();
  incoming_ = std::move(*incoming);
  if (!options.outgoing) return ok_status();
  std::vector<std::string> notices;
  auto outgoing = make_ssl_context(options.for_outgoing(), notices);
  if (!outgoing) {
    if (options.outgoing->is_required) return outgoing.fault();
    outgoing_failure_ = outgoing.fault().message + "; the console cannot query other servers over TLS";
    ERR_clear_error();
    return ok_status();
  }
  outgoing_ = std::move(*outgoing);
  for (std::string& notice : notices) {
    if (std::ranges::count(notices_, notice) == 0) notices_.push_back(std::move(notice));
  }
  return ok_status();
}

Result<std::shared_ptr<const TlsContext>> TlsContext::load(const TlsOptions& options) {
  auto context = std::make_shared<TlsContext>();
  if (auto loaded = context->load_contexts(options); !loaded) return loaded.fault();
  if (auto able = check_negotiation(context->get(), options); !able) return able.fault();
  return std::shared_ptr<const TlsContext>(std::move(context));
}

std::vector<CertificateEnd> TlsContext::ends(const TlsOptions& options) const {
  std::vector<CertificateEnd> all = certificate_ends(incoming_.get(), options);
  if (!outgoing_) return all;
  for (CertificateEnd& end : certificate_ends(outgoing_.get(), options.for_outgoing())) {
    const bool is_shared = end.setting == options.prefix + options.key_store ||
                           end.setting == options.prefix + options.trust_store;
    if (!is_shared) all.push_back(std::move(end));
  }
  return all;
}

std::vector<std::string> TlsContext::remarks(const TlsOptions& options) const {
  std::vector<std::string> all = remarks_on_ends(incoming_.get(), options);
  if (!outgoing_failure_.empty()) all.push_back(outgoing_failure_);
  if (!outgoing_) return all;
  for (std::string& remark : remarks_on_ends(outgoing_.get(), options.for_outgoing())) {
    if (std::ranges::count(all, remark) == 0) all.push_back(std::move(remark));
  }
  return all;
}

TlsContexts::TlsContexts(boost::asio::io_context& io, TlsOptions options,
                         std::function<void(std::string_view)> remark)
    : options_(std::move(options)),
      remark_(std::move(remark)),
      timer_(io),
      revocations_(make_revocations(io, options_)) {}

Status TlsContexts::open() {
  seen_ = fingerprint();
  auto loaded = TlsContext::load(options_);
  if (!loaded) return loaded.fault();
  current_ = std::move(*loaded);
  log_notices();
  tell_ends();
  arm();
  return ok_status();
}

void TlsContexts::arm() {
  timer_.expires_after(kBetweenLooks);
  timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& stopped) {
    const auto self = weak.lock();
    if (stopped || !self) return;
    if (take_reload_request(weak) || self->options_.reload) self->look();
    if (std::chrono::steady_clock::now() >= self->ends_due_) self->tell_ends();
    self->arm();
  });
}

void TlsContexts::look() {
  std::string now = fingerprint();
  const bool has_changed = now != seen_;
  // A failure may end without a change that the fingerprint shows, for example after chmod.
  if (!has_changed && failure_.empty()) return;
  seen_ = std::move(now);
  auto loaded = TlsContext::load(options_);
  if (!loaded) {
    const bool is_new = std::exchange(failure_, loaded.fault().message) != loaded.fault().message;
    if (!has_changed && !is_new) return;
    return remark_(
        fmt::format("changed files cannot be used, so the previous certificates stay in use: {}", failure_));
  }
  failure_.clear();
  current_ = std::move(*loaded);
  register_certificates(weak_from_this(), ends());  // before the log says so
  remark_(fmt::format("certificates of {} were reloaded", options_.keys.location));
  log_notices();
  tell_ends();
}

void TlsContexts::log_notices() {
  for (const std::string& notice : current_->notices()) remark_(notice);
}

// Runs again when a certificate expires, because another key of the store may then take its place.
void TlsContexts::tell_ends() {
  std::vector<CertificateEnd> in_use = ends();
  std::chrono::seconds pause = kBetweenWarnings;
  for (const CertificateEnd& end : in_use) {
    if (end.seconds >= 0) pause = std::min(pause, std::chrono::seconds(end.seconds + 1));
  }
  ends_due_ = std::chrono::steady_clock::now() + pause;
  register_certificates(weak_from_this(), std::move(in_use));
  for (const std::string& remark : current_->remarks(options_)) remark_(remark);
}

void TlsContexts::note_indulgence(const TlsSession& session, const std::string& address) {
  const std::string reason = session.indulgence();
  const auto now = std::chrono::steady_clock::now();
  if (reason.empty() || now < indulgence_due_) return;
  indulgence_due_ = now + kBetweenIndulgences;
  remark_(
      fmt::format("{} ({}) is trusted, as in ZooKeeper, despite this defect: {}; renew the certificates. "
                  "paddock.hardening=strict would refuse it",
                  subject_name(session.peer_certificate().get()), address, reason));
}

// A half-written pair is tried again, because the file that completes it changes this too.
std::string TlsContexts::fingerprint() const {
  std::string text;
  std::vector<std::string> paths;
  const auto add = [&paths](const certs::KeyFile& keys, const certs::KeyFile& trusted) {
    paths.insert(paths.end(), {keys.location, certs::separate_key_location(keys), keys.password_file,
                               trusted.location, trusted.password_file});
  };
  add(options_.keys, options_.trusted);
  if (options_.outgoing) add(options_.outgoing->keys, options_.outgoing->trusted);
  for (const std::string& path : paths) {
    struct stat status {};
    if (path.empty() || stat(path.c_str(), &status) != 0) {
      text += "-;";
      continue;
    }
    text += fmt::format("{}.{}.{}.{}.{};", status.st_dev, status.st_ino, status.st_size,
                        status.st_mtim.tv_sec, status.st_mtim.tv_nsec);
  }
  return text;
}

void TlsContexts::close() {
  timer_.cancel();
  if (revocations_) revocations_->close();
}

}  // namespace paddock::net
