// JSON as the page is given it.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "server/http/messages.h"

namespace paddock::console {

// Keeps the order in which keys were added.
using Json = nlohmann::ordered_json;

// In one line. Bytes that are no UTF-8 are written as U+FFFD.
std::string text_of(const Json& json);
http::Response answer_of(const Json& json);
// `text`: as text_of() gives it.
http::Response answer_with(const std::string& text);

}  // namespace paddock::console
