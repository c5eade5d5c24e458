#include "server/store/checkpoint/copied_checkpoint.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "server/store/checkpoint/mark.h"
#include "server/store/checkpoint/table_set.h"
#include "server/store/directory/durable_file.h"

namespace paddock::store {
namespace {

struct StoredManifest {
  std::string content;
  Manifest decoded;

  std::pair<uint64_t, uint64_t> position() const { return {decoded.last_sequence, decoded.next_file}; }
};

// Nothing if it is not intact. A copy can catch a kept manifest before it has its content.
Result<std::optional<StoredManifest>> read_stored_manifest(Env& env, const std::string& path) {
  auto content = read_whole_file(env, path);
  if (!content.ok()) return content.fault();
  RecordsEnd end = RecordsEnd::complete;
  std::optional<Manifest> decoded = decode_manifest(*content, end);
  if (!decoded || end != RecordsEnd::complete) return std::optional<StoredManifest>();
  return std::optional(StoredManifest{std::move(*content), std::move(*decoded)});
}

// The current manifest, and then the older ones, the newest first. A kept one that seems newer than the
// current one may be left over from other data.
Result<std::vector<StoredManifest>> read_manifests(Env& env, const std::string& directory,
                                                   const std::vector<std::string>& names,
                                                   const std::string& current) {
  std::vector<std::string> wanted{current};
  std::ranges::copy_if(names, std::back_inserter(wanted), is_kept_manifest);
  std::vector<StoredManifest> manifests;
  for (const std::string& name : wanted) {
    auto read = read_stored_manifest(env, fmt::format("{}/{}", directory, name));
    if (!read.ok()) return read.fault();
    std::optional<StoredManifest>& manifest = *read;
    if (!manifest && manifests.empty())
      return make_fault(FaultKind::corrupt, "{}/{}: the list of tables is corrupt", directory, name);
    if (manifest && (manifests.empty() || manifest->position() <= manifests.front().position()))
      manifests.push_back(std::move(*manifest));
  }
  std::ranges::stable_sort(manifests, std::greater(), &StoredManifest::position);
  return manifests;
}

// Empty if one is missing, or was copied while it was written.
Result<Tables> complete_tables(Env& env, const std::string& directory, const Manifest& manifest) {
  Tables tables;
  for (const ManifestTable& listed : manifest.tables) {
    const std::string path = table_path_in(directory, listed.number);
    const auto exists = env.exists(path);
    if (!exists.ok()) return exists.fault();
    if (!*exists) return Tables();
    const auto file = env.open(path, Env::Open::existing);
    const auto size = file.ok() ? (*file)->size() : file.fault();
    if (!size.ok()) return size.fault();
    if (*size != listed.file_bytes) return Tables();
    tables.push_back(std::make_shared<Table>(Table{path, listed}));
  }
  return tables;
}

Result<Zxid> verified_zxid(Env& env, const std::string& directory, const Tables& tables) {
  if (Status verified = verify_tables(env, directory, tables); !verified.ok()) return verified.fault();
  TableScan scan(env, tables);
  const TableScan::Entry* const first = scan.next();  // the mark, which has just been verified
  if (first == nullptr) return scan.status().fault();
  const auto mark = decode_mark(directory, first->value);
  return mark.ok() ? Result<Zxid>(mark->applied) : mark.fault();
}

}  // namespace

Result<CopiedCheckpoint> examine_copied_checkpoint(Env& env, const std::string& directory) {
  const auto names = env.list(directory);
  if (!names.ok()) return names.fault();
  const auto current = current_manifest_name(env, directory);
  if (!current.ok()) return current.fault();
  auto manifests = read_manifests(env, directory, *names, *current);
  if (!manifests.ok()) return manifests.fault();
  for (StoredManifest& manifest : *manifests) {
    const auto tables = complete_tables(env, directory, manifest.decoded);
    if (!tables.ok()) return tables.fault();
    if (tables->empty()) continue;
    const auto applied = verified_zxid(env, directory, *tables);
    if (!applied.ok()) return applied.fault();
    return CopiedCheckpoint{*applied, *current, std::move(manifest.content)};
  }
  return make_fault(FaultKind::corrupt, "{}: every state of the checkpoint lacks a table", directory);
}

}  // namespace paddock::store
