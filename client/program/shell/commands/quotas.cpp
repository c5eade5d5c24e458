// setquota, listquota and delquota: limits of a subtree, kept in nodes below /zookeeper/quota.
#include <fmt/ranges.h>

#include "client/connect_string.h"
#include "client/program/shell/commands/quota_text.h"
#include "client/program/shell/ensemble/survey.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/subtree.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr const char* kQuotaRoot = "/zookeeper/quota";

std::string limits_path(const std::string& path) {
  return kQuotaRoot + path + "/zookeeper_limits";
}
std::string stats_path(const std::string& path) {
  return kQuotaRoot + path + "/zookeeper_stats";
}

ErrorCode create(Shell& shell, const std::string& path, const std::string& data) {
  return shell.zk()
      .call<Created>(
          [=](Client& client, Callback<Created> done) { client.create(path, data, {}, std::move(done)); })
      .err;
}

ErrorCode remove(Shell& shell, const std::string& path) {
  return shell.zk()
      .call<Nothing>(
          [path](Client& client, Callback<Nothing> done) { client.remove(path, -1, std::move(done)); })
      .err;
}

// Creates what is missing of /zookeeper/quota<path>.
ErrorCode create_parents(Shell& shell, const std::string& path) {
  const std::string whole = kQuotaRoot + path;
  for (size_t end = std::string_view(kQuotaRoot).size(); end != std::string::npos;
       end = whole.find('/', end + 1)) {
    const ErrorCode err = create(shell, whole.substr(0, end), "");
    if (err != ErrorCode::ok && err != ErrorCode::node_exists) return err;
  }
  const ErrorCode err = create(shell, whole, "");
  return err == ErrorCode::node_exists ? ErrorCode::ok : err;
}

// A quota inside of a quota is one that ZooKeeper would not count. What forbids one here; empty for nothing.
std::string other_quota(Shell& shell, const std::string& path) {
  for (std::string_view above = parent_path(path); above != "/"; above = parent_path(above)) {
    const std::string ancestor(above);
    if (shell.zk().get(limits_path(ancestor)))
      return fmt::format("{} has a parent {} which has a quota", path, ancestor);
  }
  std::vector<std::string> below;
  if (list_paths(shell.zk(), kQuotaRoot + path, below)) return std::string();
  for (const std::string& node : below) {
    if (!node.ends_with("/zookeeper_limits") || node == limits_path(path)) continue;
    const std::string_view child = parent_path(node).substr(std::string_view(kQuotaRoot).size());
    return fmt::format("{} has a child {} which has a quota", path, child);
  }
  return std::string();
}

// The limit that a flag means.
int64_t& limit_of(QuotaText& quota, char flag) {
  switch (flag) {
    case 'n':
      return quota.count;
    case 'b':
      return quota.bytes;
    case 'N':
      return quota.count_hard;
    default:
      return quota.bytes_hard;
  }
}
constexpr std::string_view kFlags = "nbNB";

ExitCode refuse_quota_change(Shell& shell, ErrorCode err, const std::string& path) {
  return shell.refuse(err, path, err == ErrorCode::no_auth ? shell.isolation_advice().for_quota(shell) : "");
}

ExitCode store(Shell& shell, const std::string& path, const QuotaText& quota, bool existed) {
  if (existed) {
    const auto set = shell.zk().call<Stat>([=](Client& client, Callback<Stat> done) {
      client.set(limits_path(path), quota.str(), -1, std::move(done));
    });
    return set ? ExitCode::ok : refuse_quota_change(shell, set.err, path);
  }
  ErrorCode err = create_parents(shell, path);
  if (err == ErrorCode::ok) err = create(shell, limits_path(path), quota.str());
  if (err == ErrorCode::ok) err = create(shell, stats_path(path), "count=0,bytes=0");
  return err == ErrorCode::ok ? ExitCode::ok : refuse_quota_change(shell, err, path);
}

// In zkCli's words.
void warn_if_exceeded(Shell& shell, const std::string& path, const QuotaText& quota) {
  const QuotaText used = QuotaText::parse(shell.zk().get(stats_path(path)).value.data);
  const auto warn = [&](std::string_view what, int64_t soft, int64_t hard, int64_t existing) {
    const bool exceeded = (soft >= 0 && soft < existing) || (hard >= 0 && hard < existing);
    if (!exceeded) return;
    shell.complain(
        fmt::format("[Warning]: the {0} quota you create is less than the existing {0}:{1}", what, existing));
  };
  warn("count", quota.count, quota.count_hard, used.count);
  warn("bytes", quota.bytes, quota.bytes_hard, used.bytes);
}

// The flags' limits into `quota`.
Status take_limits(const Arguments& arguments, QuotaText& quota) {
  bool any = false;
  for (const char flag : kFlags) {
    const auto value = arguments.number(std::string{'-', flag});
    if (!value) return value.fault();
    if (!*value) continue;
    if (**value <= 0)
      return make_fault("-{} needs a number greater than zero; delquota removes a limit", flag);
    limit_of(quota, flag) = **value;
    any = true;
  }
  if (!any) return make_fault("specify what to limit: -n, -b, -N or -B");
  return ok_status();
}

struct QuotaEnforcement {
  std::vector<std::string> disabled_on;  // the servers that report that they lack enforceQuota
  bool is_confirmed = false;             // every server reports that it has the setting
};

// Only the leader's setting counts, but the next election can choose another server.
QuotaEnforcement survey_enforcement(const ShellOptions& options) {
  const auto given = parse_connect_string(options.servers);
  if (!given) return {};
  QuotaEnforcement found{{}, true};
  for (const reports::ServerReport& report : survey_ensemble(given->hosts, options).reports) {
    if (!report.enforces_quotas.value_or(true)) found.disabled_on.push_back(report.server);
    if (!report.enforces_quotas.value_or(false)) found.is_confirmed = false;
  }
  return found;
}

ExitCode set_quota(Shell& shell, const Arguments& arguments) {
  const std::string& path = arguments.at(0);
  if (is_at_or_below(path, "/zookeeper") || path == "/")
    return shell.wrong_usage("setquota: no quota on " + path);
  const auto node = shell.zk().exists(path);
  if (!node) return refuse_quota_change(shell, node.err, path);
  const std::string other = other_quota(shell, path);
  if (!other.empty()) return shell.fail(ExitCode::refused, other);
  const auto current = shell.zk().get(limits_path(path));
  QuotaText quota = QuotaText::parse(current.value.data);
  const Status taken = take_limits(arguments, quota);
  if (!taken) return shell.wrong_usage("setquota: " + taken.fault().message);
  const ShellOptions& options = shell.options();
  const bool is_hard = arguments.has("-N") || arguments.has("-B");
  const QuotaEnforcement enforcement =
      is_hard && !options.zkcli_paths ? survey_enforcement(options) : QuotaEnforcement();
  if (!enforcement.disabled_on.empty()) {
    return shell.fail(ExitCode::refused,
                      fmt::format("The quota was not set, because {} would not enforce a hard limit; set "
                                  "enforceQuota=true on every server, and restart them one at a time",
                                  fmt::join(enforcement.disabled_on, ", ")));
  }
  const ExitCode code = store(shell, path, quota, current.err == ErrorCode::ok);
  if (code == ExitCode::ok) warn_if_exceeded(shell, path, quota);
  // Scripts keep zkCli's output.
  const bool advises = options.interactive || (options.single_command && !options.zkcli_paths);
  if (code == ExitCode::ok && advises && is_hard && !enforcement.is_confirmed)
    shell.complain(
        "A hard quota rejects writes only if the servers have enforceQuota=true, which the shell cannot "
        "check");
  return code;
}

// Without what is not limited.
Json quota_json(const QuotaText& quota) {
  Json object = Json::object();
  const auto add = [&](const char* key, int64_t value) {
    if (value >= 0) object[key] = value;
  };
  add("count", quota.count);
  add("bytes", quota.bytes);
  add("countHard", quota.count_hard);
  add("bytesHard", quota.bytes_hard);
  return object;
}

ExitCode list_quota(Shell& shell, const Arguments& arguments) {
  const std::string& path = arguments.at(0);
  shell.complain("absolute path is " + limits_path(path));
  const auto limits = shell.zk().get(limits_path(path));
  if (limits.err == ErrorCode::no_node) {
    return shell.fail(ExitCode::refused, "quota for " + path + " does not exist.");
  }
  if (!limits) return shell.refuse(limits.err, path);
  const auto stats = shell.zk().get(stats_path(path));
  if (!stats) return shell.refuse(stats.err, path);
  shell.out().show(fmt::format("Output quota for {} {}\nOutput stat for {} {}", path, limits.value.data, path,
                               stats.value.data),
                   {{"path", path},
                    {"limits", quota_json(QuotaText::parse(limits.value.data))},
                    {"used", quota_json(QuotaText::parse(stats.value.data))}});
  return ExitCode::ok;
}

// Deletes the quota's nodes, and the parents that are empty then.
ExitCode drop(Shell& shell, const std::string& path) {
  for (const std::string& node : {limits_path(path), stats_path(path)}) {
    const ErrorCode err = remove(shell, node);
    if (err != ErrorCode::ok && err != ErrorCode::no_node) return refuse_quota_change(shell, err, path);
  }
  std::string node = kQuotaRoot + path;
  while (node != kQuotaRoot && remove(shell, node) == ErrorCode::ok) node = std::string(parent_path(node));
  return ExitCode::ok;
}

ExitCode delete_quota(Shell& shell, const Arguments& arguments) {
  const std::string& path = arguments.at(0);
  const auto limits = shell.zk().get(limits_path(path));
  if (limits.err == ErrorCode::no_node) {
    return shell.fail(ExitCode::refused, "Quota does not exist for " + path);
  }
  if (!limits) return shell.refuse(limits.err, path);
  QuotaText quota = QuotaText::parse(limits.value.data);
  bool any = false;
  for (const char flag : kFlags) {
    if (!arguments.has(std::string{'-', flag})) continue;
    limit_of(quota, flag) = -1;
    any = true;
  }
  return any ? store(shell, path, quota, true) : drop(shell, path);
}

}  // namespace

Family quota_commands() {
  return {"Quotas",
          {{
               .name = "setquota",
               .parameters = "PATH",
               .summary = "set a quota on a subtree",
               .flags = {{"-n", "COUNT", "soft limit of nodes: logs a warning above it; needs enforceQuota"},
                         {"-b", "BYTES", "soft limit of data bytes"},
                         {"-N", "COUNT", "hard limit of nodes: writes above it fail; needs enforceQuota"},
                         {"-B", "BYTES", "hard limit of data bytes"}},
               .examples = {"setquota -n 1000 /app"},
               .least = 1,
               .most = 1,
               .run = set_quota,
           },
           {
               .name = "listquota",
               .parameters = "PATH",
               .summary = "print the quota and the usage of a subtree",
               .least = 1,
               .most = 1,
               .run = list_quota,
               .only_reads = true,
           },
           {
               .name = "delquota",
               .parameters = "PATH",
               .summary = "remove the quota of a subtree",
               .flags = {{"-n", "", "only the soft limit of nodes"},
                         {"-b", "", "only the soft limit of bytes"},
                         {"-N", "", "only the hard limit of nodes"},
                         {"-B", "", "only the hard limit of bytes"}},
               .least = 1,
               .most = 1,
               .run = delete_quota,
           }}};
}

}  // namespace paddock::client::shell
