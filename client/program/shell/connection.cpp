#include "client/program/shell/connection.h"

#include <boost/asio/post.hpp>
#include <limits>

#include "client/program/shell/connection_diagnosis.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/progress.h"

#include "protocol/errands/stray_thread.h"

namespace paddock::client::shell {
namespace {

std::string joined(const ConnectString& servers) {
  std::string text;
  for (const HostPort& host : servers.hosts) text += (text.empty() ? "" : ",") + to_string(host);
  return text + servers.chroot;
}

// The largest paddock.maxAnswerBytes, so that raising that setting is enough to list a huge node.
constexpr int32_t kLargestResponse = 1 << 30;
constexpr auto kGoodbye = std::chrono::seconds(2);
constexpr auto kLookAgain = std::chrono::milliseconds(100);

}  // namespace

Connection::Connection(const ConnectString& servers, const ConnectionOptions& options, OnEvent on_event,
                       OnState on_state)
    : servers_text_(joined(servers)), options_(options), state_listener_(std::move(on_state)) {
  ClientOptions client_options = cli::client_options(options);
  client_options.max_request = std::numeric_limits<int32_t>::max();  // the server knows what it takes
  client_options.session.max_frame = kLargestResponse;
  client_ = std::make_unique<Client>(io_.get_executor(), servers, client_options);
  client_->on_event(std::move(on_event));
  client_->on_state([this](SessionState state) { this->on_state(state); });
  thread_ = errands::start_thread([this] { io_.run(); });
}

Connection::~Connection() {
  {
    std::unique_lock lock(lock_);
    if (state_ == SessionState::connected) {
      boost::asio::post(io_, [this] { client_->close([](const Outcome<Nothing>&) {}); });
      changed_.wait_for(lock, kGoodbye, [this] { return state_ != SessionState::connected; });
    }
  }
  io_.stop();
  thread_.join();
}

void Connection::on_state(SessionState state) {
  const std::scoped_lock guard(lock_);
  if (state_listener_) state_listener_(state_, state);
  if (state_ == SessionState::connected) without_server_since_ = Clock::now();
  state_ = state;
  changed_.notify_all();
}

bool Connection::wait(std::unique_lock<std::mutex>& lock, const std::function<bool()>& done) {
  const auto patience = std::chrono::milliseconds(options_.connect_timeout_ms);
  PassingLine line;
  while (!done()) {
    const bool unconnected = state_ != SessionState::connected && !is_end(state_);
    const bool out_of_patience = unconnected && Clock::now() >= without_server_since_ + patience;
    if (out_of_patience || interrupt::requested()) {
      // What was not sent yet must not be sent when nobody waits for it any more.
      given_up_ = given_up_ || unconnected;
      return false;
    }
    if (unconnected && line.is_due()) line.show("Looking for " + servers_text_);
    changed_.wait_for(lock, kLookAgain);
  }
  return true;
}

ExitCode Connection::why_unconnected() const {
  return state() == SessionState::auth_failed ? ExitCode::not_permitted : ExitCode::unreachable;
}

bool Connection::wait_until(const std::function<bool()>& done) {
  std::unique_lock lock(lock_);
  return wait(lock, [&] { return done() || is_end(state_); }) && done();
}

Status Connection::wait_connected() {
  return wait_for_session(false);
}

Status Connection::wait_connected_or_diagnose() {
  return wait_for_session(true);
}

Status Connection::wait_for_session(bool diagnoses) {
  std::unique_lock lock(lock_);
  wait(lock, [&] { return state_ == SessionState::connected || is_end(state_); });
  if (state_ == SessionState::connected) return ok_status();
  if (state_ == SessionState::auth_failed) return make_fault("{} refused the login", servers_text_);
  if (is_end(state_)) return make_fault("{} ended the session", servers_text_);
  std::string reason;
  bool told = false;
  boost::asio::post(io_, [&] {
    const std::string last = client_->last_error();
    const std::scoped_lock guard(lock_);
    reason = last;
    told = true;
    changed_.notify_all();
  });
  changed_.wait(lock, [&] { return told; });
  lock.unlock();
  std::string details = reason.empty() ? "" : "; last: " + reason;
  if (diagnoses && !interrupt::requested())
    details = connection_failure_details(servers_text_, options_, reason);
  return make_fault("cannot connect to {} within {} s{}", servers_text_, options_.connect_timeout_ms / 1000.0,
                    details);
}

bool Connection::run_each(size_t count, StartOne start) {
  // What it holds is often as large as the whole batch of batches.
  const auto shared = std::make_shared<StartOne>(std::move(start));
  for (size_t begin = 0; begin < count; begin += kBatch) {
    if (!run_batch(begin, std::min(begin + kBatch, count), shared)) return false;
  }
  return true;
}

bool Connection::run_batch(size_t begin, size_t end, const std::shared_ptr<StartOne>& start) {
  const auto missing = std::make_shared<size_t>(end - begin);
  // It keeps `start` alive, which owns the storage of the answers.
  const auto answered = std::make_shared<const Answered>([this, missing, start](const std::function<void()>& store) {
    const std::scoped_lock guard(lock_);
    store();
    if (--*missing == 0) changed_.notify_all();
  });
  std::unique_lock lock(lock_);
  boost::asio::post(io_, [this, begin, end, start, answered, fresh = fresh_] {
    const auto start_all = [&] {
      for (size_t i = begin; i < end; ++i) (*start)(*client_, i, *answered);
    };
    fresh ? client_->freshly(start_all) : start_all();
  });
  if (wait(lock, [&] { return *missing == 0; })) return true;
  abandoned_.push_back(answered);
  return false;
}

Outcome<NodeData> Connection::get(const std::string& path, bool watch) {
  return call<NodeData>(
      [=](Client& client, Callback<NodeData> done) { client.get(path, watch, std::move(done)); });
}

Outcome<Nothing> Connection::add_auth(const std::string& scheme, const std::string& data) {
  const auto added =
      call<Nothing>([=](Client& client, Callback<Nothing> done) { client.add_auth(scheme, data, std::move(done)); });
  if (added) logins_.emplace_back(scheme, data);
  return added;
}

Outcome<Stat> Connection::exists(const std::string& path, bool watch) {
  return call<Stat>(
      [=](Client& client, Callback<Stat> done) { client.exists(path, watch, std::move(done)); });
}

std::vector<Outcome<Stat>> Connection::exists_each(const std::vector<std::string>& paths) {
  return call_each<Stat>(paths.size(), [paths](Client& client, size_t i, Callback<Stat> done) {
    client.exists(paths[i], false, std::move(done));
  });
}

SessionState Connection::state() const {
  const std::scoped_lock guard(lock_);
  return state_;
}

bool Connection::ended() const {
  const std::scoped_lock guard(lock_);
  return given_up_ || is_end(state_);
}

}  // namespace paddock::client::shell
