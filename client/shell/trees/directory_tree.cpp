#include "client/shell/trees/directory_tree.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <fstream>

#include "client/shell/input/file_bytes.h"
#include "protocol/base/paths.h"
#include "protocol/config/owned_files.h"

namespace paddock::client::shell {
namespace fs = std::filesystem;
namespace {

constexpr const char* kData = ".data";
// Behind a piece of a name that goes on. No name holds it, for a '%' is written otherwise.
constexpr std::string_view kGoesOn = "%+";
constexpr size_t kLongestPiece = 250;  // usual file systems take 255

bool goes_on(const fs::path& file) {
  return file.filename().string().ends_with(kGoesOn);
}

bool write_bytes(const fs::path& file, std::string_view bytes) {
  std::FILE* const output = owned_files::create_stream(file);
  if (output == nullptr) return false;
  const bool is_written = std::fwrite(bytes.data(), 1, bytes.size(), output) == bytes.size();
  return std::fclose(output) == 0 && is_written;
}

// What a node's file or folder says, without its children.
std::optional<tree::Node> node_at(const fs::path& file) {
  std::error_code err;
  const bool folder = fs::is_directory(file, err);
  if (!folder && !fs::exists(file, err)) return std::nullopt;
  tree::Node node;
  const auto data = read_file(folder ? file / kData : file);
  if (data) node.data = *data;
  return node;
}

// As node_at(), for a source. Data that cannot be read is an error, because it would be copied as null.
Result<tree::Node> source_node_at(const fs::path& file, size_t max_data) {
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

tree::Error DirectorySource::operator()(const tree::Take& take) {
  std::error_code err;
  if (!fs::is_directory(folder_, err)) {
    return tree::failure(fmt::format("{} is not a directory", folder_));
  }
  if (acl_) {
    if (const Status loaded = acls_.load(); !loaded) {
      return tree::failure(loaded.fault().message);
    }
  }
  return read_node(folder_, "", take);
}

tree::Error DirectorySource::read_node(const fs::path& file, const std::string& path, const tree::Take& take) {
  std::error_code err;
  const bool folder = fs::is_directory(file, err);
  // A link to a folder may lead back to where we are.
  if (folder && !path.empty() && fs::is_symlink(file, err)) {
    shell_.complain(file.string() + " is left out: it is a link to a directory");
    return take({.path = path, .state = tree::State::omitted});
  }
  auto node = source_node_at(file, shell_.options().max_data);
  if (!node) return tree::failure(node.fault().message);
  node->path = path;
  if (acl_) node->acl = acls_.of(path);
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
    } else if (name != kData && name != ".acl" && is_valid_path(path + name) &&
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

bool DirectorySink::make_folder(const fs::path& file) {
  std::error_code err;
  if (fs::is_directory(file, err)) return true;
  if (!fs::exists(file, err)) return owned_files::make_directories(file) == 0;
  const fs::path aside = file.parent_path() / ".data.moved";
  return owned_files::rename(file, aside) == 0 && owned_files::mkdir(file, 0777) == 0 &&
         owned_files::rename(aside, file / kData) == 0;
}

bool DirectorySink::make_way(const fs::path& file) {
  const fs::path above = file.parent_path();
  if (!goes_on(above)) return make_folder(above);
  put_.insert(above);
  std::error_code err;
  return make_way(above) && (fs::is_directory(above, err) || owned_files::mkdir(above, 0777) == 0);
}

bool DirectorySink::write_node(const fs::path& file, const tree::Node& node) {
  std::error_code err;
  const bool root = node.path.empty();
  if (!node.data || root) {
    if (!node.data && fs::is_regular_file(file, err)) owned_files::remove(file);
    if (!make_folder(file)) return false;
  }
  const fs::path data = fs::is_directory(file, err) ? file / kData : file;
  if (node.data) return write_bytes(data, *node.data);
  return owned_files::remove(data) == 0 || errno == ENOENT;
}

ExitCode DirectorySink::fail(const fs::path& file) {
  return shell_.fail(ExitCode::refused,
                     fmt::format("cannot write {}: {}", file.string(), owned_files::error_text(errno)));
}

ExitCode DirectorySink::keep(const fs::path& file, const std::string& path) {
  std::error_code err;
  if (!options_.delete_rest || !fs::exists(file, err)) return ExitCode::ok;
  shell_.complain(tree::skip_text({tree::Skip::Reason::omitted, file.string()}));
  omitted_.insert(file);
  if (!make_way(file)) return fail(file);
  const Status kept = options_.acl ? acls_.load(path) : ok_status();
  return kept ? ExitCode::ok : shell_.fail(ExitCode::refused, kept.fault().message);
}

ExitCode DirectorySink::put(const tree::Node& node) {
  if (put_.empty()) owned_files::keep_owner(folder_);
  const fs::path file = file_of(folder_, node.path);
  std::error_code err;
  if (node.state == tree::State::omitted) return keep(file, node.path);
  if (node.path.empty() && !options_.overwrite && fs::exists(file, err) && !fs::is_empty(file, err)) {
    return shell_.fail(ExitCode::refused, fmt::format("{} already exists (--overwrite)", file.string()));
  }
  if (node.path.empty() && options_.acl && !options_.delete_rest) {
    if (const Status loaded = acls_.load(); !loaded) {
      return shell_.fail(ExitCode::refused, loaded.fault().message);
    }
  }
  if (!node.path.empty() && !make_way(file)) return fail(file);
  const auto before = node_at(file);
  const bool same = before && before->data == node.data;
  if (!same && !write_node(file, node)) return fail(file);
  ++(!before ? counts_.created : same ? counts_.unchanged : counts_.changed);
  put_.insert(file);
  if (options_.acl) acls_.put(node.path, node.acl);
  return ExitCode::ok;
}

ExitCode DirectorySink::finish() {
  if (options_.delete_rest) {
    if (const ExitCode code = delete_rest(); code != ExitCode::ok) return code;
  }
  if (!options_.acl || put_.empty()) return ExitCode::ok;
  const Status saved = acls_.save();
  return saved ? ExitCode::ok : shell_.fail(ExitCode::refused, saved.fault().message);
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
  for (const fs::path& path : rest) {
    if (owned_files::remove_tree(path) != 0)
      return shell_.fail(ExitCode::refused, fmt::format("{}: {}", path.string(), owned_files::error_text(errno)));
    ++counts_.deleted;
  }
  return ExitCode::ok;
}

}  // namespace paddock::client::shell
