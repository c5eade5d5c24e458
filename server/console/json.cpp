#include "server/console/json.h"

#include "protocol/json/document.h"

namespace paddock::console {

std::string text_of(const Json& json) {
  return json::write(json);
}

http::Response answer_of(const Json& json) {
  return answer_with(text_of(json));
}

http::Response answer_with(const std::string& text) {
  return {200, "application/json", text + "\n", {{"Cache-Control", "no-store"}}};
}

}  // namespace paddock::console
