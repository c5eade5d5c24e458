#include "server/history/block_builder.h"

#include <snappy.h>

#include "protocol/base/random.h"
#include "server/history/block.h"
#include "server/history/hashes.h"
#include "world.h"

namespace paddock::history {
namespace {

TEST_CASE("snappy unpacks what was packed without it, whatever repeats") {
  Random random(GENERATE(range(1, 20)));
  const size_t most = GENERATE(20, 300, 70'000);
  BlockBuilder run(GENERATE(0, 100'000));
  std::string bytes;
  for (int i = 0; i < 40; ++i) {
    std::string more(random.below(most), ' ');
    for (char& c : more) c = static_cast<char>(random.next());
    run.append(more);
    bytes += more;
    if (bytes.size() > 300) {
      const size_t size = 1 + random.below(300);
      const size_t from = random.below(bytes.size() - size + 1);
      const std::string again = bytes.substr(from, size);
      run.append_again(again, from);
      bytes += again;
    }
    const size_t made = 1 + random.below(BlockBuilder::kMostInPlace);
    std::fill_n(run.place(), made, 'x');
    run.made(run.place() + made);
    bytes.append(made, 'x');
  }
  CHECK(run.size() == bytes.size());
  CHECK(run.unpacked() == bytes);
  std::string packed(run.packed_bytes(), ' ');
  run.pack_to(packed.data());
  std::string unpacked;
  REQUIRE(snappy::Uncompress(packed.data(), packed.size(), &unpacked));
  CHECK(unpacked == bytes);
}

TEST_CASE("a block is compressed fully, however fast its batch has filled") {
  World world;
  const std::string folder = GENERATE("/a", "/a-folder-with-a-long-name");
  world.create(folder, "");
  for (int i = 0; i < 200; ++i) world.create(folder + "/" + std::to_string(i), i % 2 == 0 ? "" : "x");
  for (int i = 0; i < 200; ++i) world.remove(folder + "/" + std::to_string(i));
  world.recorder->cut();
  auto pieces = world.recorder->take();
  REQUIRE(pieces.size() == 2);  // the first is the marker
  Batch& piece = pieces[1];
  for (const int64_t ms : {0, 100'000}) {
    piece.span.until_ms = piece.span.after_ms + ms;
    std::string block(most_block_bytes(piece), ' ');
    const BlockHead head = write_block(piece, block.data());
    block.resize(head.block_bytes());
    CHECK(is_intact(block));
    const auto records = unpack(head, std::string_view(block).substr(block.size() - head.packed_bytes));
    REQUIRE(records.ok());
    CHECK(*records == piece.records.unpacked());
    std::string compressed;
    CHECK(head.packed_bytes == snappy::Compress(records->data(), records->size(), &compressed));
  }
  if (folder.size() > 10) CHECK(piece.records.packed_bytes() < piece.records.size() * 3 / 4);
}

TEST_CASE("the tree's hash of a path is the key that files are searched by") {
  for (const char* path :
       {"", "/", "/a", "/a/node/with/a/rather/long/path/that/takes/another/way/through/the/hash"})
    CHECK(key_of(path) == znode::HashedPath(path).hash);
}

}  // namespace
}  // namespace paddock::history
