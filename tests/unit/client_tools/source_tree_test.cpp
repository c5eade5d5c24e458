#include "client/tools/source_tree.h"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

namespace paddock::client::tools {

TEST_CASE("an import allocates memory for the data of its nodes by the megabyte, and not by the node") {
  constexpr size_t kNodes = 30'000;
  const auto data_of = [](size_t node) { return std::string(100, static_cast<char>(node)); };
  std::vector<Bytes> copies;
  {
    BytePacker packer;
    for (size_t node = 0; node < kNodes; ++node) copies.push_back(packer.copy(data_of(node)));
  }
  size_t blocks = 0;
  size_t intact = 0;
  const char* end = nullptr;
  for (size_t node = 0; node < kNodes; ++node) {
    const std::string_view copy = copies[node].view();
    if (copy.data() != end) ++blocks;
    if (copy == data_of(node)) ++intact;
    end = copy.data() + copy.size();
  }
  CHECK(intact == kNodes);
  CHECK(blocks <= 3);
}

TEST_CASE("an import copies empty data, and data that is larger than a block") {
  BytePacker packer;
  const std::string large(BytePacker::kBlockBytes + 1, 'x');
  const Bytes before = packer.copy("before");
  CHECK(packer.copy("").empty());
  CHECK((packer.copy(large).view() == large));
  CHECK(before.view() == "before");
}

}  // namespace paddock::client::tools
