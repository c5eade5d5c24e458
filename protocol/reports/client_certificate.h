// The certificate that a client has presented, as the server keeps it and as its reports show it.
#pragma once

#include <cstdint>
#include <string>

namespace paddock::reports {

struct ClientCertificate {
  std::string subject;
  std::string issuer;
  int64_t expires_ms = 0;  // since 1970
};

}  // namespace paddock::reports
