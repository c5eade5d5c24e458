#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <protozero/varint.hpp>
#include <utility>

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
    convert_part(part, out);
    return true;
  } catch (const MalformedResponse&) {
    return false;
  }
}

void ResponseToJson::convert_part(std::string_view part, std::string& out) {
  if (partial_left_ > 0) part = continue_partial_field(part, out);
  if (incomplete_.empty()) {
    incomplete_ = part.substr(convert_fields(part, out));
  } else {
    incomplete_ += part;
    incomplete_.erase(0, convert_fields(incomplete_, out));
  }
}

bool ResponseToJson::finish(std::string& out) {
  if (open_array_ != 0) out += ']';
  out += has_fields_ ? "}" : "{}";
  return incomplete_.empty() && partial_left_ == 0;
}

// Returns how many of the bytes it has used.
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
      if (length > static_cast<size_t>(end - at)) {
        if (!begin_partial_field(static_cast<uint32_t>(tag >> 3), length, out)) break;
        continue_partial_field({at, static_cast<size_t>(end - at)}, out);
        return bytes.size();
      }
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

const FieldType* ResponseToJson::find_field(uint32_t number) const {
  const auto field = std::find_if(type_->fields.begin(), type_->fields.end(),
                                  [&](const FieldType& each) { return each.number == number; });
  return field == type_->fields.end() ? nullptr : &*field;
}

void ResponseToJson::write_name(const FieldType& field, std::string& out) {
  if (open_array_ == field.number) {
    out += ',';
    return;
  }
  if (open_array_ != 0) out += ']';
  out += has_fields_ ? ",\"" : "{\"";
  out += field.name;
  out += field.repeated ? "\":[" : "\":";
  has_fields_ = true;
  open_array_ = field.repeated ? field.number : 0;
}

ResponseToJson ResponseToJson::nested_converter(const FieldType& field) const {
  // A response is nested a little deeper than its request.
  if (depth_ > kMaxNesting + 4) throw MalformedResponse{};
  return {field.message(), depth_ + 1};
}

// Returns false if the field can be converted only as a whole.
bool ResponseToJson::begin_partial_field(uint32_t number, size_t length, std::string& out) {
  const FieldType* const field = find_field(number);
  if (field == nullptr || (field->kind != FieldKind::bytes && field->kind != FieldKind::message))
    return false;
  write_name(*field, out);
  partial_left_ = length;
  if (field->kind == FieldKind::bytes) {
    out += '"';
  } else {
    partial_message_ = std::make_unique<ResponseToJson>(nested_converter(*field));
  }
  return true;
}

// Returns what follows the field.
std::string_view ResponseToJson::continue_partial_field(std::string_view part, std::string& out) {
  const std::string_view own = part.substr(0, partial_left_);
  partial_left_ -= own.size();
  if (partial_message_) {
    partial_message_->convert_part(own, out);
    if (partial_left_ == 0 && !std::exchange(partial_message_, nullptr)->finish(out))
      throw MalformedResponse{};
  } else {
    const std::string bytes = partial_bytes_ + std::string(own);
    const size_t whole = partial_left_ == 0 ? bytes.size() : bytes.size() / 3 * 3;
    out += base64(std::string_view(bytes).substr(0, whole));
    partial_bytes_ = bytes.substr(whole);
    if (partial_left_ == 0) out += '"';
  }
  return part.substr(own.size());
}

void ResponseToJson::write_field(uint32_t number, uint64_t varint, std::string_view bytes, bool is_varint,
                                 std::string& out) {
  const FieldType* const field = find_field(number);
  if (field == nullptr) return;
  if (is_varint != (field->kind < FieldKind::bytes)) throw MalformedResponse{};
  if (varint == 0 && !field->repeated && field->kind != FieldKind::message) return;

  write_name(*field, out);
  if (is_varint) {
    append_json_number(out, *field, varint);
  } else if (field->kind == FieldKind::text) {
    append_json_string(out, bytes);
  } else if (field->kind == FieldKind::bytes) {
    out += '"';
    out += base64(bytes);
    out += '"';
  } else {
    ResponseToJson nested = nested_converter(*field);
    if (nested.convert_fields(bytes, out) != bytes.size() || !nested.finish(out)) throw MalformedResponse{};
  }
}

}  // namespace paddock::etcd
