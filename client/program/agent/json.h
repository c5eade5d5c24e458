// JSON as Consul reads it: member names match in any letter case and with or without underscores, and null
// counts as absent. Only for the .cpp files of this module, whose public functions catch every Refusal. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/json/events.h"

namespace paddock::agent {

using Json = nlohmann::json;

struct Refusal {
  int status = 400;
  std::string message;
  const Json* at = nullptr;  // the value at fault, by which a service file finds its line
};

// Throws Refusal. Consul replaces broken characters, but a key or an id with one would name another object.
Json parse_json(std::string_view text, json::BrokenText broken_text = json::BrokenText::replace);
// Replaces bytes that are not UTF-8.
std::string dump(const Json& value);
// True for null, false, 0, "", and containers of nothing else: what Go writes for a field that is not set.
bool is_blank(const Json& value);
// In lower case and without underscores.
std::string field_name(std::string_view written);

// The members of one object, which must outlive it. Names are given in lower case without underscores. A
// member is taken by reading it. A value of the wrong type throws Refusal.
class Fields {
 public:
  explicit Fields(const Json& object);

  // Null if the member is absent.
  const Json* take(std::string_view name);
  std::string text(std::string_view name);
  int64_t number(std::string_view name);
  bool flag(std::string_view name);
  std::vector<std::string> texts(std::string_view name);
  std::vector<const Json*> list(std::string_view name);
  // The members of an object whose names are data.
  std::map<std::string, const Json*> entries(std::string_view name);
  // A Go duration, or a number of nanoseconds. Rounds up.
  int64_t duration_ms(std::string_view name);
  // Throws status 501 if one of these members is set.
  void refuse(const std::vector<std::string_view>& names, std::string_view reason);
  // The names, as they were written, of the members that have not been taken.
  std::vector<std::string> rest() const;
  void refuse_unknown() const;

  // These three also know the members that have been taken.
  const Json* peek(std::string_view name) const;
  std::string_view spelling(std::string_view name) const;
  // Throws status 400 for this member, or for the object if the member is absent.
  void require(bool condition, std::string_view name, std::string_view message) const;

  static std::string text_of(const Json& value, std::string_view name);

 private:
  struct Member {
    std::string spelling;
    const Json* value = nullptr;
    bool is_taken = false;
  };

  const Json* object_;
  std::map<std::string, Member, std::less<>> members_;
};

}  // namespace paddock::agent
