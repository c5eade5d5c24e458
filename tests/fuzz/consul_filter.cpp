// An expression of Consul's `filter` parameter, for each kind of list.
#include "server/discovery/consul/filter.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;
using namespace paddock::catalog;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text = fuzz::text_of(data, size);
  const std::vector<std::string> tags = {"a", ""};
  const FilterEntry::TextMap meta = {{"a", "b"}};
  const FilterEntry::AddressMap addresses = {{"wan", {"a", 80}}};
  const FilterEntry::List checks(2);
  FilterEntry full;
  full.node = full.service = text;
  full.tags = tags;
  full.meta = full.node_meta = &meta;
  full.addresses = &addresses;
  full.checks = &checks;
  for (const FilterSchema schema :
       {FilterSchema::node, FilterSchema::service, FilterSchema::check, FilterSchema::catalog_entry,
        FilterSchema::health_entry, FilterSchema::member}) {
    const auto filter = Filter::parse(text, schema);
    fuzz::note(filter, schema == FilterSchema::service ? "" : "other");
    if (!filter) continue;
    FilterEntry without_key = full;
    without_key.meta = without_key.node_meta = nullptr;
    PADDOCK_CHECK(filter->accepts(full) == filter->accepts(without_key) || filter->depends_on_key("a"),
                  "a filter reads a key that it does not report");
    const auto opposite = Filter::parse(fmt::format("not ({})", text), schema);
    if (!opposite) continue;  // it is empty, or exceeds a limit now
    for (const FilterEntry& entry : {full, FilterEntry()})
      PADDOCK_CHECK(filter->accepts(entry) != opposite->accepts(entry), "a filter agrees with its negation");
  }
  return 0;
}
