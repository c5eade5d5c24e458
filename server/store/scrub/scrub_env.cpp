#include "server/store/scrub/scrub_env.h"

#include <algorithm>

namespace paddock::store {

class ScrubEnv::Reader final : public File {
 public:
  Reader(ScrubEnv& env, std::unique_ptr<File> file) : env_(env), file_(std::move(file)) {}

  Result<std::string> read_at(uint64_t offset, size_t count) override {
    // A sync of the log may queue behind a read.
    constexpr size_t kLongestRead = 128 << 10;
    std::string bytes;
    while (bytes.size() < count) {
      const size_t wanted = std::min(kLongestRead, count - bytes.size());
      env_.is_interrupted_ = env_.is_interrupted_ || !env_.admit_(wanted);
      if (env_.is_interrupted_) return make_fault("the verification was interrupted");
      auto piece = file_->read_past_cache(offset + bytes.size(), wanted);
      if (!piece.ok() || wanted == count) return piece;
      bytes += *piece;
      if (piece->size() < wanted) break;
    }
    return bytes;
  }
  Result<uint64_t> size() override { return file_->size(); }
  Result<std::string> birth() override { return file_->birth(); }
  Status write_at(uint64_t /*offset*/, std::string_view /*bytes*/) override { return read_only(); }
  Status sync_data() override { return read_only(); }
  Status truncate(uint64_t /*size*/) override { return read_only(); }
  Status preallocate(uint64_t /*size*/) override { return read_only(); }

 private:
  ScrubEnv& env_;
  const std::unique_ptr<File> file_;
};

Result<std::unique_ptr<File>> ScrubEnv::open(const std::string& path, Open how) {
  if (how != Open::existing) return read_only();
  auto file = disk_.open(path, how);
  if (file.ok()) return std::unique_ptr<File>(std::make_unique<Reader>(*this, std::move(*file)));
  is_interrupted_ = is_interrupted_ || is_out_of_descriptors(file.fault());
  return file;
}

}  // namespace paddock::store
