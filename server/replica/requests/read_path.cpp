#include "server/replica/requests/read_path.h"

#include <utility>

#include "protocol/client/records.h"
#include "protocol/client/server_question.h"
#include "protocol/jute/codec.h"
#include "server/replica/clients/maintenance.h"
#include "server/replica/clients/operator_questions.h"
#include "server/replica/requests/past_reads.h"
#include "server/replica/requests/watch_count.h"
#include "znode/read.h"

namespace paddock::replica {
namespace {

using client::OpCode;
using Kind = WaitingRequest::Kind;

constexpr size_t kReplyHeader = 4 + 8 + 4;  // xid, zxid, err

// Of what can have a large answer only multiRead does not begin with a path.
std::string path_of(const znode::ReadRequest& request) {
  if (request.type == OpCode::multi_read) return {};
  jute::Reader reader(request.body);
  return std::string(reader.read_buffer().view());
}

bool may_raise_events(OpCode type) {
  return type == OpCode::set_watches || type == OpCode::set_watches2;
}

}  // namespace

void ReadPath::serve(ClientConnection& connection, const Asked& asked, std::string_view body,
                     const znode::Identities& identities, Instant now) {
  const Zxid zxid = replica_.state->last_applied();
  if (asked.type == OpCode::ping) {
    const Asked ping{Xid{client::kXidPing}, OpCode::ping, asked.received};
    return replica_.replies.header(connection, ping, zxid, now, ErrorCode::ok);
  }
  if (asked.type == OpCode::maintain) {
    return replica_.replies.reply(connection, asked, zxid, now, [&](jute::Writer& writer) {
      return replica_.maintenance->answer(connection, body, identities, writer, now);
    });
  }
  if (asked.type == client::kAskPast)
    return replica_.past_reads->ask(connection, asked, body, identities, now);
  if (asked.type == client::kAskServer)
    return replica_.operator_questions->ask(connection, asked, body, identities, now);
  znode::ReadRequest request{connection.id, connection.session, asked.type, body, &identities};
  request.lists = &replica_.child_lists;
  request.max_bytes = replica_.large_answers.max_bytes(asked.type);
  if (const ErrorCode refusal = watch_refusal(connection, request); refusal != ErrorCode::ok) {
    replica_.replies.header(connection, asked, zxid, now, refusal);
    return note_answer(connection, asked, body, now);
  }
  const auto read_into = [&](jute::Writer& writer) {
    const size_t begin = writer.out().size();
    const ErrorCode err = znode::read(*replica_.state, replica_.watches, request, writer, replica_.notifier);
    const size_t bytes = kReplyHeader + writer.out().size() - begin;
    if (!replica_.large_answers.is_large(bytes)) return err;
    if (may_be_sent(connection, request, bytes, now)) return err;
    writer.out().resize(begin);
    return ErrorCode::marshalling_error;
  };
  if (!may_raise_events(asked.type)) {
    replica_.replies.reply(connection, asked, zxid, now, read_into);
    return replica_.observation.read(connection, asked, body, replica_.counters.response_size.last(), now);
  }

  // Events go straight into the output, so the reply's frame cannot be begun before they are all there.
  late_body_.clear();
  jute::Writer late(late_body_);
  const ErrorCode err = read_into(late);
  replica_.replies.reply(connection, asked, zxid, now, [&](jute::Writer& writer) {
    writer.write_raw(late_body_);
    return err;
  });
  note_answer(connection, asked, body, now);
}

void ReadPath::note_answer(ClientConnection& connection, const Asked& asked, std::string_view body,
                           Instant now) {
  replica_.observation.read(connection, asked, body, replica_.counters.response_size.last(), now);
}

ErrorCode ReadPath::watch_refusal(const ClientConnection& connection, const znode::ReadRequest& request) {
  const ClientLimits& limits = replica_.options.limits;
  if (limits.watches == 0 && limits.all_watches == 0) return ErrorCode::ok;
  const size_t more = watches_asked(request.type, request.body);
  if (more == 0) return ErrorCode::ok;
  const auto is_over = [more](int64_t limit, size_t count) {
    return limit > 0 && count + more > static_cast<size_t>(limit);
  };
  if (is_over(limits.watches, replica_.watches.count_of(connection.id))) {
    replica_.tell_limit("paddock.maxWatchesPerConnection", limits.watches, connection);
  } else if (is_over(limits.all_watches, replica_.watches.count())) {
    replica_.tell_limit("paddock.maxWatches", limits.all_watches, connection);
  } else {
    return ErrorCode::ok;
  }
  return ErrorCode::throttled_op;
}

bool ReadPath::may_be_sent(const ClientConnection& connection, const znode::ReadRequest& request,
                           size_t bytes, Instant now) {
  LargeAnswers& large = replica_.large_answers;
  const LargeAnswer::Outcome outcome = large.outcome_of(connection.session, request.type, bytes);
  const bool above = outcome == LargeAnswer::Outcome::above_maximum;
  replica_.remarks.push_back(LargeAnswer{request.type, path_of(request), bytes,
                                         above ? request.max_bytes : large.usual_bytes(), outcome,
                                         connection.session, connection.identities->front().id});
  if (outcome != LargeAnswer::Outcome::sent) return false;
  large.sent(connection.session, connection.id, bytes, now);
  return true;
}

void ReadPath::serve_waiting(ClientConnection& connection, Instant now) {
  while (!connection.waiting.empty() && serve_head(connection, now)) continue;
}

bool ReadPath::serve_head(ClientConnection& connection, Instant now) {
  switch (connection.waiting.front().kind) {
    case Kind::read: {
      const WaitingRequest read = replica_.clients.pop(connection);
      serve(connection, read.asked, read.body, *read.identities, now);
      return true;
    }
    case Kind::synced: {
      const WaitingRequest sync = replica_.clients.pop(connection);
      answer_sync(connection, sync, now);
      return true;
    }
    case Kind::refused: {
      const WaitingRequest refused = replica_.clients.pop(connection);
      replica_.replies.header(connection, refused.asked, replica_.state->last_applied(), now,
                              refused.refusal);
      return true;
    }
    case Kind::local_end: {
      const WaitingRequest end = replica_.clients.pop(connection);
      replica_.local_sessions->end(connection.session);
      replica_.replies.header(connection, end.asked, replica_.state->last_applied(), now, ErrorCode::ok);
      replica_.clients.close(connection);
      return false;
    }
    case Kind::unproven:
    case Kind::write:
    case Kind::sync:
    case Kind::unanswered:
    case Kind::past:
      return false;
  }
  return false;
}

void ReadPath::answer_sync(ClientConnection& connection, const WaitingRequest& request, Instant now) {
  const auto path = jute::decoded<client::PathRecord>(request.body);
  replica_.replies.reply(connection, request.asked, replica_.state->last_applied(), now,
                         [&](jute::Writer& writer) {
                           if (!path) return ErrorCode::marshalling_error;
                           jute::encode(writer, *path);
                           return ErrorCode::ok;
                         });
  note_answer(connection, request.asked, request.body, now);
}

}  // namespace paddock::replica
