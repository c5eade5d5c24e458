#include "client/changes.h"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <iterator>
#include <limits>

#include "protocol/base/paths.h"

namespace paddock::client {
namespace {

// No watch tells of a changed ACL, and a server may refuse the watch.
constexpr auto kLookAgain = std::chrono::seconds(1);

std::deque<ChangeSet> sets_of(std::vector<NodeChange>& changes) {
  std::deque<ChangeSet> sets;
  for (NodeChange& change : changes) {
    if (sets.empty() || sets.back().zxid != change.zxid)
      sets.push_back({change.zxid, change.time_ms, change.session, change.address, change.user, {}, false});
    sets.back().nodes.push_back(std::move(change));
  }
  return sets;
}

}  // namespace

struct ChangeStream::State : std::enable_shared_from_this<ChangeStream::State> {
  State(Client& asked, std::weak_ptr<const void> of_client, std::string root, std::string node,
        const PastPoint& from)
      : client(&asked),
        life(std::move(of_client)),
        chroot(std::move(root)),
        path(std::move(node)),
        at(from),
        given(from.zxid),
        look_again(asked.executor()),
        patience(asked.executor()) {}

  void listen() {
    const auto wake = [weak = weak_from_this()](const auto&) {
      const auto self = weak.lock();
      if (!self) return;
      self->has_news = true;
      self->go_on();
    };
    events = client->listen_events_below(path, wake);
    states = client->listen_state(wake);
  }

  // The stream has gone, or the client.
  bool is_over() const { return client == nullptr || life.expired(); }

  void go_on() {
    if (!waiting) return;
    if (!sets.empty()) {
      ChangeSet set = std::move(sets.front());
      sets.pop_front();
      given = sets.empty() ? at.zxid : set.zxid;
      return give({ErrorCode::ok, std::move(set)});
    }
    if (is_asking) return;
    if (is_over() || client->ended()) return give({ErrorCode::session_expired, {}});
    if (watched != client->session_id()) return watch();
    if (has_news) ask();
  }

  void give(Outcome<ChangeSet> outcome) {
    look_again.cancel();
    patience.cancel();
    std::exchange(waiting, nullptr)(std::move(outcome));
  }

  // Before the history is asked: what comes in between is told by either.
  void watch() {
    is_asking = true;
    client->add_watch(path, AddWatchMode::persistent_recursive,
                      [self = shared_from_this()](const Outcome<Nothing>& added) {
                        self->is_asking = false;
                        const bool is_set = added.err != ErrorCode::connection_loss && !self->is_over();
                        if (is_set) self->watched = self->client->session_id();
                        self->has_news = true;
                        self->go_on();
                      });
  }

  void ask() {
    is_asking = true;
    has_news = false;
    PastQuery query;
    query.task = PastTask::onward;
    query.at = at;
    query.paths = {path};
    query.data_bytes = std::numeric_limits<int32_t>::max();
    query.chroot = chroot;
    query.skip_changes = skip;
    ask_past(*client, query, [self = shared_from_this()](Outcome<PastView> view) {
      self->is_asking = false;
      self->take(view);
    });
  }

  void take(Outcome<PastView>& view) {
    if (view.err == ErrorCode::connection_loss) {
      has_news = true;
    } else if (!view) {
      return fail(view.err);
    } else if (view.value.reach == PastReach::not_kept) {
      return fail(ErrorCode::unimplemented);
    } else if (view.value.reach == PastReach::ahead) {
      return catch_up();
    } else if (view.value.reach == PastReach::too_old) {
      const auto reason = static_cast<PastRefusal>(view.value.details.refusal);
      if (reason == PastRefusal::ambiguous) return fail(ErrorCode::bad_arguments);
      at = {view.value.oldest_zxid, 0};
      sets.push_back({at.zxid, view.value.oldest_ms, 0, {}, {}, {}, true, reason});
      partial.clear();
      skip = 0;
      has_news = true;
    } else {
      take_changes(view.value);
    }
    has_synced = false;
    go_on();
    if (waiting && !is_asking) wait();
  }

  void take_changes(PastView& view) {
    std::move(view.changes.begin(), view.changes.end(), std::back_inserter(partial));
    skip = view.details.partial_changes;
    at = {view.zxid, 0};
    if (skip == 0) {
      sets = sets_of(partial);
      partial = {};
    }
    given = sets.empty() ? at.zxid : sets.front().zxid - 1;
    has_news |= view.more;
  }

  void fail(ErrorCode err) {
    has_news = true;
    if (waiting) give({err, {}});
  }

  // This server is behind the one that the position is from.
  void catch_up() {
    if (std::exchange(has_synced, false)) return fail(ErrorCode::bad_arguments);
    is_asking = true;
    client->sync(path, [self = shared_from_this()](const Outcome<Nothing>& synced) {
      self->is_asking = false;
      self->has_synced = synced.err != ErrorCode::connection_loss;  // the next server may be behind, too
      self->has_news = true;
      self->go_on();
    });
  }

  void wait() {
    look_again.expires_after(kLookAgain);
    look_again.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
      const auto self = weak.lock();
      if (error || !self) return;
      self->has_news = true;
      self->go_on();
    });
  }

  void end() {
    events.cancel();
    states.cancel();
    if (!is_over()) client->forget_watches(path);
    client = nullptr;
    look_again.cancel();
    patience.cancel();
    if (!waiting) return;
    boost::asio::post(look_again.get_executor(), [done = std::exchange(waiting, nullptr)] {
      done({ErrorCode::connection_loss, {}});
    });
  }

  Client* client;  // null: the stream is gone
  const std::weak_ptr<const void> life;
  const std::string chroot;
  const std::string path;
  PastPoint at;                // all that had happened by then is in `sets`, or was given
  std::deque<ChangeSet> sets;  // to be given
  int64_t given;               // all that had happened by then was given
  // The parts of a large transaction that have arrived, and how many of its changes they cover.
  std::vector<NodeChange> partial;
  int32_t skip = 0;
  Callback<ChangeSet> waiting;
  bool is_asking = false;
  bool has_news = true;  // asking may bring something
  bool has_synced = false;
  std::optional<SessionId> watched;  // the session that has the watch
  Subscription events;
  Subscription states;
  boost::asio::steady_timer look_again;
  boost::asio::steady_timer patience;
};

ChangeStream::ChangeStream(Client& client, std::weak_ptr<const void> life, std::string chroot,
                           std::string path, const PastPoint& from)
    : state_(std::make_shared<State>(client, std::move(life), std::move(chroot), std::move(path), from)) {
  state_->listen();
}

ChangeStream::~ChangeStream() {
  if (state_) state_->end();
}

void ChangeStream::next(Callback<ChangeSet> done, Deadline until) {
  const auto state = state_;
  const bool is_path = state->path == "/" || is_valid_path(state->path);
  state->waiting = std::move(done);
  if (!until.is_never()) {
    state->patience.expires_at(until.at());
    state->patience.async_wait([weak = std::weak_ptr(state)](const boost::system::error_code& error) {
      const auto self = weak.lock();
      if (!error && self && self->waiting) self->give({ErrorCode::operation_timeout, {}});
    });
  }
  // Nothing completes within a call into the client.
  boost::asio::post(executor(), [state, is_path] {
    if (!state->waiting) return;
    if (!is_path) return state->give({ErrorCode::bad_arguments, {}});
    state->has_news = true;
    state->go_on();
  });
}

std::function<void()> ChangeStream::withdrawal() const {
  return [weak = std::weak_ptr(state_)] {
    const auto self = weak.lock();
    if (self && self->waiting) self->give({ErrorCode::operation_timeout, {}});
  };
}

int64_t ChangeStream::position() const {
  return state_->given;
}

boost::asio::any_io_executor ChangeStream::executor() const {
  return state_->look_again.get_executor();
}

}  // namespace paddock::client
