// DescriptorBudget: divides the process's limit of open files, so that no number of connections leaves the
// store, the peers or a more important port without file descriptors.
//
// The kernel always hands out the lowest free descriptor. Each kind of port may keep only descriptors whose
// number is below its ceiling, and so the numbers above stay free for the others. Nothing is counted, so
// nothing can leak, on whichever thread a connection closes. Listener enforces the ceilings.
//
//   0          etcd  discovery  client          admin, peer   limit
//   |-----------|-------|---------|------------------|----------|
//
// A kind of port without an open listener reserves nothing, and the ceilings below it move up.
//
// Files and outgoing connections have no ceiling, and also take the lowest free number. The admin and peer
// ports therefore share one wide range with them, and limit their idle connections by count.
//
// Threads: any.
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace paddock::net {

// `admin` includes the metrics ports.
enum class PortKind : uint8_t { etcd, discovery, client, admin, peer };

inline constexpr std::array kPortKinds = {PortKind::etcd, PortKind::discovery, PortKind::client,
                                          PortKind::admin, PortKind::peer};

std::string_view name_of(PortKind kind);

class DescriptorBudget {
 public:
  using OpenPorts = std::bitset<kPortKinds.size()>;  // indexed by PortKind

  DescriptorBudget(int64_t limit, OpenPorts open) : limit_(limit), open_(open) {}
  // From the listeners that are open now, and from RLIMIT_NOFILE, which an operator may change while the
  // server runs. One system call.
  static DescriptorBudget of_process();

  int64_t limit() const { return limit_; }
  // A connection of this kind needs a descriptor with a lower number.
  int64_t ceiling(PortKind kind) const;
  // How many connections may wait in each stage before a peer has identified itself (TLS, greeting, login).
  // All stages of both peer ports together fit into the peers' share, so strangers cannot lock a peer out.
  size_t unidentified_peers() const;
  // How many connections the admin and metrics ports may have together.
  size_t admin_connections() const;

 private:
  bool is_open(PortKind kind) const { return open_[static_cast<size_t>(kind)]; }

  int64_t limit_;
  OpenPorts open_;
};

// A listener reports each time that it opens and closes.
void note_listener_opened(PortKind kind);
void note_listener_closed(PortKind kind);

// Connections that found no descriptor since the start. Like the descriptors, the counts are the process's.
void count_descriptor_refusal(PortKind kind);
uint64_t descriptor_refusals(PortKind kind);
uint64_t descriptor_refusals();

}  // namespace paddock::net
