// Converts between the JSON of etcd's gateway and protobuf bytes, by protobuf's JSON mapping: 64-bit integers
// are strings, bytes are base64, enums are names, and zero values are left out. Time and memory are linear in
// the input. Everything here is pure; an object belongs to one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "protocol/etcd/methods.h"

namespace paddock::etcd {

// Converts one request. Blank text counts as {}, and unknown fields are ignored. The fault names the field.
Result<std::string> request_from_json(Method method, std::string_view json);

// Appends `text` as a quoted JSON string. Invalid UTF-8 is replaced.
void append_json_string(std::string& out, std::string_view text);

// Finds the ends of the JSON objects in a stream of requests. It does not validate them.
class JsonSplitter {
 public:
  static constexpr size_t kIncomplete = std::string_view::npos;
  // Continues the scan with `text`. Returns how many of its bytes complete the current object, or
  // kIncomplete. Text that cannot begin an object counts as complete, so that the parser reports it at once.
  size_t scan(std::string_view text);
  bool is_inside_object() const { return depth_ != 0; }

 private:
  size_t depth_ = 0;
  bool in_string_ = false;
  bool escaped_ = false;
};

struct FieldType;
struct MessageType;

// Converts one response, which may arrive in parts that are cut anywhere. It buffers only an incomplete
// number or text, and no key or value. The elements of a repeated field must be adjacent.
class ResponseToJson {
 public:
  explicit ResponseToJson(Method method);

  // Appends the JSON for `part` to `out`. Returns false if the protobuf is malformed.
  [[nodiscard]] bool convert(std::string_view part, std::string& out);
  // Closes the object. Returns false if the response ended inside a field.
  [[nodiscard]] bool finish(std::string& out);

 private:
  ResponseToJson(const MessageType& type, int depth) : type_(&type), depth_(depth) {}
  void convert_part(std::string_view part, std::string& out);
  size_t convert_fields(std::string_view bytes, std::string& out);
  void write_field(uint32_t number, uint64_t varint, std::string_view bytes, bool is_varint,
                   std::string& out);
  const FieldType* find_field(uint32_t number) const;
  void write_name(const FieldType& field, std::string& out);
  ResponseToJson nested_converter(const FieldType& field) const;
  bool begin_partial_field(uint32_t number, size_t length, std::string& out);
  std::string_view continue_partial_field(std::string_view part, std::string& out);

  const MessageType* type_;
  int depth_ = 0;
  std::string incomplete_;
  uint32_t open_array_ = 0;  // the field whose JSON array is not yet closed
  bool has_fields_ = false;
  // A field whose JSON has begun: its missing bytes, and its converter or the bytes that base64 has left
  // over.
  size_t partial_left_ = 0;
  std::unique_ptr<ResponseToJson> partial_message_;
  std::string partial_bytes_;
};

}  // namespace paddock::etcd
