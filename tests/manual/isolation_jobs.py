#!/usr/bin/env python3
"""Follows docs/isolation.md on separate hosts, while an application writes: isolation_jobs.py SERVER [test names]"""
import json
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from manual.catalog import Job
from manual.hosts import isolate
from manual.init_jobs import KeysCase, install
from manual.pages import blocks
from manual.secure_ensemble import AS_WEB

AS_BOB = "paddock --profile prod/readers/bob/bob.profile"
AS_SHOP = "paddock --profile prod/clients/shop/shop.profile"
NO_PERMISSION = 4
NOT_ACQUIRED = 124


class IsolationCase(KeysCase):
    def begin_without_isolation(self, option):
        self.enter(f"paddock init prod zk1 zk2 zk3 --client web,shop {option}")
        self.enter("export PADDOCK_PROFILE=$PWD/prod/admin/admin.profile")
        self.shell(f"{AS_WEB} create /web/greeting hello")
        self.shell("paddock -c 'create /shop/endpoint 10.0.0.8' -c 'create /apps \"\" world:anyone:r' -c 'create /apps/web \"\" x509:CN=web:cdrw'")
        self.start_shop()
        self.assert_isolated(False)

    def assert_isolated(self, is_isolated):
        self.assert_admitted("prod/clients/shop/client.pem", "get --fresh /web/greeting", code=NO_PERMISSION * is_isolated)
        self.assert_admitted("prod/clients/web/client.pem", "get --fresh /web/greeting")

    def servers_with(self, finding):
        rows = [json.loads(line) for line in self.shell("paddock -o json health", code=None).splitlines() if line.startswith('{"server"')]
        return [row["server"].split(":")[0] for row in rows if finding in {each["what"] for each in row["findings"]}]

    def turn_on(self):
        self.follow(Job.ISOLATE)
        self.assert_isolated(True)
        self.assertEqual(self.shell("paddock getAcl /web"), "'x509,'CN=web\n: cdrw\n")
        self.replay(*blocks(Job.ISOLATE.page, "Isolation and readers")[:1], code=NO_PERMISSION)
        self.assertEqual(self.shell(f"{AS_WEB} get --fresh /shop/endpoint"), "10.0.0.8\n")
        self.assertIn("the ACL of /apps must admit you", self.shell(f"{AS_WEB} create /apps/web/a", code=NO_PERMISSION))
        entry = re.search(r"on `/apps`, such as `(.*?)`", Job.ISOLATE.page.read_text())[1]
        self.shell(f"paddock setAcl /apps {entry}; {AS_WEB} create /apps/web/a")
        self.assertIn("ask an administrator", self.shell(f"{AS_WEB} setquota -n 1 /shop", code=NO_PERMISSION))
        self.assertIn("name a node below it", self.shell(f"{AS_WEB} history purge -r /web", code=NO_PERMISSION))
        self.shell(f"{AS_WEB} history purge -r /web/greeting")


class Running(IsolationCase):
    def test_isolation_is_turned_on_and_off_and_a_reader_joins_while_a_client_writes(self):
        self.begin_without_isolation("--no-isolate")
        self.do(self.begin_to_turn_on_and_finish, self.share, self.add_and_remove_a_reader, self.turn_off)
        self.stop_shop()

    def begin_to_turn_on_and_finish(self):
        self.shell("paddock init prod --client scraper >/dev/null")  # without its node
        self.shell("paddock init prod --isolate | grep 'setAcl /scraper' | sh -e; paddock stat /scraper")
        self.assertIn("isolation needs install.sh --restart", self.shell(install("zk1")))
        self.shell(install("zk1", "--restart"))
        self.wait_for("health warns", lambda: self.servers_with("isolation_differs") == ["zk2", "zk3"])
        self.turn_on()
        # The application needs no ADMIN on its top-level node to undo its own mistakes.
        self.shell(f"{AS_WEB} -c 'create -p /web/a/b 1' -c 'deleteall /web/a' -c 'restore --yes --missing /web/a' -c 'get /web/a/b'")
        self.run_an_agent()

    def share(self):
        self.follow(Job.SHARE)
        web, shop = (f"paddock --profile prod/clients/{name}/shared.profile" for name in ("web", "shop"))
        for first, second in ((web, shop), (shop, web)):
            self.shell(f"{first} lock /shared/orders -- {second} lock /shared/orders --wait 0.2 -- true", code=NOT_ACQUIRED)
        self.shell("paddock --profile prod/clients/scraper/scraper.profile get /shared/limit", code=NO_PERMISSION)
        register = "service register api --port 80 --address"
        instances = self.shell(f"{AS_WEB} {register} 10.0.0.7 -- {AS_SHOP} {register} 10.0.0.8 -- {AS_WEB} ls --fresh /services/api")
        self.assertIn("[10.0.0.7:80, 10.0.0.8:80]", instances)

    def add_and_remove_a_reader(self):
        before = self.starts()
        self.follow(Job.ADD_READER)
        self.assertEqual(self.shell(f"{AS_BOB} -c 'tree /web/a' -c 'du /web' -c 'history /web/greeting' -c 'top --once' >/dev/null"), "")
        self.assertIn("leader", self.shell(f"{AS_BOB} health", code=None))
        self.assertIn("greeting", self.shell(f"{AS_BOB} cp -r / json:-"))
        for command in ("lock nightly -- true", "set /web/greeting x"):
            output = self.shell(f"{AS_BOB} {command} && echo done", code=None)
            self.assertIn("a reader can change nothing; use the profile of an application", output)
            self.shell(f"{AS_WEB} {command}")

        self.shell("cp prod/readers/bob/client.pem leaked.pem; paddock init prod --revoke bob | sh -e")
        self.assert_locked_out("leaked.pem")
        self.assert_admitted("prod/readers/bob/client.pem", "get /web/greeting")
        self.shell("paddock init prod --remove bob | sh -e")
        self.assert_locked_out("prod/readers/bob/client.pem")
        self.hosts["zk1"].run("grep bob /etc/paddock/zoo.cfg", code=1)
        self.assertEqual(self.starts(), before)

    def turn_off(self):
        self.assertIn("isolation stays off", self.follow(Job.END_ISOLATION))
        self.assert_isolated(False)


if __name__ == "__main__":
    cases.parse()
    isolate()
    cases.run()
