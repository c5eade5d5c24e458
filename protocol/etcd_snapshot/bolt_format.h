// The constants of bbolt's file format, which BoltFile reads and BoltWriter writes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace paddock::etcd_snapshot {

inline constexpr uint32_t kBoltMagic = 0xED0CDAED;
inline constexpr uint32_t kBoltVersion = 2;

inline constexpr size_t kPageHeaderBytes = 16;    // id (8), type (2), elements (2), overflow pages (4)
inline constexpr size_t kElementBytes = 16;       // of a leaf and of a branch
inline constexpr size_t kBucketHeaderBytes = 16;  // root page (8), sequence (8)

inline constexpr uint64_t kBranchPage = 1;
inline constexpr uint64_t kLeafPage = 2;
inline constexpr uint64_t kMetaPage = 4;
inline constexpr uint64_t kFreelistPage = 16;
inline constexpr uint64_t kBucketElement = 1;

// The checksum of a meta page.
inline uint64_t fnv1a(std::string_view bytes) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : bytes) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  return hash;
}

}  // namespace paddock::etcd_snapshot
