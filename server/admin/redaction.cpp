#include "server/admin/redaction.h"

#include <algorithm>
#include <array>
#include <utility>

namespace paddock::admin {
namespace {

constexpr const char* kHidden = "(hidden)";
constexpr std::string_view kEtcdKeys = "/paddock-etcd/";  // as in znode/reserved.h
constexpr std::string_view kEtcdUser = "etcd:";           // as in etcd::Calls::identify()

// These fields can name any path, key or user.
bool is_free_text(const logging::Event& event, std::string_view field) {
  static constexpr std::array<std::string_view, 3> kFields = {"reads", "writes", "change"};
  return std::ranges::count(kFields, field) > 0 || (event.name == "sasl_failed" && field == "reason") ||
         (event.name == "client" && field == "remark") || (event.name == "not_restored" && field == "reason");
}

}  // namespace

Redaction::Redaction(const ServerView& view, Caller caller)
    : view_(view),
      caller_(std::move(caller)),
      is_needed_(!view.permits(caller_, Permission::see_everything)),
      shows_sessions_(view.permits(caller_, Permission::see_sessions)) {}

const std::string& Redaction::visible(const std::string& path) {
  const auto [entry, is_new] = paths_.try_emplace(path);
  if (is_new) entry->second = view_.visible_path(caller_, path);
  return entry->second;
}

bool Redaction::shows_user(std::string_view user) const {
  return shows_sessions_ && !user.starts_with(kEtcdUser);
}

Redaction::Requester Redaction::visible(const Requester& client) {
  if (!client || client->user.empty() || shows_user(client->user)) return client;
  Requester& replacement = clients_[client];
  if (!replacement)
    replacement = std::make_shared<const insight::Requester>(insight::Requester{client->address, kHidden});
  return replacement;
}

insight::Samples Redaction::apply(insight::Samples samples) {
  if (!is_needed_) return samples;
  for (insight::Sample& sample : samples.items) {
    sample.path = visible(sample.path);
    sample.client = visible(sample.client);
  }
  return samples;
}

std::vector<insight::SlowRequest> Redaction::apply(std::vector<insight::SlowRequest> requests) {
  if (!is_needed_) return requests;
  for (insight::SlowRequest& request : requests) {
    request.path = visible(request.path);
    request.client = visible(request.client);
    if (!shows_sessions_) request.session = {};
  }
  return requests;
}

std::vector<logging::Event> Redaction::apply(std::vector<logging::Event> events) {
  if (!is_needed_) return events;
  for (logging::Event& event : events) {
    for (logging::Field& field : event.fields) {
      if (field.name == "path") field.value = visible(field.text());
      if (is_free_text(event, field.name) || (field.name == "user" && !shows_user(field.text())) ||
          (field.name == "session" && !shows_sessions_))
        field.value = std::string(kHidden);
    }
  }
  return events;
}

std::vector<insight::LimitStatus> Redaction::apply(std::vector<insight::LimitStatus> limits) {
  // Whoever may set a limit could guess the names of keys in use from its counters.
  if (!caller_.is_local && !view_.permits(caller_, Permission::bypass_etcd_auth)) {
    for (insight::LimitStatus& status : limits) {
      if (status.limit.of != insight::Limit::Of::subtree || !status.limit.name.starts_with(kEtcdKeys))
        continue;
      status.limit.name = std::string(kEtcdKeys) + kHidden;
      status.passed = status.delayed = status.waiting = status.longest_wait_ms = 0;
    }
  }
  if (!is_needed_) return limits;
  for (insight::LimitStatus& status : limits) {
    if (status.limit.of == insight::Limit::Of::user && !shows_user(status.limit.name))
      status.limit.name = kHidden;
    if (status.limit.of == insight::Limit::Of::subtree) status.limit.name = visible(status.limit.name);
  }
  return limits;
}

}  // namespace paddock::admin
