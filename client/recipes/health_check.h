// Health checks of a service instance. They run in the program that registers the instance, never on a
// server. Pass them to ServiceRegistration, which enables the instance only while all of them pass.
//
//   HealthCheck check = http_check("http://127.0.0.1:8080/health").value();
//   check.interval = std::chrono::seconds(5);
//
// A reason for a failure is published with the instance. The built-in checks therefore keep paths, headers,
// response bodies, command arguments and command output out of it.
//
// Thread rule: the functions that create a check may be called on any thread. Probes run on the client's
// executor and must not block it.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "client/coroutine.h"
#include "client/tls_options.h"
#include "protocol/base/result.h"

namespace paddock::recipes {

struct ServiceHealth {
  bool passing = false;
  std::string reason;  // empty if it is passing
  friend bool operator==(const ServiceHealth&, const ServiceHealth&) = default;
};

struct HealthCheck {
  // One attempt. It must return soon after `limits` are reached; a late result counts as a failure.
  using Probe = std::function<client::Async<ServiceHealth>(client::Limits limits)>;

  std::string name;  // "HTTP check of 127.0.0.1:8080"
  Probe probe;
  std::chrono::milliseconds interval = std::chrono::seconds(2);  // from one start to the next
  std::chrono::milliseconds timeout = std::chrono::seconds(5);
  // A check fails until it has had `successes` consecutive successes. It then passes until it has had
  // `failures` consecutive failures.
  int successes = 1;
  int failures = 2;
  [[no_unique_address]] client::coro_detail::CoAwaitCheck co_await_check = PADDOCK_CO_AWAIT_CHECK;

  // It has a probe, and all its numbers are positive.
  bool is_valid() const {
    return probe && interval.count() > 0 && timeout.count() > 0 && successes > 0 && failures > 0;
  }
};

struct HttpCheckOptions {
  std::vector<std::pair<std::string, std::string>> headers = {};
  client::TlsOptions tls = {};  // for https://; the files are read when the check is created
  client::MakeTransport tls_transport = nullptr;  // instead of `tls`, to share one among many checks
  std::string method = "GET";
  std::string body = {};
  bool follows_redirects = true;  // false: a redirect is a failure
};

// Sends the request and passes on a status from 200 to 299. A login in the URL is sent with Basic
// authentication. Follows up to nine redirects. After one to another host, or from https to http, it no
// longer sends the login or the headers Authorization and Cookie.
Result<HealthCheck> http_check(const std::string& url, const HttpCheckOptions& options = {});
// Passes if "host:port" accepts a connection.
Result<HealthCheck> tcp_check(const std::string& address);
// Runs a program without a shell and passes if it exits with 0. Its output is discarded. At the timeout, its
// process group is killed. Requires: this process does not ignore SIGCHLD or reap children that it did not
// start.
Result<HealthCheck> command_check(const std::vector<std::string>& command);

}  // namespace paddock::recipes
