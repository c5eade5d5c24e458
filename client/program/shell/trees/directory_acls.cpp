#include "client/program/shell/trees/directory_acls.h"

#include "client/program/shell/input/file_bytes.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/output_file.h"
#include "client/program/shell/trees/json_tree_parser.h"

namespace paddock::client::shell {
namespace {

constexpr std::string_view kAclFormatPrefix = "paddock-acl-format ";
constexpr std::string_view kAclFormatMark = "paddock-acl-format 2";

}  // namespace

Status DirectoryAcls::load() {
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
  nodes->drain([this](tree::Node&& node) {
    numbers_.emplace(std::move(node.path), distinct_.number_of(node.acl));
    return tree::Error();
  });
  return ok_status();
}

Status DirectoryAcls::save() const {
  const auto entry = [this](const std::string& path) {
    Json object;
    put_text(object, "path", path);
    if (path.empty()) object["data"] = kAclFormatMark;
    if (const auto& acl = listed(path); !acl.empty()) object["acl"] = acl_json(acl);
    return object.dump();
  };
  OutputFile output(file_);
  Status written = output.write("[\n" + entry(""));
  for (const auto& [path, number] : numbers_) {
    if (written && !path.empty() && number != 0) written = output.write(",\n" + entry(path));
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

bool DirectoryAcls::is_open_by_omission(const std::string& path) const {
  if (format_ != 1 || numbers_.contains(path)) return false;
  for (std::string above = path; !above.empty();) {
    above.resize(above.rfind('/'));
    if (numbers_.contains(above)) return listed(above) != tree::open_acl();
  }
  return false;
}

void DirectoryAcls::put(const std::string& path, const std::vector<OwnedAcl>& acl) {
  if (listed(path) == acl) return;
  numbers_[path] = distinct_.number_of(acl);
  is_modified_ = true;
}

void DirectoryAcls::keep_only(const std::function<bool(const std::string&)>& is_kept) {
  if (std::erase_if(numbers_, [&](const auto& entry) { return !is_kept(entry.first); }) > 0)
    is_modified_ = true;
}

}  // namespace paddock::client::shell
