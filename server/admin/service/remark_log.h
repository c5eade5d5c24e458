// RemarkLog: the replica's remarks in the log, however many there are: each kind of excess of each quota once
// a minute, strangers once a second, and how often it happened meanwhile.
//
// Owner: Host. LocalServer has another one for the logins on the admin port.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "protocol/base/time.h"
#include "server/replica/replica.h"
#include "server/zookeeper/api/remark.h"

namespace paddock {

class RemarkLog {
 public:
  void tell(const replica::Remark& remark, Instant now);
  void tell(const zookeeper::Remark& remark, Instant now);

 private:
  // Something that repeats itself.
  class Repeated {
   public:
    // How often it has happened since it was last told, if it is time to tell; otherwise 0.
    int64_t happened(Instant now, int64_t interval_ms);

   private:
    Instant told_at_;
    bool told_ = false;
    int64_t untold_ = 0;
  };

  void take(const zookeeper::UnknownEnsemble& stranger, Instant now);
  void take(const znode::QuotaExcess& excess, Instant now);
  void take(const zookeeper::LargeAnswer& answer, Instant now);
  void take(const zookeeper::SaslFailure& failure, Instant now);
  void take(const zookeeper::LossyDigest& digest, Instant now);
  void take(const zookeeper::WrongSuperPassword& login, Instant now);
  void take(const zookeeper::LimitReached& reached, Instant now);
  void take(const zookeeper::ClientRefused& refused, Instant now);
  void take(const zookeeper::SessionExpired& expired, Instant now);
  void take(const replica::UnreadableMembers& unreadable, Instant now);
  static void take(const replica::IntegrityEvent& event, Instant now);
  static void take(const zab::PriorityEvent& event, Instant now);
  void take(const zookeeper::MaintenanceStep& step, Instant now);
  void take(const zookeeper::ReadsByTransactions& reads, Instant now);
  void take(const zookeeper::FailoverClosed& closed, Instant now);
  void take(const zookeeper::CutOffClosed& closed, Instant now);
  void take(const zookeeper::KeeperWritesUnavailable& unavailable, Instant now);

  Repeated strangers_;
  Repeated large_answers_;
  Repeated sasl_failures_;
  Repeated lossy_digests_;
  Repeated wrong_super_passwords_;
  Repeated expired_;
  Repeated unreadable_members_;
  std::array<Repeated, zookeeper::ClientRefused::kWays> refusals_;
  std::map<std::string, Repeated> limits_;                    // by setting
  std::map<std::pair<std::string, int>, Repeated> excesses_;  // by path and kind
};

}  // namespace paddock
