#include "znode/watches/event_teller.h"

#include "protocol/base/paths.h"

namespace paddock::znode {

using client::EventType;

void EventTeller::created(std::string_view path, const AclView& acl, const AclView& parent_acl) {
  watches_.notify(EventType::created, path, zxid_, acl, sink_);
  watches_.notify(EventType::children_changed, parent_path(path), zxid_, parent_acl, sink_);
}

void EventTeller::deleted(std::string_view path, const AclView& acl, const AclView& parent_acl) {
  watches_.notify(EventType::deleted, path, zxid_, acl, sink_);
  watches_.notify(EventType::children_changed, parent_path(path), zxid_, parent_acl, sink_);
}

void EventTeller::data_changed(std::string_view path, const AclView& acl) {
  watches_.notify(EventType::data_changed, path, zxid_, acl, sink_);
}

}  // namespace paddock::znode
