// What every fuzz target defines, and how it complains: a law that does not hold aborts the process, which
// libFuzzer and the replay both report together with the input.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <string_view>

#include "protocol/base/check.h"
#include "tests/support/records/laws.h"

// Returns 0. `data` is whatever somebody may send us.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace paddock::fuzz {

inline std::string_view text_of(const uint8_t* data, size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

// Where note() writes; null while fuzzing.
inline std::FILE* verdicts = nullptr;

// Reports whether a parser has accepted the input, so that large_inputs.py knows that its inputs reach it.
// `result`: a Result, or what converts to bool. A target with several parsers names them. Only the first note
// of each name counts.
template <class Outcome>
void note(const Outcome& result, const char* parser = "") {
  if (verdicts == nullptr) return;
  std::string_view reason;
  if constexpr (requires { result.fault().message; }) {
    if (!result) reason = std::string_view(result.fault().message);
  }
  std::fprintf(verdicts, "%s\t%s\t", parser, static_cast<bool>(result) ? "accepted" : "refused");
  std::fwrite(reason.data(), 1, reason.size(), verdicts);
  std::fputs("\x1f\n", verdicts);
}

inline void obey(const tests::Violation& violation) {
  PADDOCK_CHECK(!violation, "{}", *violation);
}

// Requires of a decoder that it took no more memory at once than its input is worth.
inline void pay_fairly(const tests::AllocationMeter& meter, size_t input, size_t widening = 8) {
  PADDOCK_CHECK(meter.largest() <= tests::fair_allocation(input, widening),
                "{} bytes made it take {} at once", input, meter.largest());
}

}  // namespace paddock::fuzz
