#include "client/program/shell/trees/directory_acls.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "client/program/shell/input/file_bytes.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/output_file.h"
#include "client/program/shell/trees/directory_tree.h"
#include "client/program/shell/trees/json_tree_parser.h"
#include "protocol/base/paths.h"
#include "protocol/json/document.h"

namespace paddock::client::shell {
namespace fs = std::filesystem;
namespace {

constexpr std::string_view kAclFormatPrefix = "paddock-acl-format ";
constexpr std::string_view kAclFormatMark = "paddock-acl-format 2";

// Any user can put a file into a sticky directory such as /tmp, and other programs use the name ".acl" too.
bool is_export_with_acls(const fs::path& directory) {
  std::error_code error;
  const fs::path file = directory / DirectoryAcls::kName;
  return fs::is_regular_file(file, error) &&
         (fs::status(directory, error).permissions() & fs::perms::sticky_bit) == fs::perms::none &&
         (holds_root(directory) || std::ifstream(file).peek() == '[');
}

std::string path_piece_of(const std::string& file_name) {
  return (file_name.starts_with("%+") ? "" : "/") + node_name_of(file_name);
}

}  // namespace

Status DirectoryAcls::load() {
  std::error_code error;
  std::vector<fs::path> outer;
  std::string path;
  // A directory whose name begins with a dot is not part of the export around it.
  for (fs::path at =
           fs::weakly_canonical(fs::absolute(directory_, error) / "", error).append("").parent_path();
       at.has_filename() && !at.filename().string().starts_with('.');) {
    path.insert(0, path_piece_of(at.filename().string()));
    at = at.parent_path();
    if (!is_export_with_acls(at)) continue;
    file_ = outer.emplace_back(at / kName);
    prefix_ = path;
  }
  constexpr auto kOptions = fs::directory_options::skip_permission_denied;
  for (fs::recursive_directory_iterator entry(directory_, kOptions, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    if (name.starts_with('.')) entry.disable_recursion_pending();
    if (name == kName && entry->path() != file_) inner_files_.push_back(entry->path());
  }
  Status loaded = read();
  has_foreign_fault_ = outer.size() > (loaded ? 1 : 0);
  if (!loaded || (outer.size() < 2 && inner_files_.empty())) return loaded;
  return make_fault(
      "{} is inside the export {}, which keeps its ACLs only at its top. Either may be outdated. Move "
      "the inner directory out, or delete its {}",
      (outer.size() > 1 ? outer : inner_files_).front().string(), file_.parent_path().string(), kName);
}

Status DirectoryAcls::load_with_parts() {
  Status loaded = load();
  if (std::error_code error; loaded || fs::symlink_status(file_, error).type() != fs::file_type::not_found)
    return loaded;
  for (const fs::path& inner : inner_files_) {
    const fs::path directory = inner.parent_path();
    if (!is_export_with_acls(directory)) continue;
    DirectoryAcls part(directory);
    if (loaded = part.load(); !loaded) return loaded;
    std::string top;
    for (const fs::path& name : directory.lexically_relative(directory_)) top += path_piece_of(name.string());
    for (const auto& [path, number] : part.numbers_) put(top + path, part.listed(path), part.guard_of(path));
  }
  return ok_status();
}

Status DirectoryAcls::read() {
  std::error_code error;
  if (std::filesystem::symlink_status(file_, error).type() == std::filesystem::file_type::not_found)
    return ok_status();
  const auto input = open_input(file_);
  if (!input) return input.fault();
  auto nodes = read_json_tree(input->get(), {.acls_only = true});
  if (!nodes) return make_fault("{}, {}", file_.string(), nodes.fault().message);
  const auto root = nodes->find("");
  const std::string mark(root ? nodes->at(*root).bytes() : "");
  if (mark.starts_with(kAclFormatPrefix) && mark != kAclFormatMark)
    return make_fault("{} has a newer format. Use the release of paddock that wrote it", file_.string());
  format_ = mark == kAclFormatMark ? kFormat : 1;
  nodes->sort();
  nodes->drain([this](tree::Node&& node) {
    if (!node.guard.empty() && is_at_or_below(prefix_, node.path)) {
      guards_[""] = node.guard;
    } else if (!node.guard.empty() && is_at_or_below(node.path, prefix_)) {
      guards_[node.path.substr(prefix_.size())] = node.guard;
    }
    if (is_at_or_below(node.path, prefix_)) {
      numbers_.emplace(node.path.substr(prefix_.size()), distinct_.number_of(node.acl));
    } else if (is_at_or_below(prefix_, node.path) && node.acl != tree::open_acl()) {
      is_below_protected_ = true;
    }
    return tree::Error();
  });
  return ok_status();
}

// Exports of other parts may run at the same time, so this reads the file again under a lock.
Status DirectoryAcls::save_part(bool is_public) const {
  const int lock = ::open(file_.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  ::flock(lock, LOCK_EX);  // a file system without locks is no reason to fail
  DirectoryAcls whole(file_.parent_path());
  Status saved = whole.read();
  whole.keep_only([this](const std::string& path) { return !is_at_or_below(path, prefix_); });
  for (const auto& [path, number] : numbers_) whole.put(prefix_ + path, listed(path), guard_of(path));
  if (saved) saved = whole.save(is_public);
  ::close(lock);
  return saved;
}

Status DirectoryAcls::save(bool is_public) const {
  if (!prefix_.empty()) return save_part(is_public);
  const auto entry = [this](const std::string& path) {
    Json object;
    put_text(object, "path", path);
    if (path.empty()) object["data"] = kAclFormatMark;
    if (const auto& acl = listed(path); !acl.empty()) object["acl"] = acl_json(acl);
    if (const auto& guard = guard_of(path); !guard.empty()) object["guard"] = acl_json(guard);
    return json::write(object);
  };
  OutputFile output(file_);
  const auto is_secret = [](const std::vector<OwnedAcl>& acl) {
    return tree::is_protected(acl) || tree::has_password_hash(acl);
  };
  if (!is_public && (!guards_.empty() || std::ranges::any_of(distinct_.acls(), is_secret)))
    output.keep_secret();
  Status written = output.write("[\n" + entry(""));
  for (const auto& [path, number] : numbers_) {
    if (written && !path.empty() && (number != 0 || guards_.contains(path)))
      written = output.write(",\n" + entry(path));
  }
  if (written) written = output.write("\n]\n");
  if (written) written = output.commit();
  return written ? written : make_fault("cannot write {}", written.fault().message);
}

const std::vector<OwnedAcl>& DirectoryAcls::listed(const std::string& path) const {
  static const std::vector<OwnedAcl> unknown;
  const auto found = numbers_.find(path);
  return found == numbers_.end() || found->second == 0 ? unknown : distinct_.acls()[found->second - 1];
}

const std::vector<OwnedAcl>& DirectoryAcls::of(const std::string& path) const {
  return format_ == 1 && !numbers_.contains(path) ? tree::open_acl() : listed(path);
}

const std::vector<OwnedAcl>& DirectoryAcls::guard_of(const std::string& path) const {
  static const std::vector<OwnedAcl> none;
  const auto found = guards_.find(path);
  return found == guards_.end() ? none : found->second;
}

bool DirectoryAcls::is_open_by_omission(const std::string& path) const {
  if (format_ != 1 || numbers_.contains(path)) return false;
  for (std::string above = path; !above.empty();) {
    above.resize(above.rfind('/'));
    if (numbers_.contains(above)) return listed(above) != tree::open_acl();
  }
  return is_below_protected_;
}

void DirectoryAcls::put(const std::string& path, const std::vector<OwnedAcl>& acl,
                        const std::vector<OwnedAcl>& guard) {
  if (listed(path) == acl && guard_of(path) == guard) return;
  numbers_[path] = distinct_.number_of(acl);
  if (guard.empty()) {
    guards_.erase(path);
  } else {
    guards_[path] = guard;
  }
  is_modified_ = true;
}

void DirectoryAcls::keep_only(const std::function<bool(const std::string&)>& is_kept) {
  if (std::erase_if(numbers_, [&](const auto& entry) { return !is_kept(entry.first); }) > 0)
    is_modified_ = true;
  std::erase_if(guards_, [this](const auto& entry) { return !numbers_.contains(entry.first); });
}

}  // namespace paddock::client::shell
