#include "server/etcd_entry/config_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <yaml.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <memory>
#include <span>

#include "protocol/base/text.h"

namespace paddock::etcd_entry {
namespace {

// libyaml needs quadratic time for deeply nested brackets.
constexpr ptrdiff_t kMaxBrackets = 1000;

enum class Section : uint8_t { top, client, peer, discovery, socket };

std::optional<Section> section_named(std::string_view key) {
  if (key == "client-transport-security") return Section::client;
  if (key == "peer-transport-security") return Section::peer;
  if (key == "discovery-config") return Section::discovery;
  if (key == "socket-options") return Section::socket;
  return std::nullopt;
}

const FlagSpec* flag_of_key(Section section, const std::string& key) {
  const bool is_allow_list = key.starts_with("allowed-");
  switch (section) {
    case Section::top:
      return key == "config-file" || key == "version" ? nullptr : find_flag(key);
    case Section::client:
      // etcd applies allowed-cn to clients too, although it has no flag for that.
      return find_flag(is_allow_list ? "client-cert-allowed-hostname" : key);
    case Section::peer:
      return find_flag((is_allow_list ? "peer-cert-" : "peer-") + key);
    case Section::discovery:
      return find_flag("discovery-" + key);
    case Section::socket:
      return find_flag("socket-" + key);
  }
  return nullptr;
}

std::string_view scalar_of(const yaml_node_t& node) {
  return {reinterpret_cast<const char*>(node.data.scalar.value), node.data.scalar.length};
}

bool is_null(const yaml_node_t& node) {
  if (node.type != YAML_SCALAR_NODE || node.data.scalar.style != YAML_PLAIN_SCALAR_STYLE) return false;
  const std::string_view text = scalar_of(node);
  return text.empty() || text == "~" || to_lower(text) == "null";
}

// Converts the spellings of YAML to those of the command line.
std::string flag_value(FlagSpec::Type type, std::string_view text) {
  using Type = FlagSpec::Type;
  if (type == Type::boolean) {
    const std::string word = to_lower(text);
    if (word == "yes" || word == "y" || word == "on") return "true";
    if (word == "no" || word == "n" || word == "off") return "false";
  }
  if (type != Type::integer && type != Type::natural && type != Type::duration) return std::string(text);
  std::string value(text);
  // Helm writes large numbers as 8.589934592e+09.
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_whole = error == std::errc() && end == text.data() + text.size() && std::abs(number) < 9e18 &&
                        number == std::floor(number);
  if (is_whole && !parse_number(text)) value = std::to_string(static_cast<int64_t>(number));
  return is_whole && type == Type::duration ? value + "ns" : value;
}

class FileReader {
 public:
  FileReader(yaml_document_t& document, const std::string& file) : document_(document), file_(file) {}

  Status read_section(const yaml_node_t& mapping, Section section) {
    if (is_null(mapping)) return ok_status();
    if (mapping.type != YAML_MAPPING_NODE) return make_fault("{}: expected keys with values", place(mapping));
    const auto& pairs = mapping.data.mapping.pairs;
    for (const yaml_node_pair_t& pair : std::span(pairs.start, pairs.top)) {
      if (auto read = read_pair(node(pair.key), node(pair.value), section); !read) return read;
    }
    return ok_status();
  }

  Flags& flags() { return flags_; }
  const std::vector<std::string>& unknown_keys() const { return unknown_keys_; }

 private:
  const yaml_node_t& node(int index) const { return *yaml_document_get_node(&document_, index); }
  std::string place(const yaml_node_t& at) const {
    return fmt::format("{}:{}", file_, at.start_mark.line + 1);
  }

  Status read_pair(const yaml_node_t& key_node, const yaml_node_t& value, Section section) {
    // Aliases can repeat a long text many times.
    budget_ -= static_cast<int64_t>(key_node.type == YAML_SCALAR_NODE ? key_node.data.scalar.length + 1 : 1);
    if (budget_ < 0) return make_fault("{}: its aliases expand to too much text", place(key_node));
    if (key_node.type != YAML_SCALAR_NODE) return make_fault("{}: a key must be text", place(key_node));
    const std::string key = to_lower(scalar_of(key_node));
    const std::string source = fmt::format("{}: {}", place(key_node), key);
    if (key == "<<") return make_fault("{}: merge keys are not supported", source);
    if (is_null(value)) return ok_status();
    if (const auto inner = section_named(key); inner && section == Section::top)
      return read_section(value, *inner);
    const FlagSpec* const flag = flag_of_key(section, key);
    if (flag == nullptr) {
      unknown_keys_.push_back(key);
      return ok_status();
    }
    const auto text = text_of(value);
    if (!text) return make_fault("{}: {}", source, text.fault().message);
    return text->empty() ? ok_status() : flags_.set(*flag, flag_value(flag->type, *text), source);
  }

  // A list becomes comma-separated text.
  Result<std::string> text_of(const yaml_node_t& value) {
    std::vector<const yaml_node_t*> items;
    if (value.type == YAML_SEQUENCE_NODE) {
      const auto& list = value.data.sequence.items;
      for (const yaml_node_item_t item : std::span(list.start, list.top)) items.push_back(&node(item));
    } else {
      items.push_back(&value);
    }
    std::string text;
    for (const yaml_node_t* item : items) {
      if (item->type != YAML_SCALAR_NODE) return make_fault("expected a value or a list of values");
      budget_ -= static_cast<int64_t>(item->data.scalar.length + 1);
      if (budget_ < 0) return make_fault("its aliases expand to too much text");
      text.append(text.empty() ? "" : ",").append(scalar_of(*item));
    }
    return text;
  }

  yaml_document_t& document_;
  const std::string& file_;
  Flags flags_;
  std::vector<std::string> unknown_keys_;
  int64_t budget_ = 4 * kMaxConfigFileBytes;
};

}  // namespace

Result<Flags> parse_config_file(std::string_view text, const std::string& file,
                                std::vector<std::string>& notices) {
  if (text.size() > kMaxConfigFileBytes)
    return make_fault("{}: it has more than {} bytes", file, kMaxConfigFileBytes);
  if (std::ranges::count(text, '[') + std::ranges::count(text, '{') > kMaxBrackets)
    return make_fault("{}: it has more than {} opening brackets", file, kMaxBrackets);
  if (text.empty()) return Flags();

  yaml_parser_t parser{};
  const int initialized = yaml_parser_initialize(&parser);
  PADDOCK_CHECK(initialized == 1, "libyaml cannot allocate a parser");
  const std::unique_ptr<yaml_parser_t, void (*)(yaml_parser_t*)> parser_owner(&parser, yaml_parser_delete);
  yaml_parser_set_input_string(&parser, reinterpret_cast<const unsigned char*>(text.data()), text.size());
  yaml_document_t document{};
  if (yaml_parser_load(&parser, &document) != 1) {
    return make_fault("{}:{}: it is neither YAML nor JSON: {}", file, parser.problem_mark.line + 1,
                      parser.problem == nullptr ? "out of memory" : parser.problem);
  }
  const std::unique_ptr<yaml_document_t, void (*)(yaml_document_t*)> owner(&document, yaml_document_delete);

  FileReader reader(document, file);
  if (const yaml_node_t* const root = yaml_document_get_root_node(&document)) {
    if (auto read = reader.read_section(*root, Section::top); !read) return read.fault();
  }
  if (!reader.unknown_keys().empty())
    notices.push_back(fmt::format("{}: unknown keys: {}", file, fmt::join(reader.unknown_keys(), ", ")));
  return std::move(reader.flags());
}

}  // namespace paddock::etcd_entry
