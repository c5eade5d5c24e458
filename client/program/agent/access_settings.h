// AccessSettings: finds the settings of Consul's configuration that restrict its HTTP API. The agent enforces
// none of them, so it would serve to every local user what they protect. Only for the .cpp files of this
// module. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/program/agent/json.h"

namespace paddock::agent {

class AccessSettings {
 public:
  struct Setting {
    std::string name;  // with its blocks, as in acl.default_policy
    const Json* value = nullptr;
  };

  // `document`: one file, which must outlive this object. As in Consul, a later file overrides a value, and
  // adds to a list.
  void add(const Json& document);
  std::vector<Setting> restrictions() const;

 private:
  // Null if no file sets it.
  const Json* value_of(const std::string& name) const;

  std::map<std::string, const Json*> values_;
};

}  // namespace paddock::agent
