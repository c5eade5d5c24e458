#include "server/recovery/recovery_request.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <random>
#include <sstream>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>

#include "protocol/config/owned_files.h"
#include "server/store/directory/layout.h"
#include "server/store/env.h"

namespace paddock::recovery {
namespace {

constexpr char kRequestWord[] = "paddock-recovery-1";
constexpr size_t kMaxFileBytes = 16 << 10;
constexpr auto kTakeTimeout = std::chrono::seconds(15);
constexpr auto kTakePause = std::chrono::milliseconds(20);

class RequestFile {
 public:
  explicit RequestFile(int fd) : fd_(fd) {}
  ~RequestFile() {
    if (fd_ >= 0) ::close(fd_);
  }
  RequestFile(const RequestFile&) = delete;
  RequestFile& operator=(const RequestFile&) = delete;

  int fd() const { return fd_; }
  bool append(const std::string& text) const {
    return ::lseek(fd_, 0, SEEK_END) >= 0 &&
           ::write(fd_, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  }
  std::string read_from(size_t offset) const {
    std::string text(kMaxFileBytes, '\0');
    const ssize_t count = ::pread(fd_, text.data(), text.size(), static_cast<off_t>(offset));
    text.resize(count < 0 ? 0 : static_cast<size_t>(count));
    return text;
  }
  bool is_at(const std::string& path) const {
    struct stat own {};
    struct stat named {};
    return ::fstat(fd_, &own) == 0 && owned_files::examine(path, named, AT_SYMLINK_NOFOLLOW) == 0 &&
           own.st_ino == named.st_ino;
  }

 private:
  const int fd_;
};

Fault request_fault(const std::string& path) {
  return make_fault("{}: {}", path, owned_files::error_text(errno));
}

// The server must be able to write the file, whoever creates it. Nobody may who cannot write the directory.
bool share_with_server(int fd, const std::string& directory) {
  struct stat about {};
  if (::stat(directory.c_str(), &about) != 0) return false;
  const bool has_group = ::fchown(fd, static_cast<uid_t>(-1), about.st_gid) == 0;
  if (::fchmod(fd, has_group && (about.st_mode & S_IWGRP) != 0 ? 0660 : 0600) != 0) return false;
  std::ignore = ::fchown(fd, about.st_uid, static_cast<gid_t>(-1));  // only root needs and may do this
  return true;
}

class TakenRequest final : public IncomingRequest {
 public:
  explicit TakenRequest(int fd) : file_(fd) {}

  // The shared lock makes the sender wait for the response.
  bool claim(const std::string& path) {
    const bool has_sender = ::flock(file_.fd(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK &&
                            ::flock(file_.fd(), LOCK_SH | LOCK_NB) == 0;
    const auto parsed = has_sender ? parse_request(file_.read_from(0)) : std::nullopt;
    if (parsed) request_ = *parsed;
    return file_.is_at(path) && owned_files::remove(path) == 0 && parsed;
  }

  const Request& request() const override { return request_; }

  void respond(const Result<Response>& response) override {
    file_.append(response ? fmt::format("ok {} {} {} {} {} {}\n", response->server.value,
                                        response->last.value, response->nodes, response->written_ms,
                                        response->revision, response->remark)
                          : fmt::format("refused {}\n", response.fault().message));
  }

 private:
  const RequestFile file_;
  Request request_;
};

}  // namespace

std::optional<Request> parse_request(const std::string& text) {
  std::istringstream words(text);
  std::string word;
  Request request;
  words >> word >> request.is_confirmed >> request.last.value >> request.extra_revisions;
  return words && word == kRequestWord && request.extra_revisions >= 0 ? std::optional(request)
                                                                       : std::nullopt;
}

Result<Response> parse_response(const std::string& text) {
  std::istringstream words(text);
  std::string word;
  Response response;
  if (words >> word && word == "ok") {
    words >> response.server.value >> response.last.value >> response.nodes >> response.written_ms >>
        response.revision;
  }
  if (!std::getline(words >> std::ws, response.remark)) {
    return make_fault(
        "The server has not responded to the request. Read its log, and repeat the command if it still "
        "waits");
  }
  if (word != "ok") return Fault{response.remark};
  return response;
}

Result<bool> is_server_running(const std::string& data_dir) {
  const std::string directory = store::DataDirs{data_dir}.store().data;
  if (::access(directory.c_str(), W_OK | X_OK) != 0 && errno == EACCES) {
    return make_fault("This command needs write access to {}. Run it as the server's user, or as root",
                      directory);
  }
  store::Env& env = store::posix_env();
  auto has_lock_file = env.exists(store::kLockFile.in(directory));
  if (!has_lock_file || !*has_lock_file) return has_lock_file;
  const auto lock = env.lock(store::kLockFile.in(directory));
  if (!lock && lock.fault().kind != FaultKind::locked) return lock.fault();
  return !lock;
}

Result<Response> send_request(const std::string& data_dir, const Request& request) {
  const std::string path = store::kRecoveryRequestFile.in(store::DataDirs{data_dir}.store().data);
  const std::string text = fmt::format("{} {:d} {} {}\n", kRequestWord, request.is_confirmed,
                                       request.last.value, request.extra_revisions);
  const std::string temporary = fmt::format("{}.{:06x}", path, std::random_device()() & 0xffffff);
  const RequestFile file(owned_files::open(temporary, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file.fd() < 0) return request_fault(path);
  if (!share_with_server(file.fd(), store::DataDirs{data_dir}.store().data) || !file.append(text) ||
      ::flock(file.fd(), LOCK_SH) != 0 || owned_files::rename(temporary, path) != 0) {
    const Fault fault = request_fault(path);
    owned_files::remove(temporary);
    return fault;
  }
  const auto deadline = std::chrono::steady_clock::now() + kTakeTimeout;
  while (file.is_at(path)) {
    if (std::chrono::steady_clock::now() >= deadline && owned_files::remove(path) == 0) {
      return make_fault(
          "The server that uses {} has not taken the request, and nothing was changed. If it is still "
          "starting, repeat the command later",
          data_dir);
    }
    std::this_thread::sleep_for(kTakePause);
  }
  if (::flock(file.fd(), LOCK_EX) != 0) return request_fault(path);
  return parse_response(file.read_from(text.size()));
}

std::unique_ptr<IncomingRequest> IncomingRequest::take(const std::string& data_dir) {
  const std::string path = store::kRecoveryRequestFile.in(store::DataDirs{data_dir}.store().data);
  const int fd = owned_files::open(path, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0) return nullptr;
  auto request = std::make_unique<TakenRequest>(fd);
  if (!request->claim(path)) return nullptr;
  return request;
}

}  // namespace paddock::recovery
