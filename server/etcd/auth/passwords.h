// Password hashes in bcrypt's format, which etcd also stores, computed by libxcrypt.
//
// Threads: any. Both functions take tens of milliseconds, so they must not run on the event loop.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace paddock::etcd {

// bcrypt ignores further bytes.
inline constexpr size_t kMaxPasswordBytes = 72;
inline constexpr int kDefaultBcryptCost = 10;

// Draws a salt from the operating system. Returns an empty string if that fails, or if the password has a
// zero byte. Requires: `cost` is from 4 to 31.
std::string hash_password(std::string_view password, int cost);

// False also for anything that is not a bcrypt hash.
bool matches_password(std::string_view hash, std::string_view password);

}  // namespace paddock::etcd
