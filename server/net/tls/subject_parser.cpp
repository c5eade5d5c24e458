#include "server/net/tls/subject_parser.h"

#include <fmt/ranges.h>
#include <openssl/asn1.h>
#include <openssl/err.h>
#include <openssl/objects.h>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/base/hex.h"
#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "server/net/tls/subject_name.h"

namespace paddock::net {
namespace {

constexpr std::string_view kSubjectSpecials = ",=+<>#;\"\\ ";

Fault not_a_subject() {
  return make_fault("is not written as in an ACL, such as CN=web,O=Example");
}

std::vector<std::string_view> split_unescaped(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  size_t begin = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      ++i;
    } else if (text[i] == separator) {
      parts.push_back(text.substr(begin, i - begin));
      begin = i + 1;
    }
  }
  parts.push_back(text.substr(begin));
  return parts;
}

bool is_object_id(std::string_view type) {
  constexpr size_t kLongest = 127;  // as subject_name() writes it
  const std::vector<std::string_view> arcs = split(type, '.');
  return type.size() <= kLongest && arcs.size() >= 2 && std::ranges::all_of(arcs, [](std::string_view arc) {
           return !arc.empty() && arc.find_first_not_of("0123456789") == std::string_view::npos &&
                  (arc == "0" || arc.front() != '0');
         });
}

// The keyword of the type; empty if it has only a number.
Result<std::string_view> parse_attribute_type(std::string_view type) {
  constexpr std::array<std::string_view, 9> kKeywords = {"CN", "C",      "L",  "ST", "O",
                                                         "OU", "STREET", "DC", "UID"};
  if (std::ranges::count(kKeywords, type) > 0) return type;
  if (!is_object_id(type)) return not_a_subject();
  ASN1_OBJECT* const object = OBJ_txt2obj(std::string(type).c_str(), 1);
  if (object == nullptr) return not_a_subject();
  const std::string_view keyword = attribute_keyword(OBJ_obj2nid(object));
  ASN1_OBJECT_free(object);
  return keyword;
}

// `value` is "#" and a DER encoding in hexadecimal.
Result<std::string> parse_encoded_value(std::string_view value, bool has_keyword) {
  const Fault invalid = make_fault(R"(has a # that begins no encoded value; write it as \#)");
  const std::string der = from_hex(value.substr(1)).value_or("");  // empty is no encoding either
  const auto* const begin = reinterpret_cast<const unsigned char*>(der.data());
  const unsigned char* end = begin;
  const std::unique_ptr<ASN1_STRING, decltype(&ASN1_STRING_free)> decoded(
      d2i_ASN1_PRINTABLE(nullptr, &end, static_cast<long>(der.size())), ASN1_STRING_free);
  if (!decoded || end != begin + der.size()) return invalid;
  unsigned char* utf8 = nullptr;
  const int length = has_keyword ? ASN1_STRING_to_UTF8(&utf8, decoded.get()) : -1;
  if (length < 0) return to_lower(value);
  std::string text =
      escaped_attribute_value({reinterpret_cast<const char*>(utf8), static_cast<size_t>(length)});
  OPENSSL_free(utf8);
  return text;
}

Result<std::string> parse_text_value(std::string_view value) {
  std::string bytes;
  for (size_t i = 0; i < value.size(); ++i) {
    const char each = value[i];
    if (each == '\\') {
      const std::string_view rest = value.substr(++i);
      if (const auto byte = from_hex(rest.substr(0, 2)); byte && !byte->empty()) {
        bytes += *byte;
        ++i;
      } else if (!rest.empty() && kSubjectSpecials.find(rest.front()) != std::string_view::npos) {
        bytes += rest.front();
      } else {
        return make_fault(
            R"(has a \ that escapes nothing; write a backslash as \\, and a final space as \20)");
      }
    } else if (each == ' ' && (i == 0 || i + 1 == value.size())) {
      return make_fault(R"(has a space before or after a value; remove it, or write it as \20)");
    } else if (each != ' ' && kSubjectSpecials.find(each) != std::string_view::npos) {
      return make_fault(
          R"(has an unescaped {0} in a value; give each entry a line of its own, without quotes or a comment, )"
          R"(and write a {0} that is part of the name as \{0})",
          each);
    } else {
      bytes += each;
    }
  }
  if (!is_utf8(bytes)) return make_fault("is not UTF-8; save the file in that encoding");
  return escaped_attribute_value(bytes);
}

Result<std::string> parse_attribute(std::string_view attribute) {
  const size_t equals = attribute.find('=');
  if (equals == std::string_view::npos) return not_a_subject();
  const std::string_view type = attribute.substr(0, equals);
  const std::string_view value = attribute.substr(equals + 1);
  const auto keyword = parse_attribute_type(type);
  if (!keyword) return keyword.fault();
  const bool is_encoded = value.starts_with('#');
  // The text does not show which of several string types the certificate has.
  if (keyword->empty() && !is_encoded) {
    return make_fault(
        "has text after {}=, which needs # and hexadecimal digits, as `paddock whoami` prints them", type);
  }
  const auto parsed = is_encoded ? parse_encoded_value(value, !keyword->empty()) : parse_text_value(value);
  if (!parsed) return parsed.fault();
  return fmt::format("{}={}", keyword->empty() ? type : *keyword, *parsed);
}

bool is_control_byte(char each) {
  return static_cast<unsigned char>(each) < ' ';
}

}  // namespace

Result<std::string> parse_subject(std::string_view text) {
  if (std::ranges::any_of(text, is_control_byte)) return not_a_subject();
  std::string subject;
  for (const std::string_view part : split_unescaped(text, ',')) {
    std::vector<std::string> attributes;
    for (const std::string_view attribute : split_unescaped(part, '+')) {
      auto parsed = parse_attribute(attribute);
      ERR_clear_error();
      if (!parsed) return parsed.fault();
      attributes.push_back(std::move(*parsed));
    }
    subject += fmt::format("{}{}", subject.empty() ? "" : ",", fmt::join(attributes, "+"));
  }
  return comparable_subject(subject);
}

std::string comparable_subject(std::string_view subject) {
  if (subject.find('+') == std::string_view::npos) return std::string(subject);
  std::vector<std::string> parts;
  for (const std::string_view part : split_unescaped(subject, ',')) {
    std::vector<std::string_view> attributes = split_unescaped(part, '+');
    std::ranges::sort(attributes);
    parts.push_back(fmt::format("{}", fmt::join(attributes, "+")));
  }
  return fmt::format("{}", fmt::join(parts, ","));
}

std::string printable_subject(std::string_view subject) {
  std::string text;
  for (size_t i = 0; i < subject.size(); ++i) {
    const bool is_escaped = subject[i] == '\\' && i + 1 < subject.size();
    const char each = subject[is_escaped ? ++i : i];
    if (is_control_byte(each) || (each == ' ' && i + 1 == subject.size())) {
      text += fmt::format("\\{:02X}", static_cast<unsigned char>(each));
    } else {
      if (is_escaped) text += '\\';
      text += each;
    }
  }
  return text;
}

}  // namespace paddock::net
