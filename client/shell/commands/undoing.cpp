#include "client/shell/commands/undoing.h"

#include <algorithm>
#include <iterator>
#include <unordered_set>
#include <utility>

#include "client/helpers.h"
#include "client/shell/backups/flags.h"
#include "client/shell/commands/backing_up.h"
#include "client/shell/commands/consent.h"
#include "client/shell/ensemble/attendance.h"
#include "client/shell/input/interrupt.h"
#include "client/shell/output/progress.h"
#include "client/shell/trees/subtree.h"
#include "client/shell/trees/undo_plan.h"
#include "protocol/base/paths.h"
#include "protocol/client/owner.h"

namespace paddock::client::shell {
namespace {

using Steps = std::vector<UndoStep>;

constexpr size_t kStepsShown = 20;  // of each kind
constexpr size_t kStepsAtOnce = 1000;
constexpr size_t kDataAtOnceBytes = 4 << 20;
constexpr int64_t kCreationsAtOnce = 500;
constexpr size_t kCreatedPathsAtOnceBytes = 128 << 10;  // one transaction, well below jute.maxbuffer
// So few are made up for without asking whether the node ever had sequential children.
constexpr int64_t kFewCreations = 1000;
constexpr int64_t kMostCreations = 20'000'000;
constexpr size_t kSequenceDigits = 10;

bool is_sequential(std::string_view name) {
  if (name.size() < kSequenceDigits) return false;
  const std::string_view number = name.substr(name.size() - kSequenceDigits);
  return std::all_of(number.begin(), number.end(), [](char c) { return c >= '0' && c <= '9'; });
}

CreateOptions options_of(const NodeVersion& node) {
  CreateOptions options;
  options.acl = node.acl;
  const NodeKind kind = kind_of_owner(node.owner);
  if (kind == NodeKind::container) {
    options.mode = CreateMode::container;
  } else if (kind == NodeKind::ttl) {
    options.mode = CreateMode::persistent_ttl;
    options.ttl_ms = ttl_ms_of_owner(node.owner);
  }
  return options;
}

// The steps from `first` on that are sent together.
Steps piece_from(const Steps& all, size_t first) {
  Steps piece;
  size_t bytes = 0;
  for (size_t i = first; i < all.size() && piece.size() < kStepsAtOnce && bytes < kDataAtOnceBytes; ++i) {
    piece.push_back(all[i]);
    if (all[i].then.data) bytes += all[i].then.data->size();
  }
  return piece;
}

// A login if there is one: an address stands for every program of its machine.
std::vector<OwnedAcl> restorer_of(const std::vector<Identity>& identities) {
  std::vector<OwnedAcl> addresses;
  for (const Identity& identity : identities) {
    if (identity.scheme == "digest" || identity.scheme == "sasl" || identity.scheme == "x509")
      return {{0, "auth", ""}};
    if (identity.scheme == "ip") addresses.push_back({0, identity.scheme, identity.user});
  }
  return addresses;
}

class Restore {
 public:
  Restore(Shell& shell, const Arguments& arguments)
      : shell_(shell), arguments_(arguments), root_(arguments.at(0)) {}

  ExitCode run() {
    if (const ExitCode code = look(); code != ExitCode::ok) return code;
    show_plan();
    if (plan_.steps.empty() && plan_.counters.empty()) {
      shell_.out().show("Nothing has to be done", {{"created", 0}, {"changed", 0}, {"deleted", 0}});
      return ExitCode::ok;
    }
    if (!is_agreed(shell_, arguments_)) return shell_.fail(ExitCode::refused, "Nothing was changed");
    std::ranges::copy_if(plan_.steps, std::back_inserter(closed_), &UndoStep::is_closed);
    // Either the present ACL or the old one may forbid a step. So a refused step gets a second try, when the
    // old ACLs are back.
    const ExitCode code = in_turn(
        {&Restore::try_first, &Restore::open, &Restore::set_acls, &Restore::try_postponed, &Restore::open});
    if (code == ExitCode::ok) return tell_end();
    tell_unfinished();
    return code;
  }

 private:
  ExitCode in_turn(std::initializer_list<ExitCode (Restore::*)()> parts) {
    for (const auto part : parts) {
      if (const ExitCode code = (this->*part)(); code != ExitCode::ok) return code;
    }
    return ExitCode::ok;
  }

  ExitCode take_steps() {
    return in_turn({&Restore::create, &Restore::count_up, &Restore::set_data, &Restore::remove});
  }

  ExitCode try_first() {
    const ExitCode code = take_steps();
    is_first_try_ = false;
    return code;
  }

  ExitCode try_postponed() {
    std::erase_if(plan_.steps, [this](const UndoStep& step) { return !postponed_.contains(step.path); });
    postponed_.clear();
    plan_.counters = std::move(postponed_counters_);
    return take_steps();
  }

  // The error is a refusal, or may follow from one at a parent or a child.
  bool may_pass_later(ErrorCode err, const std::string& path) const {
    if (!is_first_try_) return false;
    if (err == ErrorCode::no_node)
      return postponed_.contains(path) || postponed_.contains(std::string(parent_path(path)));
    return err == ErrorCode::no_auth || err == ErrorCode::not_empty;
  }

  ExitCode look() {
    if (root_ != "/" && is_at_or_below(root_, "/zookeeper"))
      return shell_.wrong_usage("restore: /zookeeper is the servers' own");
    if (!arguments_.has(kAtFlag.name))
      return shell_.wrong_usage("restore: --at is missing: how it was when?");
    PastPoint point;
    if (const ExitCode code = point_of(shell_, arguments_, point); code != ExitCode::ok) return code;
    PastTree then, now;
    if (const ExitCode code = tree_at(shell_, point, root_, then); code != ExitCode::ok) return code;
    if (then.nodes.empty()) return shell_.refuse(ErrorCode::no_node, root_);
    if (const ExitCode code = tree_at(shell_, {}, root_, now); code != ExitCode::ok) return code;
    if (now.nodes.empty()) {
      if (const ExitCode code = require_parent(); code != ExitCode::ok) return code;
    }
    zxid_ = then.zxid;
    plan_ = plan_undo(then, now, root_, arguments_.has("--missing"));
    return drop_idle_counters();
  }

  ExitCode require_parent() {
    PastQuery query;
    query.paths = {std::string(parent_path(root_))};
    PastView view;
    if (const ExitCode code = ask_past(shell_, query, view); code != ExitCode::ok) return code;
    if (view.nodes.empty() || view.nodes.front().presence != Presence::absent) return ExitCode::ok;
    shell_.complain(fmt::format("The parent of {} is gone, too: restore it, or create it first", root_));
    return shell_.refuse(ErrorCode::no_node, query.paths.front());
  }

  // Numbers matter only where there were sequential nodes.
  ExitCode drop_idle_counters() {
    std::vector<UndoCounter> used;
    for (UndoCounter& counter : plan_.counters) {
      bool is_used = counter.missing <= kFewCreations;
      if (!is_used) {
        if (const ExitCode code = had_sequence(counter.path, is_used); code != ExitCode::ok) return code;
      }
      if (is_used) used.push_back(std::move(counter));
    }
    plan_.counters = std::move(used);
    return ExitCode::ok;
  }

  ExitCode had_sequence(const std::string& path, bool& found) {
    PastQuery query;
    query.task = PastTask::names;
    query.paths = {path};
    PastView view;
    do {
      if (const ExitCode code = ask_past(shell_, query, view); code != ExitCode::ok) return code;
      found = std::any_of(view.names.begin(), view.names.end(), is_sequential);
      if (!view.names.empty()) query.after = view.names.back();
    } while (view.more && !found);
    return ExitCode::ok;
  }

  void show_plan() {
    for (const auto kind : {UndoStep::Kind::create, UndoStep::Kind::change, UndoStep::Kind::remove}) {
      size_t shown = 0;
      for (const UndoStep& step : plan_.steps) {
        if (step.kind != kind || (++shown > kStepsShown && !arguments_.has("--all"))) continue;
        shell_.complain(step_text(step));
      }
      if (shown > kStepsShown && !arguments_.has("--all"))
        shell_.complain(fmt::format("  and {} more like these (--all shows them)", shown - kStepsShown));
    }
    const auto conflicts = std::count_if(plan_.steps.begin(), plan_.steps.end(),
                                         [](const UndoStep& step) { return step.later_changes > 0; });
    shell_.complain(
        fmt::format("{} to create, {} to change, {} to delete; {} of them take later changes back",
                    plan_.count(UndoStep::Kind::create), plan_.count(UndoStep::Kind::change),
                    plan_.count(UndoStep::Kind::remove), conflicts));
    if (plan_.unreadable > 0)
      shell_.complain(fmt::format("{} nodes are left out: you may not read them, or not their whole ACLs",
                                  plan_.unreadable));
    for (const std::string& path : plan_.occupied)
      shell_.complain(fmt::format("{} is left out: an ephemeral node has that path now", path));
    // An age means another point a minute later.
    if (!arguments_.text(kAtFlag.name).starts_with("0x"))
      shell_.complain(fmt::format("That point is --at {:#x}", zxid_));
  }

  Steps steps(UndoStep::Kind kind) const {
    Steps chosen;
    std::copy_if(plan_.steps.begin(), plan_.steps.end(), std::back_inserter(chosen),
                 [kind](const UndoStep& step) { return step.kind == kind; });
    return chosen;
  }

  // Runs `start(Client&, const UndoStep&, Callback<T>)` for all, some at a time and in order, and counts
  // those that succeed.
  template <class T, class Start>
  ExitCode each(const Steps& all, std::string_view done_what, size_t& count, Start start) {
    Progress progress(done_what, all.size());
    for (size_t first = 0; first < all.size();) {
      const Steps piece = piece_from(all, first);
      const size_t size = piece.size();
      first += size;
      const auto outcomes =
          shell_.zk().call_each<T>(size, [piece, start](Client& client, size_t i, Callback<T> done) {
            start(client, piece[i], std::move(done));
          });
      for (size_t i = 0; i < size; ++i) {
        if (outcomes[i]) {
          ++count;
        } else if (may_pass_later(outcomes[i].err, piece[i].path)) {
          postponed_.insert(piece[i].path);
        } else if (!pass_over(outcomes[i].err, piece[i].path)) {
          return shell_.refuse(outcomes[i].err, piece[i].path);
        }
      }
      if (interrupt::requested()) return shell_.interrupted();
      progress.add(size);
    }
    return ExitCode::ok;
  }

  // Below a node that has to count up only this session may create anything until it has: others would number
  // their nodes from 0. So it is below one whose ACL would keep this session from creating its children.
  ExitCode create() {
    Steps all = steps(UndoStep::Kind::create);
    if (all.empty()) return ExitCode::ok;
    std::unordered_set<std::string_view> counting;
    for (const UndoCounter& counter : plan_.counters) counting.insert(counter.path);
    const auto us = shell_.zk().call<std::vector<Identity>>(
        [](Client& client, Callback<std::vector<Identity>> done) { client.who_am_i(std::move(done)); });
    if (!us) return shell_.refuse(us.err, root_);
    const std::vector<OwnedAcl> restorer = restorer_of(us.value);
    for (size_t i = 0; i < all.size(); ++i) {
      std::vector<OwnedAcl>& acl = all[i].then.acl;
      const bool is_parent = i + 1 < all.size() && parent_path(all[i + 1].path) == all[i].path;
      const bool is_narrow = is_parent && acl != std::vector<OwnedAcl>{OwnedAcl{}};
      if (!is_narrow && !counting.contains(all[i].path)) continue;
      closed_.push_back(all[i]);
      acl = closed_acl(std::move(acl), restorer);
    }
    const ExitCode code = each<Created>(
        all, "created", created_, [](Client& client, const UndoStep& step, Callback<Created> done) {
          client.create(step.path, step.then.data, options_of(step.then), std::move(done));
        });
    // A node that another client has made meanwhile keeps its own ACL.
    std::erase_if(closed_, [this](const UndoStep& step) {
      return passed_over_.contains(step.path) || postponed_.contains(step.path);
    });
    return code;
  }

  // Numbers come from how many children a node has had.
  ExitCode count_up() {
    const std::string name = "paddock-" + make_guid();
    for (const UndoCounter& counter : plan_.counters) {
      if (counter.missing > kMostCreations) {
        shell_.complain(
            fmt::format("{}: new sequential nodes there may get numbers below {:010}, for {} are missing",
                        counter.path, counter.next, counter.missing));
        continue;
      }
      TxnOp create{OpCode::create, join_path(counter.path, name), "", -1, {}};
      TxnOp remove{OpCode::remove, create.path, {}, -1, {}};
      Progress progress("numbers passed", static_cast<size_t>(counter.missing));
      const int64_t at_once = std::clamp(static_cast<int64_t>(kCreatedPathsAtOnceBytes / create.path.size()),
                                         int64_t{1}, kCreationsAtOnce);
      for (int64_t left = counter.missing; left > 0; left -= at_once) {
        std::vector<TxnOp> ops;
        for (int64_t i = std::min(left, at_once); i > 0; --i) ops.insert(ops.end(), {create, remove});
        const auto done = shell_.zk().call<std::vector<TxnResult>>(
            [ops](Client& client, Callback<std::vector<TxnResult>> told) {
              client.multi(ops, std::move(told));
            });
        if (!done && may_pass_later(done.err, counter.path)) {
          postponed_counters_.push_back(counter);
          break;
        }
        if (!done && pass_over(done.err, counter.path)) break;
        if (!done) return shell_.refuse(done.err, counter.path);
        if (interrupt::requested()) return shell_.interrupted();
        progress.add(static_cast<size_t>(std::min(left, at_once)));
      }
    }
    return ExitCode::ok;
  }

  ExitCode set_data() {
    Steps all = steps(UndoStep::Kind::change);
    std::erase_if(all, [](const UndoStep& step) { return !step.sets_data; });
    return each<Stat>(all, "changed", changed_,
                      [](Client& client, const UndoStep& step, Callback<Stat> done) {
                        client.set(step.path, step.then.data, step.now.stat.version, std::move(done));
                      });
  }

  ExitCode remove() {
    Steps all = steps(UndoStep::Kind::remove);
    std::reverse(all.begin(), all.end());  // children first
    return each<Nothing>(all, "deleted", deleted_,
                         [](Client& client, const UndoStep& step, Callback<Nothing> done) {
                           client.remove(step.path, step.now.stat.version, std::move(done));
                         });
  }

  // Children first: a client that may come in finds all of it.
  ExitCode open() {
    std::reverse(closed_.begin(), closed_.end());
    size_t opened = 0;
    const ExitCode code = each<Stat>(closed_, "opened", opened, set_old_acl);
    if (code == ExitCode::ok) closed_.clear();
    return code;
  }

  ExitCode set_acls() {
    Steps all = steps(UndoStep::Kind::change);
    std::erase_if(
        all, [this](const UndoStep& step) { return !step.sets_acl || passed_over_.contains(step.path); });
    return each<Stat>(all, "changed", acls_changed_, set_old_acl);
  }

  static void set_old_acl(Client& client, const UndoStep& step, Callback<Stat> done) {
    client.set_acl(step.path, step.then.acl, step.now.stat.aversion, std::move(done));
  }

  // Names the node, if the error concerns it alone. The rest goes on then: a repetition would stop at the
  // same node, and never open the closed ones.
  bool pass_over(ErrorCode err, const std::string& path) {
    switch (err) {
      case ErrorCode::no_auth:
        refusal_ = shell_.refuse(err, path);
        break;
      case ErrorCode::no_node:
        if (passed_over_.contains(std::string(parent_path(path)))) break;
        [[fallthrough]];
      case ErrorCode::bad_version:
      case ErrorCode::no_children_for_ephemerals:
      case ErrorCode::node_exists:
      case ErrorCode::not_empty:
        if (!passed_over_.contains(path))
          shell_.complain(fmt::format("{} has changed meanwhile, and stays as it is", path));
        break;
      default:
        return false;
    }
    passed_over_.insert(path);
    return true;
  }

  // The closed nodes stay closed: others would get low numbers there, and this user might not come in again.
  void tell_unfinished() {
    shell_.complain(
        fmt::format("It is not whole: the same command again does the rest, with --at {:#x}", zxid_));
    if (!closed_.empty())
      shell_.complain(fmt::format("Until then only you may create children of up to {} nodes, such as {}",
                                  closed_.size(), closed_.front().path));
  }

  ExitCode tell_end() {
    shell_.out().show(
        fmt::format("{} created, {} changed, {} deleted; {} ACLs changed", created_, changed_, deleted_,
                    acls_changed_),
        {{"created", created_}, {"changed", changed_}, {"deleted", deleted_}, {"acls", acls_changed_}});
    return refusal_;
  }

  Shell& shell_;
  const Arguments& arguments_;
  const std::string root_;
  int64_t zxid_ = 0;  // the point that --at means
  UndoPlan plan_;
  Steps closed_;  // with the ACLs that they are to get
  bool is_first_try_ = true;
  std::unordered_set<std::string> postponed_;  // paths of steps
  std::vector<UndoCounter> postponed_counters_;
  std::unordered_set<std::string> passed_over_;
  ExitCode refusal_ = ExitCode::ok;  // of a step that this session may not take
  size_t created_ = 0;
  size_t changed_ = 0;
  size_t deleted_ = 0;
  size_t acls_changed_ = 0;
};

ExitCode restore(Shell& shell, const Arguments& arguments) {
  if (arguments.has(kFromFlag.name)) return restore_from_backup(shell, arguments);
  if (arguments.count() == 0) return shell.wrong_usage("restore: PATH is missing");
  if (const ExitCode code = shell.ensure_session(); code != ExitCode::ok) return code;
  return Restore(shell, arguments).run();
}

}  // namespace

Command restore_command() {
  return {
      .name = "restore",
      .parameters = "[PATH]",
      .summary =
          "bring a node and everything below it back to how they were; says what it would do, and asks",
      .flags = {kAtFlag,
                kFromFlag,
                {"--missing", "", "only create what is gone: nothing that is there changes"},
                {"--all", "", "show every step, not only the first ones"},
                {"--yes", "", "do not ask"},
                kAdminFlag,
                kDigestFlag},
      .examples = {"restore --at \"10 min ago\" /app", "restore --at 0x1f --missing --yes /app",
                   "restore --from /backups/paddock"},
      .least = 0,
      .most = 1,
      .needs_session = false,  // with --from, there may be nobody who opens one
      .run = restore,
  };
}

}  // namespace paddock::client::shell
