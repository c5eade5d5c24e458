// set, and the table of the commands that change the tree.
#include "client/program/shell/commands/backing_up.h"
#include "client/program/shell/commands/create_arguments.h"
#include "client/program/shell/commands/creating.h"
#include "client/program/shell/commands/deleting.h"
#include "client/program/shell/commands/undoing.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/shell.h"

namespace paddock::client::shell {
namespace {

ExitCode set(Shell& shell, const Arguments& arguments) {
  const auto version = version_of(arguments);
  if (!version) return shell.wrong_usage(version.fault().message);
  if (arguments.count() < 2 && !arguments.has("-f"))
    return shell.wrong_usage("set: the data is missing; -f - reads it from standard input");
  if (arguments.count() > 1 && arguments.has("-f"))
    return shell.wrong_usage("set: -f and DATA exclude each other");
  const auto data = data_argument(arguments, shell.options().max_data);
  if (!data) return shell.wrong_usage(data.fault().message);
  const std::string& path = arguments.at(0);
  const auto stat = shell.zk().call<Stat>(
      [=, text = data.value(), expected = version.value()](Client& client, Callback<Stat> done) {
        client.set(path, text, expected, std::move(done));
      });
  if (!stat) return shell.refuse_write(stat.err, path, path.size() + data->size());
  if (arguments.has("-s")) shell.out().show(stat_text(stat.value), stat_json(stat.value));
  return ExitCode::ok;
}

}  // namespace

Family writing_commands() {
  return {"Change",
          {create_command(),
           {
               .name = "set",
               .parameters = "PATH DATA",
               .summary = "set the data of a node",
               .flags = {{"-s", "", "print the new stat"}, kVersionFlag, kDataFileFlag, kDataBase64Flag},
               .examples = {"set /app hello", "set -v 3 /app hello"},
               .least = 1,
               .most = 2,
               .run = set,
               .count_advice = kQuoteAdvice,
           },
           delete_command(),
           deleteall_command(),
           restore_command(),
           backup_command()}};
}

}  // namespace paddock::client::shell
