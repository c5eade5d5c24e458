// Reads JSON as a sequence of events, within limits. All JSON that the product reads passes through here,
// most of it by way of document.h; tests/runner/json_use.py rejects any other way. The header is not
// installed, so users of the client need no JSON library. Pure.
//
// Invariants
// 1. Time and memory are linear in the input, and the stack does not grow with it.
// 2. A handler receives nothing that exceeds a limit, and only strings that are valid UTF-8.
// 3. An error quotes nothing from the input, which may be large or secret.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <streambuf>
#include <string>
#include <string_view>

namespace paddock::json {

inline constexpr size_t kMaxBytes = 1 << 20;
inline constexpr size_t kMaxDepth = 100;     // copying, comparing and writing a document are recursive
inline constexpr size_t kMaxMembers = 5000;  // a Document searches its members linearly
// For a dimension that the caller limits itself, or in which it does no work.
inline constexpr size_t kUnlimited = SIZE_MAX;

// What happens to a byte that is not UTF-8, and to an escape of half a surrogate pair.
enum class BrokenText : uint8_t {
  refuse,   // for data, paths and names, which must not change
  replace,  // each becomes U+FFFD, as in Go
};

struct Rules {
  size_t max_bytes = kMaxBytes;
  size_t max_depth = kMaxDepth;      // of lists and objects; `[]` has depth 1
  size_t max_members = kMaxMembers;  // of one object, including repeated names
  BrokenText broken_text = BrokenText::refuse;
  bool ignores_rest = false;  // any text may follow the value
};

// For a command's parameters, which the event loop reads, even for a client without a login.
inline constexpr Rules kParameters{.max_bytes = 64 << 10};
// For a server's report, which may list all of its clients.
inline constexpr Rules kResponse{.max_bytes = 256 << 20, .broken_text = BrokenText::replace};

struct Error {
  enum class Kind : uint8_t { syntax, limit, stopped_by_handler };
  Kind kind = Kind::syntax;
  std::string cause;  // for example "it nests more than 100 levels deep"; empty if the handler stopped
  size_t offset = 0;  // in text that is no stream: the bytes read up to the error, after replacement
};

// Each function returns false to stop reading. It may take the string. This class itself accepts everything.
class Handler {
 public:
  virtual ~Handler() = default;

  virtual bool null() { return true; }
  virtual bool boolean(bool) { return true; }
  virtual bool number_integer(int64_t) { return true; }  // written with a minus sign
  virtual bool number_unsigned(uint64_t) { return true; }
  virtual bool number_float(double, const std::string& /*as_written*/) { return true; }
  virtual bool string(std::string&) { return true; }
  virtual bool start_object() { return true; }
  virtual bool key(std::string&) { return true; }
  virtual bool end_object() { return true; }
  virtual bool start_array() { return true; }
  virtual bool end_array() { return true; }
};

// Returns nothing on success.
std::optional<Error> read_events(std::string_view text, Handler& handler, const Rules& rules = {});
// With the default rules, except that `input` must limit the size.
std::optional<Error> read_events(std::streambuf& input, Handler& handler);

// Only validates.
std::optional<Error> find_error(std::string_view text, const Rules& rules = {});

}  // namespace paddock::json
