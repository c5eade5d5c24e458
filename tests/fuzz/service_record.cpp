// The data of an instance's znode. Whatever it holds, the HTTP port writes valid JSON with the same text.
#include <nlohmann/json.hpp>

#include "server/discovery/consul/documents.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(fuzz::text_of(data, size));
  catalog::UpdateBatch batch;
  batch.nodes = {{"", "", 1, true, true}, {"web", "", 2, true, true}, {"web", "1", 3, true, true, 3, text}};
  catalog::Catalog services;
  services.apply(batch);
  const auto entries = nlohmann::json::parse(
      catalog::render({catalog::Endpoint::health_service, "web"}, services, {"dc1", "", ""}, {}), nullptr,
      false);
  const auto record = services::parse_service_record(text);
  fuzz::note(record);
  PADDOCK_CHECK(entries.is_array() && entries.size() == (record ? 1U : 0U),
                "the response is not a list of {}", record ? 1 : 0);
  if (!record) return 0;
  const auto& shown = entries[0]["Service"];
  PADDOCK_CHECK(shown["Address"] == record->address && shown["Tags"] == record->tags &&
                    shown["Meta"] == record->metadata,
                "the text has changed: {}", shown.dump());
  return 0;
}
