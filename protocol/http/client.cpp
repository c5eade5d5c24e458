#include "protocol/http/client.h"

#include <fmt/format.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/basic_dynamic_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <optional>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/errands/address_race.h"
#include "protocol/errands/resolver.h"

namespace paddock::http {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;

constexpr size_t kReceiveBytes = 64 << 10;

class BeastClient final : public Client, public std::enable_shared_from_this<BeastClient> {
 public:
  BeastClient(asio::io_context& io, uint64_t max_body_bytes) : resolver_(io.get_executor()), socket_(io) {
    parser_.body_limit(max_body_bytes);
  }

  void connect(const std::string& host, uint16_t port, Done done) override {
    resolver_.resolve(host, port,
                      [this, finish = begin(std::move(done))](const Error& error, const auto& found) {
                        error ? finish(error) : connect_to(found, finish);
                      });
  }

  SSL* prepare_tls(SSL_CTX* context) override {
    SSL_CTX_up_ref(context);  // Asio's wrapper releases one reference
    asio::ssl::context wrapper(context);
    return tls_.emplace(socket_, wrapper).native_handle();
  }

  void shake_hands(Done done) override {
    PADDOCK_CHECK(tls_.has_value(), "a handshake without prepare_tls()");
    tls_->async_handshake(asio::ssl::stream_base::client, begin(std::move(done)));
  }

  void send(std::string_view bytes, Done done) override {
    const Finish finish = begin(std::move(done));
    tls_ ? asio::async_write(*tls_, asio::buffer(bytes), finish)
         : asio::async_write(socket_, asio::buffer(bytes), finish);
  }

  void receive(Done done) override {
    PADDOCK_CHECK(!is_done(), "receive() after the end of the response");
    const Finish finish = begin([this, done = std::move(done)](const Error& error) { done(parse(error)); });
    const asio::mutable_buffer space = input_.prepare(kReceiveBytes);
    tls_ ? tls_->async_read_some(space, finish) : socket_.async_read_some(space, finish);
  }

  void close() override {
    done_ = nullptr;
    resolver_.cancel();
    if (cancel_race_) cancel_race_();
    Error ignored;
    socket_.close(ignored);
  }

  bool has_head() const override { return parser_.is_header_done(); }
  bool is_done() const override { return parser_.is_done(); }
  unsigned status() const override { return parser_.get().result_int(); }

  std::string header(std::string_view name) const override {
    const beast::string_view value = parser_.get()[beast::string_view(name.data(), name.size())];
    return {value.data(), value.size()};
  }

  std::string take_body() override {
    beast::flat_buffer& body = parser_.get().body();
    std::string text = beast::buffers_to_string(body.data());
    body.clear();
    return text;
  }

 private:
  // The handler of every operation: one type, so that Asio's templates are compiled once.
  struct Finish {
    void operator()(const Error& error, size_t bytes = 0) const {
      client->transferred_ = bytes;
      if (const Done done = std::exchange(client->done_, nullptr)) done(error);
    }

    std::shared_ptr<BeastClient> client;
  };

  Finish begin(Done done) {
    PADDOCK_CHECK(!done_, "two operations of one HTTP client at a time");
    done_ = std::move(done);
    return {shared_from_this()};
  }

  void connect_to(const errands::Resolver::Endpoints& endpoints, const Finish& finish) {
    const auto connected = [this, finish](const Error& error, asio::ip::tcp::socket socket) {
      socket_ = std::move(socket);
      finish(error);
    };
    cancel_race_ = errands::race_addresses(socket_.get_executor(), endpoints, connected);
  }

  Error parse(Error error) {
    if (error == asio::error::eof) {
      if (!parser_.got_some()) return beast::http::error::end_of_stream;
      parser_.put_eof(error);
      return error;
    }
    input_.commit(transferred_);
    while (!error && input_.size() > 0 && !is_done()) input_.consume(parser_.put(input_.data(), error));
    // Beast does not limit the header of a chunk.
    if (error == beast::http::error::need_more)
      return input_.size() > kReceiveBytes ? beast::http::error::buffer_overflow : Error();
    return error;
  }

  errands::Resolver resolver_;
  errands::CancelRace cancel_race_;
  asio::ip::tcp::socket socket_;
  std::optional<asio::ssl::stream<asio::ip::tcp::socket&>> tls_;
  Done done_;  // of the pending operation
  size_t transferred_ = 0;
  beast::flat_buffer input_;
  // Not a string_body, which would reserve the whole length of a streamed response.
  beast::http::response_parser<beast::http::basic_dynamic_body<beast::flat_buffer>> parser_;
};

}  // namespace

std::string request_head(std::string_view method, std::string_view target, std::string_view host,
                         std::string_view header_lines, uint64_t body_bytes) {
  const std::string length = body_bytes > 0 ? fmt::format("Content-Length: {}\r\n", body_bytes) : "";
  return fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n{}{}\r\n", method, target, host, header_lines, length);
}

std::shared_ptr<Client> Client::make(asio::io_context& io, uint64_t max_body_bytes) {
  return std::make_shared<BeastClient>(io, max_body_bytes);
}

}  // namespace paddock::http
