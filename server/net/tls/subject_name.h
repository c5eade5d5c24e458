// The distinguished name of a certificate as Java writes it (X500Principal.getName(), RFC 2253): what ACLs of
// scheme x509 name, so every byte counts.
#pragma once

#include <openssl/x509.h>

#include <string>
#include <string_view>

namespace paddock::net {

std::string subject_name(const X509* certificate);
std::string issuer_name(const X509* certificate);

// The keyword of an attribute's type, by OpenSSL's NID. Empty if the type is written as a number.
std::string_view attribute_keyword(int type);
// A value in UTF-8, as it follows a keyword and "=".
std::string escaped_attribute_value(std::string_view value);

}  // namespace paddock::net
