#include "client/shell/trees/json_tree.h"

#include <unistd.h>

#include <cstring>
#include <filesystem>

#include "client/shell/output/json_forms.h"
#include "protocol/config/owned_files.h"

namespace paddock::client::shell {

Json tree_node_json(const tree::Node& node) {
  Json object;
  put_text(object, "path", node.path);
  put_data(object, node.bytes(), !node.data);
  if (!node.acl.empty()) object["acl"] = acl_json(node.acl);
  return object;
}

tree::Source json_source(const std::string& file, const JsonTreeRules& rules) {
  return [file, rules](const tree::Take& take) {
    const auto input = open_input(file);
    if (!input) return tree::failure(input.fault().message);
    auto nodes = read_json_tree(input->get(), rules);
    if (nodes) return nodes->drain(take);
    return tree::failure(fmt::format("{}, {}", file == "-" ? "standard input" : file, nodes.fault().message));
  };
}

JsonSink::JsonSink(Shell& shell, std::string file)
    : shell_(shell), file_(std::move(file)), temporary_(file_ == "-" ? "" : file_ + ".part") {}

JsonSink::~JsonSink() {
  if (output_ == nullptr) return;
  std::fclose(output_);
  ::unlink(temporary_.c_str());
}

ExitCode JsonSink::fail() {
  return shell_.fail(ExitCode::refused, fmt::format("{}: {}", file_, std::strerror(errno)));
}

bool JsonSink::write(const std::string& text) {
  if (temporary_.empty()) {
    shell_.out().raw(text);
    return true;
  }
  if (output_ == nullptr) {
    owned_files::keep_owner(std::filesystem::path(file_).replace_filename("."));
    output_ = owned_files::create_stream(temporary_);
  }
  return output_ != nullptr && std::fwrite(text.data(), 1, text.size(), output_) == text.size();
}

ExitCode JsonSink::put(const tree::Node& node) {
  if (node.state == tree::State::omitted) return ExitCode::ok;
  if (!write((counts_.created == 0 ? "[\n" : ",\n") + tree_node_json(node).dump())) return fail();
  ++counts_.created;
  return ExitCode::ok;
}

ExitCode JsonSink::finish() {
  if (counts_.created == 0) return ExitCode::ok;
  if (!write("\n]\n")) return fail();
  if (temporary_.empty()) return ExitCode::ok;
  const bool closed = std::fclose(std::exchange(output_, nullptr)) == 0;
  if (!closed || std::rename(temporary_.c_str(), file_.c_str()) != 0) return fail();
  return ExitCode::ok;
}

}  // namespace paddock::client::shell
