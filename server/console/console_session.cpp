#include "server/console/console_session.h"

#include <algorithm>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/client/password.h"
#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "protocol/jute/endian.h"

namespace paddock::console {
namespace {

using client::OpCode;

constexpr int32_t kSessionMs = 10'000;
constexpr int64_t kPingMs = 3000;

template <class Record>
std::string request_frame(int32_t xid, OpCode type, const Record& body) {
  std::string frame = jute::encoded(client::RequestHeader{xid, static_cast<int32_t>(type)});
  return frame += jute::encoded(body);
}

std::string connect_frame() {
  const client::SessionPassword none{};
  client::ConnectRequest request;
  // A drained server is what an operator may want to look at.
  request.protocol_version = client::kProtocolOfOperators;
  request.timeout_ms = kSessionMs;
  request.password = std::string_view(none.data(), none.size());
  request.read_only = true;
  return jute::encoded(request);
}

}  // namespace

ConsoleSession::ConsoleSession(std::string_view login, Instant now) : last_asked_(now), last_said_(now) {
  frames_.push_back(connect_frame());
  if (!login.empty())
    frames_.push_back(request_frame(client::kXidAuth, OpCode::auth, client::AuthPacket{0, "digest", login}));
}

void ConsoleSession::ask(const std::vector<RequestFrame>& frames, Done done, Instant now) {
  refresh(frames, std::move(done));
  last_asked_ = now;
}

void ConsoleSession::refresh(const std::vector<RequestFrame>& frames, Done done) {
  PADDOCK_CHECK(!is_lost_ && !frames.empty(), "a page that is gone asks for {} things", frames.size());
  const auto group = std::make_shared<Group>(Group{{}, frames.size(), std::move(done)});
  for (const RequestFrame& frame : frames) {
    const client::RequestHeader header{++last_xid_, static_cast<int32_t>(frame.type)};
    frames_.push_back(jute::encoded(header) + frame.body);
    expected_.push_back(group);
  }
}

bool ConsoleSession::has_frame() const {
  return !is_lost_ && !frames_.empty() && (is_connected_ || !has_asked_to_connect_);
}

std::optional<std::string> ConsoleSession::next_frame(Instant now) {
  if (!has_frame()) return std::nullopt;
  has_asked_to_connect_ = true;
  last_said_ = now;
  std::string frame = std::move(frames_.front());
  frames_.pop_front();
  return frame;
}

void ConsoleSession::take(std::string_view bytes) {
  constexpr size_t kLengthBytes = 4;
  while (bytes.size() >= kLengthBytes) {
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it reads four bytes, not a C string
    const auto length = static_cast<size_t>(jute::load_int(bytes.data()));
    take_frame(bytes.substr(kLengthBytes, length));
    bytes.remove_prefix(std::min(kLengthBytes + length, bytes.size()));
  }
}

void ConsoleSession::take_frame(std::string_view frame) {
  if (!is_connected_) {
    const auto response = jute::decoded<client::ConnectResponse>(frame);
    is_connected_ = response && response->timeout_ms > 0;
    return;
  }
  jute::Reader reader(frame);
  client::ReplyHeader header;
  if (!jute::decode(reader, header)) return;
  if (header.xid == client::kXidAuth) was_refused_ = header.err != 0;
  // Pings, logins and events answer nothing that was asked.
  if (header.xid < 0 || expected_.empty()) return;
  const std::shared_ptr<Group> group = std::move(expected_.front());
  expected_.pop_front();
  group->replies.push_back({ErrorCode{header.err}, std::string(reader.rest())});
  if (group->replies.size() == group->expected)
    std::exchange(group->done, nullptr)(std::move(group->replies));
}

void ConsoleSession::lose() {
  is_lost_ = true;
  frames_.clear();
  for (const auto& group : std::exchange(expected_, {})) {
    if (group->done) std::exchange(group->done, nullptr)(std::nullopt);
  }
}

void ConsoleSession::tick(Instant now) {
  if (is_lost_ || is_leaving_ || !is_connected_) return;
  if (now >= last_asked_.plus_ms(kIdleMs)) return leave(now);
  if (now < last_said_.plus_ms(kPingMs) || !frames_.empty()) return;
  frames_.push_back(
      jute::encoded(client::RequestHeader{client::kXidPing, static_cast<int32_t>(OpCode::ping)}));
}

void ConsoleSession::leave(Instant now) {
  if (std::exchange(is_leaving_, true) || is_lost_) return;
  ask(
      {{OpCode::close_session, ""}}, [](const std::optional<Replies>&) {}, now);
}

}  // namespace paddock::console
