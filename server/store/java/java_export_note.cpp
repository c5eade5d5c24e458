#include "server/store/java/java_export_note.h"

#include <fmt/format.h>

#include <charconv>
#include <string_view>

namespace paddock::store {
namespace {

Zxid zxid_in_note(const std::string& note, std::string_view label) {
  const size_t found = note.find(label);
  Zxid zxid;
  if (found == std::string::npos) return zxid;
  std::from_chars(note.data() + found + label.size(), note.data() + note.size(), zxid.value, 16);
  return zxid;
}

}  // namespace

// Without what lies below /zookeeper: a Java server writes that anew at its start.
std::string export_note(Zxid snapshot, Zxid last, const znode::StateChecksum& content) {
  return fmt::format(
      "paddock-exported 1\nsnapshot {:016x}\nlast {:016x}\ntree {:016x}\nacls {:016x}\nsessions {:016x}\n",
      static_cast<uint64_t>(snapshot.value), static_cast<uint64_t>(last.value), content.tree_digest,
      content.acl_hash, content.session_hash);
}

Zxid last_exported(const std::string& note) {
  return zxid_in_note(note, "\nlast ");
}

bool is_within_export(const std::string& note, Zxid zxid) {
  return !note.empty() && zxid_in_note(note, "\nsnapshot ") <= zxid && zxid <= last_exported(note);
}

}  // namespace paddock::store
