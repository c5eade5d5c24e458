#!/usr/bin/env python3
"""Runs install.sh from outdated copies, with wrong clocks and with missed steps: installer.py SERVER --shim clock_shim.so [test names]"""
import json
import re
import struct
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from manual.hosts import isolate
from manual.init_jobs import CONFIG, KeysCase, changes_in, connect, install
from manual.secure_ensemble import AS_WEB, FIRST, TIMEOUT_S

NO_PERMISSION = 4


class InstallerCase(KeysCase):
    def setUp(self):
        super().setUp()
        for name in FIRST:
            self.hosts[name].run("rm -f /usr/bin/openssl")
        self.enter("export PADDOCK_PROFILE=$PWD/prod/admin/admin.profile")

    def init_on_day(self, day, words):
        """Runs `paddock init` with a clock that is so many days ahead, and returns the commands."""
        (self.operator.home / "clock").write_bytes(struct.pack("q", int(day * 86_400_000)))
        return self.shell(f"PADDOCK_CLOCK_FILE=clock LD_PRELOAD={cases.options.shim} paddock init {words} 2>/dev/null")

    def apply(self, words, **options):
        """Runs `paddock init` and its commands."""
        return self.shell(f"paddock init {words} >commands; sh -e commands", **options)

    def assert_refused(self, name, certificate):
        self.wait_until(f"{connect(name, certificate)} -t 0.2 ls /", "alert (certificate revoked|unknown ca)")


class OneServer(InstallerCase):
    def certificate(self):
        return self.hosts["zk1"].run("sha256sum </etc/paddock/server.pem")

    def assert_certificate_is_from(self, directory):
        self.assertEqual(self.certificate(), self.shell(f"sha256sum <{directory}/servers/zk1/server.pem"))

    def test_a_working_certificate_gives_way_only_to_a_valid_and_newer_one(self):
        commands = self.init_on_day(-400, "prod zk1 --client web,shop")
        self.shell("cp -r prod expired")
        self.assertIn("server.pem expired on", self.shell(install("zk1", "--no-start")))
        self.init_on_day(-60, "prod --renew")
        self.shell("cp -r prod older; cp prod/clients/shop/client.pem leaked.pem")
        self.shell(commands)
        self.assertIn("installed the certificate", self.apply("prod --renew"))

        self.assertRegex(self.apply("expired --revoke shop"), r"(?s)not installed, because server.pem expired on.*installed the revocations")
        self.assert_refused("zk1", "leaked.pem")
        self.assertIn("this host has a newer one", self.shell(install("zk1", "--restart", "older")))
        self.hosts["zk1"].run("systemctl stop paddockd")
        self.assertIn("expired on", self.shell(install("zk1", directory="expired")))
        self.restart("zk1", "start")
        self.shell("cp -r prod damaged; sed -i '$d' damaged/servers/zk1/server.pem")
        self.assertIn("is damaged", self.shell(install("zk1", directory="damaged"), code=1))
        for option in ("--keep-going", "--restart --if-needed --keep-going"):
            self.assertIn("is damaged", self.shell(install("zk1", option, "damaged")))
        self.assert_certificate_is_from("prod")

        output = self.shell(self.init_on_day(2, "prod --renew zk1"), code=1)
        self.assertIn("is valid only from", output)
        self.assertNotIn("installed the certificate", output)
        self.shell(f"{AS_WEB} ls /")
        self.apply(re.search("`paddock init (DIR .*?)`", output)[1].replace("DIR", "prod"))
        self.assert_certificate_is_from("prod")
        self.hosts["zk1"].run("truncate -s 300 /etc/paddock/server.pem")
        self.shell("sed -i 's/$/\\r/' older/servers/zk1/server.pem; " + install("zk1", directory="older"))
        self.assert_certificate_is_from("older")
        self.assertIn("CN=shop works only later", self.shell(self.init_on_day(2, "prod --revoke shop")))

    def test_a_round_waits_for_a_valid_certificate_and_then_replaces_a_newer_one(self):
        self.apply("prod zk1 --client web,shop")
        self.apply("prod --new-ca")
        self.shell("cp -r prod outdated")
        self.shell(self.init_on_day(0.9, "prod --renew zk1"))
        before = self.certificate(), self.hosts["zk1"].log().count("event=start ")
        self.init_on_day(2, "prod --new-ca")
        for option in ("--verify", "--restart"):
            self.assertIn("round 2 needs a valid certificate", self.shell(install("zk1", option), code=1))
        self.assertEqual((self.certificate(), self.hosts["zk1"].log().count("event=start ")), before)
        self.assertIn("round 2 needs a valid certificate", self.shell(install("zk1"), code=1))
        self.assertIn("round 2 of --new-ca needs install.sh --restart", self.apply("prod --renew", code=1))
        self.assertIn("installed the revocations", self.apply("prod --revoke web"))
        for _ in range(2):
            self.assertIn("round 2 of --new-ca needs install.sh --restart", self.apply("prod --remove shop"))
        self.assertIn("round 2 of --new-ca needs install.sh --restart", self.shell(install("zk1"), code=1))
        self.assertIn("round 2 of --new-ca still needs install.sh --restart", self.shell(install("zk1", "--verify")))
        self.shell(install("zk1", "--restart"))
        self.assert_certificate_is_from("prod")
        self.shell(f"{AS_WEB} ls /")
        self.assertIn("this host has a later round", self.shell(install("zk1", directory="outdated"), code=1))
        self.assertIn("installed the revocations", self.apply("outdated --revoke shop"))

    def test_a_second_run_changes_nothing_and_a_third_adds_an_application(self):
        words = "prod zk1 --admin carol --reader bob --client web"
        self.assertIn("zk1: changed\n", self.apply(words))
        self.shell("paddock setAcl / x509:CN=admin:cdrwa,x509:CN=operators:cdrwa,world:anyone:r")
        self.assertEqual(changes_in(self.apply(words)), [])
        self.assertEqual(changes_in(self.apply(words + ",shop")), ["Created /shop"])
        self.assertIn("CN=operators", self.shell("paddock getAcl --fresh /"))

    def test_an_outdated_copy_cannot_drop_a_shared_name(self):
        self.apply("prod zk1")
        self.shell("cp -r prod outdated")
        self.assertEqual(changes_in(self.apply("prod --shared-name lb")), ["zk1: installed the certificate", "zk1: changed"])
        output = self.shell(self.init_on_day(0.5, "outdated --renew"), code=1)
        self.assert_certificate_is_from("prod")
        self.shell(self.init_on_day(0.5, re.search("`paddock init (DIR --shared-name lb)`", output)[1].replace("DIR", "outdated")))
        self.assert_certificate_is_from("outdated")
        self.shell(self.init_on_day(0.6, "outdated --remove lb"))
        self.assert_certificate_is_from("outdated")
        self.assertIn("this host has a newer one", self.apply("prod --shared-name lb2", code=1))
        self.apply("prod --client web")
        self.assertRegex(self.apply("prod --remove web --shared-name lb2", code=1), "(?s)installed the revocations.*this host has a newer one")

    def test_a_release_without_isolation_is_refused(self):
        server = self.hosts["zk1"]
        server.run("install /dev/stdin old; mount --bind old /usr/bin/paddockd", typed="#!/bin/sh\necho paddockd 0.6.0-src-1a2b3c4d\n")
        self.assertIn("this release of paddockd is too old", self.apply("prod zk1 --reader bob", code=1))
        server.run("test ! -e /etc/paddock/server.pem; umount /usr/bin/paddockd")
        self.assertIn("started server 1", self.shell(install("zk1")))

    def test_revocations_install_whatever_else_is_wrong(self):
        self.apply("prod zk1 --client web,shop,jobs,mail")
        self.shell("cp -r prod/clients leaked")
        server = self.hosts["zk1"]
        server.run("printf '%s CN=mail' $(date +%s) >/etc/paddock/revoked-certificates")
        self.assert_refused("zk1", "leaked/mail/client.pem")
        server.run("printf '1700000000 CN=gone\\n5 cn = mine\\n6 CN=a;b\\n' >>/etc/paddock/revoked-certificates")
        self.assertEqual(self.apply("prod --revoke shop", code=1).count("becomes a comment"), 2)
        server.run("cp /etc/paddock/init-state .; echo ca-rounds=x >>/etc/paddock/init-state")
        self.assertIn("init-state is damaged", self.apply("prod --revoke jobs", code=1))
        server.run(f"cp init-state /etc/paddock; sed -i s/=SHA-256/=MD5/ {CONFIG}")
        self.shell("cp prod/admin/client.pem leaked/admin.pem")
        self.assertIn("no digest for MD5", self.apply("prod --revoke admin", code=1))
        for file in ("mail/client.pem", "shop/client.pem", "jobs/client.pem", "admin.pem"):
            self.assert_refused("zk1", f"leaked/{file}")

    def test_a_run_that_disables_a_revocation_installs_the_others_and_fails(self):
        self.apply("prod zk1 --client web,shop")
        self.shell("cp -r prod/clients leaked; paddock init prod --revoke web")
        server, path = self.hosts["zk1"], "/etc/paddock/revoked-certificates"
        for option, line in (("", "today CN=shop"), ("--restart", "7 CN=shop, O=Example"), ("--no-start", "today CN=shop")):
            if option == "--no-start":
                server.run("systemctl stop paddockd")
            server.run(f"echo '{line}' >{path}")
            self.assertIn(f"revoke nothing now:\n  {line}\nCorrect each line", self.shell(install("zk1", option), code=1))
        self.restart("zk1", "start")
        self.assert_refused("zk1", "leaked/web/client.pem")
        server.run(f'sed -i "s/# today/$(date +%s)/" {path}')
        self.shell(install("zk1"))
        self.assert_refused("zk1", "leaked/shop/client.pem")

    def test_an_entry_stays_in_force_although_a_comment_was_appended_to_its_line(self):
        self.apply("prod zk1 --client web,shop")
        server = self.hosts["zk1"]
        server.run("printf '%s CN=shop' $(date +%s) >/etc/paddock/revoked-certificates")
        self.assert_refused("zk1", "prod/clients/shop/client.pem")
        kept = ["7 CN=C\\# app", "8 CN=#0c0161"]
        server.run("cat >>/etc/paddock/revoked-certificates", typed="\n".join(["# leaked", "6 CN=old # gone", *kept, ""]))
        self.assertNotIn("becomes a comment", self.apply("prod --revoke web"))
        self.assert_refused("zk1", "prod/clients/shop/client.pem")
        self.assertEqual(server.run("cat /etc/paddock/revoked-certificates").splitlines()[1:6], ["# leaked", "6 CN=old", "# gone", *kept])

    def test_an_entry_stays_in_force_although_a_note_was_appended_to_its_line(self):
        self.apply("prod zk1 --client web,shop")
        server = self.hosts["zk1"]
        server.run("printf '%s CN=shop' $(date +%s) >/etc/paddock/revoked-certificates")
        self.assert_refused("zk1", "prod/clients/shop/client.pem")
        results = {
            "1 CN=a, ticket=17; see b": ["1 CN=a", "# ticket=17; see b"],
            "2\tCN=b,O=Example\\, Inc. ; left": ["2\tCN=b,O=Example\\, Inc.", "# left"],
            "3 CN=c #18": ["3 CN=c", "# 18"],
            "4 CN=d\tstolen": ["4 CN=d", "# stolen"],
            "5 CN=e;": ["5 CN=e"],
            "6 CN=f\\; g": ["6 CN=f\\; g"],
            "7 CN=h, O=Example": ["# 7 CN=h, O=Example"],
            "8 cn=i; misspelled": ["# 8 cn=i", "# misspelled"],
        }
        server.run("cat >>/etc/paddock/revoked-certificates", typed="\n".join(["; leaked", *results, ""]))
        self.assertEqual(self.apply("prod --revoke web", code=1).count("becomes a comment"), 2)
        self.assert_refused("zk1", "prod/clients/shop/client.pem")
        lines = server.run("cat /etc/paddock/revoked-certificates").splitlines()
        expected = ["# leaked", *(line for result in results.values() for line in result)]
        self.assertRegex(lines[0], r"^\d+ CN=shop$")
        self.assertEqual(lines[1:len(expected) + 1], expected)

    def test_an_outdated_copy_neither_brings_back_a_user_nor_removes_one_who_has_returned(self):
        def users():
            return sorted(re.findall(r"(?m)^(?:X509\w+\.superUser|paddock\.reader)\.(\w+)", self.hosts["zk1"].run(f"cat {CONFIG}")))
        self.apply("prod zk1 --client web --admin carol,dan --reader bob")
        self.shell("cp -r prod before")
        self.apply("prod --remove carol,bob")
        self.shell("cp -r prod between")
        self.hosts["zk1"].run("rm /etc/paddock/init-users")  # as release 0.6.0 has left the host
        for commands in (self.shell("paddock init before --renew"), *[self.init_on_day(0.1, "before --revoke carol,bob")] * 2):
            self.assertIn("carol was removed from this host, and stays out", self.shell(commands))
            self.assertEqual(users(), ["dan"])
        self.shell(f"{connect('zk1', 'before/admins/carol/client.pem')} get /web", code=NO_PERMISSION)

        self.apply("prod --admin carol --reader bob")
        self.assertIn("carol stays", self.shell(install("zk1", directory="between")))
        self.assertEqual(users(), ["bob", "carol", "dan"])

        # The host misses a return, and the revocation after it makes the current copy look like an outdated one.
        self.apply("prod --remove dan")
        self.shell("paddock init prod --admin dan")
        self.assertIn("`paddock init DIR --remove dan`, and then add dan again", self.apply("prod --revoke dan"))
        self.apply("prod --remove dan")
        self.apply("prod --admin dan")
        self.shell(f"{connect('zk1', 'prod/admins/dan/client.pem')} get /web")
        self.apply("prod --remove carol,bob")
        self.assertEqual(users(), ["dan"])


class Omissions(InstallerCase):
    """Each printed command is omitted once. The omission is noticed and repaired before the next one."""

    def setUp(self):
        super().setUp()
        self.apply("prod zk1 zk2 zk3 --client web,shop")

    def printed(self, words):
        return json.loads(self.shell(f"paddock -o json init prod {words}"))["commands"]

    def repair_as_health_advises(self, name, what):
        rows = [json.loads(line) for line in self.shell("paddock -o json health", code=1).splitlines() if line.startswith('{"server"')]
        remedies = {row["server"].split(":")[0]: each["remedy"] for row in rows for each in row["findings"] if each["what"] == what}
        self.assertEqual(list(remedies), [name])
        self.shell(install(name, re.search("`install.sh (.*?)`", remedies[name])[1]))

    def assert_secrets_fail(self, stolen):
        """The key of the administrator, and the password with a valid key of an application."""
        for name in FIRST:
            self.assert_refused(name, f"{stolen}/client.pem")
        self.assert_password_changed(f"{stolen}/super-password")
        self.wait_healthy()

    def test_each_command_of_revoke_admin(self):
        for number in range(2 * len(FIRST)):
            self.shell(f"cp -r prod/admin stolen{number}")
            commands = self.printed("--revoke admin")
            self.assertEqual(len(commands), 2 * len(FIRST))
            omitted = commands.pop(number)
            self.shell("\n".join(commands))
            if "--restart" in omitted:
                self.repair_as_health_advises(omitted.split("@")[1], "super_password_differs")
            self.assert_secrets_fail(f"stolen{number}")

    def omit_verification(self, commands, name):
        """Returns the commands from the one that has failed."""
        verifications, restarts = commands[:len(FIRST)], commands[len(FIRST):]
        self.shell("\n".join(each for each in verifications if not each.endswith(f"@{name}")))
        # A host needs the verification only of the others.
        while restarts[0].endswith(f"@{name}"):
            self.shell(restarts.pop(0))
        self.assertIn(f"must wait for {name}. Run install.sh --verify", self.shell(restarts[0], code=1))
        self.shell(install(name, "--verify"))
        return restarts

    def test_each_command_of_new_ca(self):
        for unverified, missed in zip(FIRST, FIRST[1:] + FIRST[:1], strict=True):
            self.shell(f"cp -r prod/admin stolen-{missed}")
            for number in (1, 2, 3):
                commands = self.printed("--new-ca")
                self.assertEqual(commands, [install(name, option) for option in ("--verify", "--restart --if-needed") for name in FIRST])
                self.shell("\n".join(each for each in self.omit_verification(commands, unverified) if not each.endswith(f"@{missed}")))
                if number < 3:
                    output = self.shell("rm -rf next; cp -r prod next; paddock init next --new-ca | sh -e", code=1)
                    self.assertIn(f"{missed}: this host lacks round {number}", output)
                self.repair_as_health_advises(missed, "ca_round_differs")
            self.assert_secrets_fail(f"stolen-{missed}")


class Restored(InstallerCase):
    def test_a_host_from_before_a_rotation_rejoins_with_one_restart(self):
        self.apply("prod zk1 zk2 zk3 --client web,shop")
        server = self.hosts["zk3"]
        server.run("cp -a /etc/paddock saved")
        for _ in range(3):
            self.apply("prod --new-ca")
        server.run("systemctl stop paddockd; cp -a saved/. /etc/paddock; systemctl start paddockd")
        self.wait_until("ssh zk3 paddock --profile /etc/paddock/admin.profile word srvr", "not currently serving")
        self.assertNotIn("--round", self.shell(install("zk3", "--verify"), code=1))

        self.shell("paddock init prod --new-ca")
        self.assertIn("Run install.sh --verify for zk1 zk2, and then install.sh --restart", self.shell(install("zk3", "--restart"), code=1))
        self.shell(f"{install('zk1', '--verify')}; {install('zk2', '--verify')}")
        self.assertIn("Run install.sh --restart for it", self.shell(install("zk3"), code=1))
        self.assertIn("restarted server 3", self.shell(install("zk3", "--restart")))
        self.shell("ssh zk3 cat /etc/paddock/session-secret | cmp - prod/servers/zk3/session-secret")
        self.shell(f"paddock -s zk3:2281 -t {TIMEOUT_S} get /shop")
        self.shell(f"{install('zk3', '--verify')}; {install('zk1', '--restart')}; {install('zk2', '--restart')}")
        self.wait_healthy()


if __name__ == "__main__":
    isolate()
    cases.parse()
    cases.options.shim = cases.options.shim.resolve()
    cases.run()
