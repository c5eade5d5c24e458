#include "client/program/shell/trees/directory_tree.h"

#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

#include "client/program/shell/trees/json_tree.h"
#include "client/program/shell/trees/place.h"
#include "tests/support/files/temporary_directory.h"

namespace paddock::client::shell {
namespace {

const std::string kBinary("\0\xff\n", 3);

const std::vector<tree::Node> kTree = {{"", "root"},          {"/.hidden", "x"},
                                     {"/a", "inner"},       {"/a/%25", kBinary},
                                     {"/a/leaf", ""},       {"/b", std::nullopt},
                                     {"/b/below-null", "y"}};

// A shell without a server, in a folder of its own.
class Trees {
 public:
  std::string at(const std::string& name) const { return folder_.at(name); }
  static ExitCode put_all(auto& sink, const std::vector<tree::Node>& nodes) {
    for (const tree::Node& node : nodes) {
      if (const ExitCode code = sink.put(node, false); code != ExitCode::ok) return code;
    }
    return sink.finish();
  }
  static std::vector<tree::Node> read_all(const tree::Source& source) {
    std::vector<tree::Node> nodes;
    CHECK_FALSE(source([&](tree::Node&& node) {
      if (node.state != tree::State::omitted) nodes.push_back(std::move(node));
      return tree::Error();
    }).has_value());
    return nodes;
  }

 private:
  const tests::TemporaryDirectory folder_;
  Output out_{Format::plain, false, [](std::string_view) {}};
  Notices notices_;

 public:
  Shell shell{{}, out_, notices_};
};

}  // namespace

TEST_CASE_METHOD(Trees, "a tree survives its way through a folder, byte for byte") {
  DirectorySink sink(shell, at("tree"), {});
  REQUIRE(put_all(sink, kTree) == ExitCode::ok);
  CHECK(sink.counts().created == kTree.size());
  CHECK(read_all(DirectorySource(shell, at("tree"))) == kTree);
}

TEST_CASE_METHOD(Trees, "children may come long after their parents") {
  DirectorySink sink(shell, at("tree"), {});
  REQUIRE(put_all(sink, {kTree[0], kTree[2], kTree[5], kTree[1], kTree[3], kTree[4], kTree[6]}) ==
          ExitCode::ok);
  CHECK(read_all(DirectorySource(shell, at("tree"))) == kTree);
}

TEST_CASE_METHOD(Trees,
                 "a folder is overwritten only when that is wanted, and mirrored with what is deleted") {
  DirectorySink first(shell, at("tree"), {});
  REQUIRE(put_all(first, kTree) == ExitCode::ok);
  DirectorySink refused(shell, at("tree"), {});
  CHECK(put_all(refused, kTree) == ExitCode::refused);
  const std::vector<tree::Node> smaller = {kTree[0], {"/a", std::nullopt}, {"/b", "now a leaf"}};
  DirectorySink mirror(shell, at("tree"), {true, true});
  REQUIRE(put_all(mirror, smaller) == ExitCode::ok);
  CHECK(read_all(DirectorySource(shell, at("tree"))) == smaller);
  CHECK(mirror.counts().unchanged == 1);
  CHECK(mirror.counts().changed == 2);
}

TEST_CASE_METHOD(Trees, "files of people become nodes, their hidden files do not") {
  std::filesystem::create_directories(at("conf/.git"));
  std::ofstream(at("conf/app.yml")) << "port: 1\n";
  CHECK(read_all(DirectorySource(shell, at("conf"))) ==
        std::vector<tree::Node>{{"", std::nullopt}, {"/app.yml", "port: 1\n"}});
}

TEST_CASE_METHOD(Trees, "a tree survives its way through JSON, with its ACLs") {
  std::vector<tree::Node> tree = kTree;
  tree[2].acl = {{kPermRead, "digest", "u:hash="}, {kPermAll, "world", "anyone"}};
  JsonSink sink(shell, at("tree.json"), false);
  REQUIRE(put_all(sink, tree) == ExitCode::ok);
  CHECK(read_all(json_source(at("tree.json"))) == tree);
  CHECK_FALSE(std::filesystem::exists(at("tree.json.part")));
}

TEST_CASE_METHOD(Trees, "names and ACLs survive that are no text, are long, or hold what separates others") {
  if (const long longest = ::pathconf(at("").c_str(), _PC_NAME_MAX); longest >= 0 && longest < 255) {
    WARN("skipped: the file system of TMPDIR allows no names of 255 bytes");
    return;
  }
  const std::vector<OwnedAcl> open = {{kPermAll, "world", "anyone"}};
  std::vector<tree::Node> tree = kTree;
  for (tree::Node& node : tree) node.acl = open;
  tree[0].acl = {{kPermRead, "x509", "CN=a,O=b:c"}, {0, "world", "anyone"}};
  tree[2].acl = {{kPermAll, "digest", "m\xfcller:x"}, {kPermAll | 64, "\xff", ""}, {-1, "ip", "::1"}};
  const std::string dots = '/' + std::string(600, '.');
  for (const std::string& path :
       {"/long" + std::string(300, '%'), "/long" + std::string(300, '%') + dots, dots,
        "/n" + std::string(300, 'n') + "/leaf", std::string("/\xed\xa0\x80")}) {
    if (path.ends_with("/leaf")) tree.push_back({path.substr(0, path.size() - 5), "above", open});
    tree.push_back({path, kBinary, {{kPermRead, "digest", path}}});
  }
  const auto by_path = [](const tree::Node& a, const tree::Node& b) { return a.path < b.path; };
  std::sort(tree.begin(), tree.end(), by_path);
  JsonSink json(shell, at("odd.json"), false);
  REQUIRE(put_all(json, tree) == ExitCode::ok);
  CHECK(read_all(json_source(at("odd.json"))) == tree);
  DirectorySink folder(shell, at("odd"), {false, false, true});
  REQUIRE(put_all(folder, tree) == ExitCode::ok);
  const auto read_folder = [&](bool acl) {
    std::vector<tree::Node> nodes = read_all(DirectorySource(shell, at("odd"), acl));
    std::sort(nodes.begin(), nodes.end(), by_path);
    return nodes;
  };
  CHECK(read_folder(true) == tree);
  // Nothing of a long name is taken for what nobody has put there.
  DirectorySink again(shell, at("odd"), {true, true, true});
  REQUIRE(put_all(again, tree) == ExitCode::ok);
  CHECK(again.counts().unchanged == tree.size());
  CHECK(again.counts().deleted == 0);
  CHECK(read_folder(true) == tree);
  for (tree::Node& node : tree) node.acl.clear();
  CHECK(read_folder(false) == tree);
}

TEST_CASE_METHOD(Trees, "of a folder without ACLs nothing is known of them") {
  DirectorySink sink(shell, at("tree"), {});
  REQUIRE(put_all(sink, kTree) == ExitCode::ok);
  CHECK(read_all(DirectorySource(shell, at("tree"), true)) == kTree);
}

TEST_CASE_METHOD(Trees, "a file that was not finished leaves the old one") {
  std::ofstream(at("tree.json")) << "old";
  {
    JsonSink sink(shell, at("tree.json"), false);
    CHECK(sink.put(kTree[0], false) == ExitCode::ok);
  }
  std::string text;
  std::getline(std::ifstream(at("tree.json")), text);
  CHECK(text == "old");
  CHECK_FALSE(std::filesystem::exists(at("tree.json.part")));
}

TEST_CASE("a place is a node here or elsewhere, a file or a folder") {
  using Kind = Place::Kind;
  CHECK(Place::parse("a", "/x").value() == Place{Kind::here, "", "/x/a"});
  CHECK(Place::parse("zk://h:1,i:2/a/b", "/x").value() == Place{Kind::elsewhere, "h:1,i:2", "/a/b"});
  CHECK(Place::parse("zk://h:1", "/x").value() == Place{Kind::elsewhere, "h:1", "/"});
  CHECK(Place::parse("json:-", "/x").value() == Place{Kind::json, "", "-"});
  CHECK(Place::parse("dir:a/b", "/x").value() == Place{Kind::directory, "", "a/b"});
  CHECK(Place::parse("backup:a@b/", "/x").value() == Place{Kind::backup, "", "/", "a@b/"});
  CHECK(Place::parse("backup:/d@14:30:/a@b:/c", "/x").value() == Place{Kind::backup, "", "/a@b:/c", "/d", "14:30"});
  CHECK(Place::parse("backup:s3://d:/a", "/x").value() == Place{Kind::backup, "", "/a", "s3://d"});
  for (const char* text : {"backup:", "backup::/a", "backup:d:", "backup:d@:/a", "backup:d:/a/"})
    CHECK_FALSE(Place::parse(text, "/x").ok());
  CHECK_FALSE(Place::parse("zk:///a", "/x").ok());
  CHECK(Place::parse("zk://a@b@h:1/c@d", "/x").value() == Place{Kind::elsewhere, "h:1", "/c@d", "", "", "a@b"});
  CHECK_FALSE(Place::parse("zk://@h:1/a", "/x").ok());
  CHECK(Place::parse("zk://ann:hidden@h:1/a", "/x").fault().message.find("hidden") == std::string::npos);
  CHECK_FALSE(Place::parse("json:", "/x").ok());
  CHECK_FALSE(Place::parse("/a//b", "/x").ok());
}

}  // namespace paddock::client::shell
