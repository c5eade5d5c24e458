// tests/process/receive_buffers.py has the clients whose distance the kernel measures.
#include "server/net/receive_buffer.h"

#include <catch2/catch.hpp>
#include <optional>

namespace paddock::net {

TEST_CASE("a client is nearby only if a round trip under 1 ms was measured") {
  CHECK(ReceiveCap::is_nearby(1));
  CHECK(ReceiveCap::is_nearby(999));
  CHECK_FALSE(ReceiveCap::is_nearby(1000));
  CHECK_FALSE(ReceiveCap::is_nearby(UINT32_MAX));
  CHECK_FALSE(ReceiveCap::is_nearby(0));
}

TEST_CASE("a client whose distance is unknown holds a permit from its first upload until it disconnects") {
  const BufferPermits permits;
  const auto accept_unmeasured = [&permits] {
    ReceiveCap cap(permits, 1);
    cap.accepted(-1);
    return cap;
  };
  std::optional<ReceiveCap> holder = accept_unmeasured();
  ReceiveCap late = accept_unmeasured();
  CHECK_FALSE(holder->note_upload());
  CHECK(late.note_upload());

  holder.reset();
  CHECK_FALSE(late.note_upload());
  CHECK_FALSE(accept_unmeasured().note_upload());
  CHECK(permits.token.use_count() == 1);
}

}  // namespace paddock::net
