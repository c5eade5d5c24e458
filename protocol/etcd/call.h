// The interface between the transport (server/etcd/port) and the etcd service (server/etcd). It is pure: the
// transport passes CallEvents to the service, and takes CallOutputs from the service's Outbox. Messages cross
// it as protobuf bytes, also for clients of the JSON gateway.
//
// Invariants:
// 1. The events of a connection arrive in order, and so do its outputs. `disconnected` is its last event.
// 2. A call begins with `open`. Unless the method streams requests, that event holds the complete request, so
//    a unary call costs one event and one output.
// 3. A call ends with the service's final output or with `cancel`. The two can cross, so both sides ignore
//    calls that they do not know. Every open call gets `cancel` before its connection gets `disconnected`.
// 4. The transport limits the size and the number of requests, but does not validate their protobuf.
// 5. Output takes bounded memory if the service asks Outbox::room() before it produces much.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/etcd/errors.h"
#include "protocol/etcd/methods.h"

namespace paddock::etcd {

// Never reused within a process. The numbers of connections and of streams begin at 1.
struct CallId {
  uint64_t connection = 0;
  uint32_t stream = 0;
  friend constexpr auto operator<=>(const CallId&, const CallId&) = default;
};

struct CallIdHash {
  size_t operator()(CallId id) const noexcept { return id.connection * 0x9e3779b97f4a7c15ULL + id.stream; }
};

// The client at the other end of a connection. Immutable, and shared by its calls.
struct Caller {
  std::string address{};  // the IP address, without the port
  uint16_t port = 0;
  std::string common_name{};  // of a verified client certificate; as in etcd, empty for the JSON gateway
  bool tls = false;
  // What its listener serves besides the status pages.
  bool has_grpc = true;
  bool has_gateway = true;
  bool has_tls_listener = false;  // also if that accepts plaintext
  std::string subject{};          // of a verified client certificate (RFC 2253), also for the JSON gateway
};

struct CallEvent {
  enum class Kind : uint8_t {
    open,
    message,       // a request of a method that streams requests
    half_close,    // such a call has no more requests
    cancel,        // the client has gone or its deadline has passed; send nothing more
    drained,       // Outbox::room() may have grown for any call of the connection
    disconnected,  // only `call.connection` is set
  };

  Kind kind = Kind::open;
  CallId call{};
  std::string message{};  // for `open` and `message`

  // For `open`.
  Method method = Method::range;
  bool require_leader = false;  // the metadata `hasleader: true`
  int64_t timeout_ms = 0;       // 0 if there is none. The transport enforces it with `cancel`.
  std::string token{};          // without "Bearer "
  std::shared_ptr<const Caller> caller{};

  // For `cancel`: the status with which the transport has ended the call.
  GrpcCode code = GrpcCode::cancelled;

  // For `drained`: the bytes that have left the transport since its last report.
  size_t call_bytes = 0;
  size_t connection_bytes = 0;
};

// Made by Outbox. The bytes of the output are `head` followed by `shared`.
struct CallOutput {
  enum class Kind : uint8_t {
    none,     // only the end of the call
    message,  // a complete message, or the first part of one if `remaining` is not 0
    part,     // the next part of a message
    pause,
    resume,
  };

  CallId call{};
  Kind kind = Kind::none;
  bool last = false;  // the call ends with `code` and `error`
  GrpcCode code = GrpcCode::ok;
  size_t remaining = 0;  // the bytes that later parts add to this message
  std::string head{};
  Bytes shared{};
  std::string error{};

  size_t size() const { return head.size() + shared.size(); }
};

// The transport reports drained output once this much has accumulated for a call or a connection.
inline constexpr size_t kCallDrainStep = size_t{8} << 10;
inline constexpr size_t kConnectionDrainStep = size_t{32} << 10;

// Collects the service's outputs, and counts the bytes that clients have not yet taken. The service owns it
// and uses it on one thread. Output for a connection that has closed is dropped.
class Outbox {
 public:
  // The unsent bytes that a call may have.
  static constexpr size_t kCallWindow = size_t{512} << 10;
  // Above this much unsent output on a connection its calls get only a small window, so that stalled streams
  // do not stop the others.
  static constexpr size_t kConnectionWindow = size_t{16} << 20;
  static constexpr size_t kSmallCallWindow = 2 * kCallDrainStep;
  // Above this much no call of the connection has room.
  static constexpr size_t kConnectionLimit = size_t{64} << 20;

  // Above `max_bytes` of unsent output on all connections, every call gets the small window.
  explicit Outbox(size_t max_bytes = SIZE_MAX) : max_bytes_(max_bytes) {}
  void set_max_bytes(size_t bytes) { max_bytes_ = bytes; }
  size_t unsent_bytes() const { return unsent_; }
  // Producers should then keep to room() as closely as they can.
  bool is_full() const { return unsent_ > max_bytes_; }

  // Requires every event, before the service acts on it.
  void observe(const CallEvent& event);

  // How many bytes the call may send now. The limit is advisory: while it is not 0, one message of any size
  // may be sent, and small responses need not ask. If it is 0, wait for a `drained` event of the connection.
  size_t room(CallId call) const;

  // Sends the response of a unary call and ends the call with status OK.
  void reply(CallId call, std::string message);
  // Sends one message of a stream: `head` followed by `shared`, which many calls can use without a copy.
  void send(CallId call, std::string head, Bytes shared = {});
  // Sends a large message in parts, which may be cut anywhere. `total_size` includes `first`, and the parts
  // must add up to it. Call finish() after the last part of a unary response.
  void begin_message(CallId call, size_t total_size, std::string first);
  void continue_message(CallId call, std::string part);

  void finish(CallId call, Error error = Error::ok);
  void finish(CallId call, GrpcCode code, std::string message);

  // Stops and restarts the requests of a stream, for a service that has queued too many of them. Requests
  // that are already on their way still arrive. The transport pauses a stream by itself while the client does
  // not read its responses.
  void pause(CallId call);
  void resume(CallId call);

  // The outputs in order. The consumer moves them out and clears the vector.
  std::vector<CallOutput>& outputs() { return outputs_; }

 private:
  CallOutput& add(CallId call, CallOutput::Kind kind, size_t bytes, bool last);
  void set_unsent(size_t& of_connection, size_t bytes);

  size_t max_bytes_;
  size_t unsent_ = 0;  // of all connections, without the kConnectionDrainStep that each may not have reported
  std::vector<CallOutput> outputs_;
  CallOutput dropped_;
  std::unordered_map<uint64_t, size_t> connection_unsent_;
  std::unordered_map<CallId, size_t, CallIdHash> call_unsent_;  // only calls that sent without ending
};

}  // namespace paddock::etcd

template <>
struct std::hash<paddock::etcd::CallId> : paddock::etcd::CallIdHash {};
