#include "client/facade/backend.h"

#include <fmt/format.h>

#include <limits>

#include "client/connection/openssl_exit.h"
#include "client/digest_login.h"
#include "client/facade/core.h"
#include "client/facade/request_pipeline.h"
#include "client/kerberos_login.h"
#include "client/recipes/item_source.h"
#include "client/recipes/private_locks.h"
#include "client/tls_transport.h"
#include "protocol/base/paths.h"
#include "protocol/errands/fork_gate.h"

namespace paddock::facade {
namespace {

thread_local int calls_on_this_thread = 0;

// When the library is loaded, because the program may use OpenSSL before it connects.
[[gnu::constructor]] void prepare_openssl() {
  client::keep_openssl_during_exit();
}

// When the library is loaded, because a fork() that has begun skips the handlers that are registered later.
[[gnu::constructor]] void prepare_forks() {
  errands::enable_fork_gate();
}

template <class T>
T option_value(Result<T> result) {
  if (!result) throw Error(Errc::bad_arguments, "connect: " + result.fault().message);
  return std::move(result).value();
}

void require_option(bool is_valid, const std::string& problem) {
  if (!is_valid) throw Error(Errc::bad_arguments, "connect: " + problem);
}

client::MakeTransport tls_transport(const TlsFiles& files, Backend& backend) {
  require_option(files.key.empty() || !files.certificate.empty(), "tls.key needs tls.certificate");
  client::TlsOptions tls;
  tls.trusted.location = files.ca;
  tls.trusted.password = files.ca_password;
  tls.keys.location = files.certificate;
  tls.keys.key_location = files.key;
  tls.keys.password = files.password;
  tls.verify_host = files.verify_host;
  const auto warn = [&backend](const std::string& warning) { backend.log(LogLevel::warning, warning); };
  return option_value(client::make_tls_transport(tls, warn));
}

void add_login(const UserLogin& login, client::ClientOptions& options) {
  if (login.method == UserLogin::Method::kerberos) {
    options.session.login = option_value(client::kerberos_login({login.user, login.secret}));
    return;
  }
  require_option(!login.user.empty(), "login.user is empty");
  if (login.method == UserLogin::Method::sasl) {
    options.session.login = client::digest_login(login.user, login.secret);
  } else {
    options.credentials = {client::digest_credential(login.user, login.secret)};
  }
}

client::ClientOptions client_options(const ConnectOptions& given, const TlsHint& hint, Backend& backend) {
  const auto timeout_ms = given.session_timeout.count();
  require_option(timeout_ms > 0 && timeout_ms <= std::numeric_limits<int32_t>::max(),
                 "session_timeout must be between 1 ms and 24 days");
  require_option(!given.private_nodes || given.login || (given.tls && !given.tls->certificate.empty()),
                 "private_nodes needs a login or a client certificate");
  client::ClientOptions options;
  options.renew_sessions = true;
  options.session.timeout_ms = static_cast<int32_t>(timeout_ms);
  options.transport = given.tls ? tls_transport(*given.tls, backend) : hint.transport();
  if (given.login) add_login(*given.login, options);
  if (given.private_nodes) {
    options.default_acl = {client::creator_acl()};
    recipes::share_lock_parents(options);
    options.acl_provider = [&backend, for_locks = options.acl_provider](const std::string& path) {
      const std::vector<client::OwnedAcl> published = backend.published_paths().acl_for(path);
      return published.empty() ? for_locks(path) : published;
    };
  }
  return options;
}

}  // namespace

Backend::Backend(std::string_view servers, const ConnectOptions& options)
    : id_(options.id.empty() ? recipes::host_and_pid() : options.id),
      chroot_(option_value(client::parse_connect_string(servers)).chroot),
      layout_(options.layout),
      has_private_nodes_(options.private_nodes),
      log_(std::make_unique<LogQueue>(options.log)),
      zk_(option_value(client::parse_connect_string(servers)), client_options(options, tls_hint_, *this)),
      spare_thread_(*zk_.loop()) {
  subscription_ = zk_.loop()->subscribe([this](const client::CallbackScope&) {
    const client::ClientPtr& client = zk_.client();
    const auto on_state = [this](const client::ConnectionState& state) {
      update_status(state);
      log_state(state);
    };
    if (client->connection_state() != client::ConnectionState::lost) on_state(client->connection_state());
    const auto states = std::make_shared<client::Subscription>(client->listen_state(on_state));
    leftovers_ = std::make_unique<Leftovers>(
        client, [this](const std::string& warning) { log(LogLevel::warning, warning); });
    pipeline_ = std::make_shared<RequestPipeline>(*this);
    open_directories_ = std::make_shared<std::set<std::string>>();
    work_queues_ = std::make_shared<decltype(work_queues_)::element_type>();
    const std::shared_ptr<void> pauses = errands::pause_during_fork(client->executor());
    return std::make_shared<client::Subscription>([this, states, pauses] {
      states->cancel();
      leftovers_.reset();
      pipeline_.reset();
      open_directories_.reset();
      work_queues_.reset();
    });
  });
}

void Backend::run_callback(std::function<void()> callback) {
  if (pool_.run(std::move(callback))) return;
  // The process can start no more threads. Callbacks may then delay each other, but none is dropped.
  spare_thread_.wrap(pool_.helper())();
}

std::shared_ptr<recipes::ItemSource> Backend::work_queue(const std::string& path) {
  constexpr size_t kMaxRemembered = 1000;
  if (const auto known = work_queues_->find(path); known != work_queues_->end()) return known->second;
  if (work_queues_->size() >= kMaxRemembered)
    std::erase_if(*work_queues_, [](const auto& queue) { return queue.second.use_count() == 1; });
  // A search that its caller has abandoned can outlive this object.
  const auto warn = [this, alive = std::weak_ptr(work_queues_)](const std::string& warning) {
    if (!alive.expired()) log(LogLevel::warning, warning);
  };
  return (*work_queues_)[path] = std::make_shared<recipes::ItemSource>(zk_.client(), path, warn);
}

void Backend::check_directory_of(const std::string& node) {
  constexpr size_t kMaxRemembered = 1000;
  const std::string directory(parent_path(node));
  if (!has_private_nodes_ || open_directories_->contains(directory)) return;
  const auto done = [this, directory, weak = std::weak_ptr(open_directories_)](
                        const std::exception_ptr&, const std::optional<std::string>& warning) {
    const auto warned = weak.lock();
    if (!warned || !warning) return;
    if (warned->size() == kMaxRemembered) warned->clear();
    if (warned->insert(directory).second) log(LogLevel::warning, *warning);
  };
  boost::asio::co_spawn(zk_.client()->executor(), recipes::open_directory_warning(zk_.client(), node, {}),
                        done);
}

recipes::Naming Backend::naming() const {
  if (layout_ == LockLayout::both) return recipes::Naming::bridge;
  return layout_ == LockLayout::curator ? recipes::Naming::curator : recipes::Naming::kazoo;
}

recipes::Naming Backend::semaphore_naming() const {
  return layout_ == LockLayout::curator ? recipes::Naming::curator : recipes::Naming::kazoo;
}

recipes::GroupLayout Backend::group_layout() const {
  return layout_ == LockLayout::curator ? recipes::GroupLayout::curator : recipes::GroupLayout::kazoo;
}

void Backend::log(LogLevel level, std::string message) {
  const std::scoped_lock guard(lock_);
  if (log_) log_->write(level, std::move(message));
}

ConnectionStatus Backend::status() {
  const std::scoped_lock guard(lock_);
  return status_;
}

void Backend::update_status(client::ConnectionState state) {
  using State = ConnectionStatus::State;
  const client::ClientPtr& client = zk_.client();
  const std::scoped_lock guard(lock_);
  if (state == client::ConnectionState::connected) {
    status_ = {State::connected, client->session_id().value, client::to_string(client->server())};
  } else if (state == client::ConnectionState::suspended) {
    // The client has already forgotten the id if the session is about to be reported as expired.
    const int64_t id = client->session_id().value;
    status_ = {State::suspended, id != 0 ? id : status_.session_id};
  } else if (state == client::ConnectionState::lost) {
    status_ = {State::expired, status_.session_id};
  }
}

std::string Backend::connection_problem() const {
  if (!tls_hint_.applies()) return zk_.last_error();
  return zk_.last_error() + "; if the servers expect TLS, set the option tls";
}

void Backend::log_state(client::ConnectionState state) {
  const client::ClientPtr& client = zk_.client();
  if (state == client::ConnectionState::connected) {
    log(LogLevel::info,
        fmt::format("connected to {} with session 0x{:x}", client::to_string(client->server()),
                    static_cast<uint64_t>(client->session_id().value)));
  } else if (state == client::ConnectionState::suspended) {
    log(LogLevel::info, "disconnected: " + client->last_error());
  } else if (state == client::ConnectionState::lost) {
    log(LogLevel::warning, "the session has expired; starting a new one");
  } else if (client->state() == client::SessionState::auth_failed) {
    log(LogLevel::warning, "the server rejected the login");
  }
}

Errc Backend::enter(bool is_waited_for) {
  if (is_forked()) return Errc::forked;
  const std::scoped_lock guard(lock_);
  if (is_closing_) return Errc::closed;
  ++running_;
  if (is_waited_for) ++calls_on_this_thread;
  return Errc::ok;
}

void Backend::leave(bool is_waited_for) {
  if (is_waited_for) --calls_on_this_thread;
  {
    const std::scoped_lock guard(lock_);
    if (--running_ > 0 || !is_closing_) return;
    changed_.notify_all();
  }
  zk_.close();
}

void Backend::close() {
  if (is_forked()) return;
  std::unique_lock guard(lock_);
  is_closing_ = true;
  guard.unlock();
  closing_.request_stop();
  guard.lock();
  // A running call may be the caller, or may be waiting for it. The last one to leave closes the session.
  const bool may_wait = calls_on_this_thread == 0 && !runs_callbacks();
  if (!may_wait && running_ > 0) return;
  changed_.wait(guard, [this] { return running_ == 0; });
  const std::unique_ptr<LogQueue> flushed_last = may_wait ? std::move(log_) : nullptr;
  guard.unlock();
  zk_.close();
}

}  // namespace paddock::facade

namespace paddock {
inline namespace v2 {

Error::~Error() = default;

Connection connect(std::string_view servers, const ConnectOptions& options) {
  const errands::ForkDelay delay(std::chrono::seconds(10));  // for reading the TLS files and loading Kerberos
  return facade::Core::connection(facade::make_process_local<facade::Backend>(servers, options));
}

Connection& Connection::operator=(Connection&& other) noexcept {
  if (this == &other) return *this;
  close();
  core_ = std::move(other.core_);
  return *this;
}

void Connection::close() const {
  // The copy keeps the Backend alive if a callback destroys this Connection meanwhile.
  if (const auto core = core_; core && !core->lock()) core->backend()->close();
}

}  // namespace v2
}  // namespace paddock
