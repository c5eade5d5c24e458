#include "protocol/base/hash.h"

#include <catch2/catch.hpp>

#include "protocol/base/hex.h"

namespace paddock {

TEST_CASE("hashes have the published values") {
  CHECK(to_hex(sha256("abc")) == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  CHECK(to_hex(hash_with("SHA1", {}).value_or("")) == "da39a3ee5e6b4b0d3255bfef95601890afd80709");
  CHECK(hash_with("SHA512", "abc").value_or("").size() == 64);
  CHECK_FALSE(hash_with("no such algorithm", "abc").has_value());
}

TEST_CASE("a Sha256 takes pieces, and starts again after each result") {
  Sha256 hash;
  for (const char* piece : {"a", "", "bc"}) hash.add(piece);
  CHECK(hash.finish() == sha256("abc"));
  CHECK(hash.finish() == sha256(""));
  hash.add("d");
  CHECK(hash.finish() == sha256("d"));
}

}  // namespace paddock
