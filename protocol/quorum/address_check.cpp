#include "protocol/quorum/address_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/jute/writer.h"

namespace paddock::quorum {
namespace {

constexpr std::string_view kClaimTag = "|paddock/";
// A notification begins with a state from 0 to 3, so neither is mistaken for one.
constexpr std::string_view kIdentityTag = "PKID";
constexpr std::array<std::string_view, 4> kRefusalTags = {"PKNO", "PKND", "PKWT", "PKOB"};  // by kind
constexpr std::string_view kDirectoryTag = "PKMD";
constexpr size_t kMaxRefusalBytes = 300;

std::string tagged_frame(std::string_view tag, std::string_view text) {
  std::string frame;
  jute::Writer writer(frame);
  writer.write_buffer(fmt::format("{}{}", tag, text));
  return frame;
}

}  // namespace

std::string claim_suffix(const MemberClaim& claim) {
  return fmt::format("{}{}/{}/1", kClaimTag, claim.instance, claim.config_version);
}

std::optional<MemberClaim> claim_in(std::string_view hello_address) {
  const size_t tag = hello_address.find(kClaimTag);
  if (tag == std::string_view::npos) return std::nullopt;
  // A later version may append fields.
  const auto fields = split(hello_address.substr(tag + kClaimTag.size()), '/');
  if (fields.size() < 2) return std::nullopt;
  const auto instance = parse_number(fields[0]);
  const auto version = parse_number(fields[1]);
  if (!instance || !version) return std::nullopt;
  return MemberClaim{*instance, *version};
}

std::string encode_identity(int64_t instance) {
  return tagged_frame(kIdentityTag, std::to_string(instance));
}

std::optional<int64_t> decode_identity(std::string_view body) {
  return body.starts_with(kIdentityTag) ? parse_number(body.substr(kIdentityTag.size())) : std::nullopt;
}

std::string encode_refusal(const Refusal& refusal) {
  return tagged_frame(kRefusalTags.at(static_cast<size_t>(refusal.kind)), refusal.expected_address);
}

std::optional<Refusal> decode_refusal(std::string_view body) {
  const auto* const tag =
      std::ranges::find_if(kRefusalTags, [&](auto each) { return body.starts_with(each); });
  if (tag == kRefusalTags.end()) return std::nullopt;
  std::string address(body.substr(tag->size(), kMaxRefusalBytes));
  std::ranges::replace_if(
      address, [](char byte) { return byte <= ' ' || byte > '~'; }, '?');
  return Refusal{static_cast<Refusal::Kind>(tag - kRefusalTags.begin()), std::move(address)};
}

std::string encode_directory_frame(std::string_view text) {
  return tagged_frame(kDirectoryTag, text);
}

std::optional<std::string_view> decode_directory_frame(std::string_view body) {
  return body.starts_with(kDirectoryTag) ? std::optional(body.substr(kDirectoryTag.size())) : std::nullopt;
}

}  // namespace paddock::quorum
