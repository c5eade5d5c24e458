// Secrets: the CAs, the session secret and the super password in ca/, as one run of `paddock init` leaves
// them. It reads files, but only collects those to write.
//
//   ca/*                  what the servers have outside a rotation. A run fails without a file that it needs.
//   ca/rotation-N/new/*   generated in round 1, used in rounds 1 and 2, and copied to ca/ in round 3
//   ca/rotation-N/old/*   what round 3 has replaced in ca/, so that an earlier round can be prepared again
//
// Invariant: storing any first part of changed() leaves the CAs of the old inventory as they were. So an
// interrupted run never skips a round. Owner: one thread. The directory must outlive it.
#pragma once

#include <ctime>
#include <optional>
#include <string>
#include <vector>

#include "client/program/init/directory.h"
#include "client/program/init/plan.h"

namespace paddock::client::init {

class Secrets {
 public:
  // Generates what `plan` needs, and records a new password and the first rotation in its inventory.
  static Result<Secrets> prepare(const Directory& directory, const Inventory& before, Plan& plan,
                                 std::time_t now);

  // To be stored in this order, before the inventory.
  const std::vector<File>& changed() const { return changed_; }
  Result<Credentials> credentials() const;
  // The certificate of the CA that signs in this round.
  Result<std::string> signing_ca(const Subject& subject) const;
  // One text has both the key and the certificate, so that a rename renews them together.
  Result<std::string> issue(const Subject& subject, std::time_t earliest) const;

 private:
  Secrets(const Directory& directory, const Inventory& inventory, std::time_t now)
      : directory_(&directory),
        rotation_(inventory.rotation()),
        round_(inventory.trusts_two_cas() ? inventory.round() : 0),
        now_(now) {}

  Status change(const Inventory& before, Plan& plan);
  Status generate_set(const std::string& place);
  Status generate_secret(const std::string& path);
  Status adopt_new_set();
  Status restore_old_set(int64_t rotation);
  void store(const std::string& path, const std::string& text);
  Result<std::optional<std::string>> find(const std::string& path) const;
  Result<std::string> load(const std::string& path) const;
  // These three return paths.
  std::string old_file(const std::string& name) const;
  std::string new_file(const std::string& name) const;
  std::string signing_file(const Subject& subject, const char* extension) const;

  const Directory* directory_;
  int64_t rotation_;
  int64_t round_;  // 1 or 2 while both sets are in use, and otherwise 0
  std::time_t now_;
  std::vector<File> changed_;
};

}  // namespace paddock::client::init
