#include "client/program/shell/input/line_editor.h"

#include <histedit.h>
#include <langinfo.h>
#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cwchar>
#include <cwctype>
#include <new>
#include <optional>
#include <utility>
#include <vector>

#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/input/passwords.h"
#include "client/program/shell/input/prompt_history.h"
#include "client/program/shell/input/typed_text.h"
#include "client/program/shell/output/output.h"

namespace paddock::client::shell {
namespace {

constexpr size_t kAskBeforeListing = 100;
// In Latin-1, "é" looks like the start of a UTF-8 sequence. A sequence that arrives more slowly than this is
// edited byte by byte, and still stored correctly.
constexpr int kRestOfCharacterMs = 250;

// GNU Readline's keys that libedit lacks: Home, End, Delete, Insert, and Ctrl with an arrow.
constexpr auto kKeyBindings = std::to_array<std::pair<const wchar_t*, const wchar_t*>>({
    {L"^I", L"complete"},
    {L"^Z", L"suspend"},
    {L"^R", L"em-inc-search-prev"},
    {L"\\e[1~", L"ed-move-to-beg"},
    {L"\\e[7~", L"ed-move-to-beg"},
    {L"\\e[H", L"ed-move-to-beg"},
    {L"\\e[4~", L"ed-move-to-end"},
    {L"\\e[8~", L"ed-move-to-end"},
    {L"\\e[F", L"ed-move-to-end"},
    {L"\\e[3~", L"ed-delete-next-char"},
    {L"\\e[2~", L"ed-quoted-insert"},
    {L"\\e[1;5C", L"em-next-word"},
    {L"\\e[5C", L"em-next-word"},
    {L"\\e\\e[C", L"em-next-word"},
    {L"\\e[1;5D", L"ed-prev-word"},
    {L"\\e[5D", L"ed-prev-word"},
    {L"\\e\\e[D", L"ed-prev-word"},
});

volatile std::sig_atomic_t window_resized = 0;

void watch_window_size() {
  struct sigaction action {};
  action.sa_handler = [](int) { window_resized = 1; };
  ::sigaction(SIGWINCH, &action, nullptr);
}

// libedit encodes its output, and measures characters, by the locale.
void select_utf8_locale() {
  for (const char* name : {"", "C.UTF-8", "en_US.UTF-8"}) {
    const bool exists = std::setlocale(LC_CTYPE, name) != nullptr;
    if (exists && std::string_view(::nl_langinfo(CODESET)) == "UTF-8") return;
  }
  std::setlocale(LC_CTYPE, "C");
}

void write_to_terminal(std::string_view bytes) {
  std::fwrite(bytes.data(), 1, bytes.size(), stdout);
}

// The stream is unbuffered, so that no character is split between two writes.
FILE* open_editor_output() {
  cookie_io_functions_t functions{};
  functions.write = [](void*, const char* bytes, size_t size) {
    write_to_terminal(restore_bytes({bytes, size}));
    return static_cast<ssize_t>(size);
  };
  FILE* const stream = ::fopencookie(nullptr, "w", functions);
  if (stream == nullptr) throw std::bad_alloc();
  std::setvbuf(stream, nullptr, _IONBF, 0);
  return stream;
}

// Emacs, for example, turns the echo off and edits the line itself.
bool terminal_echoes() {
  termios modes{};
  return ::tcgetattr(STDIN_FILENO, &modes) != 0 || (modes.c_lflag & ECHO) != 0;
}

// In characters: "ü" and "ö" begin with the same byte.
std::wstring common_prefix(const std::vector<std::string>& words) {
  std::wstring prefix = to_characters(words.front());
  for (const std::string& word : words) {
    const std::wstring characters = to_characters(word);
    prefix.erase(std::ranges::mismatch(prefix, characters).in1, prefix.end());
  }
  return prefix;
}

size_t display_width(std::string_view bytes) {
  size_t width = 0;
  for (const wchar_t character : to_characters(bytes)) {
    const int columns = ::wcwidth(character);
    width += columns < 0 ? 1 : static_cast<size_t>(columns);
  }
  return width;
}

// The words run down the columns, as in the output of ls(1).
std::string in_columns(const std::vector<std::string>& words, size_t screen_width) {
  size_t width = 0;
  for (const std::string& word : words) width = std::max(width, display_width(word) + 2);
  const size_t columns = std::max<size_t>(1, screen_width / width);
  const size_t rows = (words.size() + columns - 1) / columns;
  std::string text;
  for (size_t row = 0; row < rows; ++row) {
    for (size_t i = row; i < words.size(); i += rows) {
      text += escape_controls(words[i]);
      if (i + rows < words.size()) text.append(width - display_width(words[i]), ' ');
    }
    text += '\n';
  }
  return text;
}

}  // namespace

// Uses libedit's wide-character interface. Its Readline interface converts each line through the locale, and
// drops what the locale cannot encode.
class LineEditor::Impl {
 public:
  Impl(std::string history_file, Notices& notices, CompletionSource source)
      : saved_(std::move(history_file)), notices_(notices), source_(std::move(source)) {
    select_utf8_locale();
    const bool edits = terminal_echoes();
    editor_.reset(
        ::el_init_fd("paddock", stdin, output_.get(), stderr, STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO));
    if (!editor_ || !recall_) throw std::bad_alloc();
    HistEventW event{};
    ::history_w(recall_.get(), &event, H_SETSIZE, static_cast<int>(PromptHistory::kMaxLines));
    for (const std::string& line : saved_.lines()) add_to_recall(line);
    install_callbacks();
    bind_keys();
    if (!edits) ::el_wset(editor_.get(), EL_EDITMODE, 0);
    watch_window_size();
  }

  Read read(std::string_view prompt, std::string& line) {
    interrupt::clear();
    prompt_ = to_characters(prompt);
    // libedit would omit them, and the prompt would name another node.
    std::ranges::replace_if(
        prompt_, [](wint_t character) { return character > 0x7F && std::iswprint(character) == 0; }, L'?');
    notices_.hold(true);
    int count = 0;
    const wchar_t* const typed = ::el_wgets(editor_.get(), &count);
    const bool interrupted = interrupt::requested();
    const bool ended = typed == nullptr || count <= 0;
    if (interrupted || ended) write_to_terminal(interrupted ? "^C\n" : "\n");
    std::fflush(stdout);
    notices_.hold(false);
    if (interrupted) return Read::interrupted;
    if (ended) return Read::end;
    line = to_bytes(typed);
    if (line.ends_with('\n')) line.pop_back();
    // As in other shells, a leading space keeps a line out of the history.
    if (!line.empty() && line.front() != ' ' && !may_contain_password(line)) {
      add_to_recall(line);
      saved_.add(line);
    }
    return Read::line;
  }

 private:
  static Impl& of(EditLine* editor) {
    void* self = nullptr;
    ::el_wget(editor, EL_CLIENTDATA, &self);
    return *static_cast<Impl*>(self);
  }

  void install_callbacks() {
    const auto prompt = [](EditLine* editor) { return of(editor).prompt_.data(); };
    const auto read_key = [](EditLine* editor, wchar_t* key) {
      const auto next = of(editor).next_key();
      *key = next.value_or(L'\0');
      return next ? 1 : 0;
    };
    const auto complete = [](EditLine* editor, wint_t) { return of(editor).complete_word(); };
    const auto suspend = [](EditLine*, wint_t) -> unsigned char {
      ::kill(0, SIGTSTP);
      return CC_NORM;
    };
    EditLine* const editor = editor_.get();
    ::el_wset(editor, EL_CLIENTDATA, static_cast<void*>(this));
    ::el_wset(editor, EL_HIST, ::history_w, recall_.get());
    ::el_wset(editor, EL_PROMPT_ESC, +prompt, L'\1');
    ::el_wset(editor, EL_GETCFN, +read_key);
    ::el_wset(editor, EL_ADDFN, L"complete", L"Complete the word before the cursor", +complete);
    // An .editrc that selects vi's keys has to bind Tab again, and does so by this name.
    ::el_wset(editor, EL_ADDFN, L"rl_complete", L"Complete the word before the cursor", +complete);
    ::el_wset(editor, EL_ADDFN, L"suspend", L"Suspend the shell", +suspend);
  }

  void bind_keys() {
    EditLine* const editor = editor_.get();
    ::el_wset(editor, EL_EDITOR, L"emacs");
    for (const auto& [key, action] : kKeyBindings) ::el_wset(editor, EL_BIND, key, action, nullptr);
    ::el_source(editor, nullptr);
    // libedit takes those that the locale cannot print for commands with the Meta key.
    for (wchar_t character = 0x80; character <= 0xFF; ++character) {
      ::el_wset(editor, EL_BIND, std::wstring(1, character).c_str(), L"ed-insert", nullptr);
    }
  }

  void add_to_recall(std::string_view line) {
    HistEventW event{};
    ::history_w(recall_.get(), &event, H_ENTER, to_characters(line).c_str());
  }

  void redraw_after(std::string_view bytes) {
    write_to_terminal(bytes);
    ::el_wset(editor_.get(), EL_REFRESH);
  }

  bool read_byte() {
    char byte = 0;
    if (::read(STDIN_FILENO, &byte, 1) != 1) return false;
    pending_ += byte;
    return true;
  }

  // Returns false at Ctrl-C and at the end of the input. libedit's own signal handling is not used, because
  // it passes SIGINT on to the whole process group.
  bool wait_for_byte() {
    while (!interrupt::requested()) {
      if (window_resized != 0) {
        window_resized = 0;
        ::el_resize(editor_.get());
        // The terminal has wrapped the line again, so the position of the cursor is unknown.
        redraw_after("\r\n\033[J");
      }
      std::fflush(stdout);
      std::array<pollfd, 3> sources = {{{STDIN_FILENO, POLLIN, 0},
                                        {notices_.descriptor(), POLLIN, 0},
                                        {interrupt::descriptor(), POLLIN, 0}}};
      if (::poll(sources.data(), sources.size(), -1) < 0) {
        if (errno == EINTR) continue;
        return false;
      }
      if (sources[1].revents != 0) {
        if (const std::string text = notices_.take(); !text.empty()) redraw_after("\r\033[J" + text);
      }
      if (sources[0].revents == 0) continue;
      errno = 0;
      if (read_byte()) return true;
      if (errno != EINTR) return false;
    }
    return false;
  }

  std::optional<wchar_t> next_key() {
    if (pending_.empty() && !wait_for_byte()) return std::nullopt;
    pollfd input{STDIN_FILENO, POLLIN, 0};
    while (is_partial_character(pending_) && ::poll(&input, 1, kRestOfCharacterMs) > 0) {
      if (!read_byte()) break;
    }
    std::string_view rest = pending_;
    const wchar_t key = take_character(rest);
    pending_.erase(0, pending_.size() - rest.size());
    ++keys_since_completion_;
    return key;
  }

  // The first Tab inserts what all candidates share, and the second lists them.
  unsigned char complete_word() {
    const bool is_repeated = std::exchange(keys_since_completion_, 0) == 1;
    const LineInfoW* const info = ::el_wline(editor_.get());
    const std::wstring_view before(info->buffer, info->cursor);
    const size_t start = before.find_last_of(L" \t") + 1;
    const auto [words, paths] =
        complete_line(to_bytes(before), to_bytes(before.substr(0, start)).size(), source_);
    if (words.empty()) return CC_NORM;
    std::wstring replacement = common_prefix(words);
    // A path may continue below its node.
    if (words.size() == 1 && !paths) replacement += L' ';
    // The prefix is shorter than the word if the word ends within a character of the candidates.
    if (to_bytes(replacement).size() >= to_bytes(before.substr(start)).size()) {
      ::el_deletestr(editor_.get(), static_cast<int>(before.size() - start));
      ::el_winsertstr(editor_.get(), replacement.c_str());
    }
    if (words.size() == 1) return CC_REFRESH;
    if (!is_repeated) return CC_REFRESH_BEEP;
    list_candidates(words);
    return CC_NORM;
  }

  void list_candidates(const std::vector<std::string>& words) {
    write_to_terminal("\n\033[J");
    if (words.size() > kAskBeforeListing) {
      write_to_terminal(fmt::format("Display all {} possibilities? (y or n) ", words.size()));
      if (next_key() != L'y') return redraw_after("\n");
      write_to_terminal("\n");
    }
    int screen_width = 0;
    ::el_get(editor_.get(), EL_GETTC, "co", &screen_width, nullptr);
    redraw_after(in_columns(words, static_cast<size_t>(std::max(screen_width, 0))));
  }

  PromptHistory saved_;
  Notices& notices_;
  CompletionSource source_;
  std::wstring prompt_;
  std::string pending_;  // read from the terminal, but not yet passed to libedit
  size_t keys_since_completion_ = 1;

  std::unique_ptr<FILE, void (*)(FILE*)> output_{open_editor_output(), [](FILE* file) { std::fclose(file); }};
  std::unique_ptr<HistoryW, void (*)(HistoryW*)> recall_{::history_winit(), ::history_wend};
  std::unique_ptr<EditLine, void (*)(EditLine*)> editor_{nullptr, ::el_end};
};

LineEditor::LineEditor(std::string history_file, Notices& notices, CompletionSource source)
    : impl_(std::make_unique<Impl>(std::move(history_file), notices, std::move(source))) {}

LineEditor::~LineEditor() = default;

LineEditor::Read LineEditor::read(std::string_view prompt, std::string& line) {
  return impl_->read(prompt, line);
}

}  // namespace paddock::client::shell
