// What was exported into the server's own dataDir, noted with our data. It proves later that the copy was
// never written to, also when our history has left that place far behind.
#pragma once

#include <string>

#include "protocol/base/ids.h"
#include "znode/checkpoint/delta.h"

namespace paddock::store {

// Of a Java server's data with a snapshot of that content, and a log that ends at `last`.
std::string export_note(Zxid snapshot, Zxid last, const znode::StateChecksum& content);
// The `last` of such a note; 0 for any other text.
Zxid last_exported(const std::string& note);
// Whether `zxid` lies between the `snapshot` and the `last` of such a note.
bool is_within_export(const std::string& note, Zxid zxid);

}  // namespace paddock::store
