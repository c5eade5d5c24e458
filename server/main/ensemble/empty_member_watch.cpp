#include "server/main/ensemble/empty_member_watch.h"

#include <tuple>
#include <utility>

#include "server/replica/wait_advice.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/layout.h"

namespace paddock {

EmptyMemberWatch::EmptyMemberWatch(const zab::Engine& engine, Options options)
    : engine_(engine), options_(std::move(options)) {}

void EmptyMemberWatch::end_batch() {
  if (has_data_) return;
  const zab::LogSummary log = engine_.status().log_summary();
  has_data_ = log.state == zab::LogSummary::State::intact && log.position.epoch > 0;
  if (has_data_) {
    std::ignore = store::posix_env().remove(store::kDataSeenFile.in(options_.store_directory));
  } else if (engine_.status().has_seen_data() && !std::exchange(is_recorded_, true)) {
    const Status written =
        store::write_whole_file(store::posix_env(), options_.store_directory, store::kDataSeenFile.name, "");
    if (!written) options_.on_disk_failure(written.fault());
  }
}

void EmptyMemberWatch::refused(const zab::AddressRejected& refusal) {
  end_batch();
  const zab::EngineStatus status = engine_.status();
  // A member that has found the leader gets the data, even if one peer still has its old address.
  if (!options_.on_refusal || !status.has_seen_data() || status.role() != zab::Role::looking) return;
  if (!refusal.peer_has_data) return;
  options_.on_refusal(make_fault(
      "this member holds no data, and server {}, which has data, refuses this server, because it does not "
      "find it at {}. Start it again when its peer URL leads the other members to it; a DNS cache can delay "
      "that. If it has moved for good, run `etcdctl member update`: see docs/etcd.md#change-the-members. {}",
      refusal.peer.value, refusal.expected_address, replica::kNoBootstrapRemark));
}

}  // namespace paddock
