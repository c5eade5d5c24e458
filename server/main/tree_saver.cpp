#include "server/main/tree_saver.h"

#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "server/logging/logger.h"
#include "server/store/directory/layout.h"
#include "server/store/env.h"
#include "server/system/clock.h"
#include "server/system/room_left.h"

namespace paddock {
namespace {

// The ids of the engine's snapshot reads are below this range, and those of backups are above it.
constexpr uint64_t kSaverReads = uint64_t{1} << 62;

uint64_t snapshot_bytes_of(const znode::Tree& tree) {
  constexpr uint64_t kBytesPerNode = 76;  // two lengths, the ACL id and the stat
  return static_cast<uint64_t>(tree.data_bytes()) + tree.node_count() * kBytesPerNode;
}

}  // namespace

// The temporary file. Only the running background task uses it.
class TreeSaver::Output {
 public:
  explicit Output(std::string directory) : directory_(std::move(directory)) {}

  Status open(uint64_t needed_bytes) {
    if (const uint64_t missing = store::missing_bytes(disk_left(directory_), needed_bytes); missing > 0)
      return make_fault("{} needs {} MiB more free space", directory_, (missing >> 20) + 1);
    auto opened = env_.open(path(), store::Env::Open::create);
    if (!opened.ok()) return opened.fault();
    file_ = std::move(*opened);
    return file_->truncate(0);
  }

  // Each piece is synced, so that the log's syncs never wait behind a large one.
  Status append(std::string_view bytes) {
    if (Status done = file_->write_at(size_, bytes); !done.ok()) return done;
    size_ += bytes.size();
    return file_->sync_data();
  }

  Status publish(const std::string& name) {
    if (Status done = env_.rename(path(), directory_ + "/" + name); !done.ok()) return done;
    return env_.sync_directory(directory_);
  }

  Status discard() {
    file_.reset();
    const auto exists = env_.exists(path());
    return exists.ok() && *exists ? env_.remove(path()) : ok_status();
  }

 private:
  std::string path() const { return store::kUnfinishedTreeFile.in(directory_); }

  store::Env& env_ = store::posix_env();
  const std::string directory_;
  std::unique_ptr<store::File> file_;
  uint64_t size_ = 0;
};

TreeSaver::TreeSaver(boost::asio::io_context& io, const std::string& data_dir, replica::Replica& replica,
                     store::Store& store, std::function<void()> step)
    : directory_(store::DataDirs{data_dir}.store().data),
      replica_(replica),
      store_(store),
      step_(std::move(step)),
      tasks_(io.get_executor()) {
  static_cast<void>(Output(directory_).discard());  // if it stays, the next save overwrites it
}

void TreeSaver::tick() {
  if (has_task_) return;
  const std::optional<replica::SaveRequest> request = replica_.save_request();
  if (save_) {
    if (!request || request->id != save_->request) close();
  } else if (request && store_.status().checkpoint >= request->zxid) {
    begin(request->id);
  }
}

void TreeSaver::begin(uint64_t request) {
  const auto output = std::make_shared<Output>(directory_);
  save_.emplace(Save{request, output});
  if (replica_.status(now()).is_disk_low) return finish(make_fault("the disk is below its reserve"));
  const uint64_t needed_bytes = store::kSavedTreeNeed.bytes(snapshot_bytes_of(replica_.state().tree()));
  run([output, needed_bytes] { return output->open(needed_bytes); },
      [this, request] { read_piece(request); });
}

void TreeSaver::read_piece(uint64_t request) {
  store_.read_snapshot({kSaverReads + request});
}

bool TreeSaver::take(const store::SnapshotPiece& piece) {
  if (piece.id < kSaverReads || piece.id >= 2 * kSaverReads) return false;
  if (!save_ || piece.id != kSaverReads + save_->request) return true;
  if (piece.failed) {
    finish(make_fault("the checkpoint cannot be read"));
    return true;
  }
  const std::string name =
      piece.last ? fmt::format("{}{:x}.snapshot", store::kDivergedPrefix, piece.zxid.value) : "";
  run(
      [output = save_->output, bytes = save_->stream.add(piece.bytes.view(), piece.last), name] {
        const Status done = output->append(bytes);
        return done.ok() && !name.empty() ? output->publish(name) : done;
      },
      [this, request = save_->request, name] {
        if (name.empty()) return read_piece(request);
        logging::warn("state_saved", {{"file", directory_ + "/" + name}});
        finish(name);
      });
  return true;
}

void TreeSaver::run(std::function<Status()> work, std::function<void()> next) {
  has_task_ = true;
  tasks_.run(
      [work = std::move(work)]() -> errands::Errands::Answer {
        if (const Status done = work(); !done.ok()) return done.fault();
        return std::optional<std::string>();
      },
      [this, next = std::move(next)](const errands::Errands::Answer& answer) {
        has_task_ = false;
        if (save_) answer.ok() ? next() : finish(answer.fault());
      });
}

void TreeSaver::finish(const Result<std::string>& file) {
  if (save_) replica_.tree_saved(save_->request, file, now());
  close();
  step_();
}

void TreeSaver::close() {
  const std::optional<Save> save = std::exchange(save_, std::nullopt);
  if (!save) return;
  store_.read_snapshot({kSaverReads + save->request, true});
  run([output = save->output] { return output->discard(); }, nullptr);
}

}  // namespace paddock
