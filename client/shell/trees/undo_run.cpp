#include "client/shell/trees/undo_run.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <span>
#include <unordered_set>
#include <utility>

#include "client/helpers.h"
#include "client/shell/input/interrupt.h"
#include "client/shell/output/progress.h"
#include "client/shell/trees/subtree.h"
#include "protocol/base/paths.h"
#include "protocol/client/owner.h"

namespace paddock::client::shell {
namespace {

constexpr size_t kStepsAtOnce = 1000;
constexpr size_t kDataAtOnceBytes = 4 << 20;
constexpr int64_t kCreationsAtOnce = 500;
constexpr size_t kCreatedPathsAtOnceBytes = 128 << 10;  // one transaction, well below jute.maxbuffer
constexpr int64_t kMostCreations = 20'000'000;
constexpr size_t kDefaultMaxRequestBytes = 0xfffff;  // jute.maxbuffer
constexpr size_t kAlwaysAcceptedBytes = 1024;
constexpr int32_t kImpossibleVersion = -2;

// A step and how far it has come.
struct UndoTask {
  const UndoStep* step = nullptr;
  Stat expected;       // what the plan saw, updated by this restore's own writes
  bool is_due = true;  // in the current round
  bool is_removed = false;
  bool is_created = false;
  bool has_data = false;
  bool is_closed = false;  // it has a closed_acl()
};
using UndoTasks = std::vector<UndoTask*>;

// One request. It owns its arguments, because the connection's thread may outlive an interrupted command.
struct UndoWrite {
  OpCode type = OpCode::exists;
  std::string path;
  NewData data = {};
  int32_t version = -1;
  CreateOptions options = {};   // create and set_acl
  std::vector<TxnOp> ops = {};  // multi
};

void start_write(Client& client, const UndoWrite& write, Callback<Stat> done) {
  const auto without_stat = [done](const auto& outcome) { done({outcome.err, {}}); };
  switch (write.type) {
    case OpCode::create:
      return client.create(write.path, write.data, write.options, [done](const Outcome<Created>& made) {
        done({made.err, made.value.stat});
      });
    case OpCode::set_data:
      return client.set(write.path, write.data, write.version, std::move(done));
    case OpCode::set_acl:
      return client.set_acl(write.path, write.options.acl, write.version, std::move(done));
    case OpCode::remove:
      return client.remove(write.path, write.version, without_stat);
    case OpCode::sync:
      return client.sync(write.path, without_stat);
    case OpCode::multi:
      return client.multi(write.ops, without_stat);
    default:
      return client.exists(write.path, false, std::move(done));
  }
}

UndoWrite write_for(OpCode type, const UndoTask& task) {
  return {type, std::string(task.step->path)};
}

UndoWrite multi_of(std::vector<TxnOp> ops) {
  UndoWrite write{OpCode::multi, {}};
  write.ops = std::move(ops);
  return write;
}

size_t data_bytes_of(const NodeVersion* node) {
  return node != nullptr && node->data ? node->data->size() : 0;
}

// Header, path, data and version.
size_t set_request_bytes(std::string_view path, size_t data_bytes) {
  return 8 + 4 + path.size() + 4 + data_bytes + 4;
}

// An upper bound: it includes a TTL.
size_t create_request_bytes(const UndoWrite& write) {
  size_t bytes = set_request_bytes(write.path, write.data ? write.data->size() : 0) + 4 + 8;
  for (const OwnedAcl& entry : write.options.acl) bytes += 12 + entry.scheme.size() + entry.id.size();
  return bytes;
}

// A login is preferred, because an address stands for every program on its host.
std::vector<OwnedAcl> restorer_of(const std::vector<Identity>& identities) {
  std::vector<OwnedAcl> addresses;
  for (const Identity& identity : identities) {
    if (identity.scheme == "digest" || identity.scheme == "sasl" || identity.scheme == "x509")
      return {{0, "auth", ""}};
    if (identity.scheme == "ip") addresses.push_back({0, identity.scheme, identity.user});
  }
  return addresses;
}

class UndoRun {
 public:
  UndoRun(Shell& shell, const UndoPlan& plan) : shell_(shell), held_(plan.count(UndoSkip::Reason::held)) {
    tasks_.reserve(plan.steps.size());
    for (const UndoStep& step : plan.steps) {
      UndoTask& task = tasks_.emplace_back();
      task.step = &step;
      task.is_closed = step.is_closed;
      if (step.now != nullptr) task.expected = step.now->stat;
      const size_t data_bytes = std::max(data_bytes_of(step.then), data_bytes_of(step.now));
      accepted_bytes_ = std::max(accepted_bytes_, set_request_bytes(step.path, data_bytes));
      const bool creates = step.kind == Kind::create || step.kind == Kind::replace;
      if (creates && step.path != "/") parents_.insert(parent_path(step.path));
    }
    for (const UndoCounter& counter : plan.counters) {
      counters_.push_back(&counter);
      counting_.insert(counter.path);
    }
  }

  // A quota may refuse a step until later steps have made room. Either the present ACL or the old one may
  // forbid a step. So a refused step is tried again: first for quotas, then when the old ACLs are back.
  ExitCode run(int64_t zxid) {
    const ExitCode code = in_turn({&UndoRun::take_steps, &UndoRun::retry_for_quotas, &UndoRun::open,
                                   &UndoRun::set_acls, &UndoRun::retry_for_acls, &UndoRun::open});
    if (code != ExitCode::ok) {
      report_unfinished(zxid);
      return code;
    }
    Json result = {
        {"created", created_}, {"changed", changed_}, {"deleted", deleted_}, {"acls", acls_changed_}};
    if (held_ > 0) result["held"] = held_;
    shell_.out().show(fmt::format("{} created, {} changed, {} deleted; {} ACLs changed", created_, changed_,
                                  deleted_, acls_changed_),
                      result);
    return refusal_;
  }

 private:
  using Kind = UndoStep::Kind;
  enum class Round { first, quotas, last };
  // How the node is compared with UndoTask::expected before the write.
  enum class Guard { none, same_node, unchanged };
  struct Phase {
    Guard guard = Guard::none;
    std::function<UndoWrite(UndoTask&)> write;
    std::function<void(UndoTask&)> succeeded;
  };

  ExitCode in_turn(std::initializer_list<ExitCode (UndoRun::*)()> parts) {
    for (const auto part : parts) {
      if (const ExitCode code = (this->*part)(); code != ExitCode::ok) return code;
    }
    return ExitCode::ok;
  }

  // New nodes are deleted last: the server may delete a container that is empty for a moment.
  ExitCode take_steps() {
    return in_turn({&UndoRun::check_replacements, &UndoRun::remove_replaced, &UndoRun::create,
                    &UndoRun::count_up, &UndoRun::set_data, &UndoRun::remove_new});
  }

  ExitCode retry(Round round) {
    round_ = round;
    for (UndoTask& task : tasks_) task.is_due = postponed_.contains(task.step->path);
    postponed_.clear();
    counters_ = std::exchange(postponed_counters_, {});
    return take_steps();
  }
  ExitCode retry_for_quotas() { return has_met_quota_ ? retry(Round::quotas) : ExitCode::ok; }
  ExitCode retry_for_acls() { return retry(Round::last); }

  UndoTasks select(const std::function<bool(const UndoTask&)>& is_wanted) {
    UndoTasks chosen;
    for (UndoTask& task : tasks_) {
      if (is_wanted(task)) chosen.push_back(&task);
    }
    return chosen;
  }

  // --- Requests

  std::vector<Outcome<Stat>> send(std::vector<UndoWrite> writes) {
    const auto shared = std::make_shared<const std::vector<UndoWrite>>(std::move(writes));
    return shell_.zk().call_each<Stat>(shared->size(),
                                       [shared](Client& client, size_t i, Callback<Stat> done) {
                                         start_write(client, (*shared)[i], std::move(done));
                                       });
  }

  // Runs the phase for the tasks in their order, one batch at a time.
  ExitCode each(std::span<UndoTask* const> all, const Phase& phase, Progress& progress) {
    for (size_t next = 0; next < all.size();) {
      UndoTasks batch;
      for (size_t bytes = 0; next < all.size() && batch.size() < kStepsAtOnce && bytes < kDataAtOnceBytes;)
        bytes += data_bytes_of(batch.emplace_back(all[next++])->step->then);
      const size_t size = batch.size();
      if (const ExitCode code = drop_changed(batch, phase.guard); code != ExitCode::ok) return code;
      std::vector<UndoWrite> writes;
      for (UndoTask* const task : batch) writes.push_back(phase.write(*task));
      const auto outcomes = send(std::move(writes));
      for (size_t i = 0; i < batch.size(); ++i) {
        if (const ExitCode code = settle(*batch[i], outcomes[i], phase); code != ExitCode::ok) return code;
      }
      if (interrupt::requested()) return shell_.interrupted();
      progress.add(size);
    }
    return ExitCode::ok;
  }

  ExitCode each(const UndoTasks& all, std::string_view done_what, const Phase& phase) {
    Progress progress(done_what, all.size());
    return each(all, phase, progress);
  }

  // A version alone is not enough: a node that is deleted and created again starts at version 0.
  ExitCode drop_changed(UndoTasks& batch, Guard guard) {
    if (guard == Guard::none) return ExitCode::ok;
    std::vector<UndoWrite> reads = {{OpCode::sync, "/"}};
    for (const UndoTask* const task : batch) reads.push_back(write_for(OpCode::exists, *task));
    const auto found = send(std::move(reads));
    if (!found.front()) return shell_.refuse(found.front().err, batch.front()->step->path);
    UndoTasks unchanged;
    for (size_t i = 0; i < batch.size(); ++i) {
      const auto& [err, stat] = found[i + 1];
      const Stat& expected = batch[i]->expected;
      if (err != ErrorCode::ok && err != ErrorCode::no_node && err != ErrorCode::no_auth)
        return shell_.refuse(err, batch[i]->step->path);
      const bool has_same_versions = stat.version == expected.version && stat.aversion == expected.aversion;
      if (err == ErrorCode::ok && stat.czxid == expected.czxid &&
          (guard == Guard::same_node || has_same_versions)) {
        unchanged.push_back(batch[i]);
      } else {
        batch[i]->is_closed = batch[i]->is_closed && stat.czxid == expected.czxid;
        skip(ErrorCode::bad_version, batch[i]->step->path);
      }
    }
    batch = std::move(unchanged);
    return ExitCode::ok;
  }

  ExitCode settle(UndoTask& task, const Outcome<Stat>& outcome, const Phase& phase) {
    const std::string_view path = task.step->path;
    if (outcome) {
      task.expected = outcome.value;
      phase.succeeded(task);
    } else if (may_pass_later(outcome.err, path)) {
      postponed_.insert(path);
    } else if (!skip(outcome.err, path)) {
      return shell_.refuse(outcome.err, path);
    }
    return ExitCode::ok;
  }

  // The error is a refusal, or may follow from one at a parent or a child.
  bool may_pass_later(ErrorCode err, std::string_view path) {
    if (round_ == Round::last) return false;
    if (err == ErrorCode::quota_exceeded) {
      has_met_quota_ = true;
      return round_ == Round::first;
    }
    if (err == ErrorCode::no_node) return postponed_.contains(path) || postponed_.contains(parent_path(path));
    return err == ErrorCode::no_auth || err == ErrorCode::not_empty;
  }

  // Reports the node if the error concerns only that node. The restore then continues: a second run would
  // stop at the same node, and would never open the closed ones.
  bool skip(ErrorCode err, std::string_view path) {
    switch (err) {
      case ErrorCode::no_auth:
        refusal_ = shell_.refuse(err, path);
        break;
      case ErrorCode::no_node:
        if (skipped_.contains(parent_path(path))) break;
        [[fallthrough]];
      case ErrorCode::bad_version:
      case ErrorCode::no_children_for_ephemerals:
      case ErrorCode::node_exists:
      case ErrorCode::not_empty:
        if (!skipped_.contains(path))
          shell_.complain(fmt::format("{} has changed meanwhile, and stays as it is", path));
        break;
      default:
        return false;
    }
    skipped_.insert(path);
    return true;
  }

  // --- Deleting

  // A subtree is replaced only if every deletion and creation in it is permitted. The probes are transactions
  // that always fail, and the server checks permissions before versions.
  ExitCode check_replacements() {
    for (auto top = tasks_.begin(); top != tasks_.end(); ++top) {
      if (!top->is_due || top->is_removed || top->step->kind != Kind::replace || top->step->is_below_replaced)
        continue;
      const std::span subtree(top, std::find_if(top + 1, tasks_.end(), [](const UndoTask& task) {
                                return !task.step->is_below_replaced;
                              }));
      std::vector<UndoWrite> probes;
      for (const UndoTask& task : subtree) {
        if (task.step->now == nullptr) continue;
        const std::string path(task.step->path);
        const TxnOp failure{OpCode::check, path, {}, kImpossibleVersion, {}};
        probes.push_back(multi_of({{OpCode::remove, path, {}, kImpossibleVersion, {}}, failure}));
        if (task.step->then != nullptr)
          probes.push_back(multi_of({{OpCode::create, path, "", -1, {}}, failure}));
      }
      bool is_denied = false;
      for (const Outcome<Stat>& outcome : send(std::move(probes))) {
        if (!outcome && exit_code_of(outcome.err) == ExitCode::unreachable)
          return shell_.refuse(outcome.err, top->step->path);
        is_denied = is_denied || outcome.err == ErrorCode::no_auth;
      }
      if (!is_denied) continue;
      if (round_ == Round::last) skip(ErrorCode::no_auth, top->step->path);
      for (UndoTask& task : subtree) {
        task.is_due = false;
        postponed_.insert(task.step->path);
      }
    }
    return ExitCode::ok;
  }

  ExitCode remove(bool for_replacement) {
    UndoTasks all = select([for_replacement](const UndoTask& task) {
      const UndoStep& step = *task.step;
      if (!task.is_due || task.is_removed) return false;
      if (step.kind == Kind::replace) return for_replacement;
      return step.kind == Kind::remove && step.is_below_replaced == for_replacement;
    });
    std::reverse(all.begin(), all.end());  // children first
    const auto write = [](const UndoTask& task) {
      return UndoWrite{OpCode::remove, std::string(task.step->path), {}, task.expected.version};
    };
    return each(all, "deleted", {Guard::unchanged, write, [this](UndoTask& task) {
                                   task.is_removed = true;
                                   if (task.step->kind == Kind::remove) ++deleted_;
                                 }});
  }
  ExitCode remove_replaced() { return remove(true); }
  ExitCode remove_new() { return remove(false); }

  // --- Creating

  // Until the sequence numbers of a node have caught up, other clients would number their nodes from 0. A
  // node also starts closed if its ACL might keep this session from creating its children.
  bool starts_closed(const UndoStep& step) const {
    if (counting_.contains(step.path)) return true;
    if (!parents_.contains(step.path)) return false;
    return step.then->acl != std::vector<OwnedAcl>{OwnedAcl{}};
  }

  UndoWrite creation_of(const UndoTask& task, bool with_data) const {
    const NodeVersion& node = *task.step->then;
    UndoWrite write = write_for(OpCode::create, task);
    if (with_data) write.data = node.data;
    const bool is_closed = !with_data || starts_closed(*task.step);
    write.options.acl = is_closed ? closed_acl(node.acl, restorer_, !with_data) : node.acl;
    const NodeKind kind = kind_of_owner(node.owner);
    if (kind == NodeKind::container) {
      write.options.mode = CreateMode::container;
    } else if (kind == NodeKind::ttl) {
      write.options.mode = CreateMode::persistent_ttl;
      write.options.ttl_ms = ttl_ms_of_owner(node.owner);
    }
    return write;
  }

  Phase creation(bool with_data) {
    return {Guard::none, [this, with_data](const UndoTask& task) { return creation_of(task, with_data); },
            [this, with_data](UndoTask& task) {
              task.is_created = true;
              task.has_data = with_data;
              task.is_closed = !with_data || starts_closed(*task.step);
              ++(task.step->kind == Kind::create ? created_ : changed_);
            }};
  }

  ExitCode create() {
    const UndoTasks all = select([](const UndoTask& task) {
      const Kind kind = task.step->kind;
      return task.is_due && !task.is_created &&
             (kind == Kind::create || (kind == Kind::replace && task.is_removed));
    });
    if (all.empty()) return ExitCode::ok;
    const auto us = shell_.zk().call<std::vector<Identity>>(
        [](Client& client, Callback<std::vector<Identity>> done) { client.who_am_i(std::move(done)); });
    if (!us) return shell_.refuse(us.err, all.front()->step->path);
    restorer_ = restorer_of(us.value);
    Progress progress("created", all.size());
    for (auto first = all.begin(); first != all.end();) {
      auto large = std::find_if(first, all.end(), [this](const UndoTask* task) {
        return create_request_bytes(creation_of(*task, true)) > accepted_bytes_;
      });
      ExitCode code = each({first, large}, creation(true), progress);
      if (code == ExitCode::ok && large != all.end()) {
        code = create_large(**large++);
        progress.add(1);
      }
      if (code != ExitCode::ok) return code;
      first = large;
    }
    return ExitCode::ok;
  }

  // A create request is longer than the setData request that once carried the same value, and may exceed
  // jute.maxbuffer. The server then closes the connection without a response. Only in that case the node is
  // created empty, because other clients can see it before set_data() fills it.
  ExitCode create_large(UndoTask& task) {
    UndoWrite whole = creation_of(task, true);
    const size_t bytes = create_request_bytes(whole);
    if (accepted_bytes_ <= kDefaultMaxRequestBytes)
      refused_bytes_ = std::min(refused_bytes_, kDefaultMaxRequestBytes + 1);
    if (bytes < refused_bytes_) {
      const Outcome<Stat> outcome = send({std::move(whole)}).front();
      if (outcome) accepted_bytes_ = bytes;
      const auto is_missing = [&] {
        return send({{OpCode::sync, "/"}, write_for(OpCode::exists, task)}).back().err == ErrorCode::no_node;
      };
      const bool was_dropped = outcome.err == ErrorCode::connection_loss && !interrupt::requested() &&
                               !shell_.zk().ended() && is_missing();
      if (!was_dropped) return settle(task, outcome, creation(true));
      refused_bytes_ = bytes;
    }
    return settle(task, send({creation_of(task, false)}).front(), creation(false));
  }

  // The next sequence number of a node is the number of children that it has ever had.
  ExitCode count_up() {
    const std::string name = "paddock-" + make_guid();
    size_t total = 0;
    for (const UndoCounter* const counter : counters_) total += static_cast<size_t>(counter->missing);
    Progress progress("numbers passed", total);
    for (const UndoCounter* const counter : counters_) {
      if (postponed_.contains(counter->path)) {
        postponed_counters_.push_back(counter);
        continue;
      }
      if (counter->missing > kMostCreations) {
        shell_.complain(fmt::format(
            "{}: new sequential nodes there may get numbers below {:010}, because its counter is {} short",
            counter->path, counter->next, counter->missing));
        continue;
      }
      const TxnOp create{OpCode::create, join_path(counter->path, name), "", -1, {}};
      const TxnOp remove{OpCode::remove, create.path, {}, -1, {}};
      const int64_t at_once = std::clamp(static_cast<int64_t>(kCreatedPathsAtOnceBytes / create.path.size()),
                                         int64_t{1}, kCreationsAtOnce);
      for (int64_t left = counter->missing; left > 0; left -= at_once) {
        std::vector<TxnOp> ops;
        for (int64_t i = std::min(left, at_once); i > 0; --i) ops.insert(ops.end(), {create, remove});
        const ErrorCode err = send({multi_of(std::move(ops))}).front().err;
        if (err != ErrorCode::ok && may_pass_later(err, counter->path)) {
          postponed_counters_.push_back(counter);
          break;
        }
        if (err != ErrorCode::ok && skip(err, counter->path)) break;
        if (err != ErrorCode::ok) return shell_.refuse(err, counter->path);
        if (interrupt::requested()) return shell_.interrupted();
        progress.add(static_cast<size_t>(std::min(left, at_once)));
      }
    }
    return ExitCode::ok;
  }

  // --- Changing

  ExitCode set_data() {
    const UndoTasks all = select([](const UndoTask& task) {
      return task.is_due && !task.has_data && (task.step->sets_data || task.is_created);
    });
    const auto write = [](const UndoTask& task) {
      return UndoWrite{OpCode::set_data, std::string(task.step->path), task.step->then->data,
                       task.expected.version};
    };
    return each(all, "changed", {Guard::unchanged, write, [this](UndoTask& task) {
                                   task.has_data = true;
                                   if (!task.is_created) ++changed_;
                                 }});
  }

  static UndoWrite old_acl_of(const UndoTask& task) {
    UndoWrite write{OpCode::set_acl, std::string(task.step->path), {}, task.expected.aversion};
    write.options.acl = task.step->then->acl;
    return write;
  }

  // Children come first, so that a client that is let in finds the complete subtree.
  ExitCode open() {
    UndoTasks all = select([](const UndoTask& task) { return task.is_closed; });
    std::reverse(all.begin(), all.end());
    return each(all, "opened",
                {Guard::same_node, old_acl_of, [](UndoTask& task) { task.is_closed = false; }});
  }

  ExitCode set_acls() {
    const UndoTasks all = select(
        [this](const UndoTask& task) { return task.step->sets_acl && !skipped_.contains(task.step->path); });
    // No later step can make a refused setACL succeed.
    round_ = Round::last;
    return each(all, "changed", {Guard::unchanged, old_acl_of, [this](UndoTask&) { ++acls_changed_; }});
  }

  // Closed nodes stay closed: other clients would get low numbers there, and this user might be locked out.
  void report_unfinished(int64_t zxid) {
    shell_.complain(fmt::format(
        "The restore is incomplete. To finish it, run the same command again with --at {:#x}", zxid));
    const UndoTasks closed = select([](const UndoTask& task) { return task.is_closed; });
    if (closed.empty()) return;
    shell_.complain(fmt::format("Until then only you may create children of up to {} nodes, such as {}",
                                closed.size(), closed.front()->step->path));
  }

  using Paths = std::unordered_set<std::string_view>;  // views into the plan

  Shell& shell_;
  const size_t held_;
  std::vector<UndoTask> tasks_;  // in tree order
  std::vector<const UndoCounter*> counters_;
  Paths counting_;
  Paths parents_;  // of the nodes to create
  std::vector<OwnedAcl> restorer_;
  size_t accepted_bytes_ = kAlwaysAcceptedBytes;  // the server has accepted a request of this size
  size_t refused_bytes_ = SIZE_MAX;

  Round round_ = Round::first;
  bool has_met_quota_ = false;
  Paths postponed_;
  std::vector<const UndoCounter*> postponed_counters_;
  Paths skipped_;
  ExitCode refusal_ = ExitCode::ok;  // of a step that this session may not take
  size_t created_ = 0;
  size_t changed_ = 0;
  size_t deleted_ = 0;
  size_t acls_changed_ = 0;
};

}  // namespace

ExitCode run_undo(Shell& shell, const UndoPlan& plan, int64_t zxid) {
  return UndoRun(shell, plan).run(zxid);
}

}  // namespace paddock::client::shell
