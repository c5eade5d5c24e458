#include "client/program/shell/trees/json_tree.h"

#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/json_forms.h"
#include "protocol/json/document.h"

namespace paddock::client::shell {

Json tree_node_json(const tree::Node& node) {
  Json object;
  put_text(object, "path", node.path);
  put_data(object, node.bytes(), !node.data);
  if (!node.acl.empty()) object["acl"] = acl_json(node.acl);
  if (!node.guard.empty()) object["guard"] = acl_json(node.guard);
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

JsonSink::JsonSink(Shell& shell, const std::string& file, bool is_public)
    : shell_(shell), name_(file), is_public_(is_public) {
  if (file != "-") file_.emplace(file);
}

ExitCode JsonSink::report(const Status& status) {
  if (status) return ExitCode::ok;
  // Ctrl-C ends the wait for the reader of a FIFO.
  return interrupt::requested() ? shell_.interrupted()
                                : shell_.fail(ExitCode::refused, status.fault().message);
}

ExitCode JsonSink::write(const std::string& text) {
  if (file_) return report(file_->write(text));
  shell_.out().raw(text);
  return ExitCode::ok;
}

ExitCode JsonSink::put(const tree::Node& node, bool is_protected) {
  if (node.state == tree::State::omitted) return ExitCode::ok;
  has_protected_ = has_protected_ || is_protected;
  if (file_ && !is_public_ && (is_protected || tree::has_password_hash(node.acl))) file_->keep_secret();
  return write((counts_.created++ == 0 ? "[\n" : ",\n") + json::write(tree_node_json(node)));
}

ExitCode JsonSink::finish() {
  if (counts_.created == 0) return ExitCode::ok;
  ExitCode code = write("\n]\n");
  if (code == ExitCode::ok && file_) code = report(file_->commit());
  if (code == ExitCode::ok && has_protected_ && is_world_readable(file_ ? name_ : "/proc/self/fd/1"))
    counts_.exposed.add(file_ ? name_ : "the redirected output");
  return code;
}

}  // namespace paddock::client::shell
