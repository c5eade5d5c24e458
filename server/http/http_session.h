// HttpSession: one connection: requests are read, handed over and answered one after the other.
//
// Owner: the operations that are pending. The server's thread.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/buffers_range.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/parser.hpp>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "server/http/http_server.h"
#include "server/http/http_stream.h"
#include "server/net/tls/tls_accept.h"

namespace paddock::http {

class HttpSession;

// The body of a request, as a string that may be taken away while the rest is still to come.
struct GatheredBody {
  using value_type = std::string;
  class reader {  // NOLINT(readability-identifier-naming): Beast asks for it by this name
   public:
    template <bool is_request, class Fields>
    reader(boost::beast::http::header<is_request, Fields>&, value_type& body) : body_(body) {}
    void init(const boost::optional<uint64_t>&, boost::system::error_code& error) { error = {}; }
    template <class Buffers>
    size_t put(const Buffers& buffers, boost::system::error_code& error) {
      error = {};
      size_t taken = 0;
      for (const auto buffer : boost::beast::buffers_range_ref(buffers)) {
        body_.append(static_cast<const char*>(buffer.data()), buffer.size());
        taken += buffer.size();
      }
      return taken;
    }
    void finish(boost::system::error_code& error) { error = {}; }

   private:
    value_type& body_;
  };
};

// What a port's sessions share.
struct HttpService {
  HttpPort port;
  Handler handler;
  std::shared_ptr<net::TlsContexts> tls;  // null: nobody speaks it
  net::IoThreads& threads;                // for TLS handshakes
  std::function<void(std::string_view)> handshake_failed;
};

// What all sessions share. Replies come from other threads, and some when nobody waits for them any more.
struct HttpTraffic {
  struct Door {
    std::mutex mutex;
    boost::asio::io_context* io = nullptr;  // null: closed
  };
  const std::shared_ptr<Door> door = std::make_shared<Door>();
  std::list<HttpSession*> sessions;  // the oldest first
  size_t pending_bytes = 0;          // of answers that are not taken yet
  std::map<const std::string*, size_t> body_readers;  // how many sessions send each body
};

class HttpSession : public std::enable_shared_from_this<HttpSession> {
 public:
  HttpSession(boost::asio::ip::tcp::socket socket, std::shared_ptr<const HttpService> service,
              HttpTraffic& traffic);
  ~HttpSession();

  void start();
  // Nobody waits for an answer here.
  bool is_idle() const { return phase_ == Phase::reading; }
  void close();

 private:
  using Error = boost::system::error_code;
  enum class Phase { reading, asking, writing, leaving };

  void have_patience();
  void secure();
  void secured(Result<net::AcceptedStream> accepted);
  void read();
  void take_header(const Error& error);
  void take(const Error& error);
  void take_request(Chunks upload);
  std::string address_of(const boost::beast::http::fields& header) const;
  Chunks upload_of_this();
  void read_piece(std::function<void(Chunk)> deliver);
  // What this port serves to nobody.
  std::optional<Response> refusal() const;
  bool has_own_host() const;
  bool is_rebound() const;
  void hold(std::function<void()> abandoned);
  Reply reply_to_this();
  void answer(Response answer);
  // Sends `head`, then `body`, and calls `then` when the client has taken both or is lost.
  void send(std::string head, std::string body, std::function<void(const Error&)> then);
  void send_shared(std::string head, std::shared_ptr<const std::string> body,
                   std::function<void(const Error&)> then);
  void release_body();
  void send_from(size_t sent, std::function<void(const Error&)> then);
  void ask_for_piece();
  void write_piece(Chunk piece);
  void written();
  void finish();
  void say_goodbye();
  void read_on();

  HttpStream stream_;
  net::HandshakeHandle handshake_;
  const std::shared_ptr<const HttpService> service_;
  HttpTraffic& traffic_;
  const std::list<HttpSession*>::iterator place_;
  boost::asio::steady_timer reply_timer_;
  boost::beast::flat_buffer buffer_;
  std::optional<boost::beast::http::request_parser<GatheredBody>> parser_;
  boost::beast::http::response<boost::beast::http::empty_body> response_;
  Chunks pieces_;  // of the answer at hand, if it is a long one
  std::string outgoing_head_;
  std::shared_ptr<const std::string> outgoing_body_;
  bool awaits_go_ahead_ = false;  // the client sends its body when it is told to
  Phase phase_ = Phase::reading;
  uint64_t turn_ = 0;  // which request is at hand
  std::shared_ptr<const std::string> owed_body_;  // counted in HttpTraffic; null: none
  bool over_loopback_ = false;
  bool from_loopback_ = false;  // both ends have loopback addresses
  std::string address_;
};

}  // namespace paddock::http
