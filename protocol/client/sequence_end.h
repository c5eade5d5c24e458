// The end of a directory's sequence numbers, and the mark of names that may pass it. Pure.
//
// The counter stops at 2^31 - 1, so every further child gets that number. A lock that orders its contenders
// by number then has several holders, and servers therefore refuse ephemeral sequential nodes there.
// Paddock's recipes order such nodes by their czxid, and say so with a mark in the name.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace paddock::client {

// A negative counter comes from ZooKeeper before 3.6, where it wraps. kazoo and Curator compare numbers as
// text, which reverses the order of negative ones.
constexpr bool have_numbers_ended(int32_t counter) {
  return counter < 0 || counter == INT32_MAX;
}

// Part of the protocol. It is the last group of a GUID, so the dashes of Curator's names do not split it.
inline constexpr std::string_view kCzxidOrderMark = "9add0c4c0de5";

// Requires: `guid` has 32 hexadecimal digits. The first 20 remain.
inline std::string with_czxid_order_mark(std::string guid) {
  guid.resize(guid.size() - kCzxidOrderMark.size());
  guid += kCzxidOrderMark;
  return guid;
}

constexpr bool has_czxid_order_mark(std::string_view name) {
  return name.find(kCzxidOrderMark) != std::string_view::npos;
}

}  // namespace paddock::client
