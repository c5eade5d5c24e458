#include "client/program/shell/input/passwords.h"

#include <catch2/catch.hpp>

#include "protocol/base/base64.h"

namespace paddock::client::shell {

TEST_CASE("a password in a digest ACL is replaced by its hash, and other entries are kept") {
  CHECK(with_hashed_digests("world:anyone:r,digest:bob:secret:cdrwa") ==
        "world:anyone:r,digest:bob:fyVmFCwVbTJYrznoSu1koqYEYF0=:cdrwa");
  CHECK(with_hashed_digests("digest:bob:a:b:r") == "digest:" + digest_acl("bob", "a:b").id + ":r");
  CHECK(with_hashed_digests("digest:bob:password:r"));  // valid base64, but too short
  CHECK_FALSE(with_hashed_digests("ip:::1:r,auth::cdrwa"));
  CHECK_FALSE(with_hashed_digests("digest"));
}

TEST_CASE("the hashes of all usual digest algorithms are not taken for passwords") {
  const size_t size = GENERATE(16u, 20u, 28u, 32u, 48u, 64u);
  const std::string acl = "digest:bob:" + base64(std::string(size, '\xfb')) + ":cdrwa";
  CHECK_FALSE(with_hashed_digests(acl));
  CHECK_FALSE(may_contain_password("setAcl /u " + acl));
}

TEST_CASE("lines with passwords are recognized despite quotes and typing errors") {
  for (const char* line :
       {"addauth digest bob:secret", "\t'addauth' x y", "adauth digest bob:secret",
        "setAcl /u digest:bob:secret:cdrwa", "setacl /u 'digest:bob:two words",
        "create /u x world:anyone:r,digest:bob:secret:r", "setAcl /u auth:bob:secret:cdrwa",
        "multi \"create /u x digest:bob:secret:r; delete /v\"", "top --digest bob:secret",
        "lock a --digest=bob:secret", "lock a --acl=digest:bob:secret:r", "cp /a zk://bob:secret@h/a"}) {
    CAPTURE(line);
    CHECK(may_contain_password(line));
  }
  for (const char* line :
       {"", "get /addauth", "setAcl /u auth::cdrwa,world:anyone:r", "setAcl /u auth:bob:cdrwa",
        "backup --digest bob --admin host:8080 dir", "set /digest host:80", "cp /a zk://bob@h:1/a@b"}) {
    CAPTURE(line);
    CHECK_FALSE(may_contain_password(line));
  }
}

}  // namespace paddock::client::shell
