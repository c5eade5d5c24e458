#include "client/init/inventory.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <optional>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"

namespace paddock::client::init {
namespace {

constexpr std::string_view kFormatLine = "format 1";
constexpr std::array<std::string_view, 3> kRoleNames = {"voter", "observer", "removed"};

// It begins with a letter or a digit, so it is neither an option nor "..".
bool is_plain_name(std::string_view name, std::string_view marks, size_t max_size) {
  const auto is_alphanumeric = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  const auto is_allowed = [&](char c) {
    return is_alphanumeric(c) || marks.find(c) != std::string_view::npos;
  };
  return !name.empty() && name.size() <= max_size && is_alphanumeric(name[0]) &&
         std::ranges::all_of(name, is_allowed);
}

std::optional<std::string> canonical_address(const std::string& text) {
  for (const int family : {AF_INET, AF_INET6}) {
    in6_addr bytes{};
    std::array<char, INET6_ADDRSTRLEN> canonical{};
    if (inet_pton(family, text.c_str(), &bytes) == 1)
      return inet_ntop(family, &bytes, canonical.data(), INET6_ADDRSTRLEN);
  }
  return std::nullopt;
}

bool add_entry(Inventory& inventory, const std::vector<std::string_view>& words) {
  if (words[0] == "file" && words.size() == 3) {
    inventory.checksums[std::string(words[1])].emplace(words[2]);
    return true;
  }
  if (words[0] == "client" && words.size() == 2)
    return client_name(words[1]).ok() && inventory.clients.emplace(words[1]).second;
  const size_t id = inventory.servers.size() + 1;
  if (words[0] != "server" || words.size() != 5 || words[1] != std::to_string(id)) return false;
  const auto host = host_name(words[2]);
  const auto role = std::ranges::find(kRoleNames, words[3]);
  if (!host || role == kRoleNames.end() || std::ranges::count(inventory.servers, *host, &Server::host) > 0)
    return false;
  inventory.servers.push_back(
      {id, *host, static_cast<Role>(role - kRoleNames.begin()), words[4] == "initial"});
  return words[4] == "initial" || words[4] == "added";
}

}  // namespace

std::string_view role_name(Role role) {
  return kRoleNames.at(static_cast<size_t>(role));
}

std::vector<Server> Inventory::members() const {
  std::vector<Server> present = servers;
  std::erase_if(present, [](const Server& server) { return server.role == Role::removed; });
  return present;
}

std::string Inventory::to_text() const {
  std::string text = fmt::format("# Written by paddock init. Do not edit.\n{}\n", kFormatLine);
  for (const Server& server : servers) {
    text += fmt::format("server {} {} {} {}\n", server.id, server.host, role_name(server.role),
                        server.is_initial ? "initial" : "added");
  }
  for (const std::string& client : clients) text += fmt::format("client {}\n", client);
  for (const auto& [path, known] : checksums) {
    for (const std::string& each : known) text += fmt::format("file {} {}\n", path, each);
  }
  return text;
}

Result<Inventory> parse_inventory(std::string_view text) {
  Inventory inventory;
  bool has_format = false;
  size_t number = 0;
  for (const std::string_view untrimmed : split(text, '\n')) {
    ++number;
    const std::string_view line = trim(untrimmed);
    if (line.empty() || line.starts_with('#')) continue;
    if (!has_format && line != kFormatLine)
      return make_fault("line {} is not '{}', so another release or program wrote it", number, kFormatLine);
    if (has_format && !add_entry(inventory, parts_of(line, ' ')))
      return make_fault("line {} is invalid", number);
    has_format = true;
  }
  if (inventory.servers.empty()) return make_fault("it lists no server");
  return inventory;
}

Result<std::string> host_name(std::string_view typed) {
  const bool has_brackets = typed.starts_with('[') && typed.ends_with(']');
  const auto address =
      canonical_address(std::string(has_brackets ? typed.substr(1, typed.size() - 2) : typed));
  if (address && !is_wildcard_host(*address)) return *address;
  const std::string name = to_lower(typed);
  if (name == kAdminName)
    return make_fault("{:?} is the administrator's name; use the host's full name", typed);
  const std::vector<std::string_view> labels = split(name, '.');
  const auto is_label = [](std::string_view label) { return is_plain_name(label, "-_", 63); };
  if (name.size() <= 253 && std::ranges::all_of(labels, is_label) && !parse_number(labels.back()))
    return name;
  return make_fault(
      "{:?} is not a host's name or IP address; separate hosts with spaces, and give no port or user", typed);
}

Result<std::string> client_name(std::string_view typed) {
  if (!is_plain_name(typed, "-_.", 64)) {
    return make_fault(
        "{:?} is not a client name; use up to 64 ASCII letters, digits, '-', '_' and '.', and begin with a "
        "letter or digit",
        typed);
  }
  const std::string lower = to_lower(typed);
  if (lower == kAdminName || lower == "super")
    return make_fault("{:?} is the administrator's name; choose another", typed);
  for (const std::string_view shared : {"zookeeper", "locks", "elections", "semaphores", "services"}) {
    if (lower == shared) return make_fault("/{} is shared by all clients; choose another name", shared);
  }
  return std::string(typed);
}

bool is_ip_address(const std::string& host) {
  return canonical_address(host).has_value();
}

}  // namespace paddock::client::init
