#include "server/console/page_files.h"

#include <algorithm>
#include <string>

namespace paddock::console {
namespace {

constexpr const char* kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

std::string type_of(std::string_view name) {
  if (name.ends_with(".html")) return "text/html;charset=utf-8";
  if (name.ends_with(".css")) return "text/css;charset=utf-8";
  if (name.ends_with(".js")) return "text/javascript;charset=utf-8";
  return "image/svg+xml";
}

}  // namespace

http::Response page_answer(std::string_view name) {
  const auto files = page_files();
  const auto file =
      std::find_if(files.begin(), files.end(), [&](const PageFile& f) { return f.name == name; });
  if (file == files.end()) return {404, "text/plain;charset=utf-8", "Not Found\n"};
  return {200,
          type_of(name),
          std::string(file->content),
          {{"Content-Security-Policy", kPolicy},
           {"X-Content-Type-Options", "nosniff"},
           {"Referrer-Policy", "no-referrer"},
           {"Cross-Origin-Opener-Policy", "same-origin"},
           {"Cross-Origin-Resource-Policy", "same-origin"},
           // A server that was replaced must not be spoken to by the page of the one before.
           {"Cache-Control", "no-cache"}}};
}

}  // namespace paddock::console
