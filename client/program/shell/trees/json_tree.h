// Trees as JSON: a list with an object for each node, a line each, parents first:
//
//   [
//   {"path":"","data":"hello"},
//   {"path":"/logo","base64":"iVBORw0KGgo=","acl":[{"scheme":"world","id":"anyone","perms":"r"}]},
//   {"path":"/nothing","data":null}
//   ]
//
// "path" is below the root of the tree; data that is no text stands in "base64"; only "acl" may be missing.
#pragma once

#include <optional>
#include <string>

#include "client/program/shell/output/output_file.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/json_tree_parser.h"
#include "client/program/tree/apply.h"

namespace paddock::client::shell {

// --- Pure
Json tree_node_json(const tree::Node& node);

// `file`: "-" for standard input or output.
tree::Source json_source(const std::string& file, const JsonTreeRules& rules = {});

// A regular file is replaced when all is written (output_file.h).
class JsonSink {
 public:
  JsonSink(Shell& shell, const std::string& file);
  ExitCode put(const tree::Node& node);
  ExitCode finish();
  const tree::Report& counts() const { return counts_; }

 private:
  ExitCode write(const std::string& text);
  ExitCode report(const Status& status);

  Shell& shell_;
  std::optional<OutputFile> file_;  // none: standard output
  tree::Report counts_;
};

}  // namespace paddock::client::shell
