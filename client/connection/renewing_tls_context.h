// RenewingTlsContext is a TlsContext that follows its files, so that a certificate can be renewed on disk.
//
// Owner: shared by the transports of one make_tls_transport(). Thread rule: any thread.
// Failure: files that are missing, malformed or do not match each other leave the last good context in place.
// So does a certificate that is not valid now. Each later call tries them again.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "client/connection/tls_context.h"

namespace paddock::client {

class RenewingTlsContext {
 public:
  // Called once for each new problem. May be null.
  using Warn = std::function<void(const std::string& warning)>;

  // A fault names the file.
  static Result<std::shared_ptr<RenewingTlsContext>> load(const TlsOptions& options, Warn warn);
  // Reads the files only if one has changed, because parsing them can take tens of milliseconds.
  TlsContext current();

 private:
  std::string file_versions() const;

  TlsOptions options_;
  Warn warn_;
  std::mutex lock_;  // guards the fields below
  TlsContext context_;
  std::string versions_;  // of the files in context_
  std::string problem_;
};

}  // namespace paddock::client
