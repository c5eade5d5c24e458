#include "server/etcd_adapter/etcd_admin_requests.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <functional>
#include <utility>

#include "protocol/jute/codec.h"
#include "server/admin/service/etcd_key_access.h"
#include "server/admin/service/snapshot_restore.h"
#include "server/etcd/transfer/importer.h"
#include "server/etcd/undo.h"
#include "server/logging/logger.h"
#include "server/store/space_budget.h"
#include "server/system/room_left.h"

namespace paddock {
namespace {

using etcd_snapshot::ImportReply;
using etcd_snapshot::ImportRequest;
using etcd_snapshot::UndoReply;
using etcd_snapshot::UndoRequest;

etcd::Undo& undo_of(const etcd::Service& service) {
  etcd::Undo* undo = nullptr;
  for (const auto& extension : service.extensions()) {
    if (undo == nullptr) undo = dynamic_cast<etcd::Undo*>(extension.get());
  }
  PADDOCK_CHECK(undo != nullptr, "the etcd service cannot undo");
  return *undo;
}

replica::AuditRecord undo_author(const admin::Caller& caller) {
  replica::AuditRecord author;
  author.user = caller.user;
  author.address = caller.address;
  return author;
}

}  // namespace

EtcdAdminRequests::EtcdAdminRequests(AdminHooks& admin, const etcd::Service& service)
    : parts_(admin.parts), server_(admin.view), service_(service) {
  admin.commands[etcd_snapshot::kImportCommand] = std::bind_front(&EtcdAdminRequests::take_import, this);
  admin.commands[etcd_snapshot::kUndoCommand] = std::bind_front(&EtcdAdminRequests::take_undo, this);
  admin.restore.accept_keyspaces(importer_of(service).restore());
}

void EtcdAdminRequests::take_import(const replica::AdminRequest& request, const admin::Caller& caller) {
  if (!server_.permits(caller, admin::Permission::import_etcd)) {
    return imports_.reply(request.ticket,
                          {ImportReply::denied,
                           "Not authorized: the client port would not let you change every node, or "
                           "the etcd port is protected. Log in with --digest as the super user, or "
                           "run the command on the server's own machine, as root or the server's user"});
  }
  if (const auto bytes = imports_.take(request)) execute_import(request.ticket, *bytes, caller);
}

void EtcdAdminRequests::execute_import(const replica::AdminTicket& ticket, std::string_view bytes,
                                       const admin::Caller& caller) {
  const auto request = jute::decoded<ImportRequest>(bytes);
  if (!request) return imports_.reply(ticket, {ImportReply::refused, "The request is malformed"});
  const int32_t step = request->step;
  if (step == ImportRequest::begin) {
    logging::info("etcd_import_begins", {{"address", logging::word(caller.address)},
                                         {"user", caller.user.empty() ? "anonymous" : caller.user},
                                         {"records", request->manifest.records},
                                         {"bytes", request->manifest.bytes}});
  }
  importer_of(service_).execute(
      *request, [this, ticket, step, manifest = request->manifest](ImportReply result) {
        const bool is_done = result.outcome == ImportReply::ok;
        if (is_done && step == ImportRequest::commit)
          logging::info("etcd_imported", {{"records", manifest.records}});
        const Status space = is_done && step == ImportRequest::status ? find_space(manifest) : ok_status();
        if (!space) {
          result.outcome = ImportReply::refused;
          result.message = space.fault().message;
        }
        imports_.reply(ticket, result);
      });
  boost::asio::post(parts_.io, parts_.step);
}

// Each record is stored in the log and in the checkpoint.
Status EtcdAdminRequests::find_space(const etcd_snapshot::Manifest& manifest) const {
  constexpr int64_t kSpare = 64 << 20;
  constexpr int64_t kMost = int64_t{1} << 48;
  const int64_t size = std::clamp<int64_t>(manifest.bytes, 0, kMost) +
                       std::clamp<int64_t>(manifest.records, 0, kMost) * etcd::Index::kVersionOverhead;
  if (const int64_t left = memory_left(); left < size + kSpare) {
    return make_fault("The import needs {} MiB of memory on each server, and this one has {} MiB left",
                      (size + kSpare) >> 20, left >> 20);
  }
  const uint64_t disk = store::kRestoreNeed.bytes(static_cast<uint64_t>(size));
  for (const std::string& directory : parts_.store_directories()) {
    if (const store::FreeBytes free = disk_left(directory); free && *free < disk) {
      return make_fault("The import needs up to {} MiB in {}, and {} MiB are free", disk >> 20, directory,
                        *free >> 20);
    }
  }
  return ok_status();
}

// The command reads and writes any key, as a backup and a restore do. But the client port reaches further
// than the admin port, and its clients can often give themselves all permissions on "/".
std::string_view EtcdAdminRequests::undo_denial(const admin::Caller& caller) const {
  if (!server_.permits(caller, admin::Permission::bypass_etcd_auth) ||
      !server_.permits(caller, admin::Permission::see_everything) ||
      !server_.permits(caller, admin::Permission::restore)) {
    return "Not authorized: restoring etcd's keys needs the permissions of a backup and a restore. Log in "
           "with --digest as the super user, or see docs/security.md#backups-and-the-admin-port";
  }
  const AdminSettings& admin = parts_.settings.admin;
  const bool could_use_backups = caller.is_local && admin.commands && admin.snapshots && admin.restores;
  const bool is_super =
      std::ranges::any_of(caller.identities, [](const auto& identity) { return identity.first == "super"; });
  if (is_super || could_use_backups || !are_etcd_keys_protected(parts_.settings, parts_.replica.state()))
    return {};
  return "Not authorized: etcd's keys are protected by users or client certificates. Log in with --digest as "
         "the super user, or run the command as root or the server's user on a server whose admin port "
         "allows backups and restores";
}

void EtcdAdminRequests::take_undo(const replica::AdminRequest& request, const admin::Caller& caller) {
  const replica::AdminTicket& ticket = request.ticket;
  if (const std::string_view reason = undo_denial(caller); !reason.empty()) {
    undo_of(service_).audit_denial(undo_author(caller));
    return undos_.reply(ticket, {UndoReply::denied, reason});
  }
  if (auto bytes = undos_.take(request)) execute_undo(ticket, std::move(*bytes), caller);
}

void EtcdAdminRequests::execute_undo(const replica::AdminTicket& ticket, std::string bytes,
                                     const admin::Caller& caller) {
  if (jute::decoded<int32_t>(bytes) == UndoRequest::begin) {
    logging::info("etcd_prefix_restore_begins", {{"address", logging::word(caller.address)},
                                                 {"user", caller.user.empty() ? "anonymous" : caller.user}});
  }
  undo_of(service_).execute(std::move(bytes), undo_author(caller),
                            [this, ticket](const UndoReply& result) { undos_.reply(ticket, result); });
  boost::asio::post(parts_.io, parts_.step);
}

}  // namespace paddock
