// An HTTP/2 client without a socket, and a session under test whose service is the test itself.
#pragma once

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/etcd/port/exchange.h"

namespace paddock::etcd::port::test {

using Headers = std::vector<std::pair<std::string, std::string>>;
using http::make_http1_session;
using http::make_http2_session;
using Kind = etcd::CallEvent::Kind;

inline constexpr const char* kPut = "/etcdserverpb.KV/Put";
inline constexpr const char* kWatch = "/etcdserverpb.Watch/Watch";

inline std::string length_prefix(size_t size, char format = 0) {
  return {format, static_cast<char>(size >> 24), static_cast<char>(size >> 16), static_cast<char>(size >> 8),
          static_cast<char>(size)};
}

inline std::string framed(const std::string& message) {
  return length_prefix(message.size()) + message;
}

class Http2Client {
 public:
  struct Call {
    std::string request;
    size_t request_sent = 0;
    bool ends_request = true;
    bool reads = true;  // returns the stream's window
    std::map<std::string, std::string> headers;
    std::string body;
    bool closed = false;
    uint32_t reset_code = 0;
  };

  Http2Client() {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(
        callbacks, [](nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name, size_t name_size,
                      const uint8_t* value, size_t value_size, uint8_t, void* user) {
          call_of(user, frame->hd.stream_id).headers[{name, name + name_size}] = {value, value + value_size};
          return 0;
        });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        callbacks,
        [](nghttp2_session* session, uint8_t, int32_t id, const uint8_t* data, size_t size, void* user) {
          call_of(user, id).body.append(reinterpret_cast<const char*>(data), size);
          nghttp2_session_consume_connection(session, size);
          if (call_of(user, id).reads) nghttp2_session_consume_stream(session, id, size);
          return 0;
        });
    nghttp2_session_callbacks_set_on_stream_close_callback(
        callbacks, [](nghttp2_session*, int32_t id, uint32_t code, void* user) {
          call_of(user, id).closed = true;
          call_of(user, id).reset_code = code;
          return 0;
        });
    nghttp2_option* option = nullptr;
    nghttp2_option_new(&option);
    nghttp2_option_set_no_auto_window_update(option, 1);
    nghttp2_session_client_new2(&session, callbacks, this, option);
    nghttp2_option_del(option);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session, 0, nullptr, 0);
  }
  ~Http2Client() { nghttp2_session_del(session); }
  Http2Client(const Http2Client&) = delete;
  Http2Client& operator=(const Http2Client&) = delete;

  int32_t start(const std::string& path, std::string body, const Headers& more = {},
                bool ends_request = true) {
    Headers headers = {{":method", "POST"}, {":scheme", "http"}, {":authority", "test"}, {":path", path}};
    if (!path.starts_with("/v3/")) headers.emplace_back("content-type", "application/grpc");
    headers.insert(headers.end(), more.begin(), more.end());
    return start_with(headers, std::move(body), ends_request);
  }

  // Sends exactly these headers.
  int32_t start_with(const Headers& headers, std::string body, bool ends_request = true) {
    std::vector<nghttp2_nv> fields;
    // nghttp2 only copies the fields.
    const auto bytes = [](const std::string& text) {
      return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
    };
    for (const auto& [name, value] : headers) {
      fields.push_back({bytes(name), bytes(value), name.size(), value.size(), 0});
    }
    nghttp2_data_provider provider{};
    provider.read_callback = [](nghttp2_session*, int32_t id, uint8_t* to, size_t space, uint32_t* flags,
                                nghttp2_data_source*, void* user) -> ssize_t {
      Call& call = call_of(user, id);
      const size_t size = call.request.copy(reinterpret_cast<char*>(to), space, call.request_sent);
      call.request_sent += size;
      if (call.request_sent == call.request.size() && call.ends_request) *flags |= NGHTTP2_DATA_FLAG_EOF;
      return size == 0 && !call.ends_request ? ssize_t{NGHTTP2_ERR_DEFERRED} : static_cast<ssize_t>(size);
    };
    const int32_t id =
        nghttp2_submit_request(session, nullptr, fields.data(), fields.size(), &provider, nullptr);
    calls[id].request = std::move(body);
    calls[id].ends_request = ends_request;
    return id;
  }

  std::string produce() {
    std::string bytes;
    const uint8_t* data = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session, &data)) > 0;)
      bytes.append(reinterpret_cast<const char*>(data), static_cast<size_t>(size));
    return bytes;
  }

  void receive(std::string_view bytes) {
    nghttp2_session_mem_recv(session, reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  }

  // Such as "0" or "5 the message".
  std::string status(int32_t id) {
    auto& headers = calls[id].headers;
    return headers["grpc-status"] + (headers.contains("grpc-message") ? " " + headers["grpc-message"] : "");
  }

  nghttp2_session* session = nullptr;
  std::map<int32_t, Call> calls;

 private:
  static Call& call_of(void* user, int32_t id) { return static_cast<Http2Client*>(user)->calls[id]; }
};

struct SessionUnderTest {
  explicit SessionUnderTest(std::unique_ptr<http::Session> (*make)(http::Responder&), Limits limits = {})
      : shared{limits}, session(make(connection)) {}

  // Delivers the outbox, and returns the session's output.
  std::string produce() {
    for (etcd::CallOutput& output : outbox.outputs()) connection.deliver(*session, std::move(output));
    outbox.outputs().clear();
    while (shared.large_requests.has_granted())
      connection.resume(*session, shared.large_requests.take_granted().stream);
    std::string out;
    session->produce(out, SIZE_MAX);
    collect_events();
    return out;
  }

  void collect_events() {
    for (etcd::CallEvent& event : std::exchange(shared.events, {})) {
      outbox.observe(event);
      events.push_back(std::move(event));
    }
  }

  void pass_time(int64_t ms) {
    thread.now = thread.now.plus_ms(ms);
    session->tick();
  }

  size_t count(Kind kind) const {
    return static_cast<size_t>(
        std::count_if(events.begin(), events.end(), [&](const auto& event) { return event.kind == kind; }));
  }

  http::ThreadState thread;
  CallState shared;
  ConnectionState connection{thread, shared, 1, etcd::Caller{"10.0.0.1", 1, "alice", true}};
  std::unique_ptr<http::Session> session;
  etcd::Outbox outbox;
  std::vector<etcd::CallEvent> events;
};

}  // namespace paddock::etcd::port::test
