// HistoryObserver: follows the transactions of real replicas for HistoryChecker, and the data directories
// that the operator moves between servers. Zxids repeat in different clusters, so a transaction is
// identified by its bytes.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <utility>

#include "tests/sim/disk_image.h"
#include "tests/sim/history_checker.h"
#include "tests/sim/observer.h"

namespace paddock::sim {

// The contents of a dataDir.
struct Directory {
  DiskImage image;
  HistoryChecker::Directory number = 0;  // 0: never used
};

class HistoryObserver final : public Observer {
 public:
  using Observer::Observer;

  // --- These require that the server is stopped.
  Directory directory_of(Server& server);
  Directory copy_of(Server& server);
  void mount(Server& server, Directory directory);
  // A forced recovery has turned the server's directory into `image`.
  void mount_recovered(Server& server, DiskImage image);
  // An offline restore has written `image`.
  void mount_restored(Server& server, DiskImage image);

  // Whether any transaction was served from the server's directory.
  bool has_served_data(Server& server) { return checker_.held(seat_of(server).directory) != 0; }
  size_t transactions() const { return checker_.written(); }

 private:
  using Number = HistoryChecker::Number;
  struct Seat {
    HistoryChecker::Directory directory = 0;
    bool may_bootstrap = false;
    uint32_t led_epoch = 0;
    Zxid checked{-1};
    std::map<Zxid, Number> offered_snapshots;
  };

  void server_starts(Server& server, const store::Recovered& recovered) override;
  void disk_asked(Server& server, const store::LogWork& work) override;
  void stepped(Server& server) override;
  void packet_sent(Server& server, LinkId link, ServerId peer, const quorum::QuorumPacket& packet) override;

  Seat& seat_of(Server& server);
  // The last transaction up to `zxid`, in a log of `entries` after `base`.
  Number find(Server& server, Zxid base, const std::deque<store::Append>& entries, Zxid zxid);
  Number find(Server& server, const DiskImage& image, Zxid zxid);
  Number note_logged(Server& server, Number previous, const store::Append& entry);
  void check_leader(Server& server, Number last);

  HistoryChecker checker_;
  std::map<ServerId, Seat> seats_;
  std::unordered_map<std::string, Number> numbers_;
  // For each directory, the zxids at which its log may come to begin.
  std::map<HistoryChecker::Directory, std::map<Zxid, Number>> bases_;
  std::map<Number, uint64_t> digests_;
  HistoryChecker::Directory last_directory_ = 0;
};

}  // namespace paddock::sim
