#include "server/admin/service/console_sessions.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <random>
#include <utility>

#include "protocol/base/hash.h"
#include "protocol/reports/memory_levels.h"
#include "server/admin/service/console_facts.h"
#include "server/admin/service/server_parts.h"
#include "server/system/clock.h"
#include "server/undo/undo_service.h"
#include "server/zookeeper/api/console_connections.h"

namespace paddock {
namespace {

// A user who asks more often than this does not give way to a new one.
constexpr int64_t kBusyMs = 10'000;
// One request of the page can have hundreds of frames. Other clients are served between these slices.
constexpr size_t kFramesPerTurn = 16;

std::string make_token() {
  std::random_device random;
  std::string token;
  for (int i = 0; i < 4; ++i) token += fmt::format("{:08x}", random());
  return token;
}

http::AnswerMaker answer_with(int status, const char* name, const char* reason) {
  return [=] { return console::refused(status, name, reason); };
}

http::Response logged_out() {
  return console::refused(401, "LoggedOut", "log in again: the session has expired");
}

}  // namespace

struct ConsoleSessions::Client {
  ConnectionId id;
  std::string token;
  console::ConsoleSession visit;
  ConsoleFacts facts;
  undo::Visitor visitor = {};
  std::string login_hash = {};  // salted with the token
  std::shared_ptr<console::ConsoleSessionState> notebook = std::make_shared<console::ConsoleSessionState>();
};

// A question on its way.
struct ConsoleSessions::Errand {
  std::shared_ptr<const console::PageQuestion> question;
  const admin::ServerView& view;
  http::Reply reply;
  std::shared_ptr<console::ConsoleSessionState> notebook;
  console::Replies replies = {};
};

ConsoleSessions::ConsoleSessions(const ServerParts& parts)
    : parts_(parts),
      io_(parts.io),
      service_(parts.zookeeper),
      on_work_(parts.step),
      max_request_bytes_(static_cast<size_t>(parts.settings.clients.max_frame)),
      undo_(std::make_unique<undo::UndoService>(undo::UndoService::Host{
          io_, service_, on_work_, parts.settings.clients.max_frame, [this] { return spare_memory(); },
          [this](const std::string& token) { return find(token) != nullptr; },
          parts.settings.znode.isolation})) {}

ConsoleSessions::~ConsoleSessions() = default;

ConsoleSessions::Client* ConsoleSessions::find(const std::string& token) {
  const auto found = std::find_if(clients_.begin(), clients_.end(),
                                  [&](const auto& one) { return one.second->token == token; });
  return found == clients_.end() || found->second->visit.is_lost() ? nullptr : found->second.get();
}

bool ConsoleSessions::make_room(Now now) {
  if (clients_.size() < kMost) return true;
  const auto idlest = std::min_element(clients_.begin(), clients_.end(), [](const auto& a, const auto& b) {
    return a.second->visit.last_asked() < b.second->visit.last_asked();
  });
  if (now.monotonic < idlest->second->visit.last_asked().plus_ms(kBusyMs)) return false;
  service_.client_disconnected(idlest->second->id, now);
  idlest->second->visit.lose();
  clients_.erase(idlest);
  return true;
}

// An undo must not cause a warning.
size_t ConsoleSessions::spare_memory() const {
  reports::ServerReport report;
  parts_.describe_front_ends(report);
  if (!report.memory) return SIZE_MAX;
  const int64_t most = memory_levels::bytes_at(memory_levels::kEtcdWarning, report.memory->limit_bytes);
  return static_cast<size_t>(std::max<int64_t>(most - report.memory->used_bytes, 0));
}

void ConsoleSessions::enter(const std::string& login, const std::string& address, const std::string& subject,
                            bool is_local, bool is_refresh, const admin::ServerView& view,
                            const http::Reply& reply) {
  const Now now = paddock::now();
  const bool has_room = is_refresh ? clients_.size() < kMost : make_room(now);
  if (!has_room) return reply(answer_with(503, "Busy", "too many users are logged in to the console"));
  const ConnectionId id{zookeeper::kFirstConsoleConnection + ++last_};
  auto client = std::make_unique<Client>(
      Client{id, make_token(), console::ConsoleSession(login, now.monotonic), {parts_, login, address}});
  auto caller = view.authenticate(login.empty() ? "ip" : "digest " + login, address, subject);
  if (caller) caller->is_local = is_local;
  if (!caller || !view.permits(*caller, admin::Permission::see_everything))
    client->notebook->sessions.restrict();
  service_.client_connected(id, address, now);
  service_.count_logins_for(id, subject);
  const std::string token = client->token;
  client->visitor = {token, address, subject};
  client->login_hash = sha256(token + login);
  clients_.emplace(id.value, std::move(client));
  ask(token, std::make_shared<const console::PageQuestion>(console::login_question(token)), view, reply);
}

void ConsoleSessions::ask(const std::string& token,
                          const std::shared_ptr<const console::PageQuestion>& question,
                          const admin::ServerView& view, const http::Reply& reply) {
  Client* const client = find(token);
  if (client == nullptr) return reply(logged_out);
  // On the client port, the network layer enforces this limit.
  if (!console::fits(*question, max_request_bytes_))
    return reply([most = max_request_bytes_] { return console::too_large(most); });
  const auto errand = std::make_shared<Errand>(Errand{question, view, reply, client->notebook});
  go_on(*client, errand, question->frames);
}

void ConsoleSessions::go_on(Client& client, const std::shared_ptr<Errand>& errand,
                            const std::vector<console::RequestFrame>& frames) {
  const auto on_replies = [this, &client, errand](std::optional<console::Replies> replies) {
    if (!replies) {
      return errand->reply(client.visit.was_refused()
                               ? answer_with(403, "AuthFailed", "the server has rejected this login")
                               : answer_with(503, "ConnectionLoss",
                                             "this server serves no clients now, or has "
                                             "ended the session: try again"));
    }
    for (console::Reply& reply : *replies) errand->replies.push_back(std::move(reply));
    const console::PageQuestion& question = *errand->question;
    if (question.more) {
      const std::vector<console::RequestFrame> rest = question.more(errand->replies, *errand->notebook);
      if (!rest.empty()) return go_on(client, errand, rest);
    }
    if (question.look) question.look(errand->view, now());
    if (question.inspect) question.inspect(client.facts);
    errand->reply([errand] { return errand->question->answer(errand->replies, *errand->notebook); });
  };
  if (errand->question->is_refresh)
    client.visit.refresh(frames, on_replies);
  else
    client.visit.ask(frames, on_replies, now().monotonic);
  resume();
}

void ConsoleSessions::ask_about_undo(const std::string& token, const console::UndoRequest& request,
                                     const http::Reply& reply) {
  using Action = console::UndoRequest::Action;
  Client* const client = find(token);
  if (client == nullptr) return reply(logged_out);
  const bool opens_session = request.action == Action::plan || request.action == Action::apply;
  if (opens_session && sha256(token + request.login) != client->login_hash)
    return reply(answer_with(403, "OtherLogin", "the login has changed; open the preview again"));
  client->visit.note_activity(now().monotonic);
  undo_->answer(client->visitor, request, reply);
}

void ConsoleSessions::leave(const std::string& token) {
  if (Client* const client = find(token)) client->visit.leave(now().monotonic);
  resume();
}

// --- Between the visits and the replica

bool ConsoleSessions::take(zookeeper::ClientOutput& output) {
  if (!zookeeper::is_console(output.connection)) return false;
  if (undo_->take(output)) return true;
  const auto found = clients_.find(output.connection.value);
  if (found == clients_.end()) return true;
  output.flatten();
  found->second->visit.take(output.bytes);
  if (output.close) found->second->visit.lose();
  return true;
}

// A server that serves nobody refuses at once, so that the page can say so.
bool ConsoleSessions::may_ask(const Client& client) const {
  return client.visit.has_frame() && (!service_.throttled(client.id) || !service_.is_serving());
}

void ConsoleSessions::resume() {
  undo_->resume();
  const auto may_go_on = [this](const auto& one) {
    return one.second->visit.is_lost() || may_ask(*one.second);
  };
  if (is_posted_ || std::none_of(clients_.begin(), clients_.end(), may_go_on)) return;
  is_posted_ = true;
  boost::asio::post(io_, [this] {
    is_posted_ = false;
    drop_lost();
    hand_over();
    on_work_();
    resume();
  });
}

void ConsoleSessions::hand_over() {
  const Now now = paddock::now();
  for (const auto& [id, client] : clients_) {
    for (size_t sent = 0; sent < kFramesPerTurn && may_ask(*client); ++sent) {
      const auto frame = client->visit.next_frame(now.monotonic);
      // A refused frame closes the client, which its output says.
      if (!service_.client_frame(client->id, *frame, now)) break;
    }
  }
}

void ConsoleSessions::drop_lost() {
  for (auto one = clients_.begin(); one != clients_.end();) {
    if (!one->second->visit.is_lost()) {
      ++one;
      continue;
    }
    service_.client_disconnected(one->second->id, now());
    one = clients_.erase(one);
  }
}

void ConsoleSessions::tick(Now now) {
  for (const auto& [id, client] : clients_) client->visit.tick(now.monotonic);
  undo_->tick();
  resume();
}

}  // namespace paddock
