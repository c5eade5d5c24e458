#include "client/program/agent/service_files.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <deque>

#include "client/program/agent/access_settings.h"
#include "client/program/agent/definition_reader.h"
#include "client/program/agent/hcl.h"
#include "protocol/base/text.h"
#include "protocol/config/edit_distance.h"

namespace paddock::agent {
namespace {

bool holds_definitions(std::string_view name) {
  return name == "service" || name == "services" || name == "check" || name == "checks";
}

// The member names of these objects are data, and must match exactly.
bool holds_map(std::string_view name) {
  return name == "meta" || name == "nodemeta" || name == "header" || name == "taggedaddresses";
}

// Converters from HCL to JSON write each block as a list of objects.
bool is_block(const HclValue& value) {
  const auto is_object = [](const HclValue& one) { return one.kind == HclValue::Kind::object; };
  return is_object(value) ||
         (!value.items.empty() && std::all_of(value.items.begin(), value.items.end(), is_object));
}

// Otherwise a reload would take the block for one of Consul's other settings, and remove its service.
void refuse_misspelled_block(const std::string& name, const Json& value) {
  if (!value.is_structured()) return;
  for (const char* known : {"service", "services", "check", "checks", "node_meta"}) {
    if (config::edit_distance(to_lower(name), known, 2) <= 2)
      throw Refusal{400, fmt::format(R"(unknown block "{}"; did you mean "{}"?)", name, known), &value};
  }
}

bool is_named_as_hcl(std::string_view path) {
  return to_lower(path).ends_with(".hcl");
}

std::string lower_stem(std::string_view path) {
  return to_lower(path.substr(0, path.rfind('.')));
}

// Converts the files to the JSON of requests, and remembers where each value is from. Throws Refusal.
class DirectoryReader {
 public:
  DirectoryReader() { result_.services[kNodeId]; }

  void add(const FileText& file, const HclValue& root, Syntax syntax) {
    file_ = &file;
    syntax_ = syntax;
    Json& document = documents_.emplace_back();
    convert({&root}, "", document);
    access_.add(document);
    Fields fields(document);
    for (const char* name : {"service", "services"}) {
      for (const Json* object : fields.list(name)) keep(services_, reader_.service(*object), object);
    }
    for (const char* name : {"check", "checks"}) {
      for (const Json* object : fields.list(name)) {
        ServiceCheck check = reader_.service_check(*object);
        owners_[check.check.id] = check.service_id;
        keep(checks_, std::move(check.check), object);
      }
    }
    read_meta(fields, "nodemeta", "Node", result_.services[kNodeId].meta);
    const std::vector<std::string> rest = fields.rest();
    for (const std::string& name : rest) refuse_misspelled_block(name, document.at(name));
    if (!rest.empty())
      warn(&document.at(rest.front()), fmt::format("ignored settings: {}", fmt::join(rest, ", ")));
  }

  // As in Consul, an empty file is not an error.
  bool skips(const FileText& file) {
    if (!trim(file.text).empty()) return false;
    result_.warnings.push_back(file.path + ":1: the file is empty");
    return true;
  }

  ServiceFiles finish() {
    for (auto& [id, service] : services_) {
      for (const CheckDefinition& check : service.first.checks) claim(check.id, service.second);
      result_.services[id] = std::move(service.first);
    }
    for (auto& [id, check] : checks_) {
      const auto owner = result_.services.find(owners_.at(id));
      if (owner == result_.services.end())
        throw Refusal{400, fmt::format("no file defines the service \"{}\"", owners_.at(id)), check.second};
      claim(id, check.second);
      owner->second.checks.push_back(std::move(check.first));
      if (const auto excess = excess_of_checks(owner->second)) throw Refusal{400, *excess, check.second};
    }
    for (const DefinitionReader::Warning& warning : reader_.warnings()) warn(warning.at, warning.message);
    for (const AccessSettings::Setting& setting : access_.restrictions())
      result_.restrictions.push_back(fmt::format("{}: {}", place_of(setting.value), setting.name));
    return std::move(result_);
  }

  std::string place_of(const Json* value) const {
    const auto found = places_.find(value);
    const Place place = found != places_.end() ? found->second : Place{file_, 1};
    return fmt::format("{}:{}", place.file->path, place.line);
  }

 private:
  struct Place {
    const FileText* file = nullptr;
    int line = 0;
  };
  using Values = std::vector<const HclValue*>;
  template <class Definition>
  using ById = std::map<std::string, std::pair<Definition, const Json*>>;

  void warn(const Json* at, std::string_view message) {
    result_.warnings.push_back(fmt::format("{}: {}", place_of(at), message));
  }

  static Values flattened(const Values& values) {
    Values items;
    for (const HclValue* value : values) {
      if (value->kind != HclValue::Kind::list) {
        items.push_back(value);
        continue;
      }
      for (const HclValue& item : value->items) items.push_back(&item);
    }
    return items;
  }

  // `values`: all that one object has for the field `name`. Repeated blocks of HCL add up. Of other values,
  // the last one applies. `target` must not move afterwards.
  void convert(Values values, std::string_view name, Json& target) {
    const HclValue& last = *values.back();
    places_[&target] = {file_, last.line};
    const auto adds_up = [this](const HclValue* value) { return syntax_ == Syntax::hcl && is_block(*value); };
    if (values.size() > 1 && !std::all_of(values.begin(), values.end(), adds_up)) {
      warn(&target, fmt::format("\"{}\" replaces the one in line {}", last.name, values.front()->line));
      values = {&last};
    }
    if (last.kind == HclValue::Kind::string) {
      target = last.text;
    } else if (last.kind == HclValue::Kind::literal) {
      target = parse_json(last.text);
    } else if ((is_block(last) && !holds_definitions(name)) || (last.items.empty() && holds_map(name))) {
      convert_object(flattened(values), holds_map(name), target);
    } else {
      const Values items = flattened(values);
      target = Json::array_t(items.size());
      for (size_t i = 0; i < items.size(); ++i) convert({items[i]}, "", target[i]);
    }
  }

  void convert_object(const Values& blocks, bool is_map, Json& target) {
    std::map<std::string, Values> members;
    for (const HclValue* block : blocks) {
      for (const HclValue& item : block->items)
        members[is_map ? item.name : field_name(item.name)].push_back(&item);
    }
    target = Json::object();
    for (const auto& [name, values] : members)
      convert(values, is_map ? "" : name, target[values.back()->name]);
  }

  // Earlier releases skipped web.hcl or web.JSON, so a converted or renamed copy may still lie beside it. The
  // copy sorts later.
  template <class Definition>
  void keep(ById<Definition>& all, Definition definition, const Json* object) {
    auto& [kept, origin] = all[definition.id];
    if (origin != nullptr) {
      const std::string message =
          fmt::format("the ID \"{}\" occurs twice, also at {}", definition.id, place_of(origin));
      const std::string& other = places_.at(origin).file->path;
      if (other == file_->path || lower_stem(other) != lower_stem(file_->path))
        throw Refusal{400, message, object};
      warn(object, message + ", which is ignored");
    }
    kept = std::move(definition);
    origin = object;
  }

  void claim(const std::string& check_id, const Json* object) {
    const auto [first, is_new] = result_.check_places.emplace(check_id, place_of(object));
    if (!is_new)
      throw Refusal{400, fmt::format("the check ID \"{}\" occurs twice, also at {}", check_id, first->second),
                    object};
  }

  const FileText* file_ = nullptr;
  Syntax syntax_ = Syntax::json;
  std::deque<Json> documents_;
  std::map<const Json*, Place> places_;
  DefinitionReader reader_{DefinitionReader::Origin::file};
  AccessSettings access_;
  ById<ServiceDefinition> services_;
  ById<CheckDefinition> checks_;               // those outside a service
  std::map<std::string, std::string> owners_;  // their service ids
  ServiceFiles result_;
};

}  // namespace

bool has_service_file_extension(std::string_view path) {
  return is_named_as_hcl(path) || to_lower(path).ends_with(".json");
}

Result<ServiceFiles> parse_service_files(const std::vector<FileText>& files) {
  DirectoryReader reader;
  try {
    for (const FileText& file : files) {
      if (reader.skips(file)) continue;
      // Consul also reads JSON from a file that is named as HCL.
      const Syntax syntax =
          is_named_as_hcl(file.path) && !trim(file.text).starts_with('{') ? Syntax::hcl : Syntax::json;
      const Result<HclValue> root = parse_hcl(file.text, syntax);
      if (!root) return make_fault("{}:{}", file.path, root.fault().message);
      reader.add(file, *root, syntax);
    }
    return reader.finish();
  } catch (const Refusal& refusal) {
    std::string_view cause = refusal.message;
    for (const std::string_view of_requests : {"Request decode failed: ", "json: ", "time: "}) {
      if (cause.starts_with(of_requests)) cause.remove_prefix(of_requests.size());
    }
    return make_fault("{}: {}", reader.place_of(refusal.at), cause);
  }
}

}  // namespace paddock::agent
