// EtcdAdminRequests: takes the requests of `paddock etcd import` and `paddock etcd restore --prefix` from the
// client port. It checks the operator's permissions for each of them, and for an import this server's free
// space, reassembles large requests, and hands them to the etcd service.
//
// Owner: EtcdPort. Threads: the loop thread.
#pragma once

#include <string>
#include <string_view>

#include "protocol/etcd_snapshot/import_messages.h"
#include "protocol/etcd_snapshot/undo_messages.h"
#include "server/admin/service/admin_service.h"
#include "server/etcd/service.h"
#include "server/etcd_adapter/request_fragments.h"

namespace paddock {

class EtcdAdminRequests {
 public:
  // Adds the two commands to `admin`, and lets it restore a keyspace. `service` must outlive it.
  EtcdAdminRequests(AdminHooks& admin, const etcd::Service& service);

 private:
  // Each replies exactly once, and never before it returns.
  void take_import(const replica::AdminRequest& request, const admin::Caller& caller);
  void take_undo(const replica::AdminRequest& request, const admin::Caller& caller);

  void execute_import(const replica::AdminTicket& ticket, std::string_view bytes,
                      const admin::Caller& caller);
  void execute_undo(const replica::AdminTicket& ticket, std::string bytes, const admin::Caller& caller);
  Status find_space(const etcd_snapshot::Manifest& manifest) const;
  // Why the caller may not restore a prefix; empty if it may.
  std::string_view undo_denial(const admin::Caller& caller) const;

  const ServerParts& parts_;
  const admin::ServerView& server_;
  const etcd::Service& service_;
  RequestFragments<etcd_snapshot::ImportReply> imports_{parts_};
  RequestFragments<etcd_snapshot::UndoReply> undos_{parts_};
};

}  // namespace paddock
