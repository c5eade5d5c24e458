// cp and mirror: trees from one place to another.
#include "client/shell/output/progress.h"
#include "client/shell/shell.h"
#include "client/shell/trees/endpoint.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

struct CopyOptions {
  bool recursive = false;
  SinkOptions sink;
};

constexpr std::string_view kOverlap = "one of the two paths is inside the other";

bool is_node(const Place& place) {
  return place.kind == Place::Kind::here || place.kind == Place::Kind::elsewhere;
}

// A tree below itself would never end, and a mirror above or below itself delete what it reads. What the
// names of the servers say:
bool overlap(const Place& from, const Place& to) {
  return is_node(from) && from.kind == to.kind && from.servers == to.servers &&
         (is_at_or_below(to.path, from.path) || is_at_or_below(from.path, to.path));
}

// Finds out whether the lack of sequence counters can matter to a copy.
class CounterLoss {
 public:
  void add(const TreeNode& node) {
    has_sequential_ = has_sequential_ || has_sequence_suffix(node.path);
    if (node.versions) lost_ += node.versions->counter - (node.path.empty() ? 0 : 1);
  }
  bool is_possible() const { return has_sequential_ || lost_ > 0; }

 private:
  int64_t lost_ = 0;  // children that the source has had, and that the copy does not create
  bool has_sequential_ = false;
};

ExitCode transfer(TreeSource& source, TreeSink& sink, bool recursive, CounterLoss& loss) {
  Progress progress("copied", 0);
  const ExitCode code = source.read([&](TreeNode node) {
    if (!recursive && !node.path.empty()) return ExitCode::ok;
    progress.add(1);
    loss.add(node);
    return sink.put(std::move(node));
  });
  // Half a source is no reason to delete the rest of the other side.
  return code == ExitCode::ok ? sink.finish() : code;
}

JsonTreeRules rules_for(Endpoint& destination, const Place& to, const SinkOptions& options) {
  JsonTreeRules rules;
  rules.for_server = is_node(to);
  // A mirror would delete a parent that the file lacks.
  if (!rules.for_server || options.delete_rest) return rules;
  rules.destination_has = [&destination](const std::string& path) {
    const Seat seat = destination.seat();
    return static_cast<bool>(seat.zk.exists(path_in(seat.path, path)));
  };
  return rules;
}

ExitCode copy(Shell& shell, const Place& from, const Place& to, const CopyOptions& options) {
  Endpoint source_end(shell, from);
  Endpoint sink_end(shell, to);
  if (const ExitCode code = source_end.open(); code != ExitCode::ok) return code;
  if (const ExitCode code = sink_end.open(); code != ExitCode::ok) return code;
  const bool other_servers = from.kind != to.kind || from.servers != to.servers;
  if (options.recursive && is_node(from) && is_node(to) && other_servers &&
      overlap(source_end.seat(), sink_end.seat())) {
    return shell.wrong_usage(kOverlap);
  }
  const auto source =
      source_end.source(options.recursive, options.sink.acl, rules_for(sink_end, to, options.sink));
  const auto sink = sink_end.sink(options.sink);
  CounterLoss loss;
  if (const ExitCode code = transfer(*source, *sink, options.recursive, loss); code != ExitCode::ok)
    return code;
  if (options.recursive && loss.is_possible()) {
    shell.complain(
        "Sequence counters and versions are not copied, so sequential nodes may get used numbers again. "
        "`paddock import` keeps them");
  }
  if (to.kind == Place::Kind::json && to.path == "-") return ExitCode::ok;  // the result is the tree
  const PutCounts& counts = sink->counts();
  shell.out().show(fmt::format("{} created, {} changed, {} unchanged, {} deleted", counts.created,
                               counts.changed, counts.unchanged, counts.deleted),
                   {{"created", counts.created},
                    {"changed", counts.changed},
                    {"unchanged", counts.unchanged},
                    {"deleted", counts.deleted}});
  return ExitCode::ok;
}

ExitCode copy_command(Shell& shell, const Arguments& arguments, const CopyOptions& options) {
  if (const ExitCode code = check_places(shell, arguments, PathUse::change); code != ExitCode::ok)
    return code;
  const auto from = Place::parse(arguments.at(0), shell.here());
  if (!from) return shell.wrong_usage(from.fault().message);
  const auto to = Place::parse(arguments.at(1), shell.here());
  if (!to) return shell.wrong_usage(to.fault().message);
  if (from->kind == Place::Kind::snapshot || to->kind == Place::Kind::snapshot)
    return shell.wrong_usage("Only diff reads snapshot:FILE. `paddock snapshot -l FILE PATH` shows its nodes");
  const bool same_node = !options.recursive && from->path != to->path;
  if (overlap(*from, *to) && !same_node) return shell.wrong_usage(kOverlap);
  return copy(shell, *from, *to, options);
}

ExitCode cp(Shell& shell, const Arguments& arguments) {
  return copy_command(shell, arguments,
                      {arguments.has("-r"), {arguments.has("--overwrite"), false, arguments.has("-a")}});
}

ExitCode mirror(Shell& shell, const Arguments& arguments) {
  return copy_command(shell, arguments, {true, {true, !arguments.has("--keep"), arguments.has("-a")}});
}

constexpr FlagSpec kAclFlag{"-a", "", "also copy the ACLs"};

}  // namespace

Family copying_commands() {
  return {"Copy",
          {{
               .name = "cp",
               .parameters = "FROM TO",
               .summary = "copy a node or a subtree between PATH, zk://HOST:PORT/PATH, json:FILE and dir:DIR",
               .flags = {{"-r", "", "copy the whole subtree, without its sequence counters (see import)"},
                         {"--overwrite", "", "replace the data of existing nodes"},
                         kAclFlag},
               .examples = {"cp /a /b", "cp -r /app json:app.json", "cp -r json:- /app",
                            "cp -r dir:conf zk://10.0.0.1:2181/conf"},
               .least = 2,
               .most = 2,
               .paths = 2,
               .run = cp,
               .places = true,
           },
           {
               .name = "mirror",
               .parameters = "FROM TO",
               .summary = "make TO equal to the subtree FROM by creating, changing and deleting nodes",
               .flags = {{"--keep", "", "do not delete nodes that FROM lacks"}, kAclFlag},
               .examples = {"mirror /app zk://10.0.0.1:2181/app", "mirror /app dir:backup",
                            "mirror json:app.json /app"},
               .least = 2,
               .most = 2,
               .paths = 2,
               .run = mirror,
               .places = true,
           }}};
}

}  // namespace paddock::client::shell
