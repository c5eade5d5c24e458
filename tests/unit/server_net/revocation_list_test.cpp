#include "server/net/tls/revocation_list.h"

#include <openssl/bio.h>

#include <catch2/catch.hpp>
#include <string>
#include <utility>

#include "server/net/tls/subject_name.h"
#include "tests/support/certs/certificates.h"

namespace paddock::net {
namespace {

// As `openssl x509 -subject -nameopt RFC2253` prints it.
std::string subject_by_openssl(const X509* certificate) {
  const certs::BioPtr memory(BIO_new(BIO_s_mem()));
  REQUIRE(X509_NAME_print_ex(memory.get(), X509_get_subject_name(certificate), 0, XN_FLAG_RFC2253) > 0);
  std::string text(BIO_ctrl_pending(memory.get()), '\0');
  BIO_read(memory.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

RevocationList list_of_subject(const std::string& subject) {
  auto list = RevocationList::parse("17 " + subject + "\n");
  if (!list) FAIL(subject << ": " << list.fault().message);
  return std::move(*list);
}

}  // namespace

TEST_CASE("a subject revokes its certificate, whether Paddock or OpenSSL has printed it") {
  const tests::Authority authority;
  const tests::Subject subject = GENERATE(values<tests::Subject>({
      {{"C", "DE"}, {"O", "M\xc3\xbcller GmbH"}, {"CN", "web"}},
      {{"O", "A, \"B\" <C>; D\\E"}, {"CN", "a+b"}},
      {{"O", "#1"}, {"CN", " blank "}},
      {{"O", "x"}, {"CN", "a"}, {"+OU", "b"}},
      {{"CN", "\xe6\x97\xa5\xe6\x9c\xac"}},
  }));
  const tests::Issued issued = authority.issue(subject);
  const std::string name = subject_name(issued.certificate.get());
  const RevocationList list = list_of_subject(subject_by_openssl(issued.certificate.get()));
  CHECK(list.revokes(name, 16));
  CHECK_FALSE(list.revokes(name, 17));
  CHECK_FALSE(list.revokes(name + "x", 16));
  CHECK(list_of_subject(name).checksum() == list.checksum());
}

TEST_CASE("each spelling of a revoked subject means the name that its certificate has") {
  const auto row = GENERATE(table<std::string, std::string>({
      {R"(O=M\c3\BCller)", "O=M\xc3\xbcller"},
      {R"(CN=a\2Cb\3Dc)", R"(CN=a\,b\=c)"},
      {R"(CN=a\ b)", "CN=a b"},
      {R"(CN=a\20)", R"(CN=a\ )"},
      {R"(CN=a\\41)", R"(CN=a\\41)"},
      {R"(CN=a\00b\09c\0D)", "CN=a\\00b\tc\\\r"},
      {"2.5.4.3=web", "CN=web"},
      {"CN=#0C03776562", "CN=web"},
      {"1.2.840.113549.1.9.1=#16036A406B,CN=a", "1.2.840.113549.1.9.1=#16036a406b,CN=a"},
  }));
  CAPTURE(std::get<0>(row));
  const RevocationList list = list_of_subject(std::get<0>(row));
  CHECK(list.revokes(std::get<1>(row), 0));
  const auto copy = RevocationList::parse(list.text());
  REQUIRE(copy.ok());
  CHECK(copy->revokes(std::get<1>(row), 0));
}

TEST_CASE("a line that would not revoke what it seems to is refused with its number and its cause") {
  const auto row = GENERATE(table<std::string, std::string>({
      {"CN=web18 CN=batch", "unescaped ="},
      {"CN=web;O=Example", "unescaped ;"},
      {"CN=web/O=Example", "unescaped ="},
      {"CN=\"web\"", "unescaped \""},
      {"CN=<web>", "unescaped <"},
      {"CN=web # leaked", "unescaped #"},
      {"CN=#web", "no encoded value"},
      {"CN=#0C037765", "no encoded value"},
      {"CN=#0C0377656218", "no encoded value"},
      {"CN=web ,O=Example", "space"},
      {"CN= web", "space"},
      {R"(CN=DOMAIN\web)", "escapes nothing"},
      {R"(CN=web\ )", R"(\20)"},
      {R"(O=M\FCller)", "UTF-8"},
      {"O=M\xfcller", "UTF-8"},
      {"1.2.840.113549.1.9.1=a@b", "hexadecimal"},
      {"2.5.4.03=web", "as in an ACL"},
      {".=web", "as in an ACL"},
      {"emailAddress=a@b,CN=web", "as in an ACL"},
      {"subject=CN=web", "as in an ACL"},
      {"CN=web,", "as in an ACL"},
      {"CN=web+", "as in an ACL"},
      {"CN=w\teb", "as in an ACL"},
  }));
  CAPTURE(std::get<0>(row));
  const auto list = RevocationList::parse("1 CN=other\n17 " + std::get<0>(row) + "\n");
  REQUIRE_FALSE(list.ok());
  CHECK_THAT(list.fault().message, Catch::StartsWith("line 2: ") && Catch::Contains(std::get<1>(row)));
}

TEST_CASE("the checksum of a revocation list is that of release 0.6.0") {
  CHECK(list_of_subject(R"(CN=web,O=Example\, Inc.)").checksum() == "955e6a42daa0601a");
}

}  // namespace paddock::net
