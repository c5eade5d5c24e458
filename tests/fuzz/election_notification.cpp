#include "protocol/quorum/address_check.h"
#include "protocol/quorum/directory_ids.h"
#include "protocol/quorum/locations.h"
#include "protocol/quorum/records.h"
#include "server/zab/identity/log_summary.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  tests::AllocationMeter meter;
  auto notification = quorum::decode_notification(fuzz::text_of(data, size));
  fuzz::pay_fairly(meter, size);
  fuzz::note(notification);
  const auto refusal = quorum::decode_refusal(fuzz::text_of(data, size));
  const auto identity = quorum::decode_identity(fuzz::text_of(data, size));
  PADDOCK_CHECK(!notification.ok() || (!refusal && !identity), "a frame has two meanings");
  PADDOCK_CHECK(!refusal || refusal->expected_address.find('\n') == std::string::npos, "a refusal has several lines");
  const auto directories = quorum::decode_directory_ids(fuzz::text_of(data, size));
  PADDOCK_CHECK(quorum::decode_directory_ids(quorum::encode_directory_ids(directories)) == directories, "the table has changed");
  const uint64_t directory = quorum::directory_id_in(fuzz::text_of(data, size));
  PADDOCK_CHECK(directory == 0 || fuzz::text_of(data, size).find(quorum::directory_id_suffix(directory)) != std::string::npos,
                "a directory id that the input does not have");
  if (!notification.ok()) return 0;
  const auto locations = quorum::take_locations(*notification);
  quorum::Notification relayed;
  quorum::append_locations(relayed, locations);
  PADDOCK_CHECK(quorum::take_locations(relayed) == locations && relayed.extension.empty(), "the locations have changed");
  if (const auto account = zab::decode_log_summary(notification->extension))
    PADDOCK_CHECK(zab::decode_log_summary(zab::encode_log_summary(*account)) == account, "the account has changed");
  const std::string encoded = quorum::encode_notification(*notification);
  const auto again = quorum::decode_notification(std::string_view(encoded).substr(4));
  PADDOCK_CHECK(again.ok(), "its own encoding is refused: {}", again.fault().message);
  notification->version = again->version;  // an answer is always written in the newest form
  PADDOCK_CHECK(*again == *notification, "the second reading differs from the first");
  return 0;
}
