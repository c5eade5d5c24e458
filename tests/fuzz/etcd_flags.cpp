// The input as etcd's configuration file, as its command line with one argument a line, and as a stored
// translation.
#include "protocol/base/text.h"
#include "server/config/config.h"
#include "server/etcd_entry/config_file.h"
#include "server/etcd_entry/translate.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

namespace {

// No value may add a line of its own, and the next start must find the same members.
void check_translation(const etcd_entry::Flags& flags, const etcd_entry::Environment& environment) {
  const auto translation = etcd_entry::translate(flags, environment, {});
  fuzz::note(translation, "translation");
  if (!translation) return;
  const std::string text = translation->config_text();
  const auto lines = config::parse_properties(text);
  PADDOCK_CHECK(lines.ok(), "the translation cannot be read: {}", text);
  const size_t expected = translation->settings.size() + translation->cluster.membership.members.size() + 1;
  PADDOCK_CHECK(lines->size() == expected, "the translation has {} lines: {}", lines->size(), text);
  if (translation->cluster.is_alone()) return;
  const auto stored = etcd_entry::cluster_in(text);
  PADDOCK_CHECK(stored.ok() && stored->membership == translation->cluster.membership,
                "the members have changed: {}", text);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text = fuzz::text_of(data, size);
  std::vector<std::string> notices;
  const auto flags = etcd_entry::parse_config_file(text, "etcd.yml", notices);
  fuzz::note(flags, "yaml");
  if (flags) check_translation(*flags, {});

  std::vector<std::string> words;
  etcd_entry::Environment environment;
  for (const std::string_view line : split(text, '\n')) {
    if (const size_t equals = line.find('='); equals != std::string_view::npos && !line.starts_with('-')) {
      environment.emplace(line.substr(0, equals), line.substr(equals + 1));
    } else {
      words.emplace_back(line);
    }
  }
  auto arguments = etcd_entry::parse_arguments(words);
  if (arguments && etcd_entry::add_variables(environment, arguments->flags, notices))
    check_translation(arguments->flags, environment);
  (void)etcd_entry::cluster_in(text);
  return 0;
}
