// Translates etcd's flags into the settings of a zoo.cfg. Pure. docs/etcd.md describes the
// result.
//
// Invariant: a flag that affects security or membership is either honored or a fault.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/etcd_entry/cluster.h"
#include "server/etcd_entry/flags.h"

namespace paddock::etcd_entry {

// A self-signed certificate that must exist before the server starts.
struct AutoCertificate {
  std::string directory;
  std::vector<std::string> hosts;
  int years = 1;

  std::string certificate_file() const { return directory + "/cert.pem"; }
  std::string key_file() const { return directory + "/key.pem"; }
};

struct Translation {
  std::map<std::string, std::string> settings;  // without the members
  Cluster cluster;
  bool may_bootstrap = false;  // a majority of new members may form the cluster without the others
  bool is_forced = false;      // the store must be changed for --force-new-cluster
  bool logs_to_stdout = false;
  std::vector<AutoCertificate> auto_certificates;
  std::vector<std::string> ignored_flags;
  std::vector<std::string> notices;

  std::string config_text() const;
};

std::string data_dir_of(const Flags& flags);

// `environment` supplies the PADDOCK_* variables. A fault names the flag, variable or key that is wrong.
Result<Translation> translate(const Flags& flags, const Environment& environment,
                              const DataDirectory& directory);

// The cluster in an earlier config_text(), without `self`. If it has a dynamic file, the membership is empty.
Result<Cluster> cluster_in(std::string_view config_text);

}  // namespace paddock::etcd_entry
