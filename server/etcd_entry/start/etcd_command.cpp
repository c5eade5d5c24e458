#include "server/etcd_entry/start/etcd_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "protocol/base/text.h"
#include "protocol/config/durable_files.h"
#include "protocol/config/text_file.h"
#include "protocol/etcd/messages.h"
#include "protocol/membership/membership_lines.h"
#include "server/etcd/auth/passwords.h"
#include "server/etcd_entry/config_file.h"
#include "server/etcd_entry/start/etcd_files.h"
#include "server/etcd_entry/start/etcd_membership.h"
#include "server/etcd_entry/start/etcd_restored.h"
#include "server/etcd_entry/start/etcd_stamps.h"
#include "server/etcd_entry/translate.h"
#include "server/logging/logger.h"
#include "server/recovery/ownership.h"
#include "server/startup/recorded_id.h"
#include "server/system/image.h"
#include "server/system/version.h"

namespace paddock {
namespace {

constexpr int kEtcdFailure = 1;
constexpr int kEtcdUsageError = 2;

etcd_entry::Environment process_environment() {
  etcd_entry::Environment variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const size_t equals = text.find('=');
    if (equals != std::string_view::npos) variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return variables;
}

// Removes Bitnami's two variables, which are no flags. As in its image, the file takes precedence and loses
// its final newlines.
Result<std::string> take_root_password(etcd_entry::Environment& environment) {
  constexpr const char* kVariable = "ETCD_ROOT_PASSWORD";
  constexpr const char* kFileVariable = "ETCD_ROOT_PASSWORD_FILE";
  std::string password = etcd_entry::variable_of(environment, kVariable);
  const std::string file = etcd_entry::variable_of(environment, kFileVariable);
  environment.erase(kVariable);
  environment.erase(kFileVariable);
  if (!file.empty()) {
    const auto bytes = config::read_file(file);
    if (!bytes) return make_fault("{}: {}", kFileVariable, bytes.fault().message);
    password = bytes->substr(0, bytes->find_last_not_of('\n') + 1);
    if (password.empty()) return make_fault("{}: {} is empty; write a password into it", kFileVariable, file);
  }
  if (password.size() > etcd::kMaxPasswordBytes || password.find('\0') != std::string::npos) {
    return make_fault("{}: choose a password of at most {} bytes, without a zero byte",
                      file.empty() ? kVariable : kFileVariable, etcd::kMaxPasswordBytes);
  }
  return password;
}

Result<etcd_entry::Flags> flags_of_file(const std::string& file, std::vector<std::string>& notices) {
  std::error_code unknown;
  if (const uintmax_t size = std::filesystem::file_size(file, unknown);
      !unknown && size > etcd_entry::kMaxConfigFileBytes) {
    return make_fault("{}: it has more than {} bytes", file, etcd_entry::kMaxConfigFileBytes);
  }
  const auto text = config::read_text(file);
  if (!text) return text.fault();
  notices.push_back(fmt::format("{} replaces all other flags and ETCD_* variables", file));
  return etcd_entry::parse_config_file(*text, file, notices);
}

Result<etcd_entry::Flags> effective_flags(etcd_entry::Flags flags, const etcd_entry::Environment& environment,
                                          std::vector<std::string>& notices) {
  const std::string file =
      flags.text("config-file", etcd_entry::variable_of(environment, "ETCD_CONFIG_FILE"));
  if (!file.empty()) return flags_of_file(file, notices);
  if (auto added = etcd_entry::add_variables(environment, flags, notices); !added) return added.fault();
  // etcd does not require this of a configuration file.
  if (flags.has("listen-client-urls") && !flags.has("advertise-client-urls"))
    return make_fault("--advertise-client-urls is required when --listen-client-urls is set explicitly");
  return flags;
}

Result<etcd_entry::Cluster> stored_cluster(const std::string& data_dir) {
  const std::string config_file = etcd_entry::entry_files(data_dir).config();
  const auto text = config::read_text(config_file);
  if (!text) return text.fault();
  auto cluster = etcd_entry::cluster_in(*text);
  if (!cluster) return make_fault("{}: {}", config_file, cluster.fault().message);
  const auto myid = config::read_text(etcd_entry::myid_in(data_dir));
  const auto id = myid ? parse_number(trim(*myid)) : recorded_server_id(data_dir);
  if (!id && !cluster->is_alone()) return make_fault("{}/myid does not hold this member's id", data_dir);
  cluster->self = id.value_or(1);
  if (cluster->dynamic_file.empty()) return cluster;

  cluster->dynamic_file = std::filesystem::path(config_file)
                              .replace_filename(std::filesystem::path(cluster->dynamic_file).filename());
  const auto lines = config::read_text(cluster->dynamic_file);
  if (!lines) return lines.fault();
  auto membership = zab::parse_membership(*lines);
  if (!membership) return make_fault("{}: {}", cluster->dynamic_file, membership.fault().message);
  cluster->membership = std::move(*membership);
  return cluster;
}

// The directory as it will be once the restore, or the removal of etcd's files, has been applied.
Result<etcd_entry::DataDirectory> inspect_data_dir(const EtcdMemberDir& member,
                                                   const RestoredDirectory& restored) {
  const std::string data_dir = member.current().data_dir;
  etcd_entry::DataDirectory directory;
  directory.has_data = restored.is_pending();
  directory.restored_name = restored.listed_name();
  if (restored.is_pending() || member.action() == etcd_entry::MemberAction::empty) return directory;
  directory.has_data = has_joined_cluster(data_dir);
  if (directory.has_data) directory.server_id = recorded_server_id(data_dir);
  if (!is_present(etcd_entry::entry_files(data_dir).config()) ||
      member.action() == etcd_entry::MemberAction::forget_cluster)
    return directory;
  auto cluster = stored_cluster(data_dir);
  if (!cluster) return cluster.fault();
  directory.cluster = std::move(*cluster);
  return directory;
}

Status write_start_files(const std::string& data_dir, etcd_entry::Translation translation) {
  const etcd_entry::EntryFiles entry = etcd_entry::entry_files(data_dir);
  // The data may have moved, or its volume may be mounted at another path now.
  if (!translation.cluster.dynamic_file.empty()) {
    translation.settings["dynamicConfigFile"] =
        entry.directory / std::filesystem::path(translation.cluster.dynamic_file).filename();
  }
  Status done = make_private_directory(entry.directory);
  for (const etcd_entry::AutoCertificate& certificate : translation.auto_certificates) {
    if (done) done = provide_certificate(certificate);
  }
  if (done)
    done =
        durable_files::replace(etcd_entry::myid_in(data_dir), fmt::format("{}\n", translation.cluster.self));
  if (done) done = durable_files::replace(entry.config(), translation.config_text());
  if (!done) return done;
  if (translation.may_bootstrap) return durable_files::replace(store::kInitializeFile.in(data_dir), "");
  // A start as a new member may have left the file behind, or the store's note of it.
  done = remove_durably(store::kInitializeFile.in(data_dir));
  return done ? remove_durably(store::kInitializedFile.in(store_path(data_dir))) : done;
}

constexpr const char* kDefaultDataDirVariable = "PADDOCK_DEFAULT_DATA_DIR";

Result<ImageDirectories> directories_of(const etcd_entry::Flags& flags,
                                        const etcd_entry::Environment& environment) {
  const std::string named =
      flags.text("data-dir", etcd_entry::variable_of(environment, kDefaultDataDirVariable));
  const std::string data = named.empty() ? etcd_entry::data_dir_of(flags) : named;
  const bool is_bitnami = !etcd_entry::variable_of(environment, "ALLOW_NONE_AUTHENTICATION").empty();
  auto found = runs_in_image()
                   ? find_etcd_directories({data, flags.text("wal-dir"), named.empty(), is_bitnami})
                   : ImageDirectories{data, flags.text("wal-dir")};
  if (!found) return found;
  const etcd_entry::MemberLayout layout = etcd_entry::find_member_layout(found->data);
  found->data = layout.data_dir;
  if (found->log.empty()) return found;
  // Earlier releases kept a log in either directory in a store of its own, or with the data.
  if (is_same_directory(found->log, layout.member()) && is_present(layout.earlier_store())) {
    return flags.fault("wal-dir",
                       fmt::format("{} is needed for the data. Move it to another directory, and name that",
                                   layout.store()));
  }
  if (is_same_directory(found->log, layout.data_dir) || is_same_directory(found->log, layout.member()))
    found->log.clear();
  return found;
}

// Fixes the choice in the flags, from which the translation takes it.
Status choose_data_dir(etcd_entry::Flags& flags, const etcd_entry::Environment& environment,
                       std::vector<std::string>& notices) {
  const auto found = directories_of(flags, environment);
  if (!found) return found.fault();
  notices.insert(notices.end(), found->warnings.begin(), found->warnings.end());
  const bool is_from_variable = flags.text("data-dir").empty() &&
                                !etcd_entry::variable_of(environment, kDefaultDataDirVariable).empty();
  Status done = flags.set(*etcd_entry::find_flag("data-dir"), found->data,
                          is_from_variable ? kDefaultDataDirVariable : flags.source("data-dir"));
  if (done && found->log != flags.text("wal-dir"))
    done = flags.set(*etcd_entry::find_flag("wal-dir"), found->log, flags.source("wal-dir"));
  return done;
}

// A member whose store is gone may copy a leader's, but must not start empty.
Status note_lost_store(const EtcdMemberDir& member, etcd_entry::Flags& flags,
                       std::vector<std::string>& notices) {
  if (!member.lacks_disk() && (!member.has_member_files() || member.has_store())) return ok_status();
  const store::DataDirs place = member.current();
  const std::string source =
      fmt::format("{} has already been used, and {} is missing (mount its disk, or to start empty, run `{}`)",
                  member.lacks_disk() ? place.log_dir : member.layout().member(), place.store().data,
                  member.command_to_start_empty());
  notices.push_back(source + "; this member waits for a leader's data");
  return flags.set(*etcd_entry::find_flag("initial-cluster-state"), "existing", source);
}

// `moves` receives the notices of data that has been moved, also if the start then fails.
Result<EtcdStart> prepare_data_dir(const etcd_entry::Flags& given, std::vector<std::string>& moves) {
  EtcdStart start;
  etcd_entry::Environment environment = process_environment();
  const auto root_password = take_root_password(environment);
  if (!root_password) return root_password.fault();
  start.root_password = *root_password;
  if (!root_password->empty()) {
    start.notices.emplace_back(
        "ETCD_ROOT_PASSWORD: clients wait until a quorum has enabled authentication. A stored password of "
        "root stays; change it with `etcdctl user passwd root`");
  }
  auto flags = effective_flags(given, environment, start.notices);
  if (!flags) return flags.fault();
  if (auto chosen = choose_data_dir(*flags, environment, start.notices); !chosen) return chosen.fault();
  const etcd_entry::MemberLayout layout{etcd_entry::data_dir_of(*flags)};
  recovery::keep_owners({layout.data_dir});
  recovery::keep_owners({layout.member(), flags->text("wal-dir")});
  const auto member = EtcdMemberDir::open(layout, flags->text("wal-dir"), moves);
  if (!member) return member.fault();
  const auto restored = RestoredDirectory::inspect(*member);
  if (!restored) return restored.fault();
  const bool is_restored = restored->is_pending();
  Status done =
      is_restored ? restored->adjust(*flags, start.notices) : note_lost_store(*member, *flags, start.notices);
  if (!done) return done.fault();
  const auto directory = inspect_data_dir(*member, *restored);
  if (!directory) return directory.fault();
  auto translation = resolve_membership(*flags, environment, *directory, *member, is_restored);
  if (!translation) return translation.fault();

  if (translation->may_bootstrap) done = expect_no_etcd_peer(member->current().data_dir);
  if (done && directory->has_data && !is_restored && translation->cluster.membership.voter_count() <= 1)
    done = member->expect_own_log();
  if (done && (member->moves_data() || translation->is_forced)) done = check_translation(*translation);
  if (!done) return done.fault();

  const etcd_entry::EntryFiles entry = etcd_entry::entry_files(layout.member());
  done = member->apply(restored->replaces_data(), moves);
  if (done) done = restored->convert(translation->cluster.membership, moves);
  if (done && translation->is_forced) done = force_new_cluster(*flags, member->target(), *translation);
  if (done) done = write_start_files(layout.member(), *translation);
  if (done) done = record_membership(*flags, entry);
  if (done && is_restored) done = stamp_member(layout);
  if (!done) return done.fault();
  if (translation->logs_to_stdout) dup2(STDOUT_FILENO, STDERR_FILENO);
  // A relative path that begins with "-" must not look like an option.
  start.config_file = std::filesystem::absolute(entry.config());
  start.is_new_member = !directory->has_data || awaits_first_leader(layout);
  start.member = *member;
  start.peer_with_data = translation->cluster.peer_with_data;
  start.ignored_flags = translation->ignored_flags;
  start.notices.insert(start.notices.end(), moves.begin(), moves.end());
  start.notices.insert(start.notices.end(), translation->notices.begin(), translation->notices.end());
  return start;
}

EtcdStart exit_with(int code, const std::string& text) {
  std::FILE* const output = code == 0 ? stdout : stderr;
  const bool is_written = std::fputs(text.c_str(), output) >= 0 && std::fflush(output) == 0;
  return {code == 0 && !is_written ? kEtcdFailure : code};
}

}  // namespace

bool is_etcd_program(std::string_view program) {
  return program.substr(program.rfind('/') + 1).starts_with("etcd");
}

EtcdStart prepare_etcd_start(const std::vector<std::string>& arguments) {
  const auto parsed = etcd_entry::parse_arguments(arguments);
  if (!parsed) return exit_with(kEtcdUsageError, parsed.fault().message + "\nTry etcd --help.\n");
  if (parsed->wants_help) return exit_with(0, etcd_entry::help_text());
  if (parsed->operand)
    return exit_with(kEtcdFailure, fmt::format("etcd: \"{}\" is not a valid flag\n", *parsed->operand));
  if (parsed->flags.is_on("version")) {
    return exit_with(
        0, fmt::format("etcd Version: {}\nPaddock Version: {}\n", etcd::kServerVersion, paddock_version()));
  }
  std::vector<std::string> lines;
  auto start = prepare_data_dir(parsed->flags, lines);
  if (start) return std::move(*start);
  lines.push_back(start.fault().message);
  return exit_with(kEtcdFailure, fmt::format("etcd: {}\n", fmt::join(lines, "\netcd: ")));
}

Result<ImageDirectories> etcd_directories(const std::vector<std::string>& arguments) {
  const auto parsed = etcd_entry::parse_arguments(arguments);
  if (!parsed) return parsed.fault();
  const etcd_entry::Environment environment = process_environment();
  std::vector<std::string> notices;
  const auto flags = effective_flags(parsed->flags, environment, notices);
  if (!flags) return flags.fault();
  return directories_of(*flags, environment);
}

Status stamp_etcd_member(const EtcdMemberDir& member) {
  const Status stamped = stamp_member(member.layout());
  return stamped ? stamp_store(member.layout(), member.target()) : stamped;
}

void log_etcd_notices(const EtcdStart& start) {
  if (!start.ignored_flags.empty())
    logging::warn("etcd_flags_ignored", {{"flags", fmt::format("{}", fmt::join(start.ignored_flags, ","))}});
  for (const std::string& notice : start.notices) logging::warn("etcd_flag", {{"remark", notice}});
}

}  // namespace paddock
