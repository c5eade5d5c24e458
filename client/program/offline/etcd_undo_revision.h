// Finds the revision that --at names for `paddock etcd restore --prefix`.
//
// Failure: a function that returns an exit code has reported the error to the shell.
#pragma once

#include <cstdint>
#include <string>

#include "client/program/offline/etcd_undo_link.h"

namespace paddock::client::tools {

// Checks the form of `when`, which needs no server.
shell::ExitCode check_revision_text(shell::Shell& shell, const std::string& when);

// `when` is a revision, or a time or a zxid as parse_when() takes them. Thirteen digits are milliseconds
// since 1970 unless the keyspace keeps that revision. The result is not compacted. Requires: the check has
// passed.
shell::ExitCode find_revision(shell::Shell& shell, UndoLink& link, const std::string& when,
                              int64_t& revision);

}  // namespace paddock::client::tools
