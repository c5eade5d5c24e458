#include "client/program/shell/programs/service_listing.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <map>
#include <set>

#include "client/program/shell/connection_diagnosis.h"
#include "client/program/shell/output/errors.h"
#include "client/program/shell/output/standard_output.h"
#include "client/program/shell/output/text_forms.h"
#include "client/recipes/tree_cache.h"
#include "protocol/base/host_port.h"
#include "protocol/base/paths.h"
#include "protocol/services/service_record.h"

namespace paddock::client::shell {
namespace {

using services::ServiceRecord;

std::optional<ServiceRecord> record_or_warning(const std::string& path, std::string_view data) {
  auto record = services::parse_service_record(data);
  if (record) return std::move(*record);
  print_notice(fmt::format("warning: {} is skipped: {}", path, record.fault().message));
  return std::nullopt;
}

Json instance_json(std::string_view path, const ServiceRecord& record) {
  return {{"service", last_component(parent_path(path))},
          {"id", last_component(path)},
          {"address", record.address},
          {"port", record.port},
          {"status", services::health_name(record.healthy)},
          {"tags", record.tags},
          // Inserting the members one by one into an ordered object would take quadratic time.
          {"meta", Json::object_t(record.metadata.begin(), record.metadata.end())},
          {"reason", record.healthy ? Json() : Json(record.reason)}};
}

// One connection, and the reads of the three commands. The first error stays in code().
class ServiceReader {
 public:
  ServiceReader(const ConnectString& servers, const ClientOptions& client, const ServiceQuery& query)
      : query_(query),
        zk_(std::make_shared<AsyncClient>(io_.get_executor(), servers, client)),
        out_(standard_output(query.format == Format::json ? Format::json : Format::table)) {
    // The connected server may lag behind. A read-only server rejects the sync, and is read as it is.
    const auto synced = read_all<Nothing>(
        {"/"},
        [](Client& zk, const std::string& path, Callback<Nothing> done) { zk.sync(path, std::move(done)); });
    if (synced.front().timed_out()) fail(ErrorCode::operation_timeout, query.base);
    if (synced.front().err == ErrorCode::session_closed_require_auth) fail(synced.front().err, query.base);
    if (zk_->ended()) fail(ErrorCode::auth_failed, query.base);
  }

  bool failed() const { return code_ != ExitCode::ok; }
  Output& out() { return out_; }
  const ClientPtr& client() const { return zk_; }
  boost::asio::io_context& io() { return io_; }

  // Sorted. A missing znode has none. `is_required`: a denied read is an error instead of a warning.
  std::vector<std::string> child_paths(const std::vector<std::string>& parents, bool is_required) {
    const auto lists =
        read_all<Children>(parents, [](Client& zk, const std::string& path, Callback<Children> done) {
          zk.children(path, false, std::move(done));
        });
    std::vector<std::string> paths;
    for (size_t i = 0; i < parents.size(); ++i) {
      if (!succeeded(lists[i].err, parents[i], is_required)) continue;
      for (const std::string& name : lists[i].value.names) paths.push_back(child_path(parents[i], name));
    }
    std::sort(paths.begin(), paths.end());
    return paths;
  }

  std::map<std::string, ServiceRecord> records(const std::vector<std::string>& paths) {
    const auto nodes =
        read_all<NodeData>(paths, [](Client& zk, const std::string& path, Callback<NodeData> done) {
          zk.get(path, false, std::move(done));
        });
    std::map<std::string, ServiceRecord> found;
    for (size_t i = 0; i < paths.size(); ++i) {
      if (!succeeded(nodes[i].err, paths[i], false)) continue;
      if (auto record = record_or_warning(paths[i], nodes[i].value.data))
        found.emplace(paths[i], std::move(*record));
    }
    return found;
  }

  void fail(ErrorCode err, const std::string& path) {
    if (failed()) return;
    if (err == ErrorCode::operation_timeout) {
      code_ = ExitCode::unreachable;
      print_error(
          static_cast<int>(code_),
          fmt::format("no response from {} within {} s{}", query_.servers,
                      static_cast<double>(query_.connection.connect_timeout_ms) / 1000,
                      connection_failure_details(query_.servers, query_.connection, zk_->last_error())));
      return;
    }
    code_ = exit_code_of(err);
    std::string message = error_text(err, path);
    if (const std::string_view advice = setting_advice(err); !advice.empty())
      message += fmt::format(" ({})", advice);
    print_error({static_cast<int>(code_), message, err, path});
  }

  // False: the output is full, or nobody reads it.
  bool flush() {
    out_.flush();
    if (written_ == Written::well) written_ = flush_output();
    return written_ == Written::well;
  }

  // Prints the remaining output and closes the session.
  ExitCode finish() {
    flush();
    if (zk_->connection_state() == ConnectionState::connected) {
      read_all<Nothing>(
          {"/"}, [](Client& zk, const std::string&, Callback<Nothing> done) { zk.close(std::move(done)); });
    }
    if (failed() || written_ != Written::in_part) return code_;
    print_error(static_cast<int>(ExitCode::refused), "Standard output cannot be written");
    return ExitCode::refused;
  }

 private:
  template <class T>
  using Start = void (*)(Client&, const std::string& path, Callback<T>);

  // Pipelines one request for each path, and repeats those that a lost connection has interrupted.
  template <class T>
  std::vector<Outcome<T>> read_all(const std::vector<std::string>& paths, Start<T> start) {
    constexpr size_t kPipelined = 500;
    std::vector<Outcome<T>> outcomes(paths.size(), Outcome<T>{ErrorCode::connection_loss, {}});
    for (size_t begin = 0; begin < paths.size() && code_ != ExitCode::unreachable; begin += kPipelined) {
      const Limits limits(Deadline::in_ms(query_.connection.connect_timeout_ms));
      size_t missing = std::min(kPipelined, paths.size() - begin);
      std::function<void(size_t)> send = [&](size_t i) {
        const auto take = [&, i](Outcome<T> outcome) {
          if (outcome.err == ErrorCode::connection_loss && !limits.reached()) return send(i);
          if (outcome.timed_out() && paths.size() > 1) fail(outcome.err, paths[i]);
          outcomes[i] = std::move(outcome);
          --missing;
        };
        begin_limited<T>(*zk_, limits, take,
                         [&](Client& zk, Callback<T> done) { start(zk, paths[i], std::move(done)); });
      };
      for (size_t i = begin, end = begin + missing; i < end; ++i) send(i);
      io_.restart();
      // NOLINTNEXTLINE(bugprone-infinite-loop): the handlers that run_one() calls count `missing` down
      while (missing > 0) io_.run_one();
    }
    return outcomes;
  }

  bool succeeded(ErrorCode err, const std::string& path, bool is_required) {
    if (err == ErrorCode::no_auth && !is_required) {
      print_notice(fmt::format("warning: {} is skipped: its ACL denies access", path));
    } else if (err != ErrorCode::ok && err != ErrorCode::no_node) {
      fail(err, path);
    }
    return err == ErrorCode::ok;
  }

  const ServiceQuery& query_;
  boost::asio::io_context io_;
  const ClientPtr zk_;
  Output out_;
  ExitCode code_ = ExitCode::ok;
  Written written_ = Written::well;
};

// Turns the changes of a TreeCache into events about instances.
class ServiceEventPrinter {
 public:
  ServiceEventPrinter(std::string base, Format format)
      : base_(std::move(base)),
        out_(standard_output(format == Format::json ? Format::json : Format::plain)) {}

  void take(recipes::TreeCache::Change change, const std::string& path, const NodeData& node) {
    if (path == base_ || parent_path(path) == base_) return;
    std::optional<ServiceRecord> record;
    if (change != recipes::TreeCache::Change::deleted) record = record_or_warning(path, node.data);
    const auto known = known_.find(path);
    if (record && (known == known_.end() || known->second != *record)) {
      print(known == known_.end() ? "added" : "changed", path, *record);
      known_[path] = std::move(*record);
    } else if (!record && known != known_.end()) {
      print("removed", path, known->second);
      known_.erase(known);
    }
  }

 private:
  void print(std::string_view event, const std::string& path, const ServiceRecord& record) {
    Json document = {{"event", event}};
    document.update(instance_json(path, record));
    std::string line = fmt::format("{:<7} {} {} {}", event, last_component(parent_path(path)),
                                   last_component(path), join_host_port(record.address, record.port));
    if (event != "removed") {
      line += fmt::format(" {}", services::health_name(record.healthy));
      if (!record.tags.empty()) line += fmt::format(" [{}]", fmt::join(record.tags, ","));
      if (!record.healthy) line += fmt::format(" ({})", record.reason);
    }
    out_.show(cell_text(line), document);
  }

  const std::string base_;
  Output out_;
  std::map<std::string, ServiceRecord> known_;
};

}  // namespace

ExitCode list_services(const ConnectString& servers, const ClientOptions& client, const ServiceQuery& query) {
  struct Summary {
    size_t passing = 0;
    size_t critical = 0;
    std::set<std::string> tags;
  };
  ServiceReader reader(servers, client, query);
  const std::vector<std::string> directories = reader.child_paths({query.base}, true);
  std::map<std::string, Summary> summaries;
  for (const auto& [path, record] : reader.records(reader.child_paths(directories, false))) {
    Summary& summary = summaries[std::string(last_component(parent_path(path)))];
    ++(record.healthy ? summary.passing : summary.critical);
    summary.tags.insert(record.tags.begin(), record.tags.end());
  }
  if (reader.failed()) return reader.finish();
  for (const auto& [name, summary] : summaries) {
    reader.out().row("", {{"service", name},
                          {"instances", summary.passing + summary.critical},
                          {"passing", summary.passing},
                          {"critical", summary.critical},
                          {"tags", summary.tags}});
  }
  if (summaries.empty()) print_notice("No services are registered below " + query.base);
  return reader.finish();
}

ExitCode show_service(const ConnectString& servers, const ClientOptions& client, const ServiceQuery& query) {
  ServiceReader reader(servers, client, query);
  const std::string directory = child_path(query.base, *query.name);
  const auto records = reader.records(reader.child_paths({directory}, true));
  if (reader.failed()) return reader.finish();
  for (const auto& [path, record] : records) {
    Json row = instance_json(path, record);
    if (query.format != Format::json) {
      row.erase("service");
      row["meta"] = Json::array();
      for (const auto& [key, value] : record.metadata)
        row["meta"].push_back(fmt::format("{}={}", key, value));
    }
    reader.out().row("", std::move(row));
  }
  const ExitCode code = reader.finish();
  if (!records.empty()) return code;
  print_error({static_cast<int>(ExitCode::refused), "no instance is registered below " + directory,
               ErrorCode::ok, directory});
  return ExitCode::refused;
}

ExitCode watch_services(const ConnectString& servers, const ClientOptions& client,
                        const ServiceQuery& query) {
  ServiceReader reader(servers, client, query);
  const std::string root = query.name ? child_path(query.base, *query.name) : query.base;
  reader.child_paths({root}, true);  // the cache would treat a denied read as an empty list
  if (reader.failed()) return reader.finish();
  {
    ServiceEventPrinter printer(query.base, query.format);
    bool is_over = false;
    const auto take = [&](recipes::TreeCache::Change change, const std::string& path, const NodeData& node) {
      printer.take(change, path, node);
      if (!reader.flush()) is_over = true;
    };
    const recipes::TreeCache cache(reader.client(), root, take, nullptr, query.name ? 1 : 2,
                                   recipes::TreeCache::Replacement::changed);
    const Subscription states = reader.client()->listen_state([](const ConnectionState& state) {
      if (state == ConnectionState::suspended) print_notice("The connection is lost; trying again");
      if (state == ConnectionState::connected) print_notice("Connected again");
    });
    boost::asio::signal_set signals(reader.io(), SIGINT, SIGTERM);
    signals.async_wait([&](const boost::system::error_code& err, int) {
      if (!err) is_over = true;
    });
    while (!is_over && !nobody_reads_output() && !reader.client()->ended())
      reader.io().run_one_for(std::chrono::milliseconds(500));
  }
  if (reader.client()->ended()) reader.fail(ErrorCode::auth_failed, root);
  return reader.finish();
}

}  // namespace paddock::client::shell
