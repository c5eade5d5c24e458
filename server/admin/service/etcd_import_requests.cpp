#include "server/admin/service/etcd_import_requests.h"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "protocol/jute/codec.h"
#include "server/etcd/transfer/importer.h"
#include "server/logging/logger.h"
#include "server/store/space_budget.h"
#include "server/system/room_left.h"

namespace paddock {
namespace {

using etcd_snapshot::ImportReply;
using etcd_snapshot::ImportRequest;

}  // namespace

void EtcdImportRequests::take(const replica::AdminRequest& request, const admin::Caller& caller) {
  if (!server_.permits(caller, admin::Permission::import_etcd)) {
    return fragments_.reply(request.ticket,
                            {ImportReply::denied,
                             "Not authorized: the client port would not let you change every node, or "
                             "the etcd port is protected. Log in with --digest as the super user, or "
                             "run the command on the server's own machine"});
  }
  if (const auto bytes = fragments_.take(request)) execute(request.ticket, *bytes, caller);
}

void EtcdImportRequests::execute(const replica::AdminTicket& ticket, std::string_view bytes,
                                 const admin::Caller& caller) {
  const auto request = jute::decoded<ImportRequest>(bytes);
  if (!request) return fragments_.reply(ticket, {ImportReply::refused, "The request is malformed"});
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
        fragments_.reply(ticket, result);
      });
  boost::asio::post(parts_.io, parts_.step);
}

// Each record is stored in the log and in the checkpoint.
Status EtcdImportRequests::find_space(const etcd_snapshot::Manifest& manifest) const {
  constexpr int64_t kSpare = 64 << 20;
  constexpr int64_t kMost = int64_t{1} << 48;
  const int64_t size = std::clamp<int64_t>(manifest.bytes, 0, kMost) +
                       std::clamp<int64_t>(manifest.records, 0, kMost) * etcd::Index::kVersionOverhead;
  if (const int64_t left = memory_left(); left < size + kSpare) {
    return make_fault("The import needs {} MiB of memory on each server, and this one has {} MiB left",
                      (size + kSpare) >> 20, left >> 20);
  }
  const uint64_t disk = store::kRestoreNeed.bytes(static_cast<uint64_t>(size));
  for (const std::string& directory : directories_) {
    if (const store::FreeBytes free = disk_left(directory); free && *free < disk) {
      return make_fault("The import needs up to {} MiB in {}, and {} MiB are free", disk >> 20, directory,
                        *free >> 20);
    }
  }
  return ok_status();
}

}  // namespace paddock
