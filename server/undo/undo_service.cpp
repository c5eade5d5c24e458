#include "server/undo/undo_service.h"

#include <pthread.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <exception>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "protocol/errands/stray_thread.h"
#include "server/console/question.h"
#include "server/system/clock.h"
#include "server/undo/local_connection.h"
#include "server/undo/undo_json.h"
#include "server/undo/visitor_session.h"
#include "server/zookeeper/api/console_connections.h"

namespace paddock::undo {
namespace {

using Action = console::UndoRequest::Action;

constexpr std::chrono::seconds kLongestWait{1};
// A plan needs about this multiple of its size while it is read and sent.
constexpr size_t kMemoryFactor = 3;
// A server that is short of memory still undoes this much.
constexpr size_t kLeastBytes = 2 << 20;

http::Response no_plan() {
  return console::refused(404, "NoPlan", "This preview has expired. Nothing more was changed.");
}

}  // namespace

// While it runs, the worker alone uses `preview` and `report`, and the loop the rest but `interruption`.
struct UndoService::Job {
  enum class Stage : uint8_t { planning, planned, applying, ended, dropped };

  Job(boost::asio::io_context& loop, int64_t number, Visitor owner)
      : id(number), visitor(std::move(owner)), timer(loop) {}
  bool is_busy() const { return stage == Stage::planning || stage == Stage::applying; }

  const int64_t id;
  const Visitor visitor;
  Stage stage = Stage::planning;
  std::string login;                                               // only while it is queued
  std::shared_ptr<Preview> preview = std::make_shared<Preview>();  // null once it is applied
  client::tree::Report report;
  std::optional<console::Json> outcome;  // once it is applied
  std::atomic<Interruption> interruption = Interruption::none;
  Progress progress;
  Reply waiting;  // null: no request waits
  boost::asio::steady_timer timer;
};

UndoService::UndoService(Host host) : host_(std::move(host)) {}

UndoService::~UndoService() {
  if (running_) running_->interruption = Interruption::abandon;
  if (thread_.joinable()) thread_.join();
}

// --- The page's requests

void UndoService::answer(const Visitor& visitor, const console::UndoRequest& request, const Reply& reply) {
  if (request.action == Action::plan) return plan(visitor, request, reply);
  const auto found = jobs_.find(visitor.token);
  if (found == jobs_.end() || found->second->id != request.id) return reply(no_plan);
  const JobPtr job = found->second;
  if (request.action == Action::stop) stop(job);
  if (request.action == Action::apply && job->stage == Job::Stage::planning)
    return reply([] { return console::refused(409, "NotPlanned", "The preview is not ready yet."); });
  if (request.action == Action::apply && job->stage == Job::Stage::planned) {
    job->stage = Job::Stage::applying;
    enqueue(job, request.login);
  }
  reply_when_ended(job, reply);
}

void UndoService::plan(const Visitor& visitor, const console::UndoRequest& request, const Reply& reply) {
  if (const auto earlier = jobs_.find(visitor.token); earlier != jobs_.end()) {
    if (earlier->second->stage == Job::Stage::applying) {
      return reply([] {
        return console::refused(409, "Undoing",
                                "Your previous undo is still running. Try again when it has ended.");
      });
    }
    drop(JobPtr(earlier->second));
  }
  const auto job = std::make_shared<Job>(host_.loop, ++last_id_, visitor);
  job->preview->target = request.target;
  jobs_[visitor.token] = job;
  enqueue(job, request.login);
  reply_when_ended(job, reply);
}

void UndoService::enqueue(const JobPtr& job, const std::string& login) {
  job->login = login;
  job->progress = {};
  queue_.push_back(job);
  start_next();
}

// A stopped plan keeps a report, because its `apply` may still be on its way.
void UndoService::stop(const JobPtr& job) {
  if (job->stage == Job::Stage::planning) return drop(job);
  if (job->stage == Job::Stage::ended) return;
  job->interruption = Interruption::stop;
  if (job == running_) return;
  std::erase(queue_, job);
  job->stage = Job::Stage::applying;
  job->report.error = client::tree::Failure{ErrorCode::connection_loss};
  finish(job);
}

void UndoService::drop(const JobPtr& job) {
  job->stage = Job::Stage::dropped;
  job->interruption = Interruption::stop;
  std::erase(queue_, job);
  jobs_.erase(job->visitor.token);
  respond(*job);
}

void UndoService::tick() {
  for (auto next = jobs_.begin(); next != jobs_.end();) {
    const JobPtr job = next++->second;
    const bool is_writing = job == running_ && job->stage == Job::Stage::applying;
    if (!is_writing && !host_.is_logged_in(job->visitor.token)) drop(job);
  }
}

// --- Responses

void UndoService::reply_when_ended(const JobPtr& job, const Reply& reply) {
  respond(*job);
  job->waiting = reply;
  if (!job->is_busy()) return respond(*job);
  job->timer.expires_after(kLongestWait);
  job->timer.async_wait([this, weak = std::weak_ptr(job)](const boost::system::error_code& cancelled) {
    if (const JobPtr due = weak.lock(); due && !cancelled) respond(*due);
  });
}

void UndoService::respond(Job& job) {
  const Reply reply = std::exchange(job.waiting, nullptr);
  if (!reply) return;
  if (job.stage == Job::Stage::dropped) return reply(no_plan);
  console::Json state;
  std::shared_ptr<const Preview> preview;
  if (job.is_busy()) {
    const auto& [label, done, total] = job.progress;
    state = {{"state", &job == running_.get() ? "running" : "waiting"},
             {"label", label},
             {"done", done},
             {"total", total}};
  } else if (job.outcome) {
    state = *job.outcome;
  } else {
    preview = job.preview;
  }
  // A large preview is written on the HTTP server's thread.
  reply([id = job.id, state = std::move(state), preview] {
    console::Json json = preview ? preview_json(*preview) : state;
    json["id"] = id;
    return console::answer_of(json);
  });
}

// --- The worker

void UndoService::start_next() {
  while (!running_ && !queue_.empty()) {
    const JobPtr job = std::move(queue_.front());
    queue_.pop_front();
    if (job->stage == Job::Stage::planning) {
      job->preview->limits = {kMostNodes,
                              std::clamp(host_.spare_memory() / kMemoryFactor, kLeastBytes, kMostBytes)};
      job->preview->is_isolated = host_.is_isolated;
    }
    const ConnectionId id{zookeeper::kFirstUndoConnection + ++last_connection_};
    connection_ =
        std::make_shared<LocalConnection>(host_.loop, host_.service, host_.on_work, id, job->visitor);
    const auto fail = [job, plans = job->stage == Job::Stage::planning](const std::exception& cause) {
      (plans ? job->preview->error : job->report.error) =
          client::tree::failure(std::string("The server lacks a resource (") + cause.what() + "). Try again");
    };
    try {
      thread_ = errands::start_thread([this, job, fail, run = worker_for(job)] {
        ::pthread_setname_np(::pthread_self(), "paddock-undo");
        try {
          run();
        } catch (const std::exception& cause) {
          fail(cause);
        }
        boost::asio::post(host_.loop, [this] { join(); });
      });
      running_ = job;
    } catch (const std::system_error& cause) {
      fail(cause);
      connection_ = nullptr;
      finish(job);
    }
  }
}

std::function<void()> UndoService::worker_for(const JobPtr& job) {
  const auto on_progress = [&loop = host_.loop, weak = std::weak_ptr(job)](const Progress& progress) {
    boost::asio::post(loop, [weak, progress] {
      if (const JobPtr same = weak.lock()) same->progress = progress;
    });
  };
  const VisitorSession::Options options{std::exchange(job->login, {}), host_.max_frame, on_progress};
  return [job, options, connection = connection_, plans = job->stage == Job::Stage::planning] {
    VisitorSession session(connection, options, job->interruption);
    if (plans) return prepare_preview(session, now().wall.ms, *job->preview);
    const client::tree::Restore& restore = job->preview->restore;
    job->report = client::tree::apply_plan(session, restore.plan, restore.policy);
  };
}

void UndoService::join() {
  thread_.join();
  std::exchange(connection_, nullptr)->close();
  finish(std::exchange(running_, nullptr));
  start_next();
}

void UndoService::finish(const JobPtr& job) {
  if (job->stage == Job::Stage::planning) {
    job->stage = job->preview->error ? Job::Stage::ended : Job::Stage::planned;
    limit_stored_plans(job);
  } else if (job->stage == Job::Stage::applying) {
    job->stage = Job::Stage::ended;
    job->outcome =
        report_json(*job->preview, std::exchange(job->report, {}), job->interruption == Interruption::stop);
    job->preview = nullptr;
  }
  job->login.clear();
  respond(*job);
}

void UndoService::limit_stored_plans(const JobPtr& newest) {
  std::vector<JobPtr> stored;
  for (const auto& [token, job] : jobs_) {
    if (job != newest && job->stage == Job::Stage::planned) stored.push_back(job);
  }
  std::ranges::sort(stored, std::greater(), [](const JobPtr& job) { return job->id; });
  size_t bytes = newest->preview->bytes;
  for (const JobPtr& job : stored) {
    if (bytes + job->preview->bytes > kMostBytes)
      drop(job);
    else
      bytes += job->preview->bytes;
  }
}

// --- The connection

bool UndoService::take(zookeeper::ClientOutput& output) {
  if (!zookeeper::is_undo(output.connection)) return false;
  if (connection_ && connection_->id() == output.connection) connection_->take(output);
  return true;
}

void UndoService::resume() {
  if (connection_) connection_->resume();
}

}  // namespace paddock::undo
