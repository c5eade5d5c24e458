#include "server/console/session_state.h"

#include <fmt/format.h>

#include <utility>

#include "protocol/jute/codec.h"

namespace paddock::console {

const std::vector<std::string_view>& Listing::names(NameOrder order) {
  if (order_ == order) return names_;
  if (!std::exchange(order_, order)) {
    const auto response = jute::decoded<client::GetChildren2Response>(reply_);
    if (!response) return names_;
    names_.reserve(response->children.size());
    for (const jute::Text& name : response->children) names_.push_back(name.view());
  }
  sort_names(names_, order);
  return names_;
}

std::string SessionNames::name_of(int64_t session) {
  if (shows_ids_) return fmt::format("{:#x}", static_cast<uint64_t>(session));
  if (numbers_.size() >= kMost) numbers_.clear();
  const auto [found, is_new] = numbers_.try_emplace(session, last_ + 1);
  if (is_new) ++last_;
  return fmt::format("client {}", found->second);
}

}  // namespace paddock::console
