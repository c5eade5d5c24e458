#include "client/program/shell/output/standard_output.h"

#include <poll.h>
#include <unistd.h>

#include <cstdio>

#include "client/program/shell/input/interrupt.h"

namespace paddock::client::shell {

Output standard_output(Format format) {
  return {format, wants_colours(STDOUT_FILENO), write_output, ::isatty(STDOUT_FILENO) != 0};
}

void write_output(std::string_view bytes) {
  std::fwrite(bytes.data(), 1, bytes.size(), stdout);
  if (std::ferror(stdout)) interrupt::request();
}

bool nobody_reads_output() {
  pollfd output{STDOUT_FILENO, 0, 0};
  return ::poll(&output, 1, 0) == 1 && (output.revents & POLLERR) != 0;
}

Written flush_output() {
  const bool flushed = std::fflush(stdout) == 0;
  if (flushed && !std::ferror(stdout)) return Written::well;
  std::clearerr(stdout);
  return nobody_reads_output() ? Written::to_nobody : Written::in_part;
}

}  // namespace paddock::client::shell
