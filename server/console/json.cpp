#include "server/console/json.h"

namespace paddock::console {

std::string text_of(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

http::Response answer_of(const Json& json) {
  return answer_with(text_of(json));
}

http::Response answer_with(const std::string& text) {
  return {200, "application/json", text + "\n", {{"Cache-Control", "no-store"}}};
}

}  // namespace paddock::console
