#include "server/admin/json_text.h"

#include "protocol/json/document.h"
#include "server/admin/java_text.h"

namespace paddock::admin {
namespace {

void write_json(std::string& out, const Json& value, size_t depth);

void write_object(std::string& out, const Json& object, size_t depth) {
  out += "{";
  const char* separator = "\n";
  for (const auto& [key, value] : object.items()) {
    out += separator;
    out.append(2 * (depth + 1), ' ');
    out += json::write_string(key);
    out += " : ";
    write_json(out, value, depth + 1);
    separator = ",\n";
  }
  if (object.empty()) {
    out += " }";
    return;
  }
  out += '\n';
  out.append(2 * depth, ' ');
  out += '}';
}

void write_list(std::string& out, const Json& list, size_t depth) {
  out += '[';
  const char* separator = " ";
  for (const Json& value : list) {
    out += separator;
    write_json(out, value, depth);
    separator = ", ";
  }
  out += " ]";
}

void write_json(std::string& out, const Json& value, size_t depth) {
  if (value.is_object()) return write_object(out, value, depth);
  if (value.is_array()) return write_list(out, value, depth);
  if (value.is_number_float()) {
    out += java_double(value.get<double>());
    return;
  }
  out += json::write(value);
}

}  // namespace

void append(Json& object, std::string key, Json value) {
  object.get_ref<Json::object_t&>().emplace_back(std::move(key), std::move(value));
}

std::string json_text(const Json& value) {
  std::string out;
  write_json(out, value, 0);
  return out;
}

}  // namespace paddock::admin
