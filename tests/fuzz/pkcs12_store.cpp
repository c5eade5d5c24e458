// A PKCS12 store. The corpus has no MAC and no encryption, so that changed bytes reach the bags, and no
// iteration count makes a run slow.
#include "protocol/certs/pkcs12_store.h"

#include <string>

#include "fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  fuzz::note(certs::read_pkcs12_entries(std::string(fuzz::text_of(data, size)), ""));
  return 0;
}
