#include "client/facade/instances_watch.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "client/facade/instance_records.h"
#include "client/recipes/service_spellings.h"
#include "client/recipes/watch_end.h"
#include "protocol/base/paths.h"

namespace paddock::facade {
namespace {

using OnSpellings = std::function<void(const client::Outcome<recipes::Spellings>&)>;

// A server sends no event for a changed ACL.
client::Async<void> poll_spellings(client::ClientPtr zk, std::vector<std::string> paths, std::stop_token stop,
                                   OnSpellings take) {
  recipes::CheckSchedule checks(zk);
  client::Wakeup never(zk->executor());
  const client::Limits until_stopped(stop);
  while (!stop.stop_requested()) {
    const client::Outcome<recipes::Spellings> read =
        co_await recipes::read_spellings(zk, paths, until_stopped);
    if (stop.stop_requested()) co_return;
    if (read.err == ErrorCode::session_expired && !zk->ended()) continue;
    take(read);
    if (zk->ended()) co_return;
    const client::Limits until_check(checks.next(paths.size()), stop);
    co_await never.wait(until_check);
  }
}

}  // namespace

InstancesWatch::InstancesWatch(client::ClientPtr zk, std::string path, Tell tell,
                               recipes::OnWatchError on_error)
    : zk_(std::move(zk)), path_(std::move(path)), tell_(std::move(tell)), on_error_(std::move(on_error)) {
  follow_directories({});
  const auto take = [this](const std::optional<Names>& names) {
    follow_directories(names.value_or(Names()));
    record(base_, ErrorCode::ok);
  };
  base_watch_.emplace(zk_, std::string(parent_path(path_)), take, error_handler(base_));
}

recipes::OnWatchError InstancesWatch::error_handler(Reading& reading) {
  return [this, &reading](ErrorCode err) {
    // The report then waits until all nodes have been read again.
    if (err == ErrorCode::connection_loss) {
      reading.is_known = false;
    } else {
      record(reading, err);
    }
  };
}

// Posted, so that the responses which arrive together cause one report.
void InstancesWatch::record(Reading& reading, ErrorCode err) {
  reading = {true, err};
  if (std::exchange(is_update_posted_, true)) return;
  boost::asio::post(zk_->executor(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->update();
  });
}

void InstancesWatch::follow_directories(const Names& services) {
  const Names wanted = recipes::service_directories(path_, services);
  follow_owner(wanted, std::binary_search(services.begin(), services.end(), last_component(path_)));
  std::erase_if(directories_, [&](const auto& entry) {
    return std::find(wanted.begin(), wanted.end(), entry.first) == wanted.end();
  });
  for (const std::string& path : wanted) {
    Directory& directory = directories_[path];
    if (directory.watch) continue;
    const auto take = [this, &directory](const std::optional<Names>& names) {
      directory.next_listing = names.value_or(Names());
      record(directory, ErrorCode::ok);
    };
    directory.watch.emplace(zk_, path, take, error_handler(directory));
  }
}

void InstancesWatch::follow_owner(const Names& directories, bool has_first) {
  if (directories == ownership_.directories && has_first == ownership_.has_first) return;
  ownership_.directories = directories;
  ownership_.has_first = has_first;
  ownership_.owner = {};
  ownership_.reader.reset();
  ownership_.err = ErrorCode::ok;
  ownership_.is_known = directories.size() == 1;
  if (ownership_.is_known) return;
  const OnSpellings take = [this](const client::Outcome<recipes::Spellings>& read) {
    ownership_.owner = read.value.owner;
    record(ownership_, read.err);
  };
  ownership_.reader.emplace(zk_, [zk = zk_, directories, take](std::stop_token stop) {
    return poll_spellings(zk, directories, std::move(stop), take);
  });
}

void InstancesWatch::follow_instances(const std::string& path, Directory& directory) {
  if (!directory.next_listing) return;
  const Names names = std::move(*directory.next_listing);
  directory.next_listing.reset();
  std::erase_if(directory.instances, [&](const auto& entry) {
    return !std::binary_search(names.begin(), names.end(), entry.first);
  });
  for (const std::string& name : names) {
    Instance& instance = directory.instances[name];
    if (instance.watch) continue;
    const auto take = [this, &instance](const std::optional<client::NodeData>& node) {
      instance.passing = node ? passing_instance(node->data) : std::nullopt;
      record(instance, ErrorCode::ok);
    };
    instance.watch.emplace(zk_, child_path(path, name), take, error_handler(instance));
  }
}

bool InstancesWatch::is_complete() const {
  if (!base_.is_known || !ownership_.is_known) return false;
  for (const auto& [path, directory] : directories_) {
    if (!directory.is_known) return false;
    for (const auto& [name, instance] : directory.instances) {
      if (!instance.is_known) return false;
    }
  }
  return true;
}

ErrorCode InstancesWatch::first_error() const {
  const auto has_failed = [](const Reading& reading) {
    return reading.err != ErrorCode::ok && reading.err != ErrorCode::no_auth;
  };
  if (has_failed(base_)) return base_.err;
  if (has_failed(ownership_)) return ownership_.err;
  for (const auto& [path, directory] : directories_) {
    if (has_failed(directory)) return directory.err;
    for (const auto& [name, instance] : directory.instances) {
      if (has_failed(instance)) return instance.err;
    }
  }
  return directories_.at(path_).err;
}

void InstancesWatch::update() {
  is_update_posted_ = false;
  if (!is_complete()) return;
  if (is_reading_new_instances_) report();
  for (auto& [path, directory] : directories_) follow_instances(path, directory);
  is_reading_new_instances_ = !is_complete();
  if (!is_reading_new_instances_) report();
}

void InstancesWatch::report() const {
  if (const ErrorCode err = first_error(); err != ErrorCode::ok) return on_error_(err);
  std::vector<InstanceInfo> instances;
  for (const auto& [path, directory] : directories_) {
    if (directory.err != ErrorCode::ok || ownership_.owner.hides(path)) continue;
    for (const auto& [name, instance] : directory.instances) {
      if (instance.err == ErrorCode::ok && instance.passing) instances.push_back(*instance.passing);
    }
  }
  sort_instances(instances);
  tell_(std::move(instances));
}

}  // namespace paddock::facade
