#include "client/shell/trees/directory_acls.h"

#include <cerrno>
#include <cstring>
#include <utility>

#include "client/shell/input/file_bytes.h"
#include "client/shell/output/json_forms.h"
#include "client/shell/trees/json_tree.h"
#include "protocol/base/paths.h"
#include "protocol/config/owned_files.h"

namespace paddock::client::shell {
namespace fs = std::filesystem;
namespace {

const std::vector<OwnedAcl> kOpen = {{kPermAll, "world", "anyone"}};

}  // namespace

Status DirectoryAcls::load(std::string_view top) {
  std::error_code err;
  known_ = fs::exists(file_, err);
  if (!known_) return ok_status();
  const auto input = open_input(file_);
  if (!input) return input.fault();
  auto nodes = read_json_tree(input->get(), {.acls_only = true});
  if (!nodes) return make_fault("{}, {}", file_.string(), nodes.fault().message);
  for (size_t i = 0; i < nodes->size(); ++i) {
    if (is_at_or_below(nodes->path(i), top)) acls_[std::string(nodes->path(i))] = nodes->at(i).acl;
  }
  return ok_status();
}

Status DirectoryAcls::save() const {
  const fs::path temporary = file_.string() + ".part";
  std::FILE* const output = owned_files::create_stream(temporary);
  if (output != nullptr) {
    std::fputc('[', output);
    const char* separator = "\n";
    for (const auto& [path, acl] : acls_) {
      Json object;
      put_text(object, "path", path);
      object["acl"] = acl_json(acl);
      std::fputs((std::exchange(separator, ",\n") + object.dump()).c_str(), output);
    }
    const bool is_written = std::fputs("\n]\n", output) >= 0 && std::ferror(output) == 0;
    if (std::fclose(output) == 0 && is_written && owned_files::rename(temporary, file_) == 0) return ok_status();
  }
  const Fault fault = make_fault("cannot write {}: {}", file_.string(), owned_files::error_text(errno));
  owned_files::remove(temporary);
  return fault;
}

std::vector<OwnedAcl> DirectoryAcls::of(const std::string& path) const {
  if (!known_) return {};
  const auto found = acls_.find(path);
  return found == acls_.end() ? kOpen : found->second;
}

void DirectoryAcls::put(const std::string& path, const std::vector<OwnedAcl>& acl) {
  if (acl == kOpen) {
    acls_.erase(path);
  } else if (!acl.empty()) {
    acls_[path] = acl;
  }
}

}  // namespace paddock::client::shell
