#include "server/main/reload.h"

#include <memory>
#include <utility>

#include "server/config/settings/setting_changes.h"
#include "server/config/settings/settings.h"
#include "server/logging/logger.h"
#include "server/net/tls/certificate_registry.h"

namespace paddock {

struct Reload::Wanted {
  config::Config config;
  Settings settings;
  logging::Options log;
};

namespace {

// Empty: clients do not log in by passwords.
sasl::Passwords passwords_in(const Settings& settings) {
  const auto& sasl = settings.zookeeper.access.sasl;
  return sasl ? sasl->passwords : sasl::Passwords();
}

}  // namespace

Reload::Reload(boost::asio::io_context& io, config::CommandLine command_line, config::Config running,
               const Settings& settings, Host& host, bool has_etcd_flags)
    : errands_(io.get_executor()),
      command_line_(std::move(command_line)),
      running_(std::move(running)),
      has_logins_(settings.zookeeper.access.sasl.has_value()),
      clients_(passwords_in(settings)),
      host_(host),
      has_etcd_flags_(has_etcd_flags) {}

void Reload::begin() {
  host_.look_for_certificates();
  net::request_certificate_reload();
  const auto wanted = std::make_shared<Wanted>();
  const auto read = [wanted, command_line = command_line_]() -> errands::Errands::Answer {
    auto config = config::load_config(command_line);
    if (!config) return config.fault();
    auto settings = settings_of(*config);
    if (!settings) return settings.fault();
    const auto log = log_options(*config);
    if (!log) return log.fault();
    *wanted = {std::move(*config), std::move(*settings), *log};
    return std::optional<std::string>();
  };
  errands_.run(read, [this, wanted](const errands::Errands::Answer& answer) {
    if (answer) return take(*wanted);
    logging::error("reload_failed",
                   {{"reason", answer.fault().message}, {"consequence", "nothing was changed"}});
  });
}

// Names alone: passwords are nobody's business.
void Reload::note_logins(const Settings& settings) {
  if (settings.zookeeper.access.sasl.has_value() != has_logins_) {
    logging::warn("restart_needed", {{"key", logging::word("java.security.auth.login.config")},
                                     {"reason", has_logins_ ? "its section for clients was removed"
                                                            : "a section for clients was added"}});
    return;
  }
  const sasl::Passwords wanted = passwords_in(settings);
  const auto tell = [](const char* what, const std::string& user) {
    logging::info("login_changed", {{"user", user}, {"what", logging::word(what)}});
  };
  for (const auto& [user, password] : wanted) {
    const auto known = clients_.find(user);
    if (known == clients_.end()) {
      tell("added", user);
    } else if (known->second != password) {
      tell("password", user);
    }
  }
  for (const auto& [user, password] : clients_) {
    if (!wanted.contains(user)) tell("removed", user);
  }
  clients_ = wanted;
}

void Reload::take(const Wanted& wanted) {
  int changed = 0;
  int waiting = 0;
  if (const auto members = movable_members(running_, wanted.config); !members.empty() && !has_etcd_flags_) {
    changed += adopt_members(running_, wanted.config, members);
    host_.move_members(members);
  }
  for (const SettingChange& change : setting_changes(running_, wanted.config)) {
    if (change.takes_effect) {
      ++changed;
      logging::info("setting_changed",
                    {{"key", logging::word(change.key)}, {"from", change.from}, {"to", change.to}});
    } else {
      ++waiting;
      logging::warn("restart_needed",
                    {{"key", logging::word(change.key)}, {"from", change.from}, {"to", change.to}});
    }
  }
  note_logins(wanted.settings);
  host_.adjust(wanted.settings);
  logging::set_level(wanted.log.level);
  adopt_adjustable(running_, wanted.config);
  logging::info("reloaded", {{"changed", changed}, {"restart_needed", waiting}});
}

}  // namespace paddock
