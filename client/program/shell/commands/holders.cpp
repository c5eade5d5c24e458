#include "client/program/shell/commands/holders.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>

#include "client/program/shell/ensemble/attendance.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/shell.h"
#include "client/recipes/naming.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

using recipes::Position;

constexpr int kHolderReadAttempts = 3;

struct Contender {
  std::string node;
  bool holds = false;
  NodeData content = {};
};
using Contenders = std::vector<Contender>;

// Reads the znodes of one lock. The first error stays in error(), and later reads return nothing.
class ContenderReader {
 public:
  explicit ContenderReader(Connection& zk) : zk_(zk) {}

  Contenders read(const std::string& path) {
    const std::vector<std::string> names = children(path);
    if (Contenders waiting = queue(path, names); !waiting.empty()) return waiting;
    const auto has = [&](const char* name) {
      return std::find(names.begin(), names.end(), name) != names.end();
    };
    if (has("leases") || has("locks"))
      return semaphore(child_path(path, "leases"), child_path(path, "locks"));
    if (path != "/" && error_ == ErrorCode::ok && succeeded(zk_.exists(path + "-__lock__").err))
      return semaphore(path, path + "-__lock__");
    return {};
  }
  ErrorCode error() const { return error_; }

 private:
  // A missing znode is not an error: contenders leave at any time.
  bool succeeded(ErrorCode err) {
    if (err != ErrorCode::no_node && error_ == ErrorCode::ok) error_ = err;
    return err == ErrorCode::ok;
  }

  std::vector<std::string> children(const std::string& path) {
    if (error_ != ErrorCode::ok) return {};
    auto listed = zk_.call<Children>(
        [path](Client& client, Callback<Children> done) { client.children(path, false, std::move(done)); });
    return succeeded(listed.err) ? std::move(listed.value.names) : std::vector<std::string>();
  }

  // Several readers hold a read-write lock together.
  Contenders queue(const std::string& path, const std::vector<std::string>& names) {
    std::vector<Position> line = recipes::places(names);
    Contenders found;
    for (const Position& position : line) found.push_back({child_path(path, position.name)});
    std::map<std::string, NodeData> contents;
    for (Contender& read : with_content(found)) contents[read.node] = std::move(read.content);
    const auto content_of = [&](const Position& position) {
      return contents.find(child_path(path, position.name));
    };
    std::erase_if(line, [&](const Position& position) { return content_of(position) == contents.end(); });
    for (Position& position : line) {
      if (position.numbers_ended()) position.made = Zxid{content_of(position)->second.stat.czxid};
    }
    recipes::put_in_order(line);
    found.clear();
    bool only_readers = true;
    for (const Position& position : recipes::one_per_contender(std::move(line))) {
      only_readers = only_readers && position.shared;
      auto& [node, content] = *content_of(position);
      found.push_back({node, found.empty() || only_readers, std::move(content)});
    }
    return found;
  }

  // The contenders of a semaphore wait in the queue of its internal lock.
  Contenders semaphore(const std::string& leases, const std::string& guard) {
    Contenders holders;
    for (const std::string& name : children(leases)) holders.push_back({child_path(leases, name), true});
    holders = with_content(holders);
    std::sort(holders.begin(), holders.end(), [](const Contender& a, const Contender& b) {
      return a.content.stat.czxid < b.content.stat.czxid;
    });
    Contenders queued = queue(guard, children(guard));
    // Curator creates its lease before it waits for a free one, and keeps the internal lock meanwhile.
    if (!queued.empty() && !holders.empty()) {
      const Stat& lease = holders.back().content.stat;
      const Stat& lock = queued.front().content.stat;
      if (holders.size() > 1 && guard.ends_with("/locks") && lease.ephemeral_owner == lock.ephemeral_owner &&
          lease.czxid > lock.czxid)
        holders.pop_back();
    }
    for (Contender& waiting : queued) {
      waiting.holds = false;
      holders.push_back(std::move(waiting));
    }
    return holders;
  }

  Contenders with_content(const Contenders& contenders) {
    Contenders found;
    if (error_ != ErrorCode::ok) return found;
    std::vector<std::string> paths(contenders.size());
    std::transform(contenders.begin(), contenders.end(), paths.begin(), std::mem_fn(&Contender::node));
    auto nodes =
        zk_.call_each<NodeData>(paths.size(), [paths](Client& client, size_t i, Callback<NodeData> done) {
          client.get(paths[i], false, std::move(done));
        });
    for (size_t i = 0; i < paths.size(); ++i) {
      if (succeeded(nodes[i].err))
        found.push_back({paths[i], contenders[i].holds, std::move(nodes[i].value)});
    }
    return found;
  }

  Connection& zk_;
  ErrorCode error_ = ErrorCode::ok;
};

Json contender_row(const Contender& contender) {
  const Stat& stat = contender.content.stat;
  const char* const holding = is_at_or_below(contender.node, "/elections") ? "leader" : "holder";
  return {{"role", contender.holds ? holding : "waiting"},
          {"id", contender.content.data},
          {"fence", stat.czxid},
          {"session", hex_text(stat.ephemeral_owner)},
          {"created", local_time_text(stat.ctime, "%Y-%m-%dT%H:%M:%S%z")},
          {"node", contender.node}};
}

Outcome<Contenders> read_contenders(Connection& zk, const std::string& path) {
  for (int attempt = 1;; ++attempt) {
    ContenderReader reader(zk);
    Contenders contenders = reader.read(path);
    const bool may_repeat =
        reader.error() == ErrorCode::connection_loss && !zk.ended() && !interrupt::requested();
    if (!may_repeat || attempt == kHolderReadAttempts) return {reader.error(), std::move(contenders)};
  }
}

const std::vector<std::string_view>& recipe_directories() {
  static const std::vector<std::string_view> directories = {"/locks", "/elections", "/semaphores"};
  return directories;
}

// The znodes that `name` may mean. Empty if it is neither a valid name nor a path.
std::vector<std::string> lock_paths_of(const Shell& shell, const std::string& name) {
  std::vector<std::string> paths;
  if (name.empty() || name.find("//") != std::string::npos) return paths;
  if (!name.starts_with('/')) {
    for (const std::string_view directory : recipe_directories())
      paths.push_back(fmt::format("{}/{}", directory, name));
  }
  if (name.starts_with('/') || shell.here() != "/") {
    std::string path = shell.resolve(name);
    if (std::ranges::find(paths, path) == paths.end()) paths.push_back(std::move(path));
  }
  std::erase_if(paths, [](const std::string& path) { return !is_valid_path(path); });
  return paths;
}

ExitCode show_holders(Shell& shell, const std::vector<std::string>& paths) {
  // The connected server may lag behind. If the sync fails, the reads below report the cause.
  shell.zk().call<Nothing>([](Client& client, Callback<Nothing> done) { client.sync("/", std::move(done)); });
  std::vector<Json> rows;
  Outcome<Contenders> contenders;
  auto path = paths.begin();
  for (; path != paths.end(); ++path) {
    contenders = read_contenders(shell.zk(), *path);
    if (!contenders) break;
    for (const Contender& contender : contenders.value) rows.push_back(contender_row(contender));
  }
  if (shell.out().format() == Format::json) {
    for (Json& row : rows) shell.out().row("", std::move(row));
  } else if (!rows.empty()) {
    shell.out().raw(table_text(rows) + '\n');
  }
  if (!contenders) return shell.refuse(contenders.err, *path);
  if (rows.empty())
    return shell.fail(ExitCode::refused, fmt::format("no holder: {}", fmt::join(paths, ", ")));
  return ExitCode::ok;
}

ExitCode run_holders(Shell& shell, const Arguments& arguments) {
  const std::vector<std::string> paths = lock_paths_of(shell, arguments.at(0));
  if (paths.empty()) {
    return shell.wrong_usage(fmt::format("holders: '{}' is not a valid name or znode path", arguments.at(0)));
  }
  if (const ExitCode code = shell.log_in(arguments); code != ExitCode::ok) return code;
  return show_holders(shell, paths);
}

}  // namespace

Command holders_command() {
  return {
      .name = "holders",
      .parameters = "NAME|PATH",
      .summary = "show who holds a lock or a semaphore or leads an election, and who is waiting",
      .flags = {kDigestFlag},
      .examples = {"holders backup   (a name below /locks, /elections or /semaphores)", "holders /app/lock"},
      .least = 1,
      .most = 1,
      .run = run_holders,
      .places = true,
      .only_reads = true,
      .name_directories = recipe_directories(),
  };
}

}  // namespace paddock::client::shell
