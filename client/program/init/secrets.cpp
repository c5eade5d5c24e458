#include "client/program/init/secrets.h"

#include <algorithm>
#include <array>
#include <utility>

#include "protocol/base/text.h"

namespace paddock::client::init {
namespace {

constexpr const char* kCurrentSet = "ca/";
constexpr const char* kServersCa = "servers-ca.pem";
constexpr const char* kClientsCa = "clients-ca.pem";
constexpr const char* kSessionSecret = "session-secret";
constexpr std::array<const char*, 5> kSetFiles = {"servers-ca.key", kServersCa, "clients-ca.key", kClientsCa,
                                                  kSessionSecret};
constexpr const char* kSuperPasswordFile = "ca/super-password";

std::string rotation_file(int64_t rotation, std::string_view age, std::string_view name) {
  return fmt::format("ca/rotation-{}/{}/{}", rotation, age, name);
}

}  // namespace

Result<Secrets> Secrets::prepare(const Directory& directory, const Inventory& before, Plan& plan,
                                 std::time_t now) {
  Secrets secrets(directory, plan.inventory, now);
  if (const Status changed = secrets.change(before, plan); !changed) return changed.fault();
  return secrets;
}

Status Secrets::change(const Inventory& before, Plan& plan) {
  Inventory& after = plan.inventory;
  if (before.servers.empty()) {
    const Status generated = generate_set(kCurrentSet);
    return generated ? generate_secret(kSuperPasswordFile) : generated;
  }
  if (before.ca_rounds == 0 && after.ca_rounds > 0) {
    const auto first = load(old_file(kServersCa));
    if (!first) return first.fault();
    if (!valid_from(*first)) {
      return make_fault("{} has no certificate; restore it from your copy",
                        directory_->full_path(old_file(kServersCa)));
    }
    after.first_ca = authority_id(*first);
  }
  Status status = ok_status();
  if (after.rotation() > before.rotation()) {
    status = generate_set(rotation_file(rotation_, "new", ""));
  } else if (after.rotation() < before.rotation()) {
    status = restore_old_set(before.rotation());
  } else if (before.trusts_two_cas() && !after.trusts_two_cas()) {
    status = adopt_new_set();
  }
  if (!status || !plan.changes_password) return status;
  // install.sh takes only a later password, so that an outdated copy of the directory cannot bring one back.
  after.password_time = std::max<int64_t>(now_, before.password_time + 1);
  return generate_secret(kSuperPasswordFile);
}

Status Secrets::generate_set(const std::string& place) {
  for (const char* const purpose : {"servers", "clients"}) {
    const auto authority = make_authority(purpose, now_);
    if (!authority) return authority.fault();
    store(fmt::format("{}{}-ca.key", place, purpose), authority->key);
    store(fmt::format("{}{}-ca.pem", place, purpose), authority->certificate);
  }
  return generate_secret(place + kSessionSecret);
}

Status Secrets::generate_secret(const std::string& path) {
  const auto text = random_secret();
  if (!text) return text.fault();
  store(path, *text + "\n");
  return ok_status();
}

Status Secrets::adopt_new_set() {
  for (const std::string name : kSetFiles) {
    const auto next = load(rotation_file(rotation_, "new", name));
    if (!next) return next.fault();
    // An old key may be lost, which is one reason for a rotation.
    const auto current = find(kCurrentSet + name);
    if (!current) return current.fault();
    const std::string text = current->value_or(*next);
    if (text != *next) store(rotation_file(rotation_, "old", name), text);
    store(kCurrentSet + name, *next);
  }
  return ok_status();
}

Status Secrets::restore_old_set(int64_t rotation) {
  for (const std::string name : kSetFiles) {
    const auto old = find(rotation_file(rotation, "old", name));
    if (!old) return old.fault();
    if (const std::optional<std::string>& text = *old) store(kCurrentSet + name, *text);
  }
  return ok_status();
}

void Secrets::store(const std::string& path, const std::string& text) {
  changed_.push_back({path, text, !path.ends_with(".pem")});
}

Result<std::optional<std::string>> Secrets::find(const std::string& path) const {
  if (const auto made = std::ranges::find(changed_, path, &File::path); made != changed_.end())
    return std::optional(made->text);
  const auto stored = directory_->read(path);
  if (!stored) return stored.fault();
  std::string text = stored->value_or("");
  if (trim(text).empty()) return std::optional<std::string>();
  std::erase(text, '\r');
  if (!text.ends_with('\n')) text += '\n';
  return std::optional(std::move(text));
}

Result<std::string> Secrets::load(const std::string& path) const {
  const auto found = find(path);
  if (!found) return found.fault();
  if (const std::optional<std::string>& text = *found) return *text;
  return make_fault(
      "{} is missing or empty, and the servers would not accept a new one; restore it from your copy",
      directory_->full_path(path));
}

std::string Secrets::old_file(const std::string& name) const {
  if (round_ == 0) return kCurrentSet + name;
  const std::string saved = rotation_file(rotation_, "old", name);
  const auto found = find(saved);
  return !found || found->has_value() ? saved : kCurrentSet + name;
}

std::string Secrets::new_file(const std::string& name) const {
  return round_ == 0 ? kCurrentSet + name : rotation_file(rotation_, "new", name);
}

std::string Secrets::signing_file(const Subject& subject, const char* extension) const {
  const std::string name = fmt::format("{}-ca.{}", subject.is_server ? "servers" : "clients", extension);
  return round_ == 1 ? old_file(name) : new_file(name);
}

Result<Credentials> Secrets::credentials() const {
  const auto password = load(kSuperPasswordFile);
  if (!password) return password.fault();
  Credentials credentials;
  credentials.super_password = trim(*password);
  const std::array<std::pair<const char*, std::string*>, 3> targets = {
      {{kServersCa, &credentials.servers_ca},
       {kClientsCa, &credentials.clients_ca},
       {kSessionSecret, &credentials.session_secrets}}};
  for (const auto& [name, target] : targets) {
    const auto older = load(old_file(name));
    const auto newer = load(new_file(name));
    if (!older || !newer) return older ? newer.fault() : older.fault();
    // The first secret makes the sessions' passwords, so it changes only when all servers accept the new one.
    const bool is_new_first = round_ == 2 && target == &credentials.session_secrets;
    *target = round_ == 0 ? *newer : is_new_first ? *newer + *older : *older + *newer;
    if (target != &credentials.servers_ca) continue;
    credentials.ca_id = authority_id(*newer);
    credentials.previous_ca_id = authority_id(round_ == 1 ? *older : *newer);
  }
  return credentials;
}

Result<std::string> Secrets::signing_ca(const Subject& subject) const {
  return load(signing_file(subject, "pem"));
}

Result<std::string> Secrets::issue(const Subject& subject, std::time_t earliest) const {
  const std::string key_file = signing_file(subject, "key");
  const auto key = load(key_file);
  const auto certificate = signing_ca(subject);
  if (!key || !certificate) return key ? certificate.fault() : key.fault();
  const auto issued = issue_certificate({*key, *certificate}, subject, now_, earliest);
  if (!issued) return make_fault("{}: {}", directory_->full_path(key_file), issued.fault().message);
  return issued->key + issued->certificate;
}

}  // namespace paddock::client::init
