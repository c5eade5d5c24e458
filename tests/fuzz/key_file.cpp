// A key store or trust store in any format. The other targets for stores do not reach PEM.
#include "protocol/certs/key_files.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(fuzz::text_of(data, size));
  const auto trusted = certs::read_trusted(bytes, "");
  fuzz::note(trusted && !trusted->empty());  // load_trusted() refuses an empty store
  const auto key = certs::read_key(bytes, "");
  PADDOCK_CHECK(!key || (key->key && key->certificate), "a key lacks its certificate");
  return 0;
}
