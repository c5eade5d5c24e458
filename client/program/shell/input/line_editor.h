// LineEditor: reads lines from a terminal, with editing, history and completion. Notices appear above the
// prompt.
//
// Invariant: a line consists of the bytes that were typed, in any locale (typed_text.h). They are also echoed
// unchanged, unless the system has no UTF-8 locale: libedit then displays "ü" as \U+00FC.
//
// Owner: one per process and one thread. Construct it before other threads start, because it sets LC_CTYPE of
// the process to UTF-8. It does not change the environment.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "client/program/shell/input/completion.h"
#include "client/program/shell/input/notices.h"

namespace paddock::client::shell {

class LineEditor {
 public:
  enum class Read { line, interrupted, end };

  // `history_file`: as for PromptHistory. `notices` must outlive the editor.
  LineEditor(std::string history_file, Notices& notices, CompletionSource source);
  ~LineEditor();
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  // In `prompt`, a pair of \1 encloses a sequence that has no width.
  Read read(std::string_view prompt, std::string& line);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace paddock::client::shell
