#include "client/init/plan.h"

#include <algorithm>
#include <utility>

#include "client/init/files.h"
#include "protocol/base/text.h"

namespace paddock::client::init {
namespace {

constexpr size_t kMaxServerId = 254;  // a session id has one byte for it, and TTL nodes reserve 255

bool lists(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::count(names, name) > 0;
}

std::string shell_word(std::string_view text) {
  if (to_lower(text).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789/._-:=@") == std::string::npos)
    return std::string(text);
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

Status normalize(Request& request) {
  std::string& directory = request.directory;
  if (directory.empty() || std::ranges::any_of(directory, [](unsigned char c) { return c < ' '; }))
    return make_fault("the directory's name must not be empty or contain control characters");
  if (directory.starts_with('-') || directory.starts_with('+')) directory.insert(0, "./");
  if (!directory.ends_with('/')) directory += '/';
  std::set<std::string> seen;
  for (auto* names : {&request.hosts, &request.observers, &request.removals, &request.clients}) {
    for (std::string& name : *names) {
      const auto checked = names == &request.clients ? client_name(name) : host_name(name);
      if (!checked) return checked.fault();
      name = *checked;
      if (!seen.insert(to_lower(name)).second)
        return make_fault("{} is named twice; each server and client needs a name of its own", name);
    }
  }
  return ok_status();
}

class Planner {
 public:
  Planner(const Inventory& before, Request request)
      : request_(std::move(request)), is_first_run_(before.servers.empty()), plan_{before} {}

  Result<Plan> run() {
    if (is_first_run_ && (request_.hosts.empty() || request_.renews || !request_.removals.empty())) {
      return make_fault("{} has no ensemble yet; create one with: paddock init {} HOST HOST HOST",
                        request_.directory, path(""));
    }
    if (const Status planned = request_.renews ? renew() : change(); !planned) return planned.fault();
    return std::move(plan_);
  }

 private:
  Status change() {
    for (const auto* hosts : {&request_.hosts, &request_.observers}) {
      for (const std::string& host : *hosts) {
        Status added = add_server(host, hosts == &request_.hosts ? Role::voter : Role::observer);
        if (!added) return added;
      }
    }
    for (const std::string& host : request_.removals) {
      Server* const server = find_server(host);
      if (server == nullptr) return unknown(host);
      server->role = Role::removed;
    }
    for (const std::string& name : request_.clients) {
      if (plan_.inventory.clients.contains(name)) continue;
      if (find_server(to_lower(name)) != nullptr || has_client_like(name))
        return make_fault("{} is the name of a server or of another client; choose another", name);
      plan_.inventory.clients.insert(name);
    }
    const auto voters = std::ranges::count(plan_.inventory.servers, Role::voter, &Server::role);
    if (voters == 0) return make_fault("no voter would remain; add another server first");
    if (voters % 2 == 0) {
      plan_.warnings.push_back(fmt::format(
          "{} voters tolerate no more failures than {}; use an odd number of voters", voters, voters - 1));
    }
    warn_of_omitted_voters();
    add_server_steps();
    add_removal_steps();
    add_client_steps();
    return ok_status();
  }

  Status add_server(const std::string& host, Role role) {
    std::vector<Server>& servers = plan_.inventory.servers;
    Server* const known = find_server(host);
    if (known != nullptr && known->role != Role::removed) {
      if (role == Role::observer && known->role == Role::voter)
        return make_fault("{} is a voter; remove it before you add it as an observer", host);
      // As in `--remove zk4 zk5`, but not when a replacement is repeated.
      const auto is_being_removed = [this](const Server& each) {
        return lists(request_.removals, each.host);
      };
      if (std::ranges::any_of(plan_.inventory.members(), is_being_removed))
        return make_fault("{} is already a member; to remove several servers, separate them with commas",
                          host);
      return ok_status();
    }
    if (has_client_like(host)) return make_fault("{} is a client's name; use the host's full name", host);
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

  Status renew() {
    if (!request_.observers.empty() || !request_.removals.empty())
      return make_fault("--renew changes no members; use --observer and --remove in a separate run");
    for (const std::string& host : request_.hosts) {
      const Server* const server = find_server(host);
      if (server == nullptr || server->role == Role::removed) return unknown(host);
    }
    for (const std::string& name : request_.clients) {
      if (!plan_.inventory.clients.contains(name)) return unknown(name);
    }
    const bool renews_all = request_.hosts.empty() && request_.clients.empty();
    if (renews_all) plan_.renewals.insert(kAdminName);
    for (const Server& server : plan_.inventory.members()) {
      if (!renews_all && !lists(request_.hosts, server.host)) continue;
      plan_.renewals.insert(server.host);
      add_command("Install the new certificates. The servers keep running.", install(server));
    }
    for (const std::string& name : plan_.inventory.clients) {
      if (!renews_all && !lists(request_.clients, name)) continue;
      plan_.renewals.insert(name);
      plan_.steps.push_back({fmt::format("Give {} to the application.", path(client_directory(name))), {}});
    }
    return ok_status();
  }

  // A list with both present and new hosts may be meant to correct a misspelled name.
  void warn_of_omitted_voters() {
    const auto is_new = [this](const std::string& host) { return lists(added_, host); };
    if (added_.empty() || std::ranges::all_of(request_.hosts, is_new)) return;
    for (const Server& server : plan_.inventory.servers) {
      if (server.role != Role::voter || lists(request_.hosts, server.host)) continue;
      plan_.warnings.push_back(fmt::format(
          "{} remains a member. To drop it, use --remove, or a new directory if no server is installed yet",
          server.host));
    }
  }

  // A request may list the present members along with the new ones.
  bool needs_install(const std::string& host) const {
    return added_.empty() ? lists(request_.hosts, host) || lists(request_.observers, host)
                          : lists(added_, host);
  }

  void add_server_steps() {
    for (const Server& server : plan_.inventory.members()) {
      if (server.is_initial && needs_install(server.host))
        add_command("Install and start the servers.", install(server));
    }
    const auto is_in_first_start = [this](const Server& server) {
      return server.is_initial && needs_install(server.host);
    };
    if (std::ranges::all_of(plan_.inventory.servers, is_in_first_start)) {
      add_command("Protect /, and let every client take locks and register services.",
                  as_admin(fmt::format("-t 60 \\\n"
                                       "  -c 'setAcl / x509:CN={}:cdrwa,world:anyone:r' \\\n"
                                       "  -c 'create /locks \"\" world:anyone:cr' \\\n"
                                       "  -c 'create /elections \"\" world:anyone:cr' \\\n"
                                       "  -c 'create /services \"\" world:anyone:cr' \\\n"
                                       "  -c 'create /semaphores \"\" world:anyone:cr'",
                                       kAdminName)));
    }
    for (const Server& server : plan_.inventory.members()) {
      if (server.is_initial || !needs_install(server.host)) continue;
      // It accepts a session only after it has the data. An earlier vote could cost the quorum.
      const std::string join =
          as_admin(fmt::format("-s {} -t 600 reconfig -add {}", shell_word(client_address(server)),
                               shell_word(server_line(server))));
      plan_.steps.push_back(
          {fmt::format("Start {}, and add it to the ensemble.", server.host), {install(server), join}});
    }
  }

  void add_removal_steps() {
    for (const std::string& host : request_.removals) {
      const Server& server = *find_server(host);
      plan_.steps.push_back(
          {fmt::format("Remove {} from the ensemble. Skip the second command if the host is gone.", host),
           {as_admin(fmt::format("-t 60 reconfig -remove {}", server.id)), install(server, "--remove ")}});
    }
  }

  void add_client_steps() {
    for (const std::string& name : request_.clients) {
      add_command(fmt::format("Create the subtree /{}. Then give {} to the application.", name,
                              path(client_directory(name))),
                  as_admin(fmt::format("create /{0} '' x509:CN={0}:cdrwa", name)));
    }
  }

  void add_command(const std::string& purpose, std::string command) {
    if (plan_.steps.empty() || plan_.steps.back().purpose != purpose) plan_.steps.push_back({purpose, {}});
    plan_.steps.back().commands.push_back(std::move(command));
  }

  std::string path(const std::string& relative) const { return shell_word(request_.directory + relative); }

  std::string install(const Server& server, std::string_view option = {}) const {
    return fmt::format("sh {} {}root@{}", path(server_directory(server) + "/install.sh"), option,
                       server.host);
  }

  // With the profile spelled out, a command cannot reach another ensemble that the environment selects.
  std::string as_admin(const std::string& arguments) const {
    return fmt::format("paddock --profile {} {}", path(kAdminProfile), arguments);
  }

  Server* find_server(const std::string& host) {
    const auto found = std::ranges::find(plan_.inventory.servers, host, &Server::host);
    return found == plan_.inventory.servers.end() ? nullptr : &*found;
  }

  // X.509 names compare without regard to letter case.
  bool has_client_like(const std::string& name) const {
    return std::ranges::any_of(plan_.inventory.clients,
                               [&](const std::string& client) { return to_lower(client) == to_lower(name); });
  }

  Fault unknown(const std::string& name) const {
    return make_fault("{} is unknown; `paddock init {}` lists the servers and clients", name, path(""));
  }

  const Request request_;
  const bool is_first_run_;
  Plan plan_;
  std::vector<std::string> added_;
};

}  // namespace

Result<Plan> make_plan(const Inventory& before, Request request) {
  if (const Status valid = normalize(request); !valid) return valid.fault();
  return Planner(before, std::move(request)).run();
}

}  // namespace paddock::client::init
