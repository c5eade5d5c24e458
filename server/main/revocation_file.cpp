#include "server/main/revocation_file.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

#include "protocol/config/text_file.h"
#include "server/config/settings/port_list.h"
#include "server/logging/logger.h"
#include "server/net/tls/revocation_list.h"
#include "server/net/tls/revocation_registry.h"

namespace paddock {
namespace {

std::string revocation_file_of(const Settings& settings) {
  const auto has_tls = [](const Port& port) { return port.tls.has_value(); };
  if (settings.config_file.empty() || std::ranges::none_of(ports_of(settings), has_tls)) return "";
  return std::filesystem::path(settings.config_file).replace_filename("revoked-certificates");
}

std::string version_of_file(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0 && ::lstat(path.c_str(), &status) != 0) return "";
  return fmt::format("{}.{}.{}.{}.{}", status.st_dev, status.st_ino, status.st_size, status.st_ctim.tv_sec,
                     status.st_ctim.tv_nsec);
}

// A missing file is an empty list. A fault names the file.
Result<net::RevocationList> load_revocation_list(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (fs::symlink_status(path, error).type() == fs::file_type::not_found) return net::RevocationList();
  // Reading a pipe would block.
  if (!fs::is_regular_file(path, error))
    return make_fault("{}: {}", path, error ? error.message() : "it is not a regular file");
  const auto text = config::read_text(path);
  if (!text) return text.fault();
  auto list = net::RevocationList::parse(*text);
  if (!list) return make_fault("{}: {}", path, list.fault().message);
  return list;
}

Result<net::RevocationList> load_list_for_start(const std::string& path) {
  if (path.empty()) return net::RevocationList();
  auto list = load_revocation_list(path);
  if (list) return list;
  return make_fault(
      "{}. Without this list, the server would accept revoked certificates. Correct the file, or copy it "
      "from another server",
      list.fault().message);
}

void put_list_in_force(const std::string& path, net::RevocationList list) {
  const net::RevocationStatus before = net::revocation_status();
  const size_t closed = net::set_revocation_list(std::move(list));
  const net::RevocationStatus after = net::revocation_status();
  if (after.checksum == before.checksum && before.problem.empty()) return;
  logging::info("revocation_list_loaded", {{"file", path},
                                           {"subjects", after.subjects},
                                           {"checksum", logging::word(after.checksum)},
                                           {"closed_connections", closed}});
}

}  // namespace

RevocationFile::RevocationFile(boost::asio::io_context& io, const Settings& settings)
    : path_(revocation_file_of(settings)), timer_(io) {}

Status RevocationFile::open() {
  if (path_.empty()) return ok_status();
  seen_ = version_of_file(path_);
  auto list = load_list_for_start(path_);
  if (!list) return list.fault();
  put_list_in_force(path_, std::move(*list));
  arm();
  return ok_status();
}

void RevocationFile::arm() {
  timer_.expires_after(std::chrono::seconds(1));
  timer_.async_wait([this](const boost::system::error_code& stopped) {
    if (stopped) return;
    look();
    arm();
  });
}

void RevocationFile::look() {
  if (path_.empty()) return;
  const std::string version = version_of_file(path_);
  // A failure may end without a change of the file, for example if no descriptor was free.
  if (std::exchange(seen_, version) == version && problem_.empty()) return;
  auto list = load_revocation_list(path_);
  if (list) {
    problem_.clear();
    put_list_in_force(path_, std::move(*list));
  } else if (problem_ != list.fault().message) {
    problem_ = list.fault().message;
    net::set_revocation_problem(problem_);
    logging::warn(
        "revocation_list_unusable",
        {{"reason", problem_},
         {"consequence", "the previous list stays in force, and the server would not start again"}});
  }
}

Result<std::string> check_revocation_file(const Settings& settings) {
  const std::string path = revocation_file_of(settings);
  const auto list = load_list_for_start(path);
  if (!list) return list.fault();
  if (list->size() == 0) return std::string();
  return fmt::format("revoked certificates: {} subject{} in {}, checksum {}\n", list->size(),
                     list->size() == 1 ? "" : "s", path, list->checksum());
}

}  // namespace paddock
