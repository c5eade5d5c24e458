// The epochs: one record in two slots of one file, the newer valid one counts, so that a crash between any
// two writes leaves the old pair or the new pair (rule "one epoch record").
#pragma once

#include <optional>
#include <string>

#include "protocol/base/result.h"
#include "server/store/contract.h"
#include "server/store/env.h"

namespace paddock::store {

// Nothing if the file is absent; a fault if it exists and neither slot is valid. What is returned is durable:
// the file is written anew, for it may be an earlier process's that ended before a sync, or because of one.
Result<std::optional<Epochs>> read_epochs(Env& env, const std::string& directory);
// The same without the rewrite.
Result<std::optional<Epochs>> stored_epochs(Env& env, const std::string& directory);
// The current one, as it stands there: whoever relies on it has read or written the epochs before.
Result<uint32_t> noted_epoch(Env& env, const std::string& directory);
// Durable when it returns. Requires: neither field is below what is stored.
Status write_epochs(Env& env, const std::string& directory, const Epochs& epochs);
// The same for epochs that may be lower. Requires: no server has promised anything with these files.
Status replace_epochs(Env& env, const std::string& directory, const Epochs& epochs);
// Shows with one sync that the file can be written. The epochs stay as they are, also after a crash.
Status test_epoch_file(Env& env, const std::string& directory);

}  // namespace paddock::store
