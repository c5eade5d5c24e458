#include "tests/sim/output_hash.h"

#include <catch2/catch.hpp>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "server/zab/packets.h"

namespace paddock::sim {
namespace {

template <class Output>
uint64_t hash_of(const Output& output, ServerId server = ServerId{1}, Instant now = {}) {
  Trace trace(nullptr);
  hash_output(trace, server, now, output);
  return trace.hash();
}

template <class Fill>
std::function<uint64_t(const std::string&)> in_batch(Fill fill) {
  return [fill](const std::string& bytes) {
    replica::TestWork work;
    fill(work, bytes);
    return hash_of(work);
  };
}

}  // namespace

TEST_CASE("each byte that a server sends, stores or returns changes the hash") {
  using Work = replica::TestWork;
  using Text = const std::string&;
  const std::map<std::string, std::function<uint64_t(Text)>> hashes{
      {"a PING", in_batch([](Work& work, Text bytes) {
         const Bytes ping = zab::encode_packet(quorum::PacketType::ping, Zxid{}, quorum::Buffer(bytes));
         work.peers.messages.emplace_back(zab::PacketOut{LinkId{1}, ping});
       })},
      {"a sent snapshot", in_batch([](Work& work, Text bytes) {
         work.peers.messages.emplace_back(zab::SnapshotOut{LinkId{1}, Bytes(bytes)});
       })},
      {"a notification", in_batch([](Work& work, Text bytes) {
         zab::NotificationOut vote;
         vote.message.extension = bytes;
         work.peers.messages.emplace_back(vote);
       })},
      {"a log record", in_batch([](Work& work, Text bytes) {
         work.peers.disk.emplace_back(store::Append{{}, Zxid::of(1, 1), Bytes(bytes)});
       })},
      {"the epoch file", in_batch([](Work& work, Text bytes) {
         work.peers.disk.emplace_back(store::WriteEpochs{{}, {1, 1}, bytes});
       })},
      {"a stored snapshot", in_batch([](Work& work, Text bytes) {
         work.peers.disk.emplace_back(store::SnapshotChunk{{}, Bytes(bytes)});
       })},
      {"the checkpoint",
       in_batch([](Work& work, Text bytes) { work.deltas.emplace_back().add("n/a", bytes); })},
      {"a response", in_batch([](Work& work, Text bytes) { work.clients.emplace_back().bytes = bytes; })},
      {"an etcd response", [](Text bytes) { return hash_of(etcd::CallOutput{.shared = Bytes(bytes)}); }},
  };
  const std::string payload(21, '\0');
  for (const auto& [kind, hash] : hashes) {
    std::set<uint64_t> seen{hash(payload), hash(payload), hash(payload + '\0')};
    for (size_t at = 0; at < payload.size(); ++at) {
      std::string changed = payload;
      changed[at] = 1;
      seen.insert(hash(changed));
    }
    INFO(kind);
    CHECK(seen.size() == payload.size() + 2);
  }
}

TEST_CASE("the hash covers the sender and the time of an output, but no log text") {
  replica::TestWork work;
  work.peers.links.emplace_back(zab::CloseLink{LinkId{1}, "one wording"});
  const uint64_t hash = hash_of(work);
  CHECK(hash != hash_of(work, ServerId{2}));
  CHECK(hash != hash_of(work, ServerId{1}, Instant{1}));
  work.peers.links.front() = zab::CloseLink{LinkId{1}, "another wording"};
  CHECK(hash == hash_of(work));
}

}  // namespace paddock::sim
