// multi: several operations, all or nothing.
#include <algorithm>

#include "client/program/shell/commands/create_arguments.h"
#include "client/program/shell/commands/transaction_parser.h"
#include "client/program/shell/output/errors.h"
#include "client/program/shell/shell.h"
#include "protocol/client/create_mode.h"

namespace paddock::client::shell {
namespace {

using Results = std::vector<TxnResult>;

// For an error of the whole request, without a result for each operation.
ExitCode refuse_request(Shell& shell, const std::vector<TxnOp>& ops, ErrorCode err) {
  size_t bytes = 0;
  for (const TxnOp& op : ops) {
    if (err == ErrorCode::unimplemented && !create_advice(err, op).empty()) {
      return shell.refuse(err, op.path, create_advice(err, op));
    }
    bytes += op.path.size() + (op.data ? op.data->size() : 0);
  }
  return shell.refuse_write(err, "multi", bytes);
}

ExitCode refuse_operations(const std::vector<TxnOp>& ops, const Outcome<Results>& outcome) {
  ErrorReport report{static_cast<int>(ExitCode::conflict), "Transaction refused; nothing has changed",
                     outcome.err};
  Json operations = Json::array();
  for (size_t i = 0; i < ops.size(); ++i) {
    const ErrorCode err = outcome.value[i].err;
    const std::string_view advice = create_advice(err, ops[i]);
    report.message += fmt::format("\n  {}. {}", i + 1, operation_text(ops[i], outcome.value[i]));
    if (!advice.empty()) report.message += fmt::format(" ({})", advice);
    if (err == outcome.err && report.path.empty()) report.path = ops[i].path;
    operations.push_back({{"path", ops[i].path}, {"code", static_cast<int32_t>(err)}});
  }
  const bool all_rejected = std::all_of(outcome.value.begin(), outcome.value.end(),
                                        [](const TxnResult& one) { return one.err != ErrorCode::ok; });
  if (outcome.err == ErrorCode::bad_arguments && all_rejected && ops.size() > 1) {
    report.message += "\nThe transaction may exceed the server's paddock.maxMultiOperations.";
  }
  report.details = {{"operations", std::move(operations)}};
  print_error(report);
  return ExitCode::conflict;
}

ExitCode commit(Shell& shell, const std::vector<TxnOp>& ops) {
  const auto outcome = shell.zk().call<Results>(
      [ops](Client& client, Callback<Results> done) { client.multi(ops, std::move(done)); });
  // A limit of the server is no conflict, although the server reports it for one operation.
  if (outcome.value.size() != ops.size() || outcome.err == ErrorCode::system_error)
    return refuse_request(shell, ops, outcome.err);
  if (!outcome) return refuse_operations(ops, outcome);
  for (size_t i = 0; i < ops.size(); ++i) {
    const TxnResult& result = outcome.value[i];
    const std::string text = operation_text(ops[i], result);
    const std::string verb = text.substr(0, text.find(' '));
    shell.out().row(text, {{"done", verb}, {"path", result.path.empty() ? ops[i].path : result.path}});
  }
  const auto is_ephemeral_node = [](const TxnOp& op) {
    return op.create.mode == CreateMode::ephemeral || op.create.mode == CreateMode::ephemeral_sequential;
  };
  if (std::ranges::any_of(ops, is_ephemeral_node)) shell.warn_if_session_ends(kEphemeralNodeIsDeleted);
  return ExitCode::ok;
}

// Operations a line each, up to "commit". Nothing to do: an empty list.
Result<std::vector<std::vector<Word>>> read_operations(Shell& shell) {
  std::vector<std::vector<Word>> operations;
  std::string line;
  while (shell.read_line("multi> ", line)) {
    const auto words = split_words(line);
    if (!words) return words.fault();
    if (words->empty()) continue;
    if (words->front().text == "commit") return operations;
    if (words->front().text == "abort") return std::vector<std::vector<Word>>();
    for (auto& part : split_at_semicolons(*words)) operations.push_back(std::move(part));
  }
  return make_fault("multi: the input ended before 'commit'; nothing was done");
}

bool has_whole_operations(const std::vector<Word>& words) {
  return !words.empty() && std::all_of(words.begin(), words.end(), [](const Word& word) {
    return word.text.find(' ') != word.text.npos;
  });
}

ExitCode multi(Shell& shell, const Arguments& arguments) {
  std::vector<Word> words = arguments.words();
  // paddock multi "create /a; set /b x": the whole transaction in one word of the calling shell; or, as
  // zk-shell has it, each operation.
  if (has_whole_operations(words)) {
    std::string text;
    for (const Word& word : words) text += word.text + " ; ";
    auto inner = split_words(text);
    if (!inner) return shell.wrong_usage(inner.fault().message);
    words = std::move(inner).value();
  }
  std::vector<std::vector<Word>> parts = split_at_semicolons(words);
  if (parts.empty()) {
    auto read = read_operations(shell);
    if (!read) return shell.wrong_usage(read.fault().message);
    parts = std::move(read).value();
    if (parts.empty()) return ExitCode::ok;
  }
  std::vector<TxnOp> ops;
  for (const auto& part : parts) {
    auto op = parse_operation(part);
    if (!op) return shell.wrong_usage("multi: " + op.fault().message);
    const bool sequential = is_sequential(op->create.mode);
    const PathUse use = op->type == OpCode::remove ? PathUse::destroy : PathUse::change;
    const ExitCode checked = shell.check_path(op->path, sequential ? PathUse::create_sequential : use);
    if (checked != ExitCode::ok) return checked;
    op->path = shell.resolve_new(op->path, sequential);
    ops.push_back(std::move(op).value());
  }
  return commit(shell, ops);
}

}  // namespace

Family transaction_commands() {
  return {"Transactions",
          {{
              .name = "multi",
              .parameters = "[OPERATION; OPERATION...]",
              .summary = "run create, set, delete and check operations as one atomic transaction",
              .examples = {"multi create /app/a x; set -v 2 /app/b y; delete /app/c; check /app 5",
                           "multi 'set /app/b y' 'delete /app/c'",
                           "multi   (then one operation per line, and finally 'commit' or 'abort')"},
              .most = kAnyNumber,
              .run = multi,
              .also = "txn",
              .verbatim = true,
          }}};
}

}  // namespace paddock::client::shell
