// The files that `paddock init` generates for an inventory: their paths and contents. Pure.
//
//   admin/          the administrator's profile, certificate and password
//   admins/NAME/    a further administrator's profile and certificate
//   readers/NAME/   a reader's profile and certificate
//   servers/HOST/   what install.sh puts on that host
//   clients/NAME/   an application's profile and certificate
//
// Each directory is complete by itself. The CAs' keys are no input here, so they cannot get into one.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/init/certificates.h"
#include "client/program/init/inventory.h"

namespace paddock::client::init {

inline constexpr const char* kAdminProfile = "admin/admin.profile";

struct File {
  std::string path;  // relative to the directory
  std::string text;
  bool is_secret = false;
  std::optional<Subject> subject = {};  // instead of `text`, it holds a key and a certificate for this
  bool is_tunable = false;              // revocations and CA rotations also work with an edited copy
};

struct Credentials {
  std::string servers_ca;  // the trusted certificates in PEM format, the oldest first
  std::string clients_ca;
  std::string session_secrets;  // the whole file
  std::string super_password;
  std::string ca_id;           // authority_id() of the newest CA of the servers
  std::string previous_ca_id;  // the same before the latest round
};

std::vector<File> generated_files(const Inventory& inventory, const Credentials& credentials);

// The lines about servers to remove from an edited zoo.cfg or profile ("- LINE") and to add to it ("+ LINE").
std::vector<std::string> missing_changes(std::string_view edited, std::string_view generated);

std::string server_directory(const Server& server);
std::string client_directory(const std::string& name);
std::string admin_directory(const std::string& name);
std::string reader_directory(const std::string& name);
// The file with the key and the certificate of a client, a reader or an administrator.
std::string certificate_file(const Inventory& inventory, const std::string& name);
// The top-level nodes below which every client may create nodes.
std::vector<std::string> shared_nodes();
// "server.1=zk1:2888:3888"
std::string server_line(const Server& server);
// "zk1:2281"
std::string client_address(const Server& server);

}  // namespace paddock::client::init
