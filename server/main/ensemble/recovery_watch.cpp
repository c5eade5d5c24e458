#include "server/main/ensemble/recovery_watch.h"

#include <chrono>
#include <thread>
#include <utility>

#include "server/logging/logger.h"
#include "server/recovery/forced_recovery.h"
#include "server/replica/wait_advice.h"
#include "server/startup/start_checks.h"

namespace paddock {
namespace {

constexpr auto kRequestPollInterval = std::chrono::milliseconds(250);
// Together they outlast the longest interval at which a server repeats its vote.
constexpr auto kRecoveryCheckInterval = std::chrono::milliseconds(100);
constexpr int kRecoveryChecks = 20;

void load_next_settings(const config::CommandLine& command_line, PendingRecovery& pending) {
  auto config = config::load_config(command_line);
  pending.settings = config ? settings_of(*config) : Result<Settings>(config.fault());
  if (!pending.settings) return;
  pending.config = std::move(*config);
  if (const Status loaded = check_tls_keys(*pending.settings); !loaded) pending.settings = loaded.fault();
}

}  // namespace

RecoveryWatch::RecoveryWatch(boost::asio::io_context& io, config::CommandLine command_line,
                             const Settings& settings, replica::Replica& replica)
    : io_(io),
      command_line_(std::move(command_line)),
      settings_(settings),
      replica_(replica),
      errands_(io.get_executor()),
      timer_(io) {
  await_request();
}

void RecoveryWatch::await_request() {
  using Answer = errands::Errands::Answer;
  const auto pending = std::make_shared<PendingRecovery>();
  const auto poll = [pending, is_closed = is_closed_, command_line = command_line_,
                     data_dir = settings_.store.data_dir]() -> Answer {
    while (!*is_closed && !pending->incoming) {
      pending->incoming = recovery::IncomingRequest::take(data_dir);
      if (!pending->incoming) std::this_thread::sleep_for(kRequestPollInterval);
    }
    if (pending->incoming) load_next_settings(command_line, *pending);
    return std::optional<std::string>();
  };
  errands_.run(poll, [this, pending](const Answer&) {
    if (pending->incoming)
      return examine(pending, pending->incoming->request().is_confirmed ? kRecoveryChecks : 0);
    if (*is_closed_) return;
    // The thread could not be started.
    timer_.expires_after(kRequestPollInterval);
    timer_.async_wait([this](const boost::system::error_code& error) {
      if (!error) await_request();
    });
  });
}

std::string RecoveryWatch::obstacle_to(const PendingRecovery& pending) const {
  if (*is_closed_) return "the server is shutting down; repeat the command when it has stopped";
  if (!settings_.quorum) return "this server is standalone and is its own leader; stop it first";
  std::string obstacle = obstacle_to_recovery(wait_state(replica_.engine(), settings_.replica));
  if (!obstacle.empty()) return obstacle;
  const recovery::Request& request = pending.incoming->request();
  if (request.is_confirmed && request.last != replica_.engine().status().last_logged())
    return "the data of this server has changed since the confirmation; repeat the command";
  if (!pending.settings)
    return "the server could not start again; correct this first: " + pending.settings.fault().message;
  const Settings& next = *pending.settings;
  const bool is_same_server = next.quorum && next.server_id == settings_.server_id &&
                              next.store.data_dir == settings_.store.data_dir &&
                              next.store.data_log_dir == settings_.store.data_log_dir;
  return is_same_server ? ""
                        : "the configuration now has another id, other directories or no ensemble; undo that "
                          "change first";
}

void RecoveryWatch::examine(const std::shared_ptr<PendingRecovery>& pending, int checks_left) {
  if (const std::string obstacle = obstacle_to(*pending); !obstacle.empty())
    return respond(pending, make_fault("Nothing was changed, because {}", obstacle));
  if (checks_left > 0) {
    timer_.expires_after(kRecoveryCheckInterval);
    return timer_.async_wait([this, pending, checks_left](const boost::system::error_code& error) {
      if (!error) examine(pending, checks_left - 1);
    });
  }
  const replica::WaitState state = wait_state(replica_.engine(), settings_.replica);
  const replica::HistoryStatus data = replica_.history();
  const bool is_confirmed = pending->incoming->request().is_confirmed;
  pending->response = {.server = state.self,
                       .last = data.logged,
                       .nodes = data.node_count,
                       .written_ms = data.last_written_ms,
                       .remark = is_confirmed ? step_after_recovery(state) : risk_of_recovery(state)};
  if (!is_confirmed) return respond(pending, pending->response);
  accepted_ = pending;
  io_.stop();
}

void RecoveryWatch::respond(const std::shared_ptr<PendingRecovery>& pending,
                            const Result<recovery::Response>& response) {
  using Answer = errands::Errands::Answer;
  errands_.run(
      [pending, response]() -> Answer {
        std::exchange(pending->incoming, nullptr)->respond(response);
        return std::optional<std::string>();
      },
      [this](const Answer&) { await_request(); });
}

void carry_out(PendingRecovery& accepted) {
  const std::unique_ptr<recovery::IncomingRequest> incoming = std::move(accepted.incoming);
  const store::StoreOptions& store = accepted.settings->store;
  const auto revision = recovery::force_recovery(
      recovery::system_context(), {store.data_dir, store.data_log_dir}, incoming->request().extra_revisions);
  if (!revision) {
    logging::error("forced_recovery_failed", {{"reason", revision.fault().message}});
    return incoming->respond(revision.fault());
  }
  accepted.response.revision = revision->value_or(0);
  logging::warn("forced_recovery", {{"zxid", logging::hex(accepted.response.last.value)},
                                    {"revision", accepted.response.revision}});
  incoming->respond(accepted.response);
}

}  // namespace paddock
