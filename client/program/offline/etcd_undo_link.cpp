#include "client/program/offline/etcd_undo_link.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "client/program/offline/etcd_undo.h"
#include "client/program/shell/input/interrupt.h"
#include "protocol/etcd_snapshot/import_messages.h"
#include "protocol/jute/codec.h"

namespace paddock::client::tools {
namespace {

using etcd_snapshot::UndoReply;
using shell::ExitCode;

constexpr auto kUndoPatience = std::chrono::seconds(60);
constexpr auto kUndoPause = std::chrono::milliseconds(100);

}  // namespace

ExitCode UndoLink::open() {
  if (const ExitCode code = server_.emplace(shell_, servers_).begin(arguments_); code != ExitCode::ok)
    return code;
  return send({});
}

ExitCode UndoLink::send(etcd_snapshot::UndoRequest request) {
  request.keyspace = status_.keyspace;
  const std::string bytes = jute::encoded(request);
  const auto deadline = std::chrono::steady_clock::now() + kUndoPatience;
  while (true) {
    // The session may have expired while the user was reading, or while no server was reachable.
    if (server_->has_ended()) {
      if (const ExitCode code = server_.emplace(shell_, servers_).begin(arguments_); code != ExitCode::ok)
        return code;
    }
    const ErrorCode error = attempt(bytes);
    const bool is_lost = error != ErrorCode::ok && error != ErrorCode::unimplemented &&
                         shell::exit_code_of(error) == ExitCode::unreachable;
    if (error == ErrorCode::ok && reply_.outcome != UndoReply::interrupted) break;
    if (shell::interrupt::requested()) return shell_.interrupted();
    if (error != ErrorCode::ok && !is_lost) return server_->refuse(error);
    if (std::chrono::steady_clock::now() > deadline)
      return is_lost ? server_->refuse(error) : shell_.fail(ExitCode::unreachable, reply_.message.view());
    std::this_thread::sleep_for(kUndoPause);
  }
  if (reply_.outcome != UndoReply::ok && reply_.outcome != UndoReply::compacted) {
    return shell_.fail(reply_.outcome == UndoReply::denied ? ExitCode::not_permitted : ExitCode::refused,
                       reply_.message.view());
  }
  status_ = reply_.status;
  return reply_.outcome == UndoReply::ok ? ExitCode::ok : refuse_compacted(request.revision);
}

ErrorCode UndoLink::attempt(const std::string& request) {
  for (size_t offset = 0; offset < request.size();) {
    const std::string_view part = std::string_view(request).substr(offset, fragment_bytes_);
    const etcd_snapshot::ImportFragment fragment{static_cast<int64_t>(offset),
                                                 offset + part.size() == request.size(), part};
    offset += part.size();
    Outcome<std::string> answer = server_->inquire(etcd_snapshot::kUndoCommand, jute::encoded(fragment));
    if (!answer) return answer.err;
    reply_bytes_ = std::move(answer.value);
    auto decoded = jute::decoded<UndoReply>(reply_bytes_);
    if (!decoded) return ErrorCode::unimplemented;
    reply_ = std::move(*decoded);
    fragment_bytes_ = static_cast<size_t>(std::max<int64_t>(reply_.max_fragment_bytes, 512));
    if (reply_.outcome != UndoReply::ok) break;
  }
  return ErrorCode::ok;
}

ExitCode UndoLink::refuse_lost_history(const std::string& cause) {
  std::vector<std::string> words = {"etcd", "restore", "--from", "BACKUPS"};
  if (arguments_.has(kAllKeysFlag.name)) words.emplace_back(kAllKeysFlag.name);
  for (const std::string_view flag : {kPrefixFlag.name, shell::kDigestFlag.name}) {
    if (arguments_.has(flag)) words.insert(words.end(), {std::string(flag), arguments_.text(flag)});
  }
  return shell_.fail(ExitCode::refused, fmt::format("{}. Nothing was changed. To restore from a backup: {}",
                                                    cause, shell_.command_text(words)));
}

ExitCode UndoLink::refuse_compacted(int64_t revision) {
  return refuse_lost_history(fmt::format("Revision {} is compacted; the oldest one that is kept is {}",
                                         revision, status_.compact_revision));
}

}  // namespace paddock::client::tools
