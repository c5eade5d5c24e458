#include "server/replica/roles/interlude.h"

#include <algorithm>
#include <utility>

namespace paddock::replica {

using client::OpCode;
using Stage = ClientConnection::Stage;

void Interlude::begin(Now now) {
  began_ = now.monotonic;
  unfinished_ = replica_.service->take_unfinished();
}

bool Interlude::is_too_long(Now now) const {
  return began_ && now.monotonic >= began_->plus_ms(kElectionMs);
}

void Interlude::end(Now now) {
  if (!std::exchange(began_, std::nullopt)) return;
  for (Unfinished& request : std::exchange(unfinished_, {})) ask_again(request, now);
  std::vector<ConnectionId> waiting;
  replica_.clients.for_each([&](const ClientConnection& connection) {
    const bool resumes = connection.stage == Stage::joining && connection.waiting.empty();
    if (resumes || connection.syncs > 0) waiting.push_back(connection.id);
  });
  for (const ConnectionId id : waiting) {
    ClientConnection* const connection = replica_.clients.find(id);
    if (connection == nullptr) continue;
    if (connection->stage == Stage::joining) {
      handshake_.ask_for_session(*connection, now);
    } else {
      sync_again(*connection, now);
    }
  }
}

void Interlude::give_up() {
  began_.reset();
  unfinished_.clear();
}

// Of a client that has gone meanwhile only the end of its session is still wanted.
void Interlude::ask_again(Unfinished& request, Now now) {
  Submission& submission = request.submission;
  submission.body = request.body;
  ClientConnection* const connection = replica_.clients.find(submission.connection);
  const bool is_there = connection != nullptr && connection->stage != Stage::closing;
  const OpCode type = submission.type;
  if (!is_there && type != OpCode::close_session) return;
  if (!is_there) submission.connection = {};
  // What a leader refuses of its own clients a learner must not even forward.
  if (replica_.service->refusal(type, submission.body) != ErrorCode::ok) {
    if (is_there) replica_.clients.close(*connection);
    return;
  }
  const bool is_of_session = type != OpCode::close_session && type != OpCode::create_session;
  submission.session_check = is_of_session ? replica_.service->admit(*connection, now) : ErrorCode::ok;
  replica_.service->submit(submission, now);
}

void Interlude::sync_again(ClientConnection& connection, Now now) {
  for (const WaitingRequest& request : connection.waiting) {
    if (request.kind != WaitingRequest::Kind::sync) continue;
    const Asked& asked = request.asked;
    replica_.service->submit(
        {connection.id, connection.session, asked.xid, asked.type, request.body, connection.identities}, now);
  }
}

}  // namespace paddock::replica
