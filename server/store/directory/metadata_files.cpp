#include "server/store/directory/metadata_files.h"

#include <utility>

#include "server/store/directory/durable_file.h"
#include "server/store/directory/server_id_file.h"
#include "server/store/little_endian.h"

namespace paddock::store {

MetadataFiles::MetadataFiles(Env& env, const StoreDirectories& directories,
                             std::function<void(const Fault&)> on_restored)
    : env_(env), on_restored_(std::move(on_restored)) {
  for (const StoreFile& file : kStoreFiles) {
    if (!file.is(StoreFile::scrubbed)) continue;
    copies_.push_back({directories.data, file});
    if (file.is(StoreFile::in_log_dir) && directories.log != directories.data)
      copies_.push_back({directories.log, file});
  }
  for (Copy& copy : copies_) remember(copy);
}

// A file that cannot be read gets no copy, because an older one could take back a vote.
void MetadataFiles::remember(Copy& copy) {
  auto content = read_whole_file(env_, copy.path());
  copy.content = content.ok() ? std::optional(std::move(*content)) : std::nullopt;
  copy.checksum = checksum_of(copy.content.value_or(""));
}

Status MetadataFiles::scrub() {
  for (Copy& copy : copies_) {
    const std::lock_guard lock(mutex_);
    if (Status done = check(copy); !done.ok()) return done;
  }
  return ok_status();
}

Status MetadataFiles::update(const std::function<Status()>& write) {
  const std::lock_guard lock(mutex_);
  for (Copy& copy : copies_) {
    // An election waits for this, so the page cache is asked first.
    const auto cached = read_whole_file(env_, copy.path());
    if (cached.ok() && *cached == copy.content) continue;
    if (Status done = check(copy); !done.ok()) return done;
  }
  Status written = write();
  for (Copy& copy : copies_) {
    if (copy.file.is(StoreFile::updated)) remember(copy);
  }
  return written;
}

Status MetadataFiles::check(Copy& copy) {
  if (copy.file == kServerIdFile && read_server_id(env_, copy.directory)) remember(copy);
  // A fault in memory must not reach the file.
  if (copy.content && checksum_of(*copy.content) != copy.checksum) remember(copy);
  if (!copy.content) return ok_status();
  const Status intact = expect_content(env_, copy.path(), *copy.content);
  if (intact.ok() || is_out_of_descriptors(intact.fault())) return ok_status();
  if (const auto exists = env_.exists(copy.path());
      copy.file.is(StoreFile::optional) && exists.ok() && !*exists)
    return ok_status();
  if (Status done = restore(copy); !done.ok()) return done;
  on_restored_(intact.fault());
  return ok_status();
}

Status MetadataFiles::restore(const Copy& copy) {
  if (copy.file != kPlaceFile) return write_whole_file(env_, copy.directory, copy.file.name, *copy.content);
  // It holds its own creation time, so a new file would look like a copied directory.
  const auto file = env_.open(copy.path(), Env::Open::existing);
  if (!file.ok()) return file.fault();
  if (Status done = (*file)->write_at(0, *copy.content); !done.ok()) return done;
  if (Status done = (*file)->truncate(copy.content->size()); !done.ok()) return done;
  return (*file)->sync_data();
}

}  // namespace paddock::store
