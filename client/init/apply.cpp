#include "client/init/apply.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "protocol/base/text.h"

namespace paddock::client::init {
namespace {

constexpr int kRenewalWarningDays = 30;
constexpr const char* kSessionSecretFile = "ca/session-secret";
constexpr const char* kSuperPasswordFile = "ca/super-password";

std::string authority_file(bool for_servers, std::string_view extension) {
  return fmt::format("ca/{}-ca.{}", for_servers ? "servers" : "clients", extension);
}

class Update {
 public:
  Update(Directory& directory, const Inventory& before, Plan plan, std::time_t now)
      : directory_(directory), before_(before), plan_(std::move(plan)), now_(now) {}

  Result<Applied> run() {
    if (const Status made = before_.servers.empty() ? make_secrets() : ok_status(); !made)
      return made.fault();
    const auto credentials = load_credentials();
    if (!credentials) return credentials.fault();
    for (File& file : generated_files(plan_.inventory, *credentials)) {
      if (const Status updated = update(std::move(file)); !updated) return updated.fault();
    }
    std::vector<File> files = new_secrets_;
    if (plan_.inventory != before_) files.push_back({kInventoryFile, plan_.inventory.to_text(), true});
    files.insert(files.end(), changed_.begin(), changed_.end());
    if (const Status written = directory_.write(files); !written) return written.fault();
    Applied applied{{}, plan_.warnings};
    for (const File& file : files) applied.written.push_back(file.path);
    return applied;
  }

 private:
  Status make_secrets() {
    for (const bool for_servers : {true, false}) {
      const auto authority = make_authority(for_servers ? "servers" : "clients", now_);
      if (!authority) return authority.fault();
      new_secrets_.push_back({authority_file(for_servers, "key"), authority->key, true});
      new_secrets_.push_back({authority_file(for_servers, "pem"), authority->certificate});
    }
    for (const char* const path : {kSessionSecretFile, kSuperPasswordFile}) {
      const auto text = random_secret();
      if (!text) return text.fault();
      new_secrets_.push_back({path, *text + "\n", true});
    }
    return ok_status();
  }

  // Fills each string from its file in ca/.
  Status load(const std::vector<std::pair<std::string, std::string*>>& targets) const {
    for (const auto& [path, target] : targets) {
      if (const auto made = std::ranges::find(new_secrets_, path, &File::path); made != new_secrets_.end()) {
        *target = made->text;
        continue;
      }
      const auto text = directory_.read(path);
      if (!text) return text.fault();
      *target = text->value_or("");
      if (trim(*target).empty()) {
        return make_fault(
            "{} is missing or empty, and the servers would not accept a new one; restore it from your copy",
            directory_.full_path(path));
      }
      if (!target->ends_with('\n')) *target += '\n';
    }
    return ok_status();
  }

  Result<Credentials> load_credentials() {
    Credentials credentials;
    std::string password;
    const Status loaded = load({{authority_file(true, "pem"), &credentials.servers_ca},
                                {authority_file(false, "pem"), &credentials.clients_ca},
                                {kSessionSecretFile, &credentials.session_secrets},
                                {kSuperPasswordFile, &password}});
    if (!loaded) return loaded.fault();
    credentials.super_password = trim(password);
    if (expires_within(credentials.servers_ca, kCertificateDays, now_)) {
      plan_.warnings.emplace_back(
          "The CAs expire within a year, and all certificates with them; see docs/secure-ensemble.md#limits");
    }
    return credentials;
  }

  // One file has both the key and the certificate, so that a rename renews them together.
  Result<std::string> issue(const Subject& subject) const {
    KeyPair authority;
    const std::string key_file = authority_file(subject.is_server, "key");
    const Status loaded = load(
        {{key_file, &authority.key}, {authority_file(subject.is_server, "pem"), &authority.certificate}});
    if (!loaded) return loaded.fault();
    const auto issued = issue_certificate(authority, subject, now_);
    if (!issued) return make_fault("{}: {}", directory_.full_path(key_file), issued.fault().message);
    return issued->key + issued->certificate;
  }

  Status update(File file) {
    const auto present = directory_.read(file.path);
    if (!present) return present.fault();
    if (*present && keeps(file, **present)) return ok_status();
    if (file.subject) {
      const auto issued = issue(*file.subject);
      if (!issued) return issued.fault();
      file.text = *issued;
    }
    plan_.inventory.checksums[file.path] = {sha256_base64(file.text),
                                            sha256_base64(present->value_or(file.text))};
    changed_.push_back(std::move(file));
    return ok_status();
  }

  // Also warns of what a kept file lacks.
  bool keeps(const File& file, const std::string& present) {
    const std::string path = directory_.full_path(file.path);
    if (file.subject && !plan_.renewals.contains(file.subject->name)) {
      if (expires_within(present, kRenewalWarningDays, now_))
        plan_.warnings.push_back(path + " has expired or expires soon; run paddock init with --renew");
      return true;
    }
    if (!file.subject && present == file.text) return true;
    const auto known = before_.checksums.find(file.path);
    if (known != before_.checksums.end() && known->second.contains(sha256_base64(present))) return false;
    if (file.subject) {
      plan_.warnings.push_back(
          path + " was edited, and is not renewed; to get a new one, delete it and run this again");
    } else if (const auto changes = missing_changes(present, file.text); !changes.empty()) {
      plan_.warnings.push_back(
          fmt::format("{} was edited, and is kept. Before you run the commands, add (+) and remove (-) these "
                      "lines:\n  {}",
                      path, fmt::join(changes, "\n  ")));
    }
    return true;
  }

  Directory& directory_;
  const Inventory& before_;
  Plan plan_;
  const std::time_t now_;
  std::vector<File> new_secrets_;
  std::vector<File> changed_;
};

}  // namespace

Result<Applied> apply_plan(Directory& directory, const Inventory& before, const Plan& plan, std::time_t now) {
  return Update(directory, before, plan, now).run();
}

}  // namespace paddock::client::init
