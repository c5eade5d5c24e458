#include "server/system/build_features.h"

namespace paddock {

bool is_built_with_dns() {
#ifdef PADDOCK_WITHOUT_DNS
  return false;
#else
  return true;
#endif
}

std::string_view omitted_features() {
  return is_built_with_dns() ? "" : "built without: the DNS port of service discovery (needs ldns)\n";
}

}  // namespace paddock
