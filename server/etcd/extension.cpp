#include "server/etcd/extension.h"

#include <utility>

#include "server/etcd/auth/authentication.h"
#include "server/etcd/concurrency/contenders.h"
#include "server/etcd/concurrency/election_observers.h"
#include "server/etcd/members/member_calls.h"
#include "server/etcd/members/member_planner.h"
#include "server/etcd/move_leader.h"
#include "server/etcd/transfer/exporter.h"
#include "server/etcd/transfer/importer.h"
#include "server/etcd/undo.h"

namespace paddock::etcd {

Extensions make_extensions(ExtensionHost& host) {
  std::unique_ptr<Authentication> authentication = make_authentication(host);
  auto importer = std::make_unique<Importer>(host, *authentication);
  std::unique_ptr<Extension> exporter = make_exporter(host, *authentication);
  std::unique_ptr<Extension> move_leader = make_move_leader(host, *authentication);
  std::unique_ptr<Extension> member_planner = make_member_planner(host, *authentication);
  Extensions extensions;
  extensions.push_back(std::move(authentication));
  extensions.push_back(std::make_unique<Undo>(host));
  extensions.push_back(std::move(move_leader));
  extensions.push_back(std::move(member_planner));
  extensions.push_back(make_member_calls(host));
  extensions.push_back(make_contenders(host));
  extensions.push_back(make_election_observers(host));
  extensions.push_back(std::move(exporter));
  extensions.push_back(std::move(importer));
  return extensions;
}

}  // namespace paddock::etcd
