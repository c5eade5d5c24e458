// A disk that fails one read during a start. The start must report the error or work around it. It must never
// take the error for missing or corrupt data, because that would discard what the server has acknowledged.
#include <atomic>
#include <catch2/catch.hpp>

#include "java_data.h"
#include "store_driver.h"
#include "tests/support/disks/faulty_env.h"

namespace paddock::store {
namespace {

constexpr char kReadError[] = "Input/output error";

// Fails one call that changes nothing. FaultyEnv fails only those that change the disk.
class UnreadableEnv final : public Env {
 public:
  UnreadableEnv(Env& disk, int64_t failing_read) : disk_(disk), reads_left_(failing_read) {}

  bool has_failed() const { return reads_left_ <= 0; }

  Result<std::unique_ptr<File>> open(const std::string& path, Open how) override {
    if (how == Open::existing && fails()) return error(path);
    auto file = disk_.open(path, how);
    if (!file) return file;
    return std::unique_ptr<File>(std::make_unique<UnreadableFile>(*this, path, std::move(*file)));
  }
  Result<std::vector<std::string>> list(const std::string& directory) override {
    return fails() ? error(directory) : disk_.list(directory);
  }
  Result<bool> exists(const std::string& path) override { return fails() ? error(path) : disk_.exists(path); }
  Status make_directories(const std::string& path) override { return disk_.make_directories(path); }
  Status rename(const std::string& from, const std::string& to) override { return disk_.rename(from, to); }
  Status remove(const std::string& path) override { return disk_.remove(path); }
  Status link(const std::string& from, const std::string& to) override { return disk_.link(from, to); }
  Status sync_directory(const std::string& path) override { return disk_.sync_directory(path); }
  Result<std::unique_ptr<File>> lock(const std::string& path) override { return disk_.lock(path); }

 private:
  class UnreadableFile final : public File {
   public:
    UnreadableFile(UnreadableEnv& env, std::string path, std::unique_ptr<File> file)
        : env_(env), path_(std::move(path)), file_(std::move(file)) {}

    Result<std::string> read_at(uint64_t offset, size_t count) override {
      return env_.fails() ? error(path_) : file_->read_at(offset, count);
    }
    Result<uint64_t> size() override { return env_.fails() ? error(path_) : file_->size(); }
    Result<std::string> birth() override { return env_.fails() ? error(path_) : file_->birth(); }
    Status write_at(uint64_t offset, std::string_view bytes) override {
      return file_->write_at(offset, bytes);
    }
    Status sync_data() override { return file_->sync_data(); }
    Status truncate(uint64_t size) override { return file_->truncate(size); }
    Status preallocate(uint64_t size) override { return file_->preallocate(size); }

   private:
    UnreadableEnv& env_;
    std::string path_;
    std::unique_ptr<File> file_;
  };

  static Fault error(const std::string& path) { return system_fault(EIO, "read", path); }
  bool fails() { return --reads_left_ == 0; }

  Env& disk_;
  std::atomic<int64_t> reads_left_;
};

void check_same_start(const Start& start, const Start& expected) {
  REQUIRE(start.fault == "");
  REQUIRE(start.recovered.damage == "");
  REQUIRE(start.recovered.epochs == expected.recovered.epochs);
  REQUIRE(start.recovered.last_logged == expected.recovered.last_logged);
  REQUIRE(start.state.checksum() == expected.state.checksum());
}

// Starts once for each read that a start makes, each time on a copy of `stopped`.
void check_each_failed_read(const FaultyEnv& stopped) {
  StoreOptions options = small_options();
  options.ensemble = true;  // a member quarantines data that it takes for corrupt
  const Start expected(*stopped.after_crash(Fate::keep_all()), options);
  REQUIRE(expected.fault == "");
  REQUIRE(expected.recovered.last_logged > Zxid{});
  int64_t reported = 0;
  for (int64_t read = 1;; ++read) {
    const auto disk = stopped.after_crash(Fate::keep_all());
    UnreadableEnv unreadable(*disk, read);
    const Start first(unreadable, options);
    if (!unreadable.has_failed()) break;
    INFO("read " << read << ": " << first.fault);
    if (first.fault.empty()) {
      check_same_start(first, expected);
    } else {
      CHECK_THAT(first.fault, Catch::Contains(kReadError));
      ++reported;
    }
    check_same_start(Start(*disk, options), expected);
  }
  CHECK(reported > 10);
}

TEST_CASE("a read that fails while the log and the checkpoint are loaded loses nothing") {
  FaultyEnv env;
  StoreDriver driver(env, small_options());
  expect_open(driver);
  driver.submit(WriteEpochs{driver.next_seq(), {3, 3}});
  REQUIRE(driver.run_to(30, 700));
  REQUIRE(driver.run_to(40, 700));
  driver.close();
  check_each_failed_read(env);
}

TEST_CASE("a read that fails while a received snapshot is loaded loses nothing") {
  FaultyEnv env;
  StoreDriver driver(env, small_options());
  expect_open(driver);
  driver.submit(WriteEpochs{driver.next_seq(), {3, 3}});
  driver.submit_snapshot(100, 104);
  REQUIRE(driver.install_snapshot());
  driver.close();
  check_each_failed_read(env);
}

TEST_CASE("a read that fails while ZooKeeper's data is imported loses nothing") {
  FaultyEnv env;
  put_java_data(env);
  SECTION("at the first start") {
    check_each_failed_read(env);
  }
  SECTION("at a later start") {
    REQUIRE(Start(env).fault == "");
    check_each_failed_read(env);
  }
}

}  // namespace
}  // namespace paddock::store
