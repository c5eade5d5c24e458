// EtcdImportRequests: takes the requests of `paddock etcd import` from the client port. It checks the
// operator's permissions and this server's free space, reassembles large requests, and hands them to the etcd
// service.
//
// Owner: AdminService. Threads: the loop thread.
#pragma once

#include <string>
#include <vector>

#include "protocol/etcd_snapshot/import_messages.h"
#include "server/admin/server_view.h"
#include "server/admin/service/request_fragments.h"
#include "server/admin/service/server_parts.h"
#include "server/etcd/service.h"
#include "server/etcd/transfer/importer.h"

namespace paddock {

class EtcdImportRequests {
 public:
  // `parts`, `server` and `service` must outlive it. `directories`: whose disks must have space.
  EtcdImportRequests(const ServerParts& parts, const admin::ServerView& server, const etcd::Service& service,
                     std::vector<std::string> directories)
      : parts_(parts), server_(server), service_(service), directories_(std::move(directories)) {}

  // Replies exactly once, and never before it returns.
  void take(const replica::AdminRequest& request, const admin::Caller& caller);

 private:
  void execute(const replica::AdminTicket& ticket, std::string_view bytes, const admin::Caller& caller);
  Status find_space(const etcd_snapshot::Manifest& manifest) const;

  const ServerParts& parts_;
  const admin::ServerView& server_;
  const etcd::Service& service_;
  const std::vector<std::string> directories_;
  RequestFragments<etcd_snapshot::ImportReply> fragments_{parts_};
};

}  // namespace paddock
