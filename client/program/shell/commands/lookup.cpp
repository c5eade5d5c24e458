// session and owner: whose a session or an ephemeral node is.
#include <map>
#include <set>

#include "client/program/shell/commands/holders.h"
#include "client/program/shell/ensemble/ensemble.h"
#include "client/program/shell/ensemble/four_letter.h"
#include "client/program/shell/ensemble/server_connections.h"
#include "client/program/shell/ensemble/session_users.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/subtree.h"

namespace paddock::client::shell {
namespace {

// `user` is null if it is unknown.
void show(Shell& shell, const ServerConnection& connection, const SessionUser* user) {
  const std::string session = hex_text(connection.session);
  std::string text = fmt::format("{} {} on {}, timeout {} ms, last {}", session, connection.client,
                                 connection.server, connection.timeout_ms, connection.last_operation);
  Json fields = {{"session", session},
                 {"client", connection.client},
                 {"server", connection.server},
                 {"timeout_ms", connection.timeout_ms},
                 {"last", connection.last_operation}};
  if (user != nullptr && !user->user.empty()) {
    text += ", user " + cell_text(user->user);
    fields["user"] = user->user;
  }
  if (user != nullptr && user->certificate) {
    const auto& [subject, issuer, expires_ms] = *user->certificate;
    text += fmt::format(", certificate from {}, expires {}", cell_text(issuer),
                        local_time_text(expires_ms, "%Y-%m-%d %H:%M %Z"));
    fields.update({{"subject", subject}, {"issuer", issuer}, {"expires_ms", expires_ms}});
  }
  shell.out().row(text, fields);
}

// Empty if the server does not list them. Each reason is printed once.
std::map<int64_t, SessionUser> users_on(Shell& shell, const HostPort& server,
                                        std::set<std::string>& reasons) {
  if (!fetch_reports({server}, shell.options().connection.transport).front().settings) return {};
  auto users = fetch_session_users(shell, server);
  if (users) return std::move(*users);
  if (reasons.insert(users.fault().message).second)
    shell.complain(fmt::format("{}: {}", to_string(server), users.fault().message));
  return {};
}

// Shows the sessions of all servers for which `wanted` is true.
ExitCode show_sessions(Shell& shell, const std::function<bool(int64_t)>& wanted, const std::string& whom,
                       bool with_users = false) {
  const auto [servers, unlocated] = locate_servers(shell);
  const auto answers = ask_servers(servers, "cons", shell.options().connection.transport);
  bool is_complete = unlocated.empty();
  bool has_found = false;
  std::set<std::string> reasons;
  for (size_t i = 0; i < servers.size(); ++i) {
    if (!answers[i]) {
      shell.complain(answers[i].fault().message);
      is_complete = false;
      continue;
    }
    const auto users = with_users ? users_on(shell, servers[i], reasons) : std::map<int64_t, SessionUser>();
    for (const ServerConnection& connection : parse_cons(to_string(servers[i]), answers[i].value().text)) {
      if (!wanted(connection.session)) continue;
      const auto user = users.find(connection.session);
      show(shell, connection, user == users.end() ? nullptr : &user->second);
      has_found = true;
    }
  }
  if (has_found) return ExitCode::ok;
  if (is_complete)
    return shell.fail(ExitCode::refused, fmt::format("No server has a connection of {}", whom));
  return shell.fail(ExitCode::refused,
                    fmt::format("The connection of {} is unknown: every server must be reachable, "
                                "and have 'cons' in 4lw.commands.whitelist",
                                whom));
}

ExitCode own_session(Shell& shell) {
  struct Own {
    int64_t id = 0;
    int32_t timeout_ms = 0;
  };
  const auto own = shell.zk().call<Own>([](Client& client, const Callback<Own>& done) {
    done({ErrorCode::ok, {client.session_id().value, client.negotiated_timeout_ms()}});
  });
  if (!own) return shell.refuse(own.err, "session");
  const std::string id = hex_text(own.value.id);
  const std::string_view state = state_name(shell.zk().state());
  shell.out().show(
      fmt::format("{} {} with {}, timeout {} ms", id, state, shell.options().servers, own.value.timeout_ms),
      {{"session", id},
       {"state", state},
       {"servers", shell.options().servers},
       {"timeout_ms", own.value.timeout_ms}});
  return ExitCode::ok;
}

ExitCode session(Shell& shell, const Arguments& arguments) {
  if (arguments.has("-a"))
    return show_sessions(
        shell, [](int64_t) { return true; }, "anybody", true);
  if (arguments.count() == 0) return own_session(shell);
  std::string given = arguments.at(0);
  if (!given.starts_with("0x")) given.insert(0, "0x");
  return show_sessions(
      shell, [&](int64_t id) { return hex_text(id) == given; }, given);
}

ExitCode owner(Shell& shell, const Arguments& arguments) {
  const std::string& path = arguments.at(0);
  const auto stat = shell.zk().exists(path);
  if (!stat) return shell.refuse(stat.err, path);
  if (!is_ephemeral(stat.value)) {
    return shell.fail(ExitCode::refused, fmt::format("{} is not ephemeral: nobody owns it", path));
  }
  const int64_t owner_id = stat.value.ephemeral_owner;
  return show_sessions(
      shell, [&](int64_t id) { return id == owner_id; }, hex_text(owner_id));
}

}  // namespace

Family lookup_commands() {
  return {"Clients",
          {{
               .name = "session",
               .parameters = "[ID]",
               .summary = "show this session, or the client address and server of another one",
               .flags = {{"-a", "", "list the sessions of all servers, with their users and certificates"}},
               .examples = {"session", "session 0x100000a3c480001"},
               .most = 1,
               .paths = 0,
               .run = session,
               .details = "To show other sessions, the servers must allow the four-letter word cons.",
           },
           {
               .name = "owner",
               .parameters = "PATH",
               .summary = "show the session, client address and server that own an ephemeral node",
               .examples = {"owner /members/m-0000000001"},
               .least = 1,
               .most = 1,
               .run = owner,
               .only_reads = true,
           },
           holders_command()}};
}

}  // namespace paddock::client::shell
