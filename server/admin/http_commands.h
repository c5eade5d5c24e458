// HttpCommands: ZooKeeper's AdminServer as it is seen by those who ask: paths, names and aliases, status
// codes, and what stands around a command's own keys.
//
// Commands that change the server, and `snapshot`, require a login. Diagnostics take one if it is given.
// Those that list paths without redaction are refused if the caller may not see all of them.
//
// Owner: the admin service. Threads: the replica's thread, except for what take() returns.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/admin/command_reports.h"
#include "server/admin/server_view.h"
#include "server/http/messages.h"

namespace paddock::admin {

// Of a command that has nothing to tell but that it is done, or its status.
http::Response command_answer(const std::string& name, int status = 200);
http::AnswerMaker command_answer(const std::string& name, const Report& report);
// Of one that failed, for this reason.
http::Response command_fault(const std::string& name, const std::string& reason, int status);
// Whether `name` is `restore`, `restore_etcd` or `restore_znodes`.
bool is_restore_command(std::string_view name);
// Of these commands. Only `restore_etcd` has a `revision`.
http::Response restore_answer(const std::string& name, Zxid last, std::optional<int64_t> revision);

// The sender of a request. Without a valid login it is known by its address only.
Caller caller_of(const ServerView& view, const http::Request& request);

class HttpCommands {
 public:
  // `url`: admin.commandURL. `view` and `trace_mask`, which gtmk reports too, must outlive it.
  HttpCommands(std::string url, std::string version, ServerView& view, int64_t& trace_mask);

  // The main name of the command that the request asks for; empty if there is none.
  std::string_view command_in(const http::Request& request) const;
  // Null: the command may run. Those for backups and restores are carried out by the caller.
  http::AnswerMaker refuse(const http::Request& request) const;
  // Runs a command, and copies what its response needs. Null: the request is not for the url or below it.
  // `watches`: all watches, if the caller has gathered them already.
  http::AnswerMaker take(const http::Request& request, std::optional<zookeeper::WatchList> watches = {});

 private:
  std::string_view name_in(const http::Request& request) const;
  bool is_running(std::string_view name) const;
  http::AnswerMaker refuse_listing(std::string_view name, const http::Request& request) const;
  http::AnswerMaker refuse_caller(std::string_view name, const http::Request& request) const;

  const std::string url_;
  const std::string version_;
  ServerView& view_;
  int64_t& trace_mask_;
};

}  // namespace paddock::admin
