// URLs from the network: a certificate's revocation address, the Location of a redirect, and the Origin
// header.
#include <string>

#include "protocol/http/fetch.h"
#include "server/http/page_guard.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(fuzz::text_of(data, size));

  // The text as a redirect from a fixed address, and a fixed redirect from the text as an address.
  const std::string next = http::resolve_redirect({"ca.example", "80", "/lists/a.crl?x=1"}, text);
  for (const std::string& url : {text, next}) {
    const auto address = http::parse_http_url(url);
    fuzz::note(address);
    if (!address) continue;
    PADDOCK_CHECK(!address->host.empty() && address->target.starts_with('/'), "{} names no document", url);
    http::resolve_redirect(*address, "../b.crl");
  }

  http::Request request;
  request.console = "1";
  request.has_own_host = true;
  request.host = "zk1:8080";
  request.origin = text;
  http::fault_in_sender(request);
  return 0;
}
