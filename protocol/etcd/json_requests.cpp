#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <protozero/buffer_string.hpp>
#include <protozero/varint.hpp>

#include "protocol/etcd/codec.h"
#include "protocol/etcd/json.h"
#include "protocol/etcd/message_types.h"
#include "protocol/json/document.h"
#include "protocol/json/events.h"

namespace paddock::etcd {
namespace {

int base64_digit(char c) {
  if (c >= 'A' && c <= 'Z') return c - 'A';
  if (c >= 'a' && c <= 'z') return c - 'a' + 26;
  if (c >= '0' && c <= '9') return c - '0' + 52;
  if (c == '+' || c == '-') return 62;
  return c == '/' || c == '_' ? 63 : -1;
}

// Unlike from_base64(), this accepts what etcd accepts: the URL-safe alphabet, no padding, and line breaks.
std::optional<std::string> from_any_base64(std::string_view text) {
  std::string bytes;
  bytes.reserve(text.size() / 4 * 3 + 2);
  uint32_t bits = 0;
  size_t digits = 0;
  size_t padding = 0;
  for (const char c : text) {
    if (c == '\n' || c == '\r') continue;
    if (c == '=') {
      ++padding;
      continue;
    }
    const int digit = base64_digit(c);
    if (digit < 0 || padding != 0) return std::nullopt;
    bits = bits << 6 | static_cast<uint32_t>(digit);
    if (const size_t place = digits++ % 4; place != 0) bytes += static_cast<char>(bits >> (6 - 2 * place));
  }
  if (digits % 4 == 1 || (padding != 0 && padding != (4 - digits % 4) % 4)) return std::nullopt;
  return bytes;
}

struct JsonInteger {
  bool negative = false;
  uint64_t magnitude = 0;
};

// Lua writes large integers with an exponent.
std::optional<JsonInteger> parse_json_integer(const std::string& text) {
  JsonInteger integer{text.starts_with('-')};
  const char* const digits = text.c_str() + (integer.negative ? 1 : 0);
  const char* const end = text.c_str() + text.size();
  const auto [stop, error] = std::from_chars(digits, end, integer.magnitude);
  if (error != std::errc()) return std::nullopt;
  if (stop == end) return integer;
  if (text.find_first_not_of("0123456789.eE+-") != std::string::npos) return std::nullopt;
  char* parsed = nullptr;
  const long double value = std::strtold(digits, &parsed);
  if (parsed != end || value != std::floor(value) || value >= 0x1p64L) return std::nullopt;
  integer.magnitude = static_cast<uint64_t>(value);
  return integer;
}

// Writes protobuf while the parser reports the tokens, so no document is built.
class RequestWriter final : public json::Handler {
 public:
  explicit RequestWriter(const MessageType& type) : root_(type) {}

  std::string bytes;
  std::string error;

  bool null() override { return is_ignored() || (!levels_.empty() && !levels_.back().in_array) || invalid(); }

  bool boolean(bool value) override {
    if (is_ignored()) return true;
    return accepts(FieldKind::boolean) ? write_varint(value ? 1 : 0) : invalid();
  }

  bool number_integer(int64_t value) override {
    const auto bits = static_cast<uint64_t>(value);
    return integer(JsonInteger{value < 0, value < 0 ? 0 - bits : bits});
  }
  bool number_unsigned(uint64_t value) override { return integer(JsonInteger{false, value}); }
  bool number_float(double, const std::string& text) override { return integer(parse_json_integer(text)); }

  bool string(std::string& text) override {
    if (is_ignored()) return true;
    if (accepts(FieldKind::text)) return write_bytes(text);
    if (accepts(FieldKind::bytes)) {
      const auto decoded = from_any_base64(text);
      return decoded ? write_bytes(*decoded) : invalid();
    }
    if (accepts(FieldKind::enumeration)) {
      const auto names = field()->enum_names;
      const auto name = std::find(names.begin(), names.end(), text);
      // etcd ignores an unknown name as it does an unknown field.
      return name == names.end() || write_varint(static_cast<uint64_t>(name - names.begin()));
    }
    return integer(parse_json_integer(text));
  }

  bool start_object() override {
    if (is_ignored()) return skip_nested();
    if (levels_.empty()) {
      levels_.push_back({&root_});
      return true;
    }
    if (!accepts(FieldKind::message)) return invalid();
    if (levels_.size() > kMaxNesting) return fail("the request is nested too deeply");
    protozero::add_varint_to_buffer(&bytes, field()->number << 3 | 2);
    bytes.append(kLengthBytes, '\0');
    levels_.push_back({&field()->message(), bytes.size()});
    return true;
  }

  bool end_object() override {
    if (skipped_depth_ != 0) return --skipped_depth_, true;
    if (levels_.size() > 1) {
      const size_t start = levels_.back().start;
      std::string length;
      protozero::add_varint_to_buffer(&length, bytes.size() - start);
      bytes.replace(start - kLengthBytes, kLengthBytes, length);
    }
    levels_.pop_back();
    return true;
  }

  bool key(std::string& name) override {
    if (skipped_depth_ != 0) return true;
    Level& level = levels_.back();
    const auto& fields = level.type->fields;
    const auto found = std::find_if(fields.begin(), fields.end(), [&](const FieldType& each) {
      return each.name == name || each.camel_name == name;
    });
    level.field = found == fields.end() ? nullptr : &*found;
    if (level.field == nullptr) return true;
    const uint32_t bit = 1U << (found - fields.begin());
    if ((level.seen & bit) != 0) return fail(fmt::format("duplicate field \"{}\"", name));
    level.seen |= bit;
    return true;
  }

  bool start_array() override {
    if (is_ignored()) return skip_nested();
    if (levels_.empty() || !field()->repeated || levels_.back().in_array) return invalid();
    levels_.back().in_array = true;
    return true;
  }

  bool end_array() override {
    if (skipped_depth_ != 0) return --skipped_depth_, true;
    levels_.back().in_array = false;
    return true;
  }

 private:
  // Enough for 2 MiB, so that a large message is not moved again at each level of nesting.
  static constexpr size_t kLengthBytes = 3;

  struct Level {
    const MessageType* type = nullptr;
    size_t start = 0;
    const FieldType* field = nullptr;  // of the last key; null if the key is unknown
    uint32_t seen = 0;
    bool in_array = false;
  };

  const FieldType* field() const { return levels_.back().field; }
  bool is_ignored() const { return !levels_.empty() && field() == nullptr; }
  bool accepts(FieldKind kind) const {
    return !levels_.empty() && field()->kind == kind && field()->repeated == levels_.back().in_array;
  }

  bool skip_nested() { return ++skipped_depth_ <= kMaxNesting || fail("the request is nested too deeply"); }

  bool integer(std::optional<JsonInteger> value) {
    if (is_ignored()) return true;
    if (!value) return invalid();
    uint64_t limit = 0;
    if (accepts(FieldKind::uint64)) {
      limit = value->negative ? 0 : std::numeric_limits<uint64_t>::max();
    } else if (accepts(FieldKind::int64)) {
      limit = (uint64_t{1} << 63) - (value->negative ? 0 : 1);
    } else if (accepts(FieldKind::enumeration)) {
      limit = (uint64_t{1} << 31) - (value->negative ? 0 : 1);
    } else {
      return invalid();
    }
    if (value->magnitude > limit) return invalid();
    return write_varint(value->negative ? 0 - value->magnitude : value->magnitude);
  }

  bool write_varint(uint64_t value) {
    protozero::add_varint_to_buffer(&bytes, field()->number << 3);
    protozero::add_varint_to_buffer(&bytes, value);
    return true;
  }

  bool write_bytes(std::string_view value) {
    protozero::add_varint_to_buffer(&bytes, field()->number << 3 | 2);
    protozero::add_varint_to_buffer(&bytes, value.size());
    bytes += value;
    return true;
  }

  std::string_view expected() const {
    if (field()->repeated && !levels_.back().in_array) return "an array";
    switch (field()->kind) {
      case FieldKind::boolean:
        return "true or false";
      case FieldKind::enumeration:
        return "the name or number of an enum value";
      case FieldKind::bytes:
        return "a base64 string";
      case FieldKind::text:
        return "a string";
      case FieldKind::message:
        return "an object";
      default:
        return "a 64-bit integer";
    }
  }

  bool invalid() {
    if (levels_.empty()) return fail("the request must be a JSON object");
    return fail(fmt::format("invalid value for field \"{}\": expected {}", field()->name, expected()));
  }

  bool fail(std::string message) {
    error = std::move(message);
    return false;
  }

  const MessageType& root_;
  std::vector<Level> levels_;
  int skipped_depth_ = 0;  // inside the value of an unknown field
};

constexpr std::string_view kJsonBlanks = " \t\r\n";

}  // namespace

Result<std::string> request_from_json(Method method, std::string_view json) {
  if (json.find_first_not_of(kJsonBlanks) == std::string_view::npos) return std::string();
  RequestWriter writer(request_type(method));
  // The caller limits the size, and the writer the depth. Text and what follows the object are read as in
  // etcd.
  constexpr json::Rules kRules{.max_bytes = json::kUnlimited,
                               .max_depth = json::kUnlimited,
                               .max_members = json::kUnlimited,
                               .broken_text = json::BrokenText::replace,
                               .ignores_rest = true};
  const auto error = json::read_events(json, writer, kRules);
  if (!error) return std::move(writer.bytes);
  if (error->kind == json::Error::Kind::stopped_by_handler) return Fault{std::move(writer.error)};
  return make_fault("invalid JSON at byte {}", error->offset);
}

size_t JsonSplitter::scan(std::string_view text) {
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (in_string_) {
      in_string_ = escaped_ || c != '"';
      escaped_ = !escaped_ && c == '\\';
    } else if (c == '{') {
      ++depth_;
    } else if (depth_ == 0) {
      if (kJsonBlanks.find(c) == std::string_view::npos) return i + 1;
    } else if (c == '"') {
      in_string_ = true;
    } else if (c == '}' && --depth_ == 0) {
      return i + 1;
    }
  }
  return kIncomplete;
}

void append_json_string(std::string& out, std::string_view text) {
  out += json::write_string(text);
}

}  // namespace paddock::etcd
