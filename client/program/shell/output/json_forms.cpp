#include "client/program/shell/output/json_forms.h"

#include "client/program/shell/output/text_forms.h"
#include "protocol/base/base64.h"

namespace paddock::client::shell {

std::string hex_text(int64_t number) {
  return fmt::format("0x{:x}", static_cast<uint64_t>(number));
}

Json stat_json(const Stat& stat) {
  return {{"czxid", hex_text(stat.czxid)},
          {"ctime", stat.ctime},
          {"mzxid", hex_text(stat.mzxid)},
          {"mtime", stat.mtime},
          {"pzxid", hex_text(stat.pzxid)},
          {"cversion", stat.cversion},
          {"version", stat.version},
          {"aversion", stat.aversion},
          {"ephemeralOwner", hex_text(stat.ephemeral_owner)},
          {"dataLength", stat.data_length},
          {"numChildren", stat.num_children}};
}

Json acl_json(const std::vector<OwnedAcl>& acl) {
  Json list = Json::array();
  for (const OwnedAcl& entry : acl) {
    Json object;
    put_text(object, "scheme", entry.scheme);
    put_text(object, "id", entry.id);
    const bool known = (entry.perms & ~kPermAll) == 0;
    object["perms"] = known ? Json(permission_letters(entry.perms)) : Json(entry.perms);
    list.push_back(std::move(object));
  }
  return list;
}

void put_text(Json& object, const std::string& key, std::string_view text) {
  if (is_utf8(text)) {
    object[key] = text;
  } else {
    object[key + "Base64"] = base64(text);
  }
}

void put_data(Json& object, std::string_view data, bool null) {
  if (null) {
    object["data"] = nullptr;
  } else if (is_utf8(data)) {
    object["data"] = data;
  } else {
    object["base64"] = base64(data);
  }
}

}  // namespace paddock::client::shell
