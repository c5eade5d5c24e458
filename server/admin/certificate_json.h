// A client's certificate as JSON, for the session reports and the web console. Pure.
#pragma once

#include <optional>

#include "server/admin/json_text.h"
#include "server/admin/server_view.h"

namespace paddock::admin {

// Null without a certificate. The two interfaces have different names for the field with the expiry time,
// which is in milliseconds since 1970.
inline Json certificate_json(const std::optional<reports::ClientCertificate>& certificate,
                             const char* expiry_field) {
  if (!certificate) return nullptr;
  return {{"subject", certificate->subject},
          {"issuer", certificate->issuer},
          {expiry_field, certificate->expires_ms}};
}

}  // namespace paddock::admin
