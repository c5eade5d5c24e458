// TlsContext: one load of keys, trust and rules, from which connections are made. Unchanging; connections
// keep the one that they began with.
//
// TlsContexts: the one to begin with now. Looks for changed files on a timer, so that renewed certificates
// are taken within 10 s; what cannot be loaded is told once, and the one before stays.
//
// Owner: whoever serves the port. Loop thread; looking at the files blocks it for a moment.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/certs/openssl_handles.h"
#include "server/net/tls/certificate_ends.h"
#include "server/net/tls/revocations.h"
#include "server/net/tls/tls_options.h"
#include "server/net/tls/tls_session.h"

namespace paddock::net {

class TlsContext {
 public:
  // A fault names the setting and the file.
  static Result<std::shared_ptr<const TlsContext>> load(const TlsOptions& options);

  SSL_CTX* get(TlsSession::Side side = TlsSession::Side::server) const {
    return side != TlsSession::Side::server && outgoing_ ? outgoing_.get() : incoming_.get();
  }
  // Why outgoing stores that are not required could not be loaded. Empty otherwise.
  const std::string& outgoing_failure() const { return outgoing_failure_; }
  // Settings that work, but not as their author may expect: one sentence each, with the setting and a remedy.
  const std::vector<std::string>& notices() const { return notices_; }
  // Both cover the stores of both directions. `options`: those of load().
  std::vector<CertificateEnd> ends(const TlsOptions& options) const;
  std::vector<std::string> remarks(const TlsOptions& options) const;

 private:
  Status load_contexts(const TlsOptions& options);

  certs::SslContextPtr incoming_;
  certs::SslContextPtr outgoing_;  // null: incoming_ serves both directions
  std::string outgoing_failure_;
  std::vector<std::string> notices_;
};

class TlsContexts : public std::enable_shared_from_this<TlsContexts> {
 public:
  // `remark`: for the log, seldom.
  TlsContexts(boost::asio::io_context& io, TlsOptions options, std::function<void(std::string_view)> remark);

  // The first load. A fault names the setting and the file.
  Status open();
  // Requires: open().
  const TlsContext& current() const { return *current_; }
  const TlsOptions& options() const { return options_; }
  std::vector<CertificateEnd> ends() const { return current_->ends(options_); }
  // Of who has shown certificates that `current()` verified. Null: nobody is asked.
  Revocations* revocations() const { return revocations_.get(); }
  // Looks at the files now, as the timer does.
  void look();
  // Of a handshake that is done, with whoever speaks from `address`.
  void note_indulgence(const TlsSession& session, const std::string& address);
  void close();

 private:
  void arm();
  void log_notices();
  void tell_ends();
  std::string fingerprint() const;

  const TlsOptions options_;
  const std::function<void(std::string_view)> remark_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<const TlsContext> current_;
  const std::shared_ptr<Revocations> revocations_;
  std::string seen_;  // of the files, as they were at the last load
  std::string failure_;  // why the last load failed; empty: it succeeded
  std::chrono::steady_clock::time_point ends_due_;
  std::chrono::steady_clock::time_point indulgence_due_;
};

}  // namespace paddock::net
