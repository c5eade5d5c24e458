// Inquiry: one question about the servers themselves, asked of one of them or of all of the ensemble
// (protocol/client/server_question.h). Each knows its own clients alone.
//
// Owner: one command. The connections stay, so that it may ask again and again.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/shell/ensemble/attendance.h"
#include "client/program/shell/output/table.h"

namespace paddock::client::shell {

class Inquiry {
 public:
  explicit Inquiry(Shell& shell) : shell_(shell) {}

  // `server`: as HOST:PORT; empty: all. Complains of those that cannot be reached, and fails if none can.
  ExitCode begin(const Arguments& arguments, const std::string& server);

  // Whichever server of the command line takes it in. Complains if none does.
  ExitCode begin_at_any(const Arguments& arguments);

  struct Said {
    std::string server;
    Json answer;
  };
  // Names the servers that refuse. It passes over those that do not answer just now, and fails if none does.
  ExitCode ask(std::string_view command, const Json& parameters, std::vector<Said>& said);
  size_t servers() const { return servers_.size(); }
  // Including those that begin() could not reach.
  size_t wanted_servers() const { return wanted_servers_; }

 private:
  Shell& shell_;
  size_t wanted_servers_ = 1;
  std::vector<std::unique_ptr<Attendance>> servers_;
};

}  // namespace paddock::client::shell
