// Overlay: the nodes that outstanding transactions change, as they will be once those are applied, over the
// applied tree (docs/protocol/quorum.md 10.3). What Preparer checks requests against, and where it gets the
// predicted digest from.
//
// Owner: Preparer. One thread.
//
// Invariants
// 1. There is a record of a node exactly while a transaction that changes the node is outstanding. The
//    exception is remove_unchanged_ephemerals(), which keeps one entry for a whole session.
// 2. Any other node without a record is as the tree has it.
// 3. digest() is the tree's after all outstanding transactions, and so are quotas().
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/client/records.h"
#include "znode/acls/acl.h"
#include "znode/acls/acl_decisions.h"
#include "znode/nodes/cell_index.h"
#include "znode/state.h"
#include "znode/writes/proposed_quotas.h"

namespace paddock::znode {

class Overlay {
 public:
  // Where a path leads. Valid until another transaction is begun; views the path it was found by.
  class Place {
   public:
    bool exists() const { return exists_; }

   private:
    friend class Overlay;
    std::string_view path_;  // "" for the root
    uint64_t hash_ = 0;      // of path_
    uint32_t record_ = kNoRecord;
    NodeIndex node_ = kNoNode;  // in the tree; only without a record
    bool exists_ = false;
  };

  // `state` must outlive the overlay.
  explicit Overlay(const State& state);
  Overlay(const Overlay&) = delete;
  Overlay& operator=(const Overlay&) = delete;

  Place find(std::string_view path) const;

  // Of a node. Requires: place.exists().
  client::StatPersisted stat(const Place& place) const;
  client::Stat visible_stat(const Place& place) const;  // as State::visible_stat()
  NodeKind kind(const Place& place) const;
  int32_t child_count(const Place& place) const;
  int64_t data_length(const Place& place) const;
  // Requires: `who` is the same from begin() to the end of the transaction.
  bool allows(const Place& place, int32_t perms, const Identities& who) const;
  bool is_reserved(const Place& place) const;
  // Appends the paths of its children. `place` must not view one of `paths`.
  void list_children(const Place& place, std::vector<std::string>& paths);

  // The paths of a session's ephemerals.
  std::vector<std::string> ephemerals_of(int64_t session) const;
  uint64_t digest() const { return index_.size() == 0 ? state_.tree().digest() : digest_; }
  const ProposedQuotas& quotas() const { return quotas_; }

  // Changes from here on are those of `zxid`. Only a transaction begun as revocable can be revoked.
  void begin(Zxid zxid, bool revocable);
  // Undoes every change since begin().
  void revoke();
  void create(Place& place, const client::StatPersisted& stat, const jute::Buffer& data, const AclView& acl);
  void remove(Place& place);
  // Removes ephemerals of a session that no outstanding transaction changes, without building a path or a
  // record for each, and sets their parents' pzxid. Returns the paths of the ephemerals that the caller must
  // still remove. Cannot be revoked.
  std::vector<std::string> remove_unchanged_ephemerals(int64_t session);
  void set_stat(Place& place, const client::StatPersisted& stat);
  void set_acl(Place& place, const client::StatPersisted& stat, const AclView& acl);
  void set_data(Place& place, const client::StatPersisted& stat, const jute::Buffer& data);
  void add_child_count(Place& place, int32_t difference);

  // The size of the values of the nodes that have got a record since the last call.
  size_t take_touched_bytes() { return std::exchange(touched_bytes_, 0); }

  // Drops the records that no transaction behind `zxid` changes.
  void applied(Zxid zxid);
  void reset();

 private:
  static constexpr uint32_t kNoRecord = 0xffffffff;

  enum class AclSource : uint8_t { tree, open, own };

  struct Record {
    std::string path;
    uint64_t hash = 0;  // of the path
    Zxid zxid;          // the last transaction that changed the node
    client::StatPersisted stat;
    int32_t child_count = 0;
    int32_t data_length = 0;
    uint32_t prefix = 0;  // digest_prefix of path and data
    uint32_t digest = 0;  // what the node adds to the tree's digest
    bool exists = false;
    bool is_new = false;            // created here
    bool is_new_ephemeral = false;  // created here, by a session
    AclSource acl = AclSource::tree;
    std::string own_acl;  // encoded
  };
  struct ByPath {
    using Key = std::pair<uint64_t, std::string_view>;  // the hash, and the path
    static Key key(const Record& record) { return {record.hash, record.path}; }
    static size_t hash(const Key& key) { return key.first; }
  };
  struct Change {
    Zxid zxid;
    uint32_t record;
  };
  struct Undo {
    uint32_t record;
    std::optional<Record> before;  // nothing: there was no record
  };

  bool allows(const Place& place, int32_t perms, const Identities& who, AclDecisions& known) const;
  bool is_of_closed_session(NodeIndex node) const;
  ProposedQuotas::Amount measure_subtree(std::string_view top) const;
  Record& change(Place& place);
  void load(const Place& place, Record& record) const;
  void update_digest(Record& record);
  void set_new_ephemeral(uint32_t index, bool is_new);
  static bool is_created(const Record& record) { return record.exists && record.is_new; }
  static void assign_acl(Record& record, const AclView& acl);
  void index_child(uint32_t index, bool is_present);
  uint32_t add_record(const Place& place);
  void drop_record(uint32_t index);

  const State& state_;
  std::vector<Record> records_;  // add_record() may move them
  std::vector<uint32_t> free_;
  CellIndex<std::vector<Record>, ByPath> index_;
  std::deque<Change> changes_;  // in zxid order, each record once per transaction
  boost::unordered_flat_set<uint32_t> new_ephemerals_;
  boost::unordered_flat_map<int64_t, Zxid> closed_sessions_;  // their nodes without a record are gone
  // The records for which is_created() holds, by the hash of their parent's path. Other writes should not pay
  // for it, so it exists only until the last transaction that has used it is applied.
  std::set<std::pair<uint64_t, uint32_t>> created_children_;
  std::optional<Zxid> children_indexed_until_;
  uint64_t digest_ = 0;  // counts only while there are records
  size_t touched_bytes_ = 0;
  ProposedQuotas quotas_;

  // Of the transaction that was begun last.
  Zxid zxid_;
  bool revocable_ = false;
  uint64_t digest_before_ = 0;
  std::vector<Undo> undo_;
  mutable AclDecisions decisions_;
};

}  // namespace paddock::znode
