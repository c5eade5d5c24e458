#include "protocol/json/document.h"

#include <map>
#include <utility>
#include <vector>

namespace paddock::json {
namespace {

template <class Value>
using Members = std::vector<std::pair<std::string, Value>>;

// The library would compare each name with all earlier ones, and copy all values whenever the object grows.
Document make_object(Members<Document>& members) {
  Document value = Document::object();
  auto& object = value.get_ref<Document::object_t&>();
  object.reserve(members.size());
  std::map<std::string_view, Document*> values;
  for (auto& [name, member] : members) {
    Document*& slot = values[name];
    if (slot == nullptr) slot = &object.emplace_back(name, nullptr).second;
    *slot = std::move(member);
  }
  return value;
}

SortedDocument make_object(Members<SortedDocument>& members) {
  SortedDocument value = SortedDocument::object();
  auto& object = value.get_ref<SortedDocument::object_t&>();
  for (auto& [name, member] : members) object.insert_or_assign(std::move(name), std::move(member));
  return value;
}

// Moves each value into its parent once it is complete. It copies none, because that is recursive.
template <class Value>
class DocumentBuilder final : public Handler {
 public:
  Value take() { return std::move(levels_.front().items.front()); }

  bool null() override { return add(Value()); }
  bool boolean(bool value) override { return add(Value(value)); }
  bool number_integer(int64_t value) override { return add(Value(value)); }
  bool number_unsigned(uint64_t value) override { return add(Value(value)); }
  bool number_float(double value, const std::string&) override { return add(Value(value)); }
  bool string(std::string& text) override { return add(Value(std::move(text))); }

  bool start_object() override { return open(); }
  bool key(std::string& name) override {
    levels_.back().members.emplace_back(std::move(name), nullptr);
    return true;
  }
  bool end_object() override { return close(make_object(levels_.back().members)); }
  bool start_array() override { return open(); }
  bool end_array() override { return close(Value(std::move(levels_.back().items))); }

 private:
  // An open list or object. An object has a member before its first value arrives.
  struct Level {
    typename Value::array_t items;
    Members<Value> members;
  };

  bool open() {
    levels_.emplace_back();
    return true;
  }

  bool close(Value value) {
    levels_.pop_back();
    return add(std::move(value));
  }

  bool add(Value value) {
    Level& level = levels_.back();
    if (level.members.empty()) {
      level.items.push_back(std::move(value));
    } else {
      level.members.back().second = std::move(value);
    }
    return true;
  }

  std::vector<Level> levels_ = std::vector<Level>(1);  // the first one receives the document
};

template <class Value>
Result<Value> read_document(std::string_view text, const Rules& rules) {
  DocumentBuilder<Value> builder;
  const std::optional<Error> error = read_events(text, builder, rules);
  if (!error) return Result<Value>(builder.take());
  if (error->kind == Error::Kind::limit) return Fault{error->cause, FaultKind::too_large};
  return make_fault("invalid JSON at byte {}: {}", error->offset, error->cause);
}

template <class Value>
std::string write_document(const Value& value, Style style) {
  return value.dump(style.indent, ' ', style.is_ascii, Value::error_handler_t::replace);
}

}  // namespace

Result<Document> read(std::string_view text, const Rules& rules) {
  return read_document<Document>(text, rules);
}

Result<SortedDocument> read_sorted(std::string_view text, const Rules& rules) {
  return read_document<SortedDocument>(text, rules);
}

Result<Document> read_object(std::string_view what, std::string_view text, const Rules& rules) {
  Result<Document> value = read(text, rules);
  if (value && !value->is_object()) return make_fault("{} must be a JSON object", what);
  if (value) return value;
  if (value.fault().kind == FaultKind::too_large)
    return reword_fault(value.fault(), "{} must be smaller: {}", what, value.fault().message);
  return make_fault("{} must be a JSON object: {}", what, value.fault().message);
}

Document read_or_null(std::string_view text, const Rules& rules) {
  Result<Document> value = read(text, rules);
  return value ? std::move(*value) : Document();
}

std::string write(const Document& value, Style style) {
  return write_document(value, style);
}

std::string write(const SortedDocument& value, Style style) {
  return write_document(value, style);
}

std::string write_string(std::string_view text, Style style) {
  return write(Document(text), style);
}

}  // namespace paddock::json
