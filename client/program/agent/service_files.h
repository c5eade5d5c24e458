// The files of Consul's configuration directory: their services, checks and node metadata. Every field takes
// effect, causes a warning, or is an error. Warnings and errors begin with "PATH:LINE: ". Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/agent/definitions.h"

namespace paddock::agent {

struct FileText {
  std::string path;  // with the extension .hcl or .json, in any letter case
  std::string text;
};

struct ServiceFiles {
  std::map<std::string, ServiceDefinition> services;  // by id; always includes kNodeId
  std::map<std::string, std::string> check_places;    // "PATH:LINE" by check id
  std::vector<std::string> warnings;
  // "PATH:LINE: NAME" for each setting that restricts Consul's API (access_settings.h).
  std::vector<std::string> restrictions;
};

bool has_service_file_extension(std::string_view path);

// `files`: sorted by path. Later files override the node metadata of earlier ones.
Result<ServiceFiles> parse_service_files(const std::vector<FileText>& files);

}  // namespace paddock::agent
