#include "protocol/quorum/directory_ids.h"

#include "protocol/jute/reader.h"
#include "protocol/jute/writer.h"

namespace paddock::quorum {
namespace {

constexpr std::string_view kDirectoryIdTag = "PKDI";

}  // namespace

std::string directory_id_suffix(uint64_t directory) {
  std::string suffix(kDirectoryIdTag);
  jute::Writer(suffix).write_long(static_cast<int64_t>(directory));
  return suffix;
}

uint64_t directory_id_in(std::string_view learner_info) {
  constexpr size_t kTagAt = 8 + 4 + 8;
  constexpr size_t kIdAt = kTagAt + kDirectoryIdTag.size();
  if (learner_info.size() < kIdAt + sizeof(int64_t) ||
      !learner_info.substr(kTagAt).starts_with(kDirectoryIdTag))
    return 0;
  return static_cast<uint64_t>(jute::Reader(learner_info.substr(kIdAt)).read_long());
}

std::string encode_directory_ids(const DirectoryIds& directories) {
  std::string data;
  jute::Writer writer(data);
  for (const auto& [server, directory] : directories) {
    writer.write_long(server.value);
    writer.write_long(static_cast<int64_t>(directory));
  }
  return data;
}

DirectoryIds decode_directory_ids(std::string_view data) {
  constexpr size_t kEntryBytes = 2 * sizeof(int64_t);
  if (data.size() % kEntryBytes != 0 || data.size() / kEntryBytes > kMaxDirectoryIds) return {};
  DirectoryIds directories;
  for (jute::Reader reader(data); !reader.at_end();) {
    const ServerId server{reader.read_long()};
    directories[server] = static_cast<uint64_t>(reader.read_long());
  }
  return directories;
}

}  // namespace paddock::quorum
