#include "server/console/page_files.h"

#include <catch2/catch.hpp>
#include <numeric>

namespace paddock::console {

TEST_CASE("the page is small, and runs nothing that is not a file of its own") {
  const auto files = page_files();
  const size_t bytes =
      std::accumulate(files.begin(), files.end(), size_t{0},
                      [](size_t sum, const PageFile& file) { return sum + file.content.size(); });
  CHECK(bytes < 200'000);
  const http::Response answer = page_answer("index.html");
  CHECK(answer.status == 200);
  CHECK(answer.type == "text/html;charset=utf-8");
  CHECK(answer.body.starts_with("<!doctype html>"));
  CHECK(answer.body.find(" style=") == std::string::npos);
  CHECK(answer.body.find("</script>") == answer.body.find("></script>") + 1);
  std::string policy;
  for (const auto& [name, value] : answer.headers) {
    if (name == "Content-Security-Policy") policy = value;
  }
  CHECK(policy.find("default-src 'none'") != std::string::npos);
  CHECK(policy.find("frame-ancestors 'none'") != std::string::npos);
  CHECK(policy.find("unsafe") == std::string::npos);
  CHECK(page_answer("style.css").type == "text/css;charset=utf-8");
  CHECK(page_answer("main.js").type == "text/javascript;charset=utf-8");
  CHECK(page_answer("../page_files.h").status == 404);
}

}  // namespace paddock::console
