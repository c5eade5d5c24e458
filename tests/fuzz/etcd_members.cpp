// The member directory that a peer sends, and the roster in a stored header.
#include "protocol/membership/member_directory.h"
#include "server/etcd/members/roster.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes = fuzz::text_of(data, size);
  fuzz::note(zab::decode_directory(bytes), "directory");
  fuzz::note(etcd::decode_roster(bytes), "roster");
  if (const auto directory = zab::decode_directory(bytes)) {
    const auto again = zab::decode_directory(zab::encode_directory(*directory));
    PADDOCK_CHECK(again && again->committed.to_text() == directory->committed.to_text(),
                  "a directory has changed");
  }
  if (const auto roster = etcd::decode_roster(bytes)) {
    const auto again = etcd::decode_roster(etcd::encode_roster(*roster));
    PADDOCK_CHECK(
        again && again->removed == roster->removed && again->joining.size() == roster->joining.size(),
        "a roster has changed");
  }
  return 0;
}
