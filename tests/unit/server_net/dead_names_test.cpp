// Names that no name server has an answer for.
#include <optional>
#include <string>

#include "links_fixture.h"
#include "mesh_fixture.h"
#include "protocol/http/fetch.h"
#include "tests/support/names/names.h"

namespace paddock::net {

TEST_CASE("names that hang hold up neither a vote nor a list of revoked certificates") {
  const tests::Silence silence;
  Ensemble two(2);
  two.server(2).mesh->set_peers({{ServerId{1}, two.server(1).address()}, {ServerId{3}, {{"three.dead", 1}}}});
  two.send(2, 3, vote(2));
  two.send(2, 1, vote(2));
  two.until_heard(1, {2, 2, 1});

  auto web = two.listen();
  const auto hung = http::HttpFetch::start(two.io, "http://lists.dead/", "", [](const auto&) {});
  std::optional<std::string> list;
  const std::string url = fmt::format("http://lists.good:{}/", web.local_endpoint().port());
  const auto fetch = http::HttpFetch::start(two.io, url, "", [&](const auto& answer) { list = answer.value(); });
  auto socket = two.accept(web);
  two.write(socket, "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nlist");
  two.until([&] { return list.has_value(); });
  CHECK(*list == "list");
  hung->cancel();
}

TEST_CASE("ports at an own name that hangs open when it has an answer") {
  tests::Silence silence;
  Loop loop;
  MeshServer mesh_handler(loop, 1);
  ElectionMeshOptions mesh_options;
  mesh_options.own = {{"own.dead", 0}};
  ElectionMesh mesh(loop.io, mesh_options, mesh_handler);
  CHECK(mesh.listen().ok());
  CHECK(mesh.port() == 0);
  LinksServer links_handler(loop);
  LearnerLinksOptions links_options;
  links_options.own = {{"own.dead", 0}};
  LearnerLinks links(loop.io, links_options, links_handler);
  CHECK_FALSE(links.listen().ok());
  CHECK(links.awaits_own_name());
  silence.end_with_answers();
  loop.until([&] { return mesh.port() != 0 && links.listen().ok(); });
}

}  // namespace paddock::net
