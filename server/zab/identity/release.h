// Which releases of Paddock may form an ensemble with this build (rule "neighboring releases"). A release is
// the number 100 * major + minor. Pure.
//
// Invariant: only the newer server refuses, so a release needs no knowledge of later ones.
#pragma once

#include <cstdint>
#include <string>

namespace paddock::zab {

// The releases that do not report their number. 0.7 cannot be told from 0.8.
inline constexpr int32_t kRelease06OrEarlier = 0;
inline constexpr int32_t kRelease07Or08 = 8;

int32_t this_release();
bool is_too_old(int32_t release);
// The next step of an upgrade. For kRelease06OrEarlier, that is 0.7.
int32_t release_after(int32_t release);
// Such as "0.9".
std::string release_name(int32_t release);
// Such as "Paddock 0.6 or earlier, and this server needs 0.8 or later".
std::string describe_old_release(int32_t release);

}  // namespace paddock::zab
