#include "server/etcd/auth/root_setup.h"

#include "protocol/etcd/codec.h"
#include "server/etcd/auth/passwords.h"

namespace paddock::etcd {
namespace {

// Even a refused proposal is a transaction.
constexpr int64_t kRootSetupRetryMs = 250;

}  // namespace

void RootSetup::loaded() {
  is_pending_ = !host_.options().root_password.empty();
  changed();
  check();
}

void RootSetup::changed() {
  host_.hold_clients(is_pending_ && !applied_.settings().enabled);
}

void RootSetup::tick() {
  if (host_.now().monotonic >= next_attempt_) check();
}

void RootSetup::check() {
  if (!is_pending_ || std::exchange(is_step_running_, true)) return;
  host_.after_read_round([this](const Outcome& round) {
    if (round.error != Error::ok) return end_step(false);
    take_step();
  });
}

void RootSetup::take_step() {
  if (applied_.settings().enabled) {
    is_pending_ = false;
    return end_step(true);
  }
  const ServiceOptions& options = host_.options();
  const std::string name(kRootName);
  if (applied_.find_role(name) == nullptr) return propose(Method::role_add, encode(AuthRoleAddRequest{name}));
  if (const StoredUser* const root = applied_.find_user(name)) {
    if (has_role(*root, name)) return propose(Method::auth_enable, options.secure_random(kTokenSecretBytes));
    return propose(Method::user_grant_role, encode(AuthUserGrantRoleRequest{.user = name, .role = name}));
  }
  if (!password_hash_.empty()) {
    AuthUserAddRequest request;
    request.name = name;
    request.hashed_password = password_hash_;
    return propose(Method::user_add, encode(request));
  }
  const auto work = [password = options.root_password, cost = options.bcrypt_cost] {
    return hash_password(password, cost);
  };
  host_.run_job(work, [this](std::string hash) {
    password_hash_ = std::move(hash);
    end_step(!password_hash_.empty());
  });
}

void RootSetup::propose(Method method, std::string request) {
  propose_(method, std::move(request),
           [this](const Outcome& outcome) { end_step(outcome.error == Error::ok); });
}

void RootSetup::end_step(bool has_succeeded) {
  is_step_running_ = false;
  if (has_succeeded) return check();
  next_attempt_ = host_.now().monotonic.plus_ms(kRootSetupRetryMs);
}

}  // namespace paddock::etcd
