#include "client/tls_transport.h"

#include <boost/asio/ssl.hpp>

#include "client/connection/openssl_exit.h"
#include "client/connection/renewing_tls_context.h"
#include "client/connection/stream_transport.h"
#include "client/connection/tls_context.h"
#include "client/connection/tls_server_name.h"

namespace paddock::client {
namespace {

namespace ssl = boost::asio::ssl;
using TlsStream = ssl::stream<boost::asio::ip::tcp::socket>;
using GetContext = std::function<TlsContext()>;

class TlsTransport : public StreamTransport<TlsStream> {
 public:
  TlsTransport(boost::asio::any_io_executor executor, GetContext context, bool verify_host,
               std::string server_name = {})
      : StreamTransport(std::move(executor)),
        context_(std::move(context)),
        verify_host_(verify_host),
        server_name_(std::move(server_name)) {}

  void set_server_name(std::string name) { server_name_ = std::move(name); }

 private:
  std::shared_ptr<TlsStream> make_stream(const boost::asio::any_io_executor& executor,
                                         const HostPort& server) override {
    const TlsContext current = context_();
    SSL_CTX_up_ref(current.get());  // Asio's wrapper releases one reference, and the stream takes its own
    ssl::context wrapper(current.get());
    auto stream = std::make_shared<TlsStream>(executor, wrapper);
    expect_server(stream->native_handle(), server_name_.empty() ? server.host : server_name_, verify_host_);
    return stream;
  }

  void prepare(TlsStream& stream, Ready ready) override {
    stream.async_handshake(ssl::stream_base::client,
                           [&stream, ready = std::move(ready)](Error err) { ready(explained(stream, err)); });
  }

  // What did not verify is said by OpenSSL elsewhere.
  static Error explained(TlsStream& stream, Error err);

  std::string reason_of(Error err) const override {
    const bool closed = err == boost::asio::error::eof || err == ssl::error::stream_truncated;
    return closed ? "closed the connection" : err.message();
  }

  const GetContext context_;
  const bool verify_host_;
  std::string server_name_;
};

// The results of certificate verification, as errors.
class VerificationCategory : public boost::system::error_category {
 public:
  const char* name() const noexcept override { return "certificate"; }
  std::string message(int result) const override { return refused_certificate(result); }
};

TlsTransport::Error TlsTransport::explained(TlsStream& stream, Error err) {
  static const VerificationCategory category;
  const long result = SSL_get_verify_result(stream.native_handle());
  return err && result != X509_V_OK ? Error(static_cast<int>(result), category) : err;
}

}  // namespace

Result<MakeTransport> make_tls_transport(const TlsOptions& options) {
  return make_tls_transport(options, nullptr);
}

Result<MakeTransport> make_tls_transport(const TlsOptions& options,
                                         std::function<void(const std::string& warning)> warn) {
  const auto made = RenewingTlsContext::load(options, std::move(warn));
  if (!made) return made.fault();
  const GetContext context = [files = made.value()] { return files->current(); };
  return MakeTransport(
      [context, verify_host = options.verify_host](const boost::asio::any_io_executor& executor) {
        return std::make_shared<TlsTransport>(executor, context, verify_host);
      });
}

MakeTransport with_server_name(MakeTransport make, std::string name) {
  if (!make) return make;
  return [make = std::move(make), name = std::move(name)](const boost::asio::any_io_executor& executor) {
    auto transport = make(executor);
    if (auto* const tls = dynamic_cast<TlsTransport*>(transport.get())) tls->set_server_name(name);
    return transport;
  };
}

Result<MakeTransport> make_unverified_tls_transport() {
  return make_check_tls_transport({.verifies = false});
}

Result<MakeTransport> make_check_tls_transport(const CheckTlsOptions& options) {
  static constexpr unsigned char kHttp2[] = {2, 'h', '2'};
  keep_openssl_during_exit();
  const Result<TlsContext> made =
      options.verifies ? make_tls_context({}) : TlsContext(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (!made) return made.fault();
  if (!*made || (options.offers_http2 && SSL_CTX_set_alpn_protos(made->get(), kHttp2, sizeof kHttp2) != 0))
    return make_fault("OpenSSL cannot create a context");
  const GetContext context = [fixed = made.value()] { return fixed; };
  return MakeTransport([context, options](const boost::asio::any_io_executor& executor) {
    return std::make_shared<TlsTransport>(executor, context, options.verifies, options.server_name);
  });
}

}  // namespace paddock::client
