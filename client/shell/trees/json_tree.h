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

#include <cstdio>
#include <string>

#include "client/shell/shell.h"
#include "client/shell/trees/json_tree_parser.h"
#include "client/tree/apply.h"

namespace paddock::client::shell {

// --- Pure
Json tree_node_json(const tree::Node& node);

// `file`: "-" for standard input or output.
tree::Source json_source(const std::string& file, const JsonTreeRules& rules = {});

// The file is replaced when all is written.
class JsonSink {
 public:
  JsonSink(Shell& shell, std::string file);
  ~JsonSink();
  ExitCode put(const tree::Node& node);
  ExitCode finish();
  const tree::Report& counts() const { return counts_; }

 private:
  bool write(const std::string& text);
  ExitCode fail();

  Shell& shell_;
  const std::string file_;
  const std::string temporary_;  // empty: standard output
  std::FILE* output_ = nullptr;  // of the temporary file
  tree::Report counts_;
};

}  // namespace paddock::client::shell
