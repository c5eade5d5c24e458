// Standard output, which may go away (`| head`) or be full: then the command that writes is interrupted, and
// the shell asks here what to say about it. One for the process, as the descriptor is.
#pragma once

#include <string_view>

#include "client/program/shell/output/output.h"

namespace paddock::client::shell {

Output standard_output(Format format);
void write_output(std::string_view bytes);
// True when the program behind the pipe has ended, whether or not we have written since.
bool nobody_reads_output();

// What became of all that was written since the last time.
enum class Written { well, to_nobody, in_part };
Written flush_output();

}  // namespace paddock::client::shell
