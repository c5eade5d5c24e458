#include "client/facade/tls_hint.h"

#include <atomic>
#include <string>
#include <string_view>
#include <utility>

#include "client/connection/tcp_transport.h"

namespace paddock::facade {

struct TlsHint::Evidence {
  std::atomic<bool> was_rejected = false;
  std::atomic<bool> has_response = false;
};

class TlsHint::ObservedTransport : public client::Transport {
 public:
  ObservedTransport(const boost::asio::any_io_executor& executor, std::shared_ptr<Evidence> evidence)
      : tcp_(client::make_tcp_transport(executor)), evidence_(std::move(evidence)) {}

  void open(const client::HostPort& server, Listener listener) override {
    if (!evidence_->has_response) observe(listener);
    tcp_->open(server, std::move(listener));
  }
  void send(std::string bytes) override { tcp_->send(std::move(bytes)); }
  void close() override { tcp_->close(); }
  bool is_gone(Now now) override { return tcp_->is_gone(now); }
  void set_unreachable_ms(int64_t ms) override { tcp_->set_unreachable_ms(ms); }
  void remember_server(const client::HostPort& server) override { tcp_->remember_server(server); }

 private:
  void observe(Listener& listener) const {
    const auto is_open = std::make_shared<bool>(false);
    listener.opened = [is_open, next = std::move(listener.opened)] {
      *is_open = true;
      next();
    };
    listener.received = [evidence = evidence_, next = std::move(listener.received)](std::string_view bytes) {
      // The first response begins with a small 32-bit length. A TLS alert begins with 0x15.
      (bytes.starts_with('\0') ? evidence->has_response : evidence->was_rejected) = true;
      next(bytes);
    };
    listener.failed = [is_open, evidence = evidence_,
                       next = std::move(listener.failed)](std::string_view why) {
      if (*is_open) evidence->was_rejected = true;
      next(why);
    };
  }

  const std::shared_ptr<client::Transport> tcp_;
  const std::shared_ptr<Evidence> evidence_;
};

TlsHint::TlsHint() : evidence_(std::make_shared<Evidence>()) {}

client::MakeTransport TlsHint::transport() const {
  return [evidence = evidence_](const boost::asio::any_io_executor& executor) {
    return std::make_shared<ObservedTransport>(executor, evidence);
  };
}

bool TlsHint::applies() const {
  return evidence_->was_rejected && !evidence_->has_response;
}

}  // namespace paddock::facade
