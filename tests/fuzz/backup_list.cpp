// The list of blocks of a backup. Writing the list that was read gives the same bytes.
// The input is also parsed as the location of a backup.
#include "client/program/shell/backups/backup.h"
#include "client/program/shell/trees/place.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string lines(fuzz::text_of(data, size));
  const auto place = client::shell::Place::parse("backup:" + lines, "/");
  PADDOCK_CHECK(!place.ok() || (!place->backups.empty() && place->path.starts_with('/')),
                "a location of {} bytes lacks its directory or path", size);
  // Its checksum would keep nearly all inputs from the rest.
  const std::string sealed = lines + "sha256 " + client::shell::sha256_of(lines) + "\n";
  for (const std::string& text : {lines, sealed}) {
    const auto backup = client::shell::decode_backup(text);
    fuzz::note(backup, text == sealed ? "" : "unsealed");
    if (!backup.ok()) continue;
    const auto again = client::shell::decode_backup(client::shell::encode_backup(*backup));
    PADDOCK_CHECK(again.ok() && *again == *backup, "a backup of {} blocks does not come back",
                  backup->blocks.size());
  }
  return 0;
}
