#include "client/program/shell/trees/json_tree_parser.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <span>
#include <streambuf>
#include <unordered_set>

#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/trees/subtree.h"
#include "protocol/base/base64.h"
#include "protocol/base/paths.h"
#include "protocol/base/text.h"
#include "protocol/config/text_file.h"
#include "protocol/json/document.h"
#include "protocol/json/events.h"

namespace paddock::client::shell {
namespace {

// Feeds the JSON parser. It counts lines, and ends the input early at a zero byte or an oversized value.
class JsonInput : public std::streambuf {
 public:
  JsonInput(std::FILE* file, size_t max_data) : file_(file), max_data_(max_data) {}

  // The line of the last character that the parser consumed.
  size_t line() {
    if (gptr() > counted_) count_lines(gptr() - 1);
    return line_;
  }
  void value_ended() { value_bytes_ = 0; }
  const std::optional<Fault>& fault() const { return fault_; }

 private:
  static constexpr size_t kChunk = 1 << 15;

  int_type underflow() override {
    std::string next = fault_ ? std::string() : read_chunk();
    if (const size_t zero = next.find('\0'); zero != std::string::npos) {
      next.resize(zero);
      fault_ = Fault{"invalid JSON: a zero byte; save the file as UTF-8"};
    }
    if (next.empty()) return traits_type::eof();
    count_lines(egptr());
    chunk_ = std::move(next);
    counted_ = chunk_.data();
    setg(chunk_.data(), chunk_.data(), chunk_.data() + chunk_.size());
    return traits_type::to_int_type(chunk_.front());
  }

  std::string read_chunk() {
    if (value_bytes_ > max_encoded_size(max_data_)) return stop(data_too_large("a value", max_data_));
    std::string bytes(kChunk, '\0');
    bytes.resize(std::feof(file_) != 0 ? 0 : std::fread(bytes.data(), 1, bytes.size(), file_));
    if (std::ferror(file_) != 0) return stop(make_fault("cannot read: {}", std::strerror(errno)));
    value_bytes_ += bytes.size();
    if (!chunk_.empty() || !config::has_utf16_mark(bytes)) return bytes;
    auto text = read_rest(file_, "the UTF-16 file", max_data_);
    if (text) text = config::decode_text(bytes + *text);
    return text ? std::move(*text) : stop(text.fault());
  }

  std::string stop(const Fault& fault) {
    fault_ = fault;
    return {};
  }

  void count_lines(char* end) {
    line_ += static_cast<size_t>(std::count(counted_, end, '\n'));
    counted_ = end;
  }

  std::FILE* const file_;
  const size_t max_data_;
  std::string chunk_;
  char* counted_ = nullptr;  // line_ includes the line ends of chunk_ before this position
  size_t line_ = 1;
  size_t value_bytes_ = 0;  // read since the last complete value
  std::optional<Fault> fault_;
};

// A field that an object must have, under its own name or, encoded in base64, under another one.
struct JsonField {
  std::string_view name;
  std::string_view encoded_name;
};
constexpr JsonField kNodeFields[] = {{"path", "pathBase64"}, {"data", "base64"}, {"acl", ""}, {"guard", ""}};
constexpr JsonField kAclFields[] = {{"scheme", "schemeBase64"}, {"id", "idBase64"}, {"perms", ""}};

std::string excerpt_of(std::string_view text) {
  constexpr size_t kLongest = 100;
  const std::string shown =
      text.size() > kLongest ? std::string(text.substr(0, kLongest)) + "..." : std::string(text);
  return json::write_string(shown);
}

// Accepts more than is_valid_path(): old servers hold names that no current server would create.
bool is_tree_path(std::string_view path) {
  if (path.empty()) return true;
  if (!path.starts_with('/')) return false;
  const auto names = split(path.substr(1), '/');
  return std::none_of(names.begin(), names.end(), [](std::string_view name) {
    return name.empty() || name == "." || name == ".." || name.find('\0') != std::string_view::npos;
  });
}

// Receives the parser's events and builds the nodes. Each event returns false after a fault.
class JsonTreeBuilder final : public json::Handler {
 public:
  JsonTreeBuilder(JsonInput& input, const JsonTreeRules& rules) : input_(input), rules_(rules) {}

  Result<tree::PackedNodes> finish(const std::optional<json::Error>& error) {
    // An input that ends early causes a syntax error too.
    if (const auto& fault = input_.fault(); fault && !fault_) fail(fault->message);
    if (error && !fault_) fail("invalid JSON: " + error->cause);
    if (!fault_) check_structure();
    if (fault_) return *fault_;
    return std::move(nodes_);
  }

  bool start_array() override {
    if (level_ == Level::outside) return enter(Level::list);
    return level_ == Level::node && is_list_field() ? enter(Level::acl) : wrong_type();
  }
  bool end_array() override { return enter(level_ == Level::acl ? Level::node : Level::outside); }

  bool start_object() override {
    if (level_ == Level::acl) {
      entries().emplace_back();
      acl_fields_.clear();
      return enter(Level::acl_entry);
    }
    if (level_ != Level::list) return wrong_type();
    node_ = {};
    lines_.push_back(input_.line());
    node_fields_.clear();
    return enter(Level::node);
  }
  bool end_object() override { return level_ == Level::node ? end_node() : end_acl_entry(); }

  bool key(std::string& name) override {
    const bool in_node = level_ == Level::node;
    const auto fields =
        in_node ? std::span<const JsonField>(kNodeFields) : std::span<const JsonField>(kAclFields);
    const auto found = std::find_if(fields.begin(), fields.end(), [&](const JsonField& field) {
      return !name.empty() && (name == field.name || name == field.encoded_name);
    });
    if (found == fields.end()) {
      return fail(fmt::format("unknown field {}; {}", excerpt_of(name),
                              in_node ? R"(a node has "path", "data" or "base64", and optionally "acl")"
                                      : R"(an ACL entry has "scheme", "id" and "perms")"));
    }
    field_ = found->name;
    key_ = name == found->name ? found->name : found->encoded_name;
    Fields& seen = in_node ? node_fields_ : acl_fields_;
    if (has(seen, field_)) return fail(fmt::format(R"("{}" gives the {} a second time)", key_, field_));
    seen.push_back(field_);
    if (in_node) node_field_ = field_;
    return true;
  }

  bool string(std::string& text) override {
    if ((level_ != Level::node && level_ != Level::acl_entry) || is_list_field()) return wrong_type();
    input_.value_ended();
    std::optional<std::string> bytes = key_ == field_ ? std::optional(text) : from_base64(text);
    if (!bytes) return fail(fmt::format(R"("{}" is not valid base64)", key_));
    if (bytes->size() > rules_.max_data) return fail(data_too_large("a value", rules_.max_data).message);
    if (field_ == "perms") return set_permissions(*bytes);
    if (level_ == Level::node) {
      (field_ == "path" ? node_.path : node_.data.emplace()) = std::move(*bytes);
    } else {
      (field_ == "scheme" ? entries().back().scheme : entries().back().id) = std::move(*bytes);
    }
    return true;
  }

  bool null() override {
    if (level_ != Level::node || key_ != "data") return wrong_type();
    return true;
  }

  bool number_integer(int64_t number) override {
    if (level_ != Level::acl_entry || field_ != "perms" || number != static_cast<int32_t>(number)) {
      return wrong_type();
    }
    entries().back().perms = static_cast<int32_t>(number);
    return true;
  }
  bool number_unsigned(uint64_t number) override {
    return number > INT32_MAX ? wrong_type() : number_integer(static_cast<int64_t>(number));
  }
  bool number_float(double, const std::string&) override { return wrong_type(); }
  bool boolean(bool) override { return wrong_type(); }

 private:
  enum class Level { outside, list, node, acl, acl_entry };
  using Fields = std::vector<std::string_view>;

  static bool has(const Fields& fields, std::string_view name) {
    return std::find(fields.begin(), fields.end(), name) != fields.end();
  }

  bool is_list_field() const { return field_ == "acl" || field_ == "guard"; }
  std::vector<OwnedAcl>& entries() { return node_field_ == "guard" ? node_.guard : node_.acl; }

  bool enter(Level level) {
    input_.value_ended();
    level_ = level;
    return true;
  }

  bool fail(std::string_view cause) { return fail_at(input_.line(), cause); }
  bool fail_at(size_t line, std::string_view cause) {
    fault_ = make_fault("line {}: {}", line, cause);
    return false;
  }

  bool wrong_type() {
    if (level_ == Level::outside) return fail("a tree must be a JSON list of nodes");
    if (level_ == Level::list) return fail(R"(a node must be an object with "path" and "data")");
    if (level_ == Level::acl || is_list_field()) {
      return fail(
          fmt::format(R"("{}" must be a list of objects with "scheme", "id" and "perms")", node_field_));
    }
    return fail(fmt::format(R"("{}" must be a string{})", key_, key_ == "data" ? " or null" : ""));
  }

  bool set_permissions(std::string_view letters) {
    const auto perms = parse_permissions(letters);
    if (!perms) return fail(fmt::format(R"("perms" is {}; use the letters cdrwa)", excerpt_of(letters)));
    entries().back().perms = *perms;
    return true;
  }

  bool end_acl_entry() {
    for (const JsonField& field : kAclFields) {
      if (!has(acl_fields_, field.name)) return fail(fmt::format(R"(an ACL entry lacks "{}")", field.name));
    }
    if (entries().back().scheme.empty()) return fail(R"("scheme" is empty)");
    return enter(Level::acl);
  }

  bool end_node() {
    const std::string& path = node_.path;
    const auto reject = [&](std::string_view cause) {
      return fail_at(lines_.back(), fmt::format("the node {} {}", excerpt_of(path), cause));
    };
    if (!has(node_fields_, "path")) return fail_at(lines_.back(), R"(a node lacks the field "path")");
    if (!is_tree_path(path))
      return reject(R"(has an invalid path; write "" for the root and "/a/b" below it)");
    if (rules_.for_server && !path.empty() && !is_valid_path(path)) {
      return reject("has a character in its path that servers do not allow");
    }
    if (!rules_.acls_only && !has(node_fields_, "data")) {
      return reject(R"(lacks the field "data"; write "data":null for a node without data)");
    }
    nodes_.add(node_);
    return enter(Level::list);
  }

  bool check_structure() {
    if (nodes_.size() == 0 && !rules_.acls_only)
      return fail(R"(the list is empty; a tree has at least the root "")");
    for (size_t i = 0; i < nodes_.size(); ++i) {
      const size_t first = nodes_.find(nodes_.path(i)).value_or(i);
      if (first == i) continue;
      return fail_at(lines_[i], fmt::format("the node {} is already in line {}", excerpt_of(nodes_.path(i)),
                                            lines_[first]));
    }
    return rules_.acls_only || check_parents();
  }

  bool check_parents() {
    std::unordered_set<std::string_view> at_destination;
    bool needs_sorting = false;
    std::string_view path;
    for (size_t i = 0; i < nodes_.size(); ++i) {
      const std::string_view previous = std::exchange(path, nodes_.path(i));
      const std::string_view parent = path.substr(0, path.rfind('/'));
      if (path.empty()) continue;
      if (const auto found = nodes_.find(parent)) {
        needs_sorting =
            needs_sorting || *found > i || (rules_.for_server && !is_at_or_below(previous, parent));
      } else if (at_destination.insert(parent).second &&
                 !(rules_.destination_has && rules_.destination_has(std::string(parent)))) {
        return fail_at(lines_[i], fmt::format("the parent {} of the node {} is missing", excerpt_of(parent),
                                              excerpt_of(path)));
      }
    }
    if (needs_sorting || !at_destination.empty()) nodes_.sort();
    return true;
  }

  JsonInput& input_;
  const JsonTreeRules& rules_;
  Level level_ = Level::outside;
  std::string_view key_;         // the current key: "base64"
  std::string_view field_;       // the field that it gives: "data"
  std::string_view node_field_;  // the node's field that it belongs to
  Fields node_fields_;
  Fields acl_fields_;
  tree::Node node_;
  tree::PackedNodes nodes_;
  std::vector<size_t> lines_;  // where each of nodes_ starts
  std::optional<Fault> fault_;
};

}  // namespace

Result<tree::PackedNodes> read_json_tree(std::FILE* input, const JsonTreeRules& rules) {
  JsonInput buffer(input, rules.max_data);
  JsonTreeBuilder builder(buffer, rules);
  return builder.finish(json::read_events(buffer, builder));
}

Result<std::vector<tree::Node>> parse_json_tree(std::string_view text, const JsonTreeRules& rules) {
  std::string bytes(text);
  const InputFile input(::fmemopen(bytes.data(), bytes.size(), "rb"),
                        [](std::FILE* file) { std::fclose(file); });
  if (!input) return make_fault("cannot read: {}", std::strerror(errno));
  const auto packed = read_json_tree(input.get(), rules);
  if (!packed) return packed.fault();
  std::vector<tree::Node> nodes(packed->size());
  for (size_t i = 0; i < nodes.size(); ++i) nodes[i] = packed->at(i);
  return nodes;
}

}  // namespace paddock::client::shell
