// The inventory of `paddock init`, and the names that it accepts.
#include "client/program/init/files.h"
#include "client/program/init/plan.h"
#include "fuzz_target.h"

using namespace paddock;
namespace init = paddock::client::init;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto text = fuzz::text_of(data, size);
  for (const auto& name : {init::host_name(text), init::client_name(text)}) {
    if (!name) continue;
    PADDOCK_CHECK(
        name->find_first_of("/\\,=+ \n'\"$`;*") == std::string::npos && name->find_first_of(".-") != 0,
        "{} needs quoting", *name);
  }
  const auto inventory = init::parse_inventory(text);
  fuzz::note(inventory);
  if (!inventory) return 0;
  PADDOCK_CHECK(init::parse_inventory(inventory->to_text()).value() == *inventory, "it changes when saved");
  const auto plan = init::make_plan(*inventory, {.directory = "prod", .hosts = {"zk4"}, .clients = {"web"}});
  if (!plan) return 0;
  std::set<std::string> paths;
  for (const init::File& file : init::generated_files(plan->inventory, {}))
    PADDOCK_CHECK(paths.insert(file.path).second, "{} is generated twice", file.path);
  return 0;
}
