#include "protocol/base/bytes_pool.h"

#include <catch2/catch.hpp>
#include <string>
#include <utility>
#include <vector>

namespace paddock {

TEST_CASE("pooled values of every size keep their content, also after the pool has gone") {
  const auto content = [](size_t size) { return std::string(size, static_cast<char>(size)); };
  std::vector<Bytes> values;
  {
    BytesPool pool;
    CHECK(pool.copy({}).empty());
    for (size_t size = 0; size < BytesPool::kMaxPooledBytes + 10; ++size)
      values.push_back(pool.join({"<", {}, content(size), ">"}));
  }
  for (size_t size = 0; size < values.size(); ++size)
    REQUIRE(values[size].view() == "<" + content(size) + ">");
}

TEST_CASE("small pooled values are adjacent, and a large one takes no room among them") {
  BytesPool pool;
  const Bytes first = pool.copy("abc");
  pool.copy(std::string(BytesPool::kMaxPooledBytes + 1, 'x'));
  const Bytes second = pool.copy("d");
  CHECK(second.view().data() - first.view().data() == 3);
}

TEST_CASE("a part of Bytes shares the memory of the whole") {
  Bytes whole(std::string("abcdef"));
  const char* const data = whole.view().data();
  const Bytes part = std::move(whole).part(2, 3);
  CHECK(part.view() == "cde");
  CHECK(part.view().data() - data == 2);
}

}  // namespace paddock
