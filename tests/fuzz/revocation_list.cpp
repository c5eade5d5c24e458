// The file revoked-certificates.
#include "server/net/tls/revocation_list.h"

#include <string>

#include "fuzz_target.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using paddock::net::RevocationList;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const auto list = RevocationList::parse(text);
  paddock::fuzz::note(list);
  if (!list) return 0;
  // Merging a file with its own effective entries changes nothing.
  const auto merged = RevocationList::parse(list->text() + text);
  if (!merged || merged->checksum() != list->checksum()) __builtin_trap();
  return 0;
}
