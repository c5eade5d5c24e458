// ScrubEnv: a read-only view of a disk that bypasses the page cache and asks before each read. The usual
// readers of tables, segments and the change history become rate limited and interruptible through it.
//
// Threads: one. It must outlive its files.
#pragma once

#include <functional>
#include <utility>

#include "server/store/env.h"

namespace paddock::store {

class ScrubEnv final : public Env {
 public:
  // `admit` may wait. If it returns false, this read and all later ones fail.
  ScrubEnv(Env& disk, std::function<bool(size_t bytes)> admit) : disk_(disk), admit_(std::move(admit)) {}

  // A read was not admitted, or no descriptor was free. A reader's fault then says nothing about the files.
  bool is_interrupted() const { return is_interrupted_; }

  Result<std::unique_ptr<File>> open(const std::string& path, Open how) override;
  Result<std::vector<std::string>> list(const std::string& directory) override {
    return disk_.list(directory);
  }
  Result<bool> exists(const std::string& path) override { return disk_.exists(path); }
  Status make_directories(const std::string& /*path*/) override { return read_only(); }
  Status rename(const std::string& /*from*/, const std::string& /*to*/) override { return read_only(); }
  Status remove(const std::string& /*path*/) override { return read_only(); }
  Status sync_directory(const std::string& /*path*/) override { return read_only(); }
  Result<std::unique_ptr<File>> lock(const std::string& /*path*/) override { return read_only(); }

 private:
  class Reader;
  static Fault read_only() { return {"a scrub only reads"}; }

  Env& disk_;
  const std::function<bool(size_t)> admit_;
  bool is_interrupted_ = false;
};

}  // namespace paddock::store
