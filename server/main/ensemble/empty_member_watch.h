// EmptyMemberWatch keeps the file DATA_SEEN, by which a member without data remembers that a voter has some
// (rule "first history"). It also reports when such a voter refuses this member.
//
// Owner: main; it must outlive the host. Threads: the loop thread. It blocks for one small write, at a time
// when the server has no data to serve.
//
// Invariants
// 1. The file is durable before the messages of the batch leave, and before a refusal is reported.
// 2. The file is removed once the member has entered an epoch. It has no effect from then on.
#pragma once

#include <functional>
#include <string>

#include "protocol/base/result.h"
#include "server/zab/engine.h"

namespace paddock {

class EmptyMemberWatch {
 public:
  struct Options {
    std::string store_directory;
    std::function<void(const Fault&)> on_disk_failure{};
    std::function<void(const Fault&)> on_refusal{};  // empty: the member waits
  };
  EmptyMemberWatch(const zab::Engine& engine, Options options);

  void end_batch();
  // Requires: the engine has been notified.
  void refused(const zab::AddressRejected& refusal);

 private:
  const zab::Engine& engine_;
  const Options options_;
  bool is_recorded_ = false;
  bool has_data_ = false;
};

}  // namespace paddock
