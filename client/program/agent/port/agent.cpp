#include "client/program/agent/port/agent.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/host_name.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <csignal>
#include <future>

#include "client/four_letter/four_letter_client.h"
#include "client/helpers.h"
#include "client/program/agent/local_documents.h"
#include "client/program/agent/port/catalog_service.h"
#include "client/program/agent/port/failed_nodes.h"
#include "client/program/agent/port/service_watches.h"
#include "client/program/agent/port/store_service.h"
#include "client/program/agent/responses.h"
#include "client/program/shell/output/errors.h"
#include "protocol/base/host_port.h"
#include "protocol/config/text_file.h"
#include "protocol/services/service_record.h"
#include "server/http/http_server.h"
#include "server/http/own_names.h"

namespace paddock::agent {
namespace {

using client::ConnectionState;
using client::shell::ExitCode;

constexpr int64_t kCloseMs = 2000;
constexpr int64_t kDenialReportMs = 60'000;
constexpr int64_t kLeaveMs = 5000;  // covers an election, or the move from a server that hangs

// A longer --timeout is the way out for hosts on a poor link, so it lengthens both sessions.
client::ClientOptions presence_options(client::ClientOptions options) {
  int32_t& timeout_ms = options.session.timeout_ms;
  timeout_ms = std::max(timeout_ms / 3, std::min(timeout_ms, services::kPresenceTimeoutMs));
  return options;
}

// The names under which a local client may address the agent.
std::vector<std::string> own_host_names(const NodeInfo& node) {
  const auto hosts = config::read_file("/etc/hosts");
  boost::system::error_code unnamed;
  auto names = http::machine_names(boost::asio::ip::host_name(unnamed), hosts ? *hosts : "", "");
  names.push_back(node.name);
  return names;
}

class Agent {
 public:
  Agent(const AgentOptions& options, const DataDirectory& directory)
      : options_(options),
        zk_(std::make_shared<client::AsyncClient>(http_.context().get_executor(), options.servers,
                                                  options.client)),
        connection_(*zk_, options.servers, options.client),
        presence_options_(presence_options(options.client)),
        presence_(std::make_shared<client::AsyncClient>(http_.context().get_executor(), options.servers,
                                                        presence_options_)),
        presence_connection_(*presence_, options.servers, presence_options_),
        registrar_(presence_, options.node, options.registrar, directory,
                   [this] {
                     return presence_->connection_state() == ConnectionState::connected ||
                            zk_->connection_state() == ConnectionState::connected;
                   }),
        service_watches_(registrar_.services()),
        failed_nodes_(connection_, options.registrar.base),
        catalog_(connection_, options.registrar.base, options.node, options.servers.hosts),
        store_(connection_, options.layout, options.node,
               [this](const SessionRecord& session) {
                 return !registrar_.is_starting() && registrar_.services().fault_of(session).has_value();
               }),
        states_(zk_->listen_state([this](const ConnectionState& state) { on_state(state); })),
        presence_states_(
            presence_->listen_state([this](const ConnectionState& state) { on_presence_state(state); })) {}
  ~Agent() { http_.stop(); }
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  ExitCode run() {
    if (const Status loaded = registrar_.start(); !loaded)
      return fail(ExitCode::usage, loaded.fault().message);
    if (const Status opened = listen(); !opened) return fail(ExitCode::refused, opened.fault().message);
    client::shell::print_notice(fmt::format("listening on {} as node {} with the address {}",
                                            join_host_port(options_.address, options_.port),
                                            options_.node.name, options_.node.address));
    take_signals();
    schedule_tick();
    std::future<ExitCode> exit_code = exit_code_.get_future();
    http_.start();
    return exit_code.get();
  }

 private:
  static ExitCode fail(ExitCode code, std::string_view message) {
    client::shell::print_error(static_cast<int>(code), message);
    return code;
  }

  Status listen() {
    http::HttpPort port;
    port.address = options_.address;
    port.port = options_.port;
    port.idle_ms = 600'000;  // Consul closes no idle connection, and some clients do not expect it
    port.names = own_host_names(options_.node);
    port.accepts_any_host = true;  // parse_request() refuses these, with a message that fits the agent
    port.kind = net::PortKind::client;
    // The catalog, the store and the service watches each have this limit.
    http_.set_max_connections(3 * kMaxBlockingQueries + 1024);
    // The callback is called again only after a failure, and then the thread is never started.
    const auto opened = std::make_shared<Status>(ok_status());
    http_.listen(
        port, [this](const http::Request& request, http::Reply reply) { handle(request, std::move(reply)); },
        [opened](const Result<uint16_t>& result) {
          if (!result) *opened = result.fault();
        });
    return *opened;
  }

  void handle(const http::Request& http_request, http::Reply reply) {
    const Respond respond = [reply = std::move(reply)](http::Response response) {
      reply([made = std::make_shared<http::Response>(std::move(response))] { return std::move(*made); });
    };
    if (is_stopping_) return respond(text_response(500, "The agent is stopping"));
    Request request = parse_request(http_request, options_.node, options_.allows_remote);
    // Only a query that may block is watched: other clients may close their side early, as `nc` does.
    const auto hold = [&](std::function<void()> withdraw) {
      if (withdraw && http_request.target.parameter("index")) http_request.hold(std::move(withdraw));
    };
    if (auto* response = std::get_if<http::Response>(&request)) return respond(std::move(*response));
    if (auto* command = std::get_if<Command>(&request))
      return write(std::move(*command), from_store(respond));
    if (const auto* local = std::get_if<LocalRequest>(&request)) {
      if (local->action != LocalRequest::Action::show_service) return registrar_.handle(*local, respond);
      if (auto withdraw = service_watches_.query(local->id, http_request.target, respond))
        http_request.hold(std::move(withdraw));
      return;
    }
    if (const auto* keys = std::get_if<ReadKeys>(&request))
      return hold(store_.query(*keys, from_store(respond)));
    if (const auto* sessions = std::get_if<ReadSessions>(&request))
      return hold(store_.query(*sessions, from_store(respond)));
    if (std::holds_alternative<ReadLeader>(request)) return find_leader(respond);
    if (std::holds_alternative<ReadCatalog>(request))
      return hold(catalog_.query(http_request.target, respond));
    if (const auto* removal = std::get_if<ForceLeave>(&request))
      return failed_nodes_.force_leave(removal->node, respond);
    if (const auto* removal = std::get_if<Deregister>(&request)) return deregister(*removal, respond);
    if (std::holds_alternative<Leave>(request)) {
      respond({200, "", ""});
      return stop(ExitCode::ok);
    }
    http_request.hold([] {});  // a large deletion takes as long as it takes
    store_.query(std::get<DeleteTree>(request), from_store(respond));
  }

  // Consul's clients expect the bare "Permission denied", so only the log can name the cause.
  Respond from_store(const Respond& respond) {
    return [this, respond](http::Response response) {
      if (response.status == 403 && monotonic_now() >= next_denial_report_) {
        next_denial_report_ = monotonic_now().plus_ms(kDenialReportMs);
        client::shell::print_notice(
            fmt::format("the servers have denied a request for keys or sessions below {}. Set --kv-base to a "
                        "znode that this login may create and write, such as /APPLICATION/consul, or check "
                        "the ACLs there",
                        options_.layout.base));
      }
      respond(std::move(response));
    };
  }

  void write(Command command, const Respond& respond) {
    if (auto* creation = std::get_if<CreateSession>(&command)) {
      if (const auto fault = registrar_.services().fault_of(creation->record))
        return respond(text_response(500, *fault));
      creation->id = client::with_dashes(client::make_guid());
    }
    store_.write(std::move(command), respond);
  }

  // Consul confirms the removal of an unknown node. But an instance without an agent would stay listed.
  void deregister(const Deregister& removal, const Respond& respond) {
    const Respond judge = [this, id = removal.service_id, respond](http::Response listing) {
      if (listing.status != 200) return respond(std::move(listing));
      if (!lists_service(*listing.shared_body, id)) return respond(json_response("true"));
      respond(
          text_response(409, fmt::format("The node has an instance that no agent has registered. Stop its "
                                         "program, or remove it with 'paddock rm {}/NAME/ID'",
                                         options_.registrar.base)));
    };
    failed_nodes_.deregister(removal, respond, [this, node = removal.node, judge] {
      catalog_.query({"/v1/catalog/node/" + node, {}}, judge);
    });
  }

  // A session does not say who leads, so the servers are asked. If the leader is not among them, one that
  // serves stands for it: clients only look whether the answer is empty.
  void find_leader(const Respond& respond) {
    if (zk_->connection_state() != ConnectionState::connected) return respond(json_response(R"("")"));
    struct Search {
      Respond respond;
      size_t outstanding = 0;
      std::string server;
    };
    const std::vector<client::HostPort>& hosts = options_.servers.hosts;
    const auto search = std::make_shared<Search>(Search{respond, hosts.size(), to_string(hosts.front())});
    for (const client::HostPort& host : hosts) {
      const auto take = [search, name = to_string(host)](const client::WordResponse& response) {
        if (!search->respond) return;
        if (response.text.find("Mode: ") != std::string::npos) search->server = name;
        if (--search->outstanding > 0 && response.text.find("Mode: leader") == std::string::npos) return;
        std::exchange(search->respond, nullptr)(json_response(recipes::json_text(search->server)));
      };
      client::send_word(zk_->executor(), {host, std::chrono::seconds(1), options_.client.transport}, "srvr",
                        take);
    }
  }

  void on_state(ConnectionState state) {
    if (is_stopping_) return;
    if (state == ConnectionState::closed)
      return stop(fail(ExitCode::not_permitted, "the server has rejected the login"));
    if (state == ConnectionState::connected) {
      has_reported_outage_ = false;
      client::shell::print_notice(
          fmt::format("connected with the session 0x{:x}", static_cast<uint64_t>(zk_->session_id().value)));
      zk_->exists("/", false, [](const client::Outcome<client::Stat>& root) {
        if (root.err == ErrorCode::no_node)
          client::shell::print_notice("the chroot does not exist; nothing is stored until it is created");
      });
      return;
    }
    if (state == ConnectionState::lost) client::shell::print_notice("the ZooKeeper session has expired");
  }

  void on_presence_state(ConnectionState state) {
    if (state == ConnectionState::closed) return on_state(state);
    if (is_stopping_ || state != ConnectionState::lost || connection_.outage_ms() > 0) return;
    client::shell::print_notice(
        "the session of the node has expired, so its services may have been critical; registering them "
        "again. If this host is often cut off or paused, raise --timeout");
  }

  // After an outage, one session connects before the other. A lasting difference is a connection limit.
  void report_missing_connection() {
    const bool has_presence = presence_->connection_state() == ConnectionState::connected;
    const Instant now = monotonic_now();
    if (has_presence == (zk_->connection_state() == ConnectionState::connected)) {
      connections_agreed_at_ = now;
      if (has_presence) has_reported_limit_ = false;
      return;
    }
    if (now < connections_agreed_at_.plus_ms(presence_options_.session.timeout_ms)) return;
    if (std::exchange(has_reported_limit_, true)) return;
    client::shell::print_notice(
        fmt::format("the servers accept only one of the agent's two connections, so {}; trying again. Check "
                    "maxClientCnxns and maxCnxns; last: {}",
                    has_presence ? "queries fail" : "its services get no traffic",
                    (has_presence ? zk_ : presence_)->last_error()));
  }

  void tick() {
    presence_connection_.tick();
    registrar_.tick();
    if (is_stopping_) return;
    connection_.tick();
    if (connection_.is_cut_off() && !std::exchange(has_reported_outage_, true))
      client::shell::print_notice("no server answers; trying again; last: " + zk_->last_error());
    report_missing_connection();
    service_watches_.tick();
    failed_nodes_.tick();
    catalog_.tick();
    store_.tick(false);
  }

  void schedule_tick() {
    timer_.expires_after(std::chrono::milliseconds(kTickMs));
    timer_.async_wait([this](const boost::system::error_code& stopped) {
      if (stopped || has_left_) return;
      tick();
      schedule_tick();
    });
  }

  void take_signals() {
    signals_.async_wait([this](const boost::system::error_code& stopped, int number) {
      if (stopped || is_stopping_) return;
      if (number != SIGHUP) return stop(ExitCode::ok);
      registrar_.reload();
      take_signals();
    });
  }

  // The holders of locks hear first. Closing the presence session removes the instances at once, and they
  // leave no trace if their copies are gone by then.
  void stop(ExitCode code) {
    is_stopping_ = true;
    store_.tick(true);
    const auto closed = [this, code](const auto&) {
      if (--open_sessions_ == 0) exit_code_.set_value(code);
    };
    zk_->within_ms(kCloseMs).async_close(closed);
    registrar_.leave(monotonic_now().plus_ms(kLeaveMs - presence_connection_.outage_ms()), [this, closed] {
      has_left_ = true;
      presence_->within_ms(kCloseMs).async_close(closed);
    });
  }

  const AgentOptions& options_;
  http::HttpServer http_;  // before everything that uses its io_context
  const client::ClientPtr zk_;
  Connection connection_;
  const client::ClientOptions presence_options_;
  const client::ClientPtr presence_;
  Connection presence_connection_;
  Registrar registrar_;
  ServiceWatches service_watches_;
  FailedNodes failed_nodes_;
  CatalogService catalog_;
  StoreService store_;
  const client::Subscription states_;
  const client::Subscription presence_states_;
  boost::asio::steady_timer timer_{http_.context()};
  boost::asio::signal_set signals_{http_.context(), SIGINT, SIGTERM, SIGHUP};
  std::promise<ExitCode> exit_code_;
  Instant connections_agreed_at_ = monotonic_now();  // both were up, or both down
  Instant next_denial_report_ = monotonic_now();
  bool has_reported_limit_ = false;
  bool has_reported_outage_ = false;
  bool is_stopping_ = false;
  bool has_left_ = false;
  int open_sessions_ = 2;
};

}  // namespace

ExitCode run_agent(const AgentOptions& options, const DataDirectory& directory) {
  std::signal(SIGCHLD, SIG_DFL);  // if it is inherited as ignored, script checks lose their exit codes
  return Agent(options, directory).run();
}

}  // namespace paddock::agent
