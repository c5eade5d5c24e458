// PastReads passes requests to the change history (protocol/client/past_records.h) and returns the answers.
// A query gets copies of the live nodes when its turn has come, so its answer is consistent with that moment.
//
// Owner: Service. The host takes the queries and delivers the responses.
#pragma once

#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "server/history/query.h"
#include "server/replica/api/session_front_end.h"
#include "server/zookeeper/connections/refusals.h"
#include "server/zookeeper/connections/reply_writer.h"

namespace paddock::zookeeper {

class PastReads {
 public:
  // All must outlive it.
  PastReads(replica::SessionHost& host, const Options& options, ClientTable& clients, ReplyWriter& replies,
            Refusals& refusals)
      : state_(host.state()),
        recorder_(host.recorder()),
        options_(options),
        clients_(clients),
        replies_(replies),
        refusals_(refusals) {}

  // Requires: no earlier request of the connection waits. Replies at once if there is nothing to look up.
  void ask(ClientConnection& connection, const Asked& asked, std::string_view body,
           const znode::Identities& who, Instant now);
  // Returns the connection if it has got its response, so that its next requests may be served.
  ClientConnection* answered(const history::Response& response, Instant now);

  std::vector<history::Query> take() { return std::exchange(queries_, {}); }

 private:
  bool is_admitted(client::PastTask task, std::string_view path, const znode::Identities& who) const;
  ErrorCode parse(const client::PastRequest& request, const znode::Identities& who,
                  history::Query& query) const;
  void submit(history::Query query);
  bool may_see_authors(ConnectionId connection, const znode::Identities& who, Instant now);

  const znode::State& state_;
  history::Recorder* const recorder_;  // null without a change history
  const Options& options_;
  ClientTable& clients_;
  ReplyWriter& replies_;
  Refusals& refusals_;
  std::vector<history::Query> queries_;
  // The check may walk the tree, and a stream asks for every change, so a result is reused for a second. The
  // key has the number of identities, which grows with each login.
  std::map<std::pair<uint64_t, size_t>, bool> sees_authors_;
  Instant sees_authors_until_;
};

}  // namespace paddock::zookeeper
