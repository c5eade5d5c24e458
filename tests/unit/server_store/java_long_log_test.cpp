// Logs of Apache ZooKeeper that are read in pieces, and that are too long to stay in memory.
#include <zlib.h>

#include <catch2/catch.hpp>
#include <string>

#include "java_data.h"
#include "protocol/jute/writer.h"
#include "protocol/txn/txn.h"
#include "server/store/java/java_directory.h"
#include "server/store/java/java_import.h"

namespace paddock::store {
namespace {

constexpr const char* kLongLogPath = "/log/version-2/log.1";

// The recorded log, and then writes to the root.
struct LongLog {
  LongLog() {
    for (const JavaLogEntry& entry : *read_java_log(recorded_part)) add(entry.txn);
  }
  void add(std::string_view txn) {
    jute::Writer writer(bytes);
    const auto* const first = reinterpret_cast<const Bytef*>(txn.data());
    writer.write_long(static_cast<int64_t>(adler32_z(adler32(0, nullptr, 0), first, txn.size())));
    writer.write_buffer(txn);
    writer.write_byte('B');
    state.apply(*txn::decode_txn(txn));
  }
  void write(size_t size) {
    const std::string value(size, static_cast<char>(++version));
    txn::Txn txn;
    txn.header = {1, version, state.last_applied().value + 1, 0,
                  static_cast<int32_t>(client::OpCode::set_data)};
    txn.body = txn::SetDataTxn{"/", std::string_view(value), version};
    add(txn::encode_txn(txn));
  }

  const std::string recorded_part = recorded("log file log.1");
  std::string bytes = recorded_part.substr(0, 16);
  znode::State state{java_options()};
  int32_t version = 0;
};

Result<size_t> count_entries(const std::string& log) {
  FaultyEnv env;
  put_java_data(env);
  env.overwrite(kLongLogPath, log);
  size_t count = 0;
  const Status read = visit_java_log(env, kLongLogPath, kJavaEntryLimit, [&count](const JavaLogEntry&) {
    ++count;
    return ok_status();
  });
  if (!read.ok()) return read.fault();
  return count;
}

}  // namespace

TEST_CASE("the import applies all but the end of a long log, and loses nothing") {
  LongLog log;
  while (log.bytes.size() < JavaImport::kMaxTailBytes + (2 << 20)) log.write(700'000);
  log.write(3 << 20);  // ZooKeeper ran with a raised jute.maxbuffer
  FaultyEnv env;
  put_java_data(env);
  env.overwrite(kLongLogPath, log.bytes);
  StoreOptions options = takeover_options();
  options.wal.segment_bytes = 8 << 20;
  for (int round = 0; round < 2; ++round) {
    const Start start(env, options);
    REQUIRE(start.fault.empty());
    size_t tail_bytes = 0;
    for (const Append& record : start.recovered.tail) tail_bytes += record.txn.size();
    CHECK(tail_bytes <= JavaImport::kMaxTailBytes);
    CHECK(tail_bytes > JavaImport::kMaxTailBytes - 800'000);
    // Only a leader can say that any of it was committed.
    CHECK(start.recovered.confirmed == Zxid{});
    CHECK(start.state.last_applied() == log.state.last_applied());
    CHECK(start.state.checksum() == log.state.checksum());
  }
}

TEST_CASE("a log that is read in pieces ends and fails where a whole one does") {
  constexpr size_t kPiece = 1 << 20;
  // The first piece ends in the header, in the body, at the end marker, and after an entry.
  const int shift = GENERATE(-200, -13, -12, -11, -1, 0, 1, 2);
  LongLog log;
  const size_t before = log.bytes.size();
  log.write(0);
  const size_t framing = log.bytes.size() - before;
  log.write(kPiece - log.bytes.size() - framing + shift);
  const size_t second = log.bytes.size();
  log.write(kPiece + 100);
  log.write(1);
  std::string damaged = log.bytes;
  damaged[second + 100] ^= 1;
  for (const std::string& file : {log.bytes, log.bytes + std::string(2 * kPiece, '\0'), damaged,
                                  log.bytes.substr(0, kPiece), log.bytes.substr(0, log.bytes.size() - 1)}) {
    const auto whole = read_java_log(file);
    const auto count = count_entries(file);
    REQUIRE(count.ok() == whole.ok());
    if (whole.ok()) {
      CHECK(*count == whole->size());
    } else {
      CHECK_THAT(count.fault().message, Catch::EndsWith(whole.fault().message));
    }
  }
}

}  // namespace paddock::store
