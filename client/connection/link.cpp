#include "client/connection/link.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>

#include "client/connection/tcp_transport.h"

namespace paddock::client {
namespace {

constexpr int64_t kShortLife_ms = 1000;  // of a connection
constexpr int64_t kLook_ms = 100;        // while a request waits: whether the server's machine is there

Now clock_now() {
  using namespace std::chrono;
  return Now{Instant{duration_cast<nanoseconds>(steady_clock::now().time_since_epoch()).count()},
             WallTime{duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count()}};
}

std::chrono::steady_clock::time_point time_point_of(Instant instant) {
  return std::chrono::steady_clock::time_point(std::chrono::nanoseconds(instant.ns));
}

std::shared_ptr<Transport> make_transport(const boost::asio::any_io_executor& executor,
                                          const LinkOptions& options) {
  return options.transport ? options.transport(executor) : make_tcp_transport(executor);
}

// A transport reports only text. OpenSSL names an alert of the server, or the fault of its certificate.
bool is_tls_refusal(std::string_view reason) {
  return reason.contains(" alert ") || reason.contains("certificate");
}

}  // namespace

Link::Link(boost::asio::any_io_executor executor, std::vector<HostPort> hosts, const LinkOptions& options,
           uint64_t seed)
    : executor_(std::move(executor)),
      options_(options),
      session_(options.session),
      hosts_(std::move(hosts), seed),
      transport_(make_transport(executor_, options_)),
      pause_(executor_),
      ticker_(executor_),
      errands_(executor_) {
  if (options_.unreachable_ms > 0) transport_->set_unreachable_ms(options_.unreachable_ms);
}

Link::~Link() {
  if (borrowed_.valid()) borrowed_.wait();
}

void Link::start(Handler handler) {
  handler_ = std::move(handler);
  for (const HostPort& server : hosts_.all()) transport_->remember_server(server);
  next_host();
  tick();
}

void Link::stop() {
  stopped_ = true;
  handler_ = nullptr;
  transport_->close();
  probe_.reset();
  errands_.close();
  if (scout_) scout_->stop();
  pause_.cancel();
  ticker_.cancel();
}

void Link::next_host() {
  const HostCycle::Turn turn = hosts_.next();
  host_ = turn.host;
  pause_.expires_after(std::chrono::milliseconds(turn.pause_ms));
  pause_.async_wait([self = shared_from_this()](Error err) {
    if (!err && !self->stopped_ && !self->under_way_) self->begin_attempt();
  });
}

void Link::begin_attempt() {
  if (leave_to_parent()) return;
  if (!process_) process_.emplace();
  under_way_ = attempting_ = true;
  patience_ms_ = options_.connect_timeout_ms;
  // One server that does not answer must not cost a session: there has to be time for all of them. Once each
  // has had its share the session's time is over, and a slow server needs all of ours to say so.
  if (session_.id().value != 0 && !hosts_.have_failed()) {
    const auto share_ms = session_.negotiated_timeout_ms() / static_cast<int64_t>(hosts_.size());
    patience_ms_ = std::min(patience_ms_, share_ms);
  }
  deadline_ = clock_now().monotonic.plus_ms(patience_ms_);
  transport_->open(host_, listener());
  arm();
}

// Weak: whoever drops the link wants nothing more of it.
Transport::Listener Link::listener() {
  Transport::Listener listener;
  const std::weak_ptr<Link> weak = weak_from_this();
  listener.opened = [weak] {
    if (const auto self = weak.lock()) self->opened();
  };
  listener.received = [weak](std::string_view bytes) {
    if (const auto self = weak.lock()) self->received(bytes);
  };
  listener.sent = [weak] {
    const auto self = weak.lock();
    if (!self || self->leave_to_parent()) return;
    self->writing_ = false;
    self->write();
  };
  listener.failed = [weak](std::string_view reason) {
    if (const auto self = weak.lock()) self->lost(reason);
  };
  return listener;
}

void Link::opened() {
  session_.connected(clock_now(), host_.host);
  pump();
}

void Link::settle() {
  if (!attempting_ || session_.state() != SessionState::connected) return;
  attempting_ = false;
  refusal_.reset();
  settled_ = clock_now().monotonic;
  if (session_.on_read_only_server()) look_for_writer();
}

void Link::look_for_writer() {
  const std::weak_ptr<Link> weak = weak_from_this();
  const auto next = [weak] {
    const auto self = weak.lock();
    return self ? self->hosts_.next().host : HostPort();
  };
  const auto found = [weak](const HostPort& writer) {
    const auto self = weak.lock();
    if (!self) return;
    self->hosts_.prefer(writer);
    self->lost("left for a server that takes writes");
  };
  if (!scout_) scout_ = std::make_shared<Scout>(executor_, make_transport(executor_, options_), next, found);
  scout_->start();
}

// Who asks again for what the server closes connections for must not do so at full speed.
bool Link::has_lasted() const {
  return under_way_ && !attempting_ && clock_now().monotonic >= settled_.plus_ms(kShortLife_ms);
}

// One at a time with each host, for a KDC that is away, or a host's name that hangs, takes long to be given
// up: of those that have to wait the newest is wanted, the others are of connections that are gone.
void Link::take_login_step() {
  if (auto step = session_.take_login_step()) waiting_step_ = std::move(step);
  if (!waiting_step_) return;
  const bool borrows = !waiting_step_->exchange->is_self_contained();
  const std::string place = borrows ? std::string() : host_.host;
  if (!logins_under_way_.insert(place).second) return;
  const auto step = std::make_shared<LoginStep>(*std::exchange(waiting_step_, std::nullopt));
  const auto ended = std::make_shared<std::promise<void>>();
  if (borrows) borrowed_ = ended->get_future();
  const auto work = [step, ended] {
    const Result<LoginToken> token = step->take();
    step->exchange.reset();
    ended->set_value();
    return token;
  };
  errands_.run(work, [weak = weak_from_this(), place, number = step->number](const auto& token) {
    if (const auto self = weak.lock()) self->login_stepped(place, number, token);
  });
}

void Link::login_stepped(const std::string& place, uint64_t number, const Result<LoginToken>& token) {
  logins_under_way_.erase(place);
  session_.login_stepped(number, token, clock_now());
  settle();
  pump();
}

void Link::received(std::string_view bytes) {
  const bool sound = session_.received(bytes, clock_now());
  if (!sound && session_.login_fault().empty())
    return lost("violated the protocol, or sent a response above max_frame");
  settle();
  pump();
}

void Link::write() {
  if (writing_ || !session_.has_output()) return;
  writing_ = true;
  transport_->send(session_.take_output());
  if (!looks_often_ && session_.outstanding() > 0) arm();
}

// A dead server takes most of the time of each round, so its failure would hide why the others refuse.
void Link::explain_failure(std::string_view reason) {
  std::string failure = fmt::format("{}: {}", to_string(host_), reason);
  if (is_tls_refusal(reason))
    refusal_ = {host_, failure};
  else if (refusal_ && refusal_->host == host_)
    refusal_.reset();
  else if (refusal_)
    failure += "; " + refusal_->text;
  explain(std::move(failure));
}

void Link::lost(std::string_view reason) {
  explain_failure(reason);
  if (has_lasted()) hosts_.succeeded();
  if (scout_) scout_->stop();
  under_way_ = attempting_ = writing_ = false;
  waiting_step_.reset();
  probe_.reset();
  transport_->close();
  session_.disconnected(clock_now());
  tell_events();
  // A session that has ended wants no connection any more.
  if (stopped_ || has_ended()) return;
  next_host();
  arm();
}

bool Link::has_ended() const {
  return is_end(session_.state());
}

void Link::wake() {
  if (std::exchange(wake_posted_, true)) return;
  boost::asio::post(executor_, [self = shared_from_this()] {
    self->wake_posted_ = false;
    if (!self->stopped_) self->pump();
  });
}

void Link::close() {
  session_.close(clock_now());
  wake();
}

void Link::set_hosts(std::vector<HostPort> hosts) {
  const bool leaves = hosts_.replace(std::move(hosts), host_);
  for (const HostPort& server : hosts_.all()) transport_->remember_server(server);
  if (stopped_ || has_ended() || !leaves) return;
  if (!under_way_) return next_host();
  boost::asio::post(executor_, [self = shared_from_this(), left = host_] { self->leave(left); });
}

void Link::move_to(const HostPort& next) {
  boost::asio::post(executor_, [self = shared_from_this(), left = host_, next] {
    if (self->stopped_ || !self->under_way_ || self->host_ != left) return;
    self->hosts_.prefer(next);
    self->lost("left for " + to_string(next));
  });
}

void Link::leave(const HostPort& left) {
  if (stopped_ || !under_way_ || host_ != left) return;
  lost("left for another server of a new list");
}

bool Link::leave_to_parent() {
  if (!process_ || !process_->is_inherited()) return false;
  session_.close(clock_now());
  lost(ProcessCheck::kExplanation);
  return true;
}

void Link::pump() {
  if (leave_to_parent()) return;
  write();
  take_login_step();
  const bool renewed = tell_events();
  if (!stopped_ && under_way_ && session_.wants_disconnect()) lost(reason_of_end(renewed));
}

std::string Link::reason_of_end(bool renewed) const {
  const std::string& fault = session_.login_fault();
  if (!fault.empty()) return "no login: " + fault;
  return renewed || has_ended() ? "the session has ended" : "has been silent for too long";
}

bool Link::tell_events() {
  auto events = session_.take_events();
  // Before the handler hears of the end: what it asks for then is for the new session.
  const bool renewed =
      options_.renew_sessions && session_.state() == SessionState::expired && !session_.closing();
  if (renewed) session_.renew();
  // The handler may stop this link, or wake it with more.
  for (SessionEvent& event : events) {
    if (stopped_) break;
    handler_(event);
  }
  return renewed;
}

void Link::tick() {
  const Now now = clock_now();
  session_.tick(now);
  if (attempting_ && now.monotonic >= deadline_) {
    lost(fmt::format("no session within {} ms", patience_ms_));
  } else if (is_server_gone(now)) {
    lost("its machine cannot be reached");
  } else {
    pump();
  }
  if (!stopped_ && !has_ended()) arm();
}

bool Link::is_server_gone(Now now) {
  if (!under_way_ || options_.unreachable_ms <= 0 || !transport_->is_gone(now)) {
    probe_.reset();
    return false;
  }
  // An attempt has no request in flight. Once all servers have failed, each gets more time: the network may
  // be slow.
  if (attempting_) return !hosts_.have_failed();
  if (!probe_) {
    const auto new_transport = [this] { return make_transport(executor_, options_); };
    probe_.emplace(new_transport, host_, options_.unreachable_ms, now.monotonic);
  }
  return probe_->should_leave(hosts_.all(), now.monotonic);
}

void Link::arm() {
  Instant next = session_.next_tick();
  if (attempting_) next = std::min(next, deadline_);
  looks_often_ = session_.outstanding() > 0 || probe_.has_value();
  if (looks_often_) next = std::min(next, clock_now().monotonic.plus_ms(kLook_ms));
  ticker_.expires_at(time_point_of(next));
  ticker_.async_wait([self = shared_from_this()](Error err) {
    if (!err && !self->stopped_) self->tick();
  });
}

}  // namespace paddock::client
