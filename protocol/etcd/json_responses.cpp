#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <protozero/varint.hpp>

#include "protocol/base/base64.h"
#include "protocol/etcd/codec.h"
#include "protocol/etcd/json.h"
#include "protocol/etcd/message_types.h"

namespace paddock::etcd {
namespace {

struct MalformedResponse {};

void append_json_number(std::string& out, const FieldType& field, uint64_t value) {
  const auto to = std::back_inserter(out);
  if (field.kind == FieldKind::boolean) {
    out += "true";
  } else if (field.kind == FieldKind::int64) {
    fmt::format_to(to, "\"{}\"", static_cast<int64_t>(value));
  } else if (field.kind == FieldKind::uint64) {
    fmt::format_to(to, "\"{}\"", value);
  } else if (field.kind == FieldKind::uint32) {
    fmt::format_to(to, "{}", static_cast<uint32_t>(value));
  } else if (value < field.enum_names.size()) {
    fmt::format_to(to, "\"{}\"", field.enum_names[value]);
  } else {
    fmt::format_to(to, "{}", static_cast<int32_t>(value));
  }
}

}  // namespace

ResponseToJson::ResponseToJson(Method method) : type_(&response_type(method)) {}

bool ResponseToJson::convert(std::string_view part, std::string& out) {
  try {
    if (incomplete_.empty()) {
      incomplete_ = part.substr(convert_fields(part, out));
    } else {
      incomplete_ += part;
      incomplete_.erase(0, convert_fields(incomplete_, out));
    }
    return true;
  } catch (const MalformedResponse&) {
    return false;
  }
}

bool ResponseToJson::finish(std::string& out) {
  if (open_array_ != 0) out += ']';
  out += has_fields_ ? "}" : "{}";
  return incomplete_.empty();
}

// Returns the size of the complete fields at the beginning of `bytes`.
size_t ResponseToJson::convert_fields(std::string_view bytes, std::string& out) {
  const char* at = bytes.data();
  const char* const end = at + bytes.size();
  size_t done = 0;
  try {
    while (at != end) {
      const uint64_t tag = protozero::decode_varint(&at, end);
      const bool is_varint = (tag & 7) == 0;
      // etcd's messages have no fixed-width fields.
      if (!is_varint && (tag & 7) != 2) throw MalformedResponse{};
      const uint64_t value = protozero::decode_varint(&at, end);
      const size_t length = is_varint ? 0 : value;
      if (length > static_cast<size_t>(end - at)) break;
      write_field(static_cast<uint32_t>(tag >> 3), value, {at, length}, is_varint, out);
      at += length;
      done = static_cast<size_t>(at - bytes.data());
    }
  } catch (const protozero::end_of_buffer_exception&) {
    return done;
  } catch (const protozero::exception&) {
    throw MalformedResponse{};
  }
  return done;
}

void ResponseToJson::write_field(uint32_t number, uint64_t varint, std::string_view bytes, bool is_varint,
                                 std::string& out) {
  const auto field = std::find_if(type_->fields.begin(), type_->fields.end(),
                                  [&](const FieldType& each) { return each.number == number; });
  if (field == type_->fields.end()) return;
  if (is_varint != (field->kind < FieldKind::bytes)) throw MalformedResponse{};
  if (varint == 0 && !field->repeated && field->kind != FieldKind::message) return;

  if (open_array_ == number) {
    out += ',';
  } else {
    if (open_array_ != 0) out += ']';
    out += has_fields_ ? ",\"" : "{\"";
    out += field->name;
    out += field->repeated ? "\":[" : "\":";
    has_fields_ = true;
    open_array_ = field->repeated ? number : 0;
  }

  if (is_varint) {
    append_json_number(out, *field, varint);
  } else if (field->kind == FieldKind::text) {
    append_json_string(out, bytes);
  } else if (field->kind == FieldKind::bytes) {
    out += '"';
    out += base64(bytes);
    out += '"';
  } else {
    // A response is nested a little deeper than its request.
    if (depth_ > kMaxNesting + 4) throw MalformedResponse{};
    ResponseToJson nested(field->message(), depth_ + 1);
    if (nested.convert_fields(bytes, out) != bytes.size() || !nested.finish(out)) throw MalformedResponse{};
  }
}

}  // namespace paddock::etcd
