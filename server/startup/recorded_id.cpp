#include "server/startup/recorded_id.h"

#include <random>

#include "server/store/directory/directory_id_file.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/layout.h"
#include "server/store/directory/lineage_file.h"
#include "server/store/directory/place_file.h"
#include "server/store/directory/server_id_file.h"
#include "server/store/env.h"
#include "server/zab/identity/lineage.h"

namespace paddock {
namespace {

// Earlier versions wrote no ID file, but they stored the id with each epoch.
std::optional<ServerId> id_in_epoch_history(store::Env& env, const std::string& directory) {
  const auto epoch = store::noted_epoch(env, directory);
  if (!epoch) return std::nullopt;
  const auto lineage = store::read_lineage(env, directory, *epoch);
  return lineage ? zab::decode_lineage(*lineage).owner : std::nullopt;
}

}  // namespace

std::optional<int64_t> recorded_server_id(const std::string& data_dir) {
  store::Env& env = store::posix_env();
  const std::string directory = store::DataDirs{data_dir}.store().data;
  if (const auto copied = store::is_copy(env, directory); !copied || *copied) return std::nullopt;
  std::optional<ServerId> id = store::read_server_id(env, directory);
  if (!id) id = id_in_epoch_history(env, directory);
  return id && id->value >= 0 ? std::optional(id->value) : std::nullopt;
}

Status record_server_id(const std::string& data_dir, int64_t id) {
  store::Env& env = store::posix_env();
  const std::string directory = store::DataDirs{data_dir}.store().data;
  if (store::read_server_id(env, directory) == ServerId{id}) return ok_status();
  return store::write_server_id(env, directory, ServerId{id});
}

Result<uint64_t> establish_directory_id(const std::string& data_dir) {
  std::random_device device;
  const uint64_t unused = std::uniform_int_distribution<uint64_t>(1)(device);
  return store::load_directory_id(store::posix_env(), store::DataDirs{data_dir}.store().data, unused);
}

}  // namespace paddock
