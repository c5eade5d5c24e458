// How values look as JSON (docs/shell.md, "JSON and table output"). Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/client.h"
#include "client/program/shell/output/table.h"
#include "protocol/base/utf8.h"

namespace paddock::client::shell {

// "0x1f"
std::string hex_text(int64_t number);

Json stat_json(const Stat& stat);
// Permissions are letters, or a number where it holds more than those stand for.
Json acl_json(const std::vector<OwnedAcl>& acl);
// Adds `text` as `key`, or, if it is no text, in base64 as `key`Base64.
void put_text(Json& object, const std::string& key, std::string_view text);
// Adds "data", or "base64" when it is no text. Null data: "data": null.
void put_data(Json& object, std::string_view data, bool null);

}  // namespace paddock::client::shell
