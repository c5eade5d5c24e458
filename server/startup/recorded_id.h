// The ids that a data directory remembers: its server's, for a start without myid, and its own.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "protocol/base/result.h"

namespace paddock {

// Nothing if no ensemble member has run in `data_dir`, or if the directory is a copy: the server that it was
// copied from may still be using the id. Changes nothing and needs no lock.
std::optional<int64_t> recorded_server_id(const std::string& data_dir);

// Requires: the store in `data_dir` is open.
Status record_server_id(const std::string& data_dir, int64_t id);

// The random id of the directory, which is never 0 (store/directory/directory_id_file.h). Call it once for
// each start. Requires: the store in `data_dir` is open.
Result<uint64_t> establish_directory_id(const std::string& data_dir);

}  // namespace paddock
