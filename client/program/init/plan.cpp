#include "client/program/init/plan.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "client/program/init/files.h"
#include "client/program/init/mistakes.h"
#include "client/program/init/rotation.h"
#include "client/program/init/script.h"
#include "protocol/base/text.h"

namespace paddock::client::init {
namespace {

constexpr size_t kMaxServerId = 254;  // a session id has one byte for it, and TTL nodes reserve 255

bool lists(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::count(names, name) > 0;
}

Status normalize_directory(std::string& directory) {
  if (directory.empty() || std::ranges::any_of(directory, [](unsigned char c) { return c < ' '; }))
    return make_fault("the directory's name must not be empty or contain control characters");
  if (directory.starts_with('-') || directory.starts_with('+')) directory.insert(0, "./");
  if (!directory.ends_with('/')) directory += '/';
  return ok_status();
}

bool has_names(const Request& request) {
  return !request.hosts.empty() || !request.observers.empty() || !request.removals.empty() ||
         !request.clients.empty() || !request.admins.empty() || !request.readers.empty() ||
         !request.shared_names.empty();
}

Status check_combination(const Request& request) {
  const bool has_more = has_names(request) || request.renews;
  if (request.isolates && request.omits_isolation)
    return make_fault("--isolate and --no-isolate contradict each other; give only one of them");
  if (request.isolates && (request.new_ca || request.renews || !request.revocations.empty()))
    return make_fault("--isolate changes no keys; use --new-ca, --renew and --revoke in a separate run");
  if (request.round && !request.new_ca) return make_fault("--round needs --new-ca");
  if (request.new_ca && (has_more || !request.revocations.empty()))
    return make_fault("--new-ca takes no names; make other changes in a separate run");
  if (!request.revocations.empty() && has_more)
    return make_fault("--revoke needs a run of its own; separate several names with commas");
  if (request.renews && (!request.observers.empty() || !request.removals.empty()))
    return make_fault("--renew changes no members; use --observer and --remove in a separate run");
  return ok_status();
}

// A user is a client, a reader or an administrator.
class Planner {
 public:
  Planner(const Inventory& before, Request request)
      : request_(std::move(request)),
        is_first_run_(before.servers.empty()),
        // A repeated request needs the steps again, because its commands may have failed. Only an ensemble
        // that enforces quotas is known to have been isolated from its first run.
        turns_isolation_on_(request_.isolates && !is_first_run_ &&
                            (!before.enforces_quotas || !has_names(request_))),
        plan_{before},
        script_(request_.directory, plan_) {}

  Result<Plan> run() {
    if (is_first_run_ && (request_.hosts.empty() || request_.renews || !request_.removals.empty())) {
      return make_fault("{} has no ensemble yet; create one with: {}", request_.directory,
                        script_.init("HOST HOST HOST"));
    }
    if (request_.omits_isolation && inventory().is_isolated) {
      return make_fault(
          "--no-isolate is for a new directory, but {} is already isolated. If no server is installed yet, "
          "delete the directory and run this again. Otherwise see docs/isolation.md#turn-isolation-off",
          request_.directory);
    }
    if (const Status valid = normalize_names(); !valid) return valid.fault();
    const Status planned = request_.new_ca                 ? plan_round(request_.round, plan_, script_)
                           : !request_.revocations.empty() ? revoke()
                           : request_.renews               ? renew()
                                                           : change();
    if (!planned) return planned.fault();
    if (const int64_t round = inventory().round(); !request_.new_ca && inventory().trusts_two_cas()) {
      plan_.warnings.push_back(fmt::format(
          "The CAs are being replaced, and these files need round {0} of 3 on the servers. To print its "
          "commands again: {1}",
          round, script_.init(fmt::format("--new-ca --round {}", round))));
    }
    return std::move(plan_);
  }

 private:
  Inventory& inventory() { return plan_.inventory; }

  // Also moves the users among the removals, and among the names to renew, to lists of their own.
  Status normalize_names() {
    std::set<std::string> seen;
    std::vector<std::string> renewed_users;
    for (auto* names : {&request_.hosts, &request_.observers, &request_.removals, &request_.clients,
                        &request_.admins, &request_.readers, &request_.revocations, &request_.shared_names}) {
      const bool takes_any = names == &request_.removals || names == &request_.revocations ||
                             (names == &request_.hosts && request_.renews);
      const bool takes_users =
          names == &request_.clients || names == &request_.admins || names == &request_.readers;
      for (const std::string& typed : std::exchange(*names, {})) {
        const std::string user = takes_any && !is_member(to_lower(typed)) ? find_user(typed) : "";
        const auto name = !user.empty() ? Result<std::string>(user)
                          : takes_users ? client_name(typed)
                                        : host_name(typed);
        if (!name) return takes_any && client_name(typed) ? unknown(typed) : name.fault();
        if (!seen.insert(to_lower(*name)).second)
          return make_fault("{} is named twice; each server and client needs a name of its own", *name);
        if (user.empty() || names == &request_.revocations) {
          names->push_back(*name);
        } else {
          (names == &request_.removals ? removed_users_ : renewed_users).push_back(user);
        }
      }
    }
    request_.clients.insert(request_.clients.end(), renewed_users.begin(), renewed_users.end());
    return ok_status();
  }

  Status change() {
    for (const auto* hosts : {&request_.hosts, &request_.observers}) {
      for (const std::string& host : *hosts) {
        Status added = add_server(host, hosts == &request_.hosts ? Role::voter : Role::observer);
        if (!added) return added;
      }
    }
    if (Status changed = change_shared_names(); !changed) return changed;
    for (const std::string& host : request_.removals) {
      Server* const server = find_server(host);
      if (server == nullptr) return unknown(host);
      server->role = Role::removed;
    }
    for (const std::string& name : removed_users_) {
      if (Status removed = remove_user(name); !removed) return removed;
    }
    if (Status added = add_users(); !added) return added;
    const bool begins_isolated = is_first_run_ && !request_.omits_isolation;
    if (request_.isolates || begins_isolated) inventory().is_isolated = true;
    // Without isolation, any client could stop the others' writes with a quota. In a running ensemble,
    // forgotten quotas would begin to refuse writes.
    if (begins_isolated) inventory().enforces_quotas = true;
    if (inventory().voter_count() == 0) {
      return make_fault(
          "no voter would remain; name the new servers too. If the old ones are lost, see "
          "docs/restore.md#rebuild-under-new-names");
    }
    plan_.warnings = likely_mistakes(request_, inventory(), added_, script_);
    add_access_steps();
    add_server_steps();
    add_removal_steps();
    add_user_steps();
    if (turns_isolation_on_) add_isolation_steps();
    if (!install_option().empty() && !(request_.shared_names.empty() && removed_names_.empty()))
      script_.add_installs("Check that every server has its new certificate.");
    return ok_status();
  }

  Status add_server(const std::string& host, Role role) {
    std::vector<Server>& servers = inventory().servers;
    Server* const known = find_server(host);
    if (known != nullptr && known->role != Role::removed) {
      if (role == Role::observer && known->role == Role::voter)
        return make_fault("{} is a voter; remove it before you add it as an observer", host);
      // As in `--remove zk4 zk5`, but not when a replacement is repeated.
      if (std::ranges::any_of(request_.removals, [this](const std::string& each) { return is_member(each); }))
        return make_fault("{} is already a member; to remove several servers, separate them with commas",
                          host);
      return ok_status();
    }
    if (is_active_user(find_user(host))) {
      return make_fault(
          "{} is a client's name or an administrator's; separate several of those with commas, or use the "
          "host's full name",
          host);
    }
    if (inventory().shared_names.contains(host)) {
      return make_fault("{} is a shared name; use the host's own name, or first run: {}", host,
                        script_.init("--remove " + host));
    }
    inventory().former_shared_names.erase(host);
    if (known != nullptr) {
      *known = {known->id, host, role, false};
      plan_.renewals.insert(host);
    } else if (servers.size() < kMaxServerId) {
      servers.push_back({servers.size() + 1, host, role, is_first_run_});
    } else {
      return make_fault("all {} server ids are used; reuse the name of a removed server", kMaxServerId);
    }
    added_.push_back(host);
    return ok_status();
  }

  // Also moves the shared names among the removals to a list of their own.
  Status change_shared_names() {
    for (const std::string& name : request_.shared_names) {
      if (std::ranges::count(kLoopbackNames, name) > 0)
        return make_fault("every server's certificate has the name {} already; leave it out", name);
      // With a member's name in its certificate, any server could vote as that member.
      if (find_server(name) != nullptr || !find_user(name).empty()) {
        return make_fault(
            "{} is or was the name of a server, client, reader or administrator; choose another shared name",
            name);
      }
      inventory().former_shared_names.erase(name);
      inventory().shared_names.insert(name);
    }
    for (const std::string& name : std::exchange(request_.removals, {})) {
      if (inventory().shared_names.erase(name) > 0) inventory().former_shared_names.insert(name);
      (inventory().former_shared_names.contains(name) ? removed_names_ : request_.removals).push_back(name);
    }
    return ok_status();
  }

  Status add_users() {
    for (const auto& [names, users] : {std::pair(&request_.clients, &inventory().clients),
                                       std::pair(&request_.admins, &inventory().admins),
                                       std::pair(&request_.readers, &inventory().readers)}) {
      for (const std::string& name : *names) {
        if (Status added = add_user(name, *users); !added) return added;
      }
    }
    return ok_status();
  }

  // `users`: the inventory's clients, administrators or readers.
  Status add_user(const std::string& name, std::set<std::string>& users) {
    if (users.contains(name)) return ok_status();
    const bool is_admin = &users == &inventory().admins;
    const bool is_client = &users == &inventory().clients;
    const std::string lower = to_lower(name);
    if (is_client && (lower == "zookeeper" || lists(shared_nodes(), "/" + lower)))
      return make_fault("/{} is shared by all clients; choose another name", lower);
    if (inventory().shared_names.contains(lower))
      return make_fault("{} is a shared name of the servers; choose another", name);
    const std::string known = find_user(name);
    if (is_member(lower) || is_active_user(known))
      return make_fault(
          "{} is the name of a server, or of another client, reader or administrator; choose another", name);
    if (!known.empty() && known != name)
      return make_fault("{} differs only in case from the removed {}; use that name or another", name, known);
    // A server that has missed the removal would give the new key the old permissions.
    if (!is_admin && inventory().former_admins.contains(name))
      return make_fault("{} was an administrator; choose another name for a {}", name,
                        is_client ? "client" : "reader");
    if (is_client && inventory().former_readers.contains(name))
      return make_fault("{} was a reader; choose another name for a client", name);
    (is_admin ? inventory().former_admins : inventory().former_readers).erase(name);
    users.insert(name);
    return ok_status();
  }

  Status remove_user(const std::string& name) {
    if (name == kAdminName) {
      return make_fault(
          "the printed commands need {0}, so it cannot be removed; to lock out its key, run: {1}", name,
          script_.init("--revoke " + name));
    }
    if (!is_active_user(name)) return ok_status();
    inventory().clients.erase(name);
    if (inventory().admins.erase(name) > 0) inventory().former_admins.insert(name);
    if (inventory().readers.erase(name) > 0) inventory().former_readers.insert(name);
    plan_.revocations.insert(name);
    return ok_status();
  }

  Status renew() {
    for (const std::string& host : request_.hosts) {
      if (!is_member(host)) return unknown(host);
    }
    if (Status changed = change_shared_names(); !changed) return changed;
    std::set<std::string> users(request_.clients.begin(), request_.clients.end());
    users.insert(request_.admins.begin(), request_.admins.end());
    users.insert(request_.readers.begin(), request_.readers.end());
    const bool renews_all = request_.hosts.empty() && users.empty();
    if (renews_all) {
      plan_.renewals.insert(kAdminName);
      users = inventory().clients;
      users.insert(inventory().admins.begin(), inventory().admins.end());
      users.insert(inventory().readers.begin(), inventory().readers.end());
    }
    for (const Server& server : inventory().members()) {
      if (!renews_all && request_.shared_names.empty() && !lists(request_.hosts, server.host)) continue;
      plan_.renewals.insert(server.host);
      script_.add("Install the new certificates. The servers keep running.", script_.install(server));
    }
    for (const std::string& name : users) {
      if (!is_active_user(name)) return unknown(name);
      plan_.renewals.insert(name);
      script_.add_note(handover(name));
    }
    return ok_status();
  }

  Status revoke() {
    for (const std::string& name : request_.revocations) {
      if (!is_active_user(name) && find_server(name) != nullptr) {
        return make_fault(
            "{} is a server, whose key cannot be revoked. If it was stolen, replace the CAs with: {}", name,
            script_.init("--new-ca"));
      }
      if (!is_active_user(name)) return unknown(name);
      plan_.revocations.insert(name);
    }
    for (const std::string& name : request_.revocations)
      script_.add_note(handover(name) + " Its new certificate works already.");
    script_.add_installs(fmt::format("Lock out the earlier certificates of {}. The servers keep running.",
                                     fmt::join(request_.revocations, ", ")),
                         install_option());
    plan_.changes_password = plan_.revocations.contains(kAdminName);
    if (plan_.changes_password) {
      script_.add_restarts(
          "Change the super password, which makes any certificate the super user. The servers restart one at "
          "a time.",
          install_option());
    }
    return ok_status();
  }

  // A certificate that one host cannot take must not keep a revocation from the others.
  std::string_view install_option() const {
    return request_.revocations.empty() && removed_users_.empty() ? "" : "--keep-going";
  }

  // A request may list the present members along with the new ones.
  bool needs_install(const std::string& host) const {
    return added_.empty() ? lists(request_.hosts, host) || lists(request_.observers, host)
                          : lists(added_, host);
  }

  void add_access_steps() {
    std::vector<std::string> purposes;
    if (!removed_users_.empty())
      purposes.push_back(fmt::format("Lock out {}.", fmt::join(removed_users_, ", ")));
    if (!request_.admins.empty())
      purposes.push_back(fmt::format("Give all permissions to {}.", fmt::join(request_.admins, ", ")));
    if (!request_.readers.empty())
      purposes.push_back(fmt::format("Let {} read every znode.", fmt::join(request_.readers, ", ")));
    if (!request_.shared_names.empty())
      purposes.push_back(fmt::format("Add {} to the certificates.", fmt::join(request_.shared_names, ", ")));
    if (!removed_names_.empty())
      purposes.push_back(fmt::format("Remove {} from the certificates.", fmt::join(removed_names_, ", ")));
    if (purposes.empty()) return;
    const std::string purpose = fmt::format("{} The servers keep running.", fmt::join(purposes, " "));
    for (const Server& server : inventory().members()) {
      if (!needs_install(server.host)) script_.add(purpose, script_.install(server, install_option()));
    }
  }

  void add_server_steps() {
    const auto is_in_first_start = [this](const Server& server) {
      return server.is_initial && needs_install(server.host);
    };
    for (const Server& server : inventory().members()) {
      if (is_in_first_start(server))
        script_.add("Install and start the servers.", script_.install(server, install_option()));
    }
    if (std::ranges::all_of(inventory().servers, is_in_first_start)) {
      std::string arguments = fmt::format(
          "-t 60 \\\n  -c 'setAcl / x509:CN={}:cdrwa,world:anyone:r --if-grants world:anyone:a'", kAdminName);
      for (const std::string& node : shared_nodes())
        arguments += fmt::format(" \\\n  -c 'create {} \"\" world:anyone:cr --if-missing'", node);
      script_.add("Protect /, and let every client take locks and register services.",
                  script_.as_admin(arguments));
    }
    for (const Server& server : inventory().members()) {
      if (server.is_initial || !needs_install(server.host)) continue;
      plan_.joining.insert(server.host);
      const std::string purpose = fmt::format("Start {}, and add it to the ensemble.", server.host);
      script_.add(purpose, script_.install(server, install_option()));
      // It accepts a session only after it has the data. An earlier vote could cost the quorum.
      script_.add(purpose, script_.as_admin(fmt::format("-s {} -t 600 reconfig -add {} --if-needed",
                                                        shell_word(client_address(server)),
                                                        shell_word(server_line(server)))));
    }
  }

  void add_removal_steps() {
    for (const std::string& host : request_.removals) {
      const Server& server = *find_server(host);
      plan_.steps.push_back(
          {fmt::format("Remove {} from the ensemble. Skip the second command if the host is gone.", host),
           {script_.as_admin(fmt::format("-t 60 reconfig -remove {} --if-needed", server.id)),
            script_.install(server, "--remove")}});
    }
  }

  void add_user_steps() {
    for (const std::string& name : request_.clients) {
      script_.add(fmt::format("Create the subtree /{}. Then give {} to the application.", name,
                              script_.path(client_directory(name))),
                  script_.as_admin(create_subtree(name)));
    }
    for (const std::string& name : request_.admins) script_.add_note(handover(name));
    for (const std::string& name : request_.readers) script_.add_note(handover(name));
  }

  // With ADMIN, the ACL tools of Kafka and Solr would open the top-level node.
  std::string client_acl(const std::string& name) const {
    return fmt::format("x509:CN={}:{}", name, plan_.inventory.is_isolated ? "cdrw" : "cdrwa");
  }

  std::string create_subtree(const std::string& name) const {
    return fmt::format("create /{} '' {} --if-missing", name, client_acl(name));
  }

  void add_isolation_steps() {
    for (const std::string& name : inventory().clients) {
      // Once the node is closed, its ACL is the operator's.
      const std::string close =
          fmt::format("setAcl /{0} {1} --if-missing --if-grants x509:CN={0}:a,world:anyone:cdrwa", name,
                      client_acl(name));
      // A client that only scrapes metrics may never have got its node.
      script_.add(
          "Close each application's top-level node. This replaces its ACL unless it is closed already, so "
          "then\n"
          "add an entry for any other application that uses the node.",
          script_.as_admin(fmt::format("-c \"{}\" -c '{}'", create_subtree(name), close)));
    }
    script_.add_restarts(
        "Turn isolation on. The servers restart one at a time. An etcd port needs its users or its own\n"
        "trust store first; see docs/isolation.md#turn-isolation-on");
  }

  std::string handover(const std::string& name) const {
    if (plan_.inventory.clients.contains(name))
      return fmt::format("Give {} to the application.", script_.path(client_directory(name)));
    if (plan_.inventory.readers.contains(name))
      return fmt::format("Give {} to the reader.", script_.path(reader_directory(name)));
    return fmt::format("Give {} to the administrator.", script_.path(admin_directory(name)));
  }

  Server* find_server(const std::string& host) {
    const auto found = std::ranges::find(inventory().servers, host, &Server::host);
    return found == inventory().servers.end() ? nullptr : &*found;
  }

  bool is_member(const std::string& host) {
    const Server* const server = find_server(host);
    return server != nullptr && server->role != Role::removed;
  }

  // The name of a present or removed user, or else empty. X.509 names compare without regard to letter case.
  std::string find_user(const std::string& typed) const {
    std::set<std::string> names = plan_.inventory.clients;
    names.insert(plan_.inventory.admins.begin(), plan_.inventory.admins.end());
    names.insert(plan_.inventory.readers.begin(), plan_.inventory.readers.end());
    names.insert(kAdminName);
    for (const auto& revocation : plan_.inventory.revocations) names.insert(revocation.first);
    const auto found = std::ranges::find(names, to_lower(typed), to_lower);
    return found == names.end() ? "" : *found;
  }

  bool is_active_user(const std::string& name) const {
    return name == kAdminName || plan_.inventory.clients.contains(name) ||
           plan_.inventory.admins.contains(name) || plan_.inventory.readers.contains(name);
  }

  Fault unknown(const std::string& name) const {
    if (plan_.inventory.former_readers.contains(name))
      return make_fault("{} was removed and is locked out; --reader admits it again", name);
    if (plan_.inventory.revocations.contains(name))
      return make_fault("{} was removed and is locked out; --client or --admin admits it again", name);
    return make_fault("{} is unknown; `paddock init {}` lists the servers and clients", name,
                      script_.path(""));
  }

  Request request_;
  const bool is_first_run_;
  const bool turns_isolation_on_;  // in a running ensemble
  Plan plan_;
  Script script_;
  std::vector<std::string> added_;
  std::vector<std::string> removed_users_;
  std::vector<std::string> removed_names_;  // shared names
};

}  // namespace

Result<Plan> make_plan(const Inventory& before, Request request) {
  if (const Status valid = normalize_directory(request.directory); !valid) return valid.fault();
  if (const Status valid = check_combination(request); !valid) return valid.fault();
  return Planner(before, std::move(request)).run();
}

}  // namespace paddock::client::init
