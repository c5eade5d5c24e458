// HttpCommands: ZooKeeper's AdminServer as it is seen by those who ask: paths, names and aliases, status
// codes, and what stands around a command's own keys.
//
// `snapshot`, `restore` and `shed_connections` demand a login; nothing else does.
//
// Owner: main. The replica's thread, but for what take() returns.
#pragma once

#include <string>
#include <string_view>

#include "server/admin/command_reports.h"
#include "server/admin/sources.h"
#include "server/http/messages.h"

namespace paddock::admin {

// Of a command that has nothing to tell but that it is done, or its status.
http::Response command_answer(const std::string& name, int status = 200);
http::AnswerMaker command_answer(const std::string& name, const Report& report);
// Of one that failed, for this reason.
http::Response command_fault(const std::string& name, const std::string& reason, int status);
// Of `restore`.
http::Response restore_answer(Zxid last);

class HttpCommands {
 public:
  // `url`: admin.commandURL. `trace_mask`: what gtmk tells, too; it outlives this.
  HttpCommands(std::string url, std::string version, Sources sources, int64_t& trace_mask);

  // Of a request for the url or below it; else null. Copies what the command needs, and makes nothing of it
  // yet.
  http::AnswerMaker take(const http::Request& request);
  // Of those that list all watches. To be taken once they are gathered: Sources::watches is asked for them.
  bool asks_for_watches(const http::Request& request) const;
  // The command `snapshot`, which main carries out, for its answer comes piece by piece.
  bool asks_for_snapshot(const http::Request& request) const;
  // The command `top` of all servers, whose answers come later.
  bool asks_for_all_servers(const http::Request& request) const;
  // The command `restore`, whose body comes piece by piece.
  bool asks_for_restore(const http::Request& request) const;
  // A refusal of these three. Null: it may be carried out.
  http::AnswerMaker refuse(const http::Request& request) const;

 private:
  std::string_view name_in(const http::Request& request) const;
  bool is_running(std::string_view name) const;
  // Null: there is none.
  http::AnswerMaker refusal(std::string_view name, const http::Request& request) const;
  http::AnswerMaker run(const std::string& name, const http::Request& request);

  const std::string url_;
  const std::string version_;
  const Sources sources_;
  int64_t& trace_mask_;
};

}  // namespace paddock::admin
