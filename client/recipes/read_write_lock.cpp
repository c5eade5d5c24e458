#include "client/recipes/read_write_lock.h"

#include "client/helpers.h"
#include "client/recipes/line.h"

namespace paddock::recipes {

ReadWriteLock::ReadWriteLock(ClientPtr zk, std::string path, LockOptions options)
    : zk_(std::move(zk)), path_(std::move(path)), options_(std::move(options)) {}

Async<Outcome<Hold>> ReadWriteLock::read(Limits limits) {
  return acquire_as(0, Claim::read, true, std::move(limits));
}

Async<Outcome<Hold>> ReadWriteLock::write(Limits limits) {
  return acquire_as(0, Claim::write, true, std::move(limits));
}

Async<Outcome<Hold>> ReadWriteLock::try_read(Limits limits) {
  return acquire_as(0, Claim::read, false, std::move(limits));
}

Async<Outcome<Hold>> ReadWriteLock::try_write(Limits limits) {
  return acquire_as(0, Claim::write, false, std::move(limits));
}

Async<Outcome<Hold>> ReadWriteLock::acquire_as(uint64_t caller, Claim claim, bool wait, Limits limits) {
  LineOptions line;
  line.directory = path_;
  line.naming = options_.naming;
  line.parents = options_.parents;
  line.claim = claim;
  line.patient = wait;
  line.on_blocked = options_.on_blocked;
  line.data = options_.identifier;
  line.lost_when = options_.lost_when;
  line.on_data = revoke_listener(options_);
  Async<Outcome<Hold>> attempt = issued_.ask(stand_in_line(zk_, line, limits), limits);
  return options_.reentrant ? reenter(caller, claim, std::move(attempt)) : std::move(attempt);
}

// Starts `attempt` only if the caller has no lock.
Async<Outcome<Hold>> ReadWriteLock::reenter(uint64_t caller, Claim claim, Async<Outcome<Hold>> attempt) {
  zk_->thread_check().require("ReadWriteLock::read or write");
  std::vector<Hold> again = writers_.again(caller);
  if (again.empty()) {
    again = readers_.again(caller);
    if (!again.empty() && claim == Claim::write) co_return Outcome<Hold>{ErrorCode::bad_arguments, {}};
  }
  if (!again.empty()) co_return Outcome<Hold>{ErrorCode::ok, std::move(again.front())};
  Outcome<Hold> hold = co_await std::move(attempt);
  if (hold) (claim == Claim::write ? writers_ : readers_).record(caller, {&hold.value, 1});
  co_return hold;
}

Async<Outcome<Hold>> ReadWriteLock::downgrade(Hold writer) {
  return downgrade_as(0, std::move(writer));
}

// The reader's node gets the writer's number, as Curator's does: it stands where the writer stood.
Async<Outcome<Hold>> ReadWriteLock::downgrade_as(uint64_t caller, Hold writer) {
  // Deletes the new nodes if the coroutine is cancelled before a handle owns them.
  struct Unowned {
    explicit Unowned(ClientPtr client) : zk(std::move(client)) {}
    ~Unowned() {
      for (const std::string& path : paths) client::remove_later(zk, path);
    }
    const ClientPtr zk;
    std::vector<std::string> paths;
  };
  const auto place = parse_position(writer.path().substr(writer.path().rfind('/') + 1));
  if (place->numbers_ended()) co_return Outcome<Hold>{ErrorCode::unimplemented, {}};
  client::ProtectedNode node;
  node.directory = path_;
  node.data = options_.identifier;
  node.options.mode = client::CreateMode::ephemeral;
  node.parent_mode = parent_mode(options_.parents, options_.naming);
  node.parent_levels = parent_levels(options_.parents);
  const SessionId owner = writer.holding()->node().owner;
  // The writer excludes all others meanwhile, so the two nodes of a bridge need no transaction.
  const std::vector<NodeName> names = contender_names(options_.naming, Claim::read, client::make_guid());
  Unowned unowned(zk_);
  std::vector<std::string>& paths = unowned.paths;
  for (const NodeName& name : names) {
    node.prefix = name.prefix;
    node.rest = name.rest + place->number;
    const Outcome<client::Created> created = co_await client::create_protected(zk_, node);
    if (created) paths.push_back(created.value.path);
    if (created && created.value.stat.ephemeral_owner == owner.value && !writer.is_lost()) continue;
    // If the writer has lost the lock, others may have written since.
    for (const std::string& path : paths) co_await client::remove_surely(zk_, path);
    paths.clear();
    co_return Outcome<Hold>{created ? ErrorCode::session_expired : created.err, {}};
  }
  // Not under the new node's zxid: a writer who waits already has a smaller one.
  const Holding::Node held{paths.front(), writer.fence(), owner};
  auto holding = std::make_shared<Holding>(zk_, held, options_.lost_when, revoke_listener(options_));
  const std::stop_token writer_lost = writer.lost();
  co_await holding->confirm(writer_lost);
  holding->begin(std::vector<std::string>(paths.begin() + 1, paths.end()));
  Hold reader(std::move(holding));
  paths.clear();
  co_await writer.release();
  if (options_.reentrant) readers_.record(caller, {&reader, 1});
  issued_.add({&reader, 1});
  co_return Outcome<Hold>{ErrorCode::ok, std::move(reader)};
}

}  // namespace paddock::recipes
