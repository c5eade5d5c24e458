#include "protocol/services/consul_locks.h"

#include <vector>

#include "protocol/base/text.h"

namespace paddock::consul_locks {
namespace {

constexpr size_t kMaxHeaderBytes = 128;
constexpr size_t kFlagsWord = 1;
constexpr size_t kSessionWord = 4;
constexpr std::string_view kSemaphoreFlags = "16210313421097356768";  // api.SemaphoreFlagValue

// Empty if the data has no header.
std::string_view header_word(std::string_view data, size_t number) {
  if (!data.starts_with("#consul ")) return {};
  const size_t end = data.substr(0, kMaxHeaderBytes).find('\n');
  if (end == std::string_view::npos) return {};
  const std::vector<std::string_view> words = split(data.substr(0, end), ' ');
  return words.size() > kSessionWord ? words[number] : std::string_view();
}

}  // namespace

std::string_view holder_of(std::string_view data) {
  const std::string_view session = header_word(data, kSessionWord);
  return session == "-" ? std::string_view() : session;
}

bool is_held(std::string_view data) {
  return !holder_of(data).empty() || header_word(data, kFlagsWord) == kSemaphoreFlags;
}

std::string released(std::string_view data) {
  std::string result(data);
  if (const std::string_view holder = holder_of(data); !holder.empty())
    result.replace(static_cast<size_t>(holder.data() - data.data()), holder.size(), 1, '-');
  return result;
}

// Agents write compact JSON, and a quote inside a string is escaped, so a search finds only field names.
bool is_session(std::string_view data) {
  return data.starts_with('{') && data.find(R"("lockDelayNs":)") != std::string_view::npos &&
         data.find(R"("ttlMs":)") != std::string_view::npos;
}

std::string ended(std::string_view data) {
  constexpr std::string_view kLive = R"("ended":false)";
  const size_t at = data.find(kLive);
  if (at == std::string_view::npos) return std::string(data);
  return std::string(data.substr(0, at)).append(R"("ended":true)").append(data.substr(at + kLive.size()));
}

}  // namespace paddock::consul_locks
