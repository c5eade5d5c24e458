#include "client/program/shell/trees/directory_tree.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <climits>
#include <cstring>
#include <fstream>
#include <tuple>

#include "client/program/shell/input/file_bytes.h"
#include "client/program/shell/output/output_file.h"
#include "protocol/base/paths.h"
#include "protocol/config/owned_files.h"

namespace paddock::client::shell {
namespace fs = std::filesystem;
namespace {

constexpr const char* kData = ".data";
constexpr const char* kNull = ".null";
constexpr const char* kMixed = ".paddock-mixed";
// Behind a piece of a name that goes on. No name holds it, for a '%' is written otherwise.
constexpr std::string_view kGoesOn = "%+";
constexpr size_t kLongestPiece = 250;  // usual file systems take 255
constexpr size_t kLongestFilePath = PATH_MAX - sizeof("/.data.moved");

bool goes_on(const fs::path& file) {
  return file.filename().string().ends_with(kGoesOn);
}

bool is_export_file(std::string_view name) {
  return name == kData || name == kNull || name == kMixed || name == DirectoryAcls::kName;
}

bool has_mode_bits(const fs::path& file, mode_t bits) {
  struct stat about {};
  return ::stat(file.c_str(), &about) == 0 && (about.st_mode & bits) != 0;
}

bool write_and_close(std::FILE* output, std::string_view bytes) {
  if (output == nullptr) return false;
  const bool is_written = std::fwrite(bytes.data(), 1, bytes.size(), output) == bytes.size();
  return std::fclose(output) == 0 && is_written;
}

// A file with further hard links is replaced, because those may belong to older generations of the export.
// So is one that becomes private, because somebody may have it open.
bool write_bytes(const fs::path& file, std::string_view bytes, bool is_private) {
  struct stat old {};
  if (::stat(file.c_str(), &old) != 0 || !S_ISREG(old.st_mode) ||
      (old.st_nlink < 2 && !(is_private && (old.st_mode & S_IROTH) != 0)))
    return write_and_close(owned_files::create_stream(file, is_private ? 0600 : DEFFILEMODE), bytes);
  // This follows symbolic links, and is refused, as a write in place would be.
  const int probe = owned_files::open(file, O_WRONLY | O_CLOEXEC);
  if (probe < 0) return false;
  std::error_code err;
  const fs::path target =
      fs::is_symlink(file, err) ? fs::read_symlink(fmt::format("/proc/self/fd/{}", probe), err) : file;
  ::close(probe);
  const fs::path temporary = target.parent_path() / ".data.new";
  owned_files::remove(temporary);
  const int output = err ? -1 : owned_files::open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (output < 0) return false;
  copy_permissions(target, old, output, is_private);
  return write_and_close(::fdopen(output, "w"), bytes) && owned_files::rename(temporary, target) == 0;
}

// A node without its children. Data that cannot be read is an error, because it would be taken for null.
Result<tree::Node> node_at(const fs::path& file, size_t max_data) {
  std::error_code err;
  const bool folder = fs::is_directory(file, err);
  const fs::path data_file = folder ? file / kData : file;
  tree::Node node;
  if (folder && fs::symlink_status(data_file, err).type() == fs::file_type::not_found) return node;
  // Opening a named pipe would block.
  if (fs::is_other(data_file, err)) return make_fault("{} is not a regular file", data_file.string());
  auto data = read_file(data_file, max_data);
  if (!data) return data.fault();
  node.data = std::move(*data);
  return node;
}

fs::path file_of(const fs::path& folder, std::string_view path) {
  fs::path file = folder;
  while (!path.empty()) {
    path.remove_prefix(1);
    const size_t slash = path.find('/');
    file /= file_name_of(path.substr(0, slash));
    path = slash == path.npos ? std::string_view() : path.substr(slash);
  }
  return file;
}

}  // namespace

std::string file_name_of(std::string_view node_name) {
  std::string name;
  for (const char c : node_name) {
    if (c == '%') {
      name += "%25";
    } else if (c == '.' && name.empty()) {
      name += "%2E";
    } else {
      name += c;
    }
  }
  // A piece may not begin with a dot either, nor in the middle of a code.
  for (size_t end = kLongestPiece; end < name.size(); end += kLongestPiece) {
    while (name[end - 1] == '%' || name[end - 2] == '%') --end;
    name.insert(end, std::string(kGoesOn) + '/' + std::string(kGoesOn));
    end += 2 * kGoesOn.size() + 1;
  }
  return name;
}

std::string node_name_of(std::string_view file_name) {
  std::string name;
  for (size_t i = 0; i < file_name.size(); ++i) {
    const std::string_view code = file_name.substr(i, 3);
    if (code.starts_with(kGoesOn)) {
      i += kGoesOn.size() - 1;
    } else if (code == "%25" || code == "%2E") {
      name += code == "%25" ? '%' : '.';
      i += 2;
    } else {
      name += file_name[i];
    }
  }
  return name;
}

bool holds_root(const fs::path& directory) {
  std::error_code err;
  return fs::exists(directory / kData, err) || fs::exists(directory / kNull, err);
}

bool holds_nodes(const fs::path& directory) {
  std::error_code err;
  for (fs::directory_iterator entry(directory, err), end; !err && entry != end; entry.increment(err)) {
    const std::string name = entry->path().filename().string();
    if (!name.starts_with('.') && name != "lost+found") return true;
  }
  return false;
}

tree::Error DirectorySource::operator()(const tree::Take& take) {
  std::error_code err;
  if (!fs::is_directory(folder_, err)) {
    return tree::failure(fmt::format("{} is not a directory", folder_));
  }
  Status usable = IncompleteMark::check(folder_);
  if (usable) usable = IncompleteMark::check_above(folder_);
  if (usable && (acl_ || prefers_acl_)) {
    const Status loaded = acls_.load_with_parts();
    if (acl_ && prefers_acl_ && !loaded)
      return tree::failure(loaded.fault().message + "\nTo copy without the ACLs, use --no-acls");
    if (acl_) usable = loaded;
  }
  if (!usable) return tree::failure(usable.fault().message);
  if (tree::Error error = read_node(folder_, "", take)) return error;
  // An export may have begun meanwhile.
  if (usable = IncompleteMark::check(folder_); !usable) return tree::failure(usable.fault().message);
  if (!open_by_omission_.empty()) {
    shell_.complain(fmt::format(
        "Warning: {} has the format of 0.5.0, in which a node without an entry is open to everyone. Below a "
        "protected parent, that applies to {}. To protect such a node, add its ACL to that file",
        acls_.file().string(), open_by_omission_.text()));
  }
  return {};
}

tree::Error DirectorySource::read_node(const fs::path& file, const std::string& path, const tree::Take& take) {
  std::error_code err;
  const bool folder = fs::is_directory(file, err);
  // A link to a folder may lead back to where we are.
  if (folder && !path.empty() && fs::is_symlink(file, err)) {
    shell_.complain(file.string() + " is left out: it is a link to a directory");
    links_.push_back(path);
    return take({.path = path, .state = tree::State::omitted});
  }
  if (const Status complete = folder ? IncompleteMark::check(file) : ok_status(); !complete)
    return tree::failure(complete.fault().message);
  auto node = node_at(file, shell_.options().max_data);
  if (!node) return tree::failure(node.fault().message);
  node->path = path;
  node->acl = acls_.of(path);
  node->guard = acls_.guard_of(path);
  if (acl_ && acls_.is_open_by_omission(path)) open_by_omission_.add(path);
  if (tree::Error error = take(std::move(*node)); error || !folder) return error;
  return read_children(file, path + '/', take);
}

tree::Error DirectorySource::read_children(const fs::path& folder, const std::string& path,
                                        const tree::Take& take) {
  std::vector<std::string> names;
  std::error_code err;
  for (fs::directory_iterator entry(folder, err), end; !err && entry != end; entry.increment(err)) {
    const std::string name = entry->path().filename().string();
    std::error_code ignored;
    if (!name.starts_with('.')) {
      names.push_back(name);
    } else if (!is_export_file(name) && is_valid_path(path + name) &&
               !fs::exists(folder / file_name_of(name), ignored)) {
      if (tree::Error error = take({.path = path + name, .state = tree::State::omitted})) return error;
    }
  }
  if (err) return tree::failure(fmt::format("{}: {}", folder.string(), err.message()));
  std::sort(names.begin(), names.end());
  for (const std::string& name : names) {
    const std::string whole = path + node_name_of(name);
    const bool is_piece = goes_on(name) && !fs::is_symlink(folder / name, err);
    tree::Error error =
        is_piece ? read_children(folder / name, whole, take) : read_node(folder / name, whole, take);
    if (error) return error;
  }
  return {};
}

bool DirectorySink::make_folder(const fs::path& file, mode_t mode) {
  std::error_code err;
  if (fs::is_directory(file, err)) return true;
  // The parent usually exists, and make_directories() would resolve every ancestor.
  if (!fs::exists(file, err))
    return owned_files::mkdir(file, mode) == 0 || owned_files::make_directories(file) == 0;
  if (!has_mode_bits(file, S_IRGRP | S_IROTH)) mode = S_IRWXU;
  // A relative link would lead elsewhere from inside the new directory.
  if (const fs::path link = fs::read_symlink(file, err); !err) {
    return owned_files::remove(file) == 0 && owned_files::mkdir(file, mode) == 0 &&
           owned_files::symlink(".." / link, file / kData) == 0;
  }
  const fs::path aside = file.parent_path() / ".data.moved";
  return owned_files::rename(file, aside) == 0 && owned_files::mkdir(file, mode) == 0 &&
         owned_files::rename(aside, file / kData) == 0;
}

bool DirectorySink::make_way(const fs::path& file) {
  const fs::path above = file.parent_path();
  if (!goes_on(above)) return make_folder(above);
  put_.insert(above);
  std::error_code err;
  return make_way(above) && (fs::is_directory(above, err) || owned_files::mkdir(above, 0777) == 0);
}

bool DirectorySink::write_node(const fs::path& file, const tree::Node& node, bool is_private) {
  std::error_code err;
  const bool root = node.path.empty();
  if (!node.data || root) {
    if (!node.data && fs::is_regular_file(file, err)) owned_files::remove(file);
    if (!make_folder(file, is_private ? S_IRWXU : ACCESSPERMS)) return false;
  }
  if (!fs::is_directory(file, err)) return write_bytes(file, node.bytes(), is_private);
  return write_bytes(file / (node.data ? kData : kNull), node.bytes(), is_private) &&
         (owned_files::remove(file / (node.data ? kNull : kData)) == 0 || errno == ENOENT);
}

ExitCode DirectorySink::fail(const fs::path& file) {
  return shell_.fail(ExitCode::refused,
                     fmt::format("cannot write {}: {}", file.string(), owned_files::error_text(errno)));
}

ExitCode DirectorySink::report(const Status& status) {
  return status ? ExitCode::ok : shell_.fail(ExitCode::refused, status.fault().message);
}

DirectorySink::~DirectorySink() {
  if (mark_.is_set() && saves_acls_) std::ignore = acls_.save(options_.is_public);
}

ExitCode DirectorySink::mark() {
  if (mark_.is_set()) return ExitCode::ok;
  std::error_code err;
  if (fs::is_regular_file(folder_, err) && !make_folder(folder_, root_mode_)) return fail(folder_);
  return report(mark_.set(root_mode_));
}

// Leaving out only the deletions would not do: the directory would look like an export to the next mirror.
ExitCode DirectorySink::check_other_files(bool is_incomplete) {
  std::error_code err;
  const fs::path mixed = folder_ / kMixed;
  const bool is_mixed = fs::exists(mixed, err);
  const bool is_export =
      is_incomplete || fs::is_regular_file(folder_ / kData, err) || fs::is_regular_file(folder_ / kNull, err);
  if (!is_mixed && (is_export || !holds_nodes(folder_))) return ExitCode::ok;
  if (!options_.delete_rest) return is_mixed || write_bytes(mixed, "", false) ? ExitCode::ok : fail(mixed);
  return shell_.fail(ExitCode::refused,
                     fmt::format("{} has files that no export wrote, so mirror changes nothing. Choose another "
                                 "directory, or add --keep. To let mirror delete such files, {}",
                                 folder_.string(),
                                 is_mixed ? "delete " + mixed.string()
                                          : "create the file " + (folder_ / kNull).string()));
}

ExitCode DirectorySink::begin() {
  owned_files::keep_owner(folder_);
  std::error_code err;
  const bool is_incomplete = !IncompleteMark::check(folder_);
  if (is_incomplete && !(options_.overwrite && options_.is_recursive)) {
    return shell_.fail(ExitCode::refused,
                       fmt::format("{} already exists, and is an incomplete export. Complete it with mirror "
                                   "or cp -r --overwrite",
                                   folder_.string()));
  }
  if (!options_.overwrite && fs::exists(folder_, err) && !fs::is_empty(folder_, err))
    return shell_.fail(ExitCode::refused, fmt::format("{} already exists (--overwrite)", folder_.string()));
  // Only a mirror replaces every entry, and so can do without the old ones. It needs -a to discard the top file.
  const Status loaded = acls_.load();
  const bool may_replace = options_.delete_rest && (options_.acl || !fs::exists(acls_.file(), err));
  if (!loaded && !(may_replace && acls_.is_replaceable())) {
    return shell_.fail(ExitCode::refused,
                       fmt::format("{}. To replace the ACLs, export to {} with mirror -a",
                                   loaded.fault().message, acls_.file().parent_path().string()));
  }
  if (options_.omits_acls && acls_.is_loaded()) {
    return shell_.fail(ExitCode::refused,
                       fmt::format("{} records ACLs, which would become outdated. Delete that file, or omit "
                                   "--no-acls",
                                   acls_.file().string()));
  }
  if (const ExitCode code = check_other_files(is_incomplete); code != ExitCode::ok) return code;
  outdated_ = acls_.inner_files();
  saves_acls_ = saves_acls_ || options_.acl || acls_.is_loaded();
  return is_incomplete || !outdated_.empty() ? mark() : ExitCode::ok;
}

// An outdated entry would publish the data of a node that has been protected since, so it is replaced even
// without -a.
void DirectorySink::record_acl(const tree::Node& node, bool is_new) {
  const std::vector<OwnedAcl>& old = acls_.listed(node.path);
  const bool knows_less = node.acl.empty() || (!options_.acl && tree::has_masked_digest(node.acl) &&
                                               !tree::adds_readers(node.acl, old));
  if (is_new || old.empty() || !knows_less) acls_.put(node.path, node.acl, node.guard);
}

ExitCode DirectorySink::keep(const fs::path& file) {
  std::error_code err;
  if (!options_.delete_rest || !fs::exists(file, err)) return ExitCode::ok;
  shell_.complain(tree::skip_text({tree::Skip::Reason::omitted, file.string()}));
  omitted_.insert(file);
  return make_way(file) ? ExitCode::ok : fail(file);
}

// Inode numbers would not do: on FUSE, each spelling of a name may get its own.
Status DirectorySink::claim_name(const fs::path& file) {
  std::error_code err;
  if (const fs::path above = file.parent_path() / ""; listed_.insert(above).second) {
    for (fs::directory_iterator entry(above, err), end; !err && entry != end; entry.increment(err))
      listed_.insert(entry->path());
  }
  if (!err && listed_.erase(file) == 0) {
    return make_fault(
        "two nodes would share {}: this file system takes that name for another one, such as one in "
        "other letter case. Export to another file system, or to json:",
        file.string());
  }
  return ok_status();
}

// After the first link, other files count too, because they may lie in a linked directory.
Status DirectorySink::claim_target(const fs::path& file) {
  std::error_code err;
  const bool is_link = fs::is_symlink(file, err);
  if (!is_link && targets_.empty()) return ok_status();
  const fs::path target =
      fs::weakly_canonical(is_link ? file.parent_path() / fs::read_symlink(file, err) : file, err);
  const std::string inside = is_link ? fs::relative(target, folder_, err).string() : "..";
  const bool is_exported = !inside.starts_with('.') || inside == "." || is_export_file(inside);
  const auto [first, is_first] = targets_.emplace(target, file);
  if (is_first && !is_exported) return ok_status();
  return make_fault("two nodes would share {}, because {} is a link to it. Delete that link", target.string(),
                    (is_link ? file : first->second).string());
}

ExitCode DirectorySink::put(const tree::Node& node, bool is_protected) {
  const bool is_root = node.path.empty();
  const bool is_private = is_protected && !options_.is_public;
  if (is_root && is_private) root_mode_ = S_IRWXU;
  if (const ExitCode code = is_root ? begin() : ExitCode::ok; code != ExitCode::ok) return code;
  const fs::path file = file_of(folder_, node.path);
  if (node.state == tree::State::omitted) return keep(file);
  if (file.native().size() > kLongestFilePath) {
    return shell_.fail(ExitCode::refused,
                       fmt::format("cannot write {:.100}...: a node's file path would exceed {} bytes. Export "
                                   "this tree to json:",
                                   file.string(), kLongestFilePath));
  }
  std::error_code err;
  const bool is_new = !fs::exists(file, err);
  Status own = is_root || is_new ? ok_status() : claim_name(file);
  if (own && !is_root) own = claim_target(file);
  if (own && fs::is_directory(file, err)) own = claim_target(file / (node.data ? kData : kNull));
  if (!own) return report(own);
  bool same = false;
  if (!is_new) {
    const auto before = node_at(file, SIZE_MAX);
    same = before && before->data == node.data && (!is_root || fs::is_directory(file, err));
    if (!is_root && !IncompleteMark::check(file)) outdated_.push_back(file / IncompleteMark::kName);
  }
  const auto data_file = [&] { return fs::is_directory(file, err) ? file / kData : file; };
  const bool writes = !same || (!node.data && !fs::exists(file / kNull, err)) ||
                      (is_private && has_mode_bits(data_file(), S_IROTH));
  if (const ExitCode code = writes ? mark() : ExitCode::ok; code != ExitCode::ok) return code;
  record_acl(node, is_new);
  if ((!is_root && !make_way(file)) || (writes && !write_node(file, node, is_private))) return fail(file);
  if (is_protected && writes && has_mode_bits(data_file(), S_IROTH) && is_world_readable(data_file()))
    counts_.exposed.add(data_file());
  ++(is_new ? counts_.created : same ? counts_.unchanged : counts_.changed);
  put_.insert(file);
  return ExitCode::ok;
}

ExitCode DirectorySink::save_acls() {
  if (options_.delete_rest) {
    acls_.keep_only([this](const std::string& path) {
      const fs::path file = file_of(folder_, path);
      std::error_code err;
      return put_.contains(file) || fs::exists(file, err);
    });
  }
  if (!acls_.is_modified()) return ExitCode::ok;
  const ExitCode code = mark();
  return code == ExitCode::ok ? report(acls_.save(options_.is_public)) : code;
}

ExitCode DirectorySink::finish() {
  if (put_.empty()) return ExitCode::ok;
  ExitCode code = options_.delete_rest && !keeps_rest_ ? delete_rest() : ExitCode::ok;
  if (code == ExitCode::ok && saves_acls_) code = save_acls();
  if (code != ExitCode::ok) return code;
  for (const fs::path& inner : outdated_) {
    if (owned_files::remove(inner) != 0 && errno != ENOENT && errno != ENOTDIR) return fail(inner);
  }
  return report(mark_.clear());
}

ExitCode DirectorySink::delete_rest() {
  std::vector<fs::path> rest;
  std::error_code err;
  for (fs::recursive_directory_iterator entry(folder_, err), end; !err && entry != end;
       entry.increment(err)) {
    const bool hidden = entry->path().filename().string().starts_with('.') || omitted_.contains(entry->path());
    if (hidden || put_.contains(entry->path())) {
      if (hidden) entry.disable_recursion_pending();
      continue;
    }
    rest.push_back(entry->path());
    entry.disable_recursion_pending();
  }
  if (err) return shell_.fail(ExitCode::refused, fmt::format("{}: {}", folder_.string(), err.message()));
  for (const fs::path& path : rest) {
    if (const ExitCode code = mark(); code != ExitCode::ok) return code;
    if (owned_files::remove_tree(path) != 0)
      return shell_.fail(ExitCode::refused, fmt::format("{}: {}", path.string(), owned_files::error_text(errno)));
    ++counts_.deleted;
  }
  return ExitCode::ok;
}

}  // namespace paddock::client::shell
