// The request with which `paddock histories continue` makes a running server force its own recovery.
//
// It is the file DATADIR/paddock/recovery-request, so only a user who may write there can send it. The server
// unlinks the file, and appends its response through the open descriptor.
//
// Invariants
// 1. A request counts only while its sender holds a lock on that very file. A copy of it has no lock, and
//    neither has the request of a command that was killed. The server removes those without acting.
// 2. A request that its sender has withdrawn is never taken: only one side can unlink the file.
//
// Threads: any. The functions that take a directory block.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace paddock::recovery {

struct Request {
  bool is_confirmed = false;  // false: the server only checks whether it would act
  Zxid last;                  // the end of the log that the operator has confirmed
  int64_t extra_revisions = 0;
};

struct Response {
  ServerId server;
  Zxid last;
  int64_t nodes = 0;
  int64_t written_ms = 0;  // wall clock; 0: never
  int64_t revision = 0;    // etcd's, after the recovery; 0: there is no keyspace
  std::string remark;      // for the operator: what may be lost, or after the recovery what remains to do
};

// These parse the two lines of the file, and do not block. A fault is the server's refusal, or a bad
// response.
std::optional<Request> parse_request(const std::string& text);
Result<Response> parse_response(const std::string& text);

// Whether a process has locked the directory. Fails if the caller may not write there.
Result<bool> is_server_running(const std::string& data_dir);
// Waits for the response. A fault is the server's refusal, or tells why there is no response.
Result<Response> send_request(const std::string& data_dir, const Request& request);

// The server's end. The sender waits until it is destroyed.
class IncomingRequest {
 public:
  // Null if there is no valid request.
  static std::unique_ptr<IncomingRequest> take(const std::string& data_dir);
  virtual ~IncomingRequest() = default;

  virtual const Request& request() const = 0;
  virtual void respond(const Result<Response>& response) = 0;
};

}  // namespace paddock::recovery
