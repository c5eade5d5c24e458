// Error reports on standard error: one line of text, or one JSON document under `--output json`.
//
//   {"error":"NoNode","message":"Node does not exist: /a","exit_code":1,"code":-101,"path":"/a"}
//
// The format is a property of the process, as standard error is. Set it before other threads start.
#pragma once

#include <string>
#include <string_view>

#include "client/program/shell/output/output.h"
#include "protocol/base/error_code.h"

namespace paddock::client::shell {

struct ErrorReport {
  int exit_code = 1;
  std::string message;
  ErrorCode cause = ErrorCode::ok;  // ok: the error is not one of ZooKeeper's protocol
  std::string path = {};            // the node that the error is about, if there is one
  Json details = {};                // null, or an object with further fields for the JSON form
};

// "error" is ZooKeeper's name of the cause, or else the class of the exit code.
Json error_json(const ErrorReport& report);

// Names the server's setting behind an error, where ZooKeeper's wording does not. Empty if there is none.
std::string_view setting_advice(ErrorCode err);
// The same for `lock`, `elect`, `semaphore` and `service register`, which create a node and its parents.
std::string_view program_advice(ErrorCode err);

void set_error_format(Format format);
void print_error(const ErrorReport& report);
void print_error(int exit_code, std::string_view message);
// Prints a warning or a progress message. These are text in every format.
void print_notice(std::string_view line);

}  // namespace paddock::client::shell
