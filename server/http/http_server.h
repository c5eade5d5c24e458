// HttpServer: HTTP/1.1 ports whose requests go to a Handler, on a thread of their own. Slow clients and large
// responses therefore cost the event loop nothing, and the ports respond while it is stalled.
//
// Threads: call listen() before start(). From then on all handlers run on the server's thread.
//
// Invariants
// 1. A request is limited in its size and in the time to arrive, and each part of a response in the time to
//    be read. Connections are limited in number, and unsent responses in bytes.
// 2. A request whose handler does not reply in time gets status 503. Request::hold() lifts this limit.
// 3. A large response waits for memory (response_queue.h). The handler may then get a GET request twice.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/http/messages.h"
#include "server/net/descriptor_budget.h"
#include "server/net/tls/tls_options.h"

namespace boost::asio {
class io_context;
}

namespace paddock::http {

struct HttpPort {
  std::string address;  // empty: any, of both IP versions
  int32_t port = 0;     // 0: chosen by the system
  int64_t idle_ms = 30000;
  std::vector<std::string> names;           // of this machine, besides localhost (own_names.h)
  std::optional<net::TlsOptions> tls = {};  // of those who speak it
  bool plain = true;                        // without TLS, too
  // A proxy that is trusted asks for others, and names them in X-Forwarded-For.
  bool is_behind_proxy = false;
  // Requests for these may be as long as they like: their bodies are handed over piece by piece, as they are
  // asked for (Request::upload). Whoever takes one replies in any case, and may take its time.
  std::vector<std::string> upload_paths = {};
  std::vector<std::string> proxy_names = {};  // accepted like `names`, but their requests are not local
  // Requests with Request::is_rebound reach the handler instead of being refused.
  bool accepts_any_host = false;
  net::PortKind kind = net::PortKind::admin;
  // A held request that reaches the handler again lacks this parameter, because it has waited already.
  std::string long_poll_parameter = "index";
};

// To be called once, from any thread.
using Reply = std::function<void(AnswerMaker)>;
// On the server's thread.
using Handler = std::function<void(Request, Reply)>;
// The port that is open now, or a fault that names the address. A port that is taken is tried on, and told of
// again once it is open; anything else that is wrong stays so.
using OnOpened = std::function<void(const Result<uint16_t>&)>;

class HttpServer {
 public:
  static constexpr size_t kMostConnections = 64;
  static constexpr uint32_t kMostHeaderBytes = 16 << 10;
  static constexpr uint64_t kMostBodyBytes = 1 << 20;
  static constexpr int64_t kReplyMs = 30000;
  // Of answers that are not taken yet. One alone may be larger, and a short one is always sent.
  static constexpr size_t kMostPendingBytes = 64 << 20;
  static constexpr size_t kShortBytes = 64 << 10;

  // `remark`: what is to be logged, seldom: failed handshakes, and renewed certificates that cannot be
  // loaded. From the server's thread.
  explicit HttpServer(std::function<void(std::string_view)> remark = [](std::string_view) {});
  // Ends the thread; replies that come later are ignored.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  void listen(const HttpPort& port, Handler handler, OnOpened on_opened);
  // Lowers kMostPendingBytes for every HttpServer of the process. Any thread.
  static void limit_responses(size_t bytes);
  // Instead of kMostConnections. Call it before start().
  void set_max_connections(size_t count);
  // `thread_name`: up to 15 characters.
  void start(const std::string& thread_name = "paddock-http");
  // Ends the thread. After that, the owner may destroy its own timers of context().
  void stop();
  // For further work on the server's thread.
  boost::asio::io_context& context();

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace paddock::http
