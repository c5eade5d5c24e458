#!/usr/bin/env python3
"""Data directories that get a second use: on staging machines, after a standalone trial, or as a restore.

  reused_data.py SERVER [--directory DIR] [test names]         SERVER: a paddockd
"""
import contextlib
import json
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

from kazoo.exceptions import ConnectionLoss

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.dynamic import DynamicEnsemble
from harness.ensemble import APACHE
from harness.servers import free_port
from harness.wire import Session, create_body, path_body
from histories import HistoryCase

EPHEMERAL = 1
FILES_APPLY = "the server.N lines apply"
STARTS_OVER = "start as an empty member"


def with_small_logs(ensemble):
    for member in ensemble:
        member.defines["zookeeper.preAllocSize"] = "1024"
    return ensemble


class ReuseCase(HistoryCase):
    def make(self, count, name="ensemble"):
        return with_small_logs(super().make(count, name))

    def check(self, member):
        """The output of --check for the next start."""
        (self.data_of(member) / "myid").write_text(f"{member.number}\n")
        member.write_config(member.directory / "zoo.cfg")
        return subprocess.run([member.program, "--check", member.directory / "zoo.cfg"], text=True, capture_output=True,
                              timeout=120, check=True).stdout

    def session(self, member, **more):
        session = Session(member.address, 60_000, **more)
        self.addCleanup(session.close)
        return session

    def force(self, member):
        self.paddock("histories", "continue", "--yes", self.data_of(member))

    def copy(self, source, target):
        shutil.rmtree(target, ignore_errors=True)
        shutil.copytree(source, target)


class StagingCase(ReuseCase):
    def dynamic(self, name, count=3, kind=None):
        ensemble = DynamicEnsemble(self.directory / name, [kind or cases.options.server] * count)
        self.addCleanup(ensemble.kill)
        return with_small_logs(ensemble)

    def run_production(self, is_killed, count=3, kind=None):
        """A kill leaves the reconfiguration in the log. Listeners then take the place of the servers."""
        production = self.dynamic("production", count, kind).start()
        client = production.client()
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        client.reconfig(f"server.9=127.0.0.1:{free_port()}:{free_port()}:observer;{free_port()}", None, None)
        client.stop()
        self.write(production[1], "kept")
        production.wait_equal()
        production.kill() if is_killed else production.stop()
        self.listeners = [self.enterContext(socket.create_server(("127.0.0.1", int(port))))
                          for line in production.lines.values() for port in line.split(":")[1:3]]
        return production

    def fill(self, staging, production, *numbers):
        for number in numbers:
            self.copy(self.data_of(production[number]), self.data_of(staging[number]))
            self.assertIn(FILES_APPLY, self.check(staging[number]))

    def assert_separate(self, staging):
        """Also after restarts with the original zoo.cfg, as from a ConfigMap."""
        for stop in (staging.kill, staging.stop, staging.kill):
            self.assert_all_hold(staging.start(), {"kept"})
            for member in staging:
                body = self.session(member).call("getData", path_body("/zookeeper/config"))[2]
                self.assertEqual(body.buffer().decode().splitlines()[:-1], [f"server.{n}={line}" for n, line in staging.lines.items()])
            stop()
            for member in staging:
                (member.directory / "zoo.cfg").unlink()
        self.assertEqual(select.select(self.listeners, [], [], 0)[0], [], "production was dialled")


class Staging(StagingCase):
    def test_copies_form_their_own_ensemble_and_never_dial_the_original(self):
        production, staging = self.run_production(is_killed=True), self.dynamic("staging")
        self.fill(staging, production, 1, 2, 3)
        staging[1].start().wait_logged(f"(?s){FILES_APPLY}.*event=listening", 60)
        staging[1].terminate()
        self.assert_separate(staging)

    def refresh_from_one_copy(self, is_killed):
        """The earlier run has given the files a lower version than the copy has."""
        production, staging = self.run_production(is_killed), self.dynamic("staging").start()
        staging.stop()
        for member in staging:
            shutil.rmtree(self.data_of(member))
        self.fill(staging, production, 1)
        self.force(staging[1])
        self.assert_separate(staging)

    def test_empty_servers_ignore_the_members_in_the_log_of_a_forced_copy(self):
        self.refresh_from_one_copy(is_killed=True)

    def test_empty_servers_ignore_the_members_in_the_snapshot_of_a_forced_copy(self):
        self.refresh_from_one_copy(is_killed=False)

    def test_too_few_of_the_previous_voters_wait_until_recovery_is_forced(self):
        production, staging = self.run_production(is_killed=False, count=5), self.dynamic("staging", 2)
        self.fill(staging, production, 1, 2)
        for _ in range(2):
            staging.start(wait=False)
            staging[1].wait_logged("quorum of the previous voters", 60)
            staging.stop()
            staging[1].log_path.unlink()
        self.force(staging[1])
        shutil.rmtree(self.data_of(staging[2]))
        self.assert_separate(staging)

    def test_a_single_server_waits_without_dialling_the_original_until_recovery_is_forced(self):
        production, staging = self.run_production(is_killed=True), self.dynamic("staging", 1)
        self.fill(staging, production, 1)
        staging[1].start().wait_logged("quorum of the previous voters", 60)
        self.force(staging[1])
        self.assert_separate(staging)

    def test_a_forced_copy_on_localhost_keeps_its_own_member(self):
        production, staging = self.run_production(is_killed=True), self.dynamic("staging", 1)
        self.fill(staging, production, 1)
        self.force(staging[1])
        staging.lines[1] = staging[1].settings["server.1"] = staging.lines[1].replace("127.0.0.1", "localhost", 1)
        self.assert_separate(staging)

    def test_with_a_shared_address_the_stored_members_apply_and_the_ignored_line_is_named(self):
        ensemble = self.dynamic("production").start()
        self.write(ensemble[1], "kept")
        ensemble[1].terminate()
        (ensemble[1].directory / "zoo.cfg").unlink()
        line = ensemble[1].settings["server.3"] = f"127.0.0.1:{free_port()}:{free_port()}:participant"
        remark = f"these lines are ignored: server.3={line}. "
        self.assertIn(remark, self.check(ensemble[1]))
        ensemble.kill(2)
        ensemble.start(1)[1].wait_logged(remark, 60)
        self.write(ensemble[1], "with-server-3")


class Moved(StagingCase):
    """A tool writes zoo.cfg at each start."""

    def write_lines(self, member, lines, **more):
        (member.directory / "zoo.cfg").unlink(missing_ok=True)
        member.settings |= {f"server.{number}": line for number, line in lines.items()} | more

    def wait_ignored(self, members):
        """Returns the finding about the first member."""
        def finding():
            rows = self.paddock("-s", ",".join(f"127.0.0.1:{member.port}" for member in members), "-o", "json", "health", code=1)
            return next((each for each in json.loads(rows.splitlines()[0])["findings"] if each["what"] == "members_ignored"), None)
        members[0].wait_listening(members[0].address)
        self.wait_for("the finding", finding)
        return finding()

    def reconfigure(self, ensemble, number, joining, leaving=None):
        client = ensemble.client(number)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        client.reconfig(joining, leaving, None)
        client.stop()

    def move_two_and_follow_health(self, ensemble, members):
        """Server 3 misses a write, and keeps its address."""
        ensemble.kill(3)
        self.write(ensemble[1], "kept")
        ensemble.kill()
        lines = ensemble.lines | {number: ensemble.lines[number].replace("127.0.0.1", "127.0.2.1", 1) for number in (1, 2)}
        for member in ensemble:
            self.write_lines(member, lines)
        finding = self.wait_ignored([ensemble.start(1, wait=False)[1]])
        self.assertIn(f"take precedence: server.1={lines[1]}, server.2={lines[2]}.", finding["text"])
        key, value = re.search(r"set (\w+)=(\w+) on all servers, and restart them", finding["remedy"]).groups()
        self.assertIn(f"list all members ({members})", finding["remedy"])
        for stop, setting in ((ensemble.kill, value), (ensemble.stop, value), (ensemble.stop, "true"), (ensemble.kill, "true")):
            stop()
            for member in ensemble:
                self.write_lines(member, lines, **{key: setting})
            self.assert_all_hold(ensemble.start(), {"kept"})
            for member in ensemble:
                self.assertIn(f"server.2={lines[2]}", member.words("conf"))

    def test_two_of_three_new_addresses_are_named_and_apply_without_a_leader(self):
        ensemble = self.dynamic("ensemble").start()
        # The first members are not in the log. Until a checkpoint has them, the files apply.
        ensemble.stop()
        self.move_two_and_follow_health(ensemble.start(), "servers 1, 2 and 3")

    def test_so_do_they_with_a_reconfiguration_at_the_end_of_the_log(self):
        ensemble = self.dynamic("ensemble").start()
        ensemble.lines[9] = f"127.0.0.1:{free_port()}:{free_port()}:observer;{free_port()}"
        self.reconfigure(ensemble, 1, f"server.9={ensemble.lines[9]}")
        self.move_two_and_follow_health(ensemble, "servers 1, 2 and 3; server 9 as observer")

    def test_a_server_that_has_not_seen_the_commit_of_a_reconfiguration_names_the_new_member(self):
        ensemble = self.dynamic("ensemble").start()
        leader, followers = ensemble.wait_leader(), ensemble.followers()
        client = ensemble.client(leader)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        for number in followers:
            ensemble[number].process.send_signal(signal.SIGSTOP)
        with self.assertRaises(ConnectionLoss):
            client.reconfig(f"server.9=127.0.0.1:{free_port()}:{free_port()}:observer;{free_port()}", None, None)
        ensemble.kill()
        self.write_lines(ensemble[leader], ensemble.lines | {followers[0]: ensemble.lines[followers[0]].replace("127.0.0.1", "127.0.2.1", 1)})
        remedy = self.wait_ignored([ensemble.start(leader, wait=False)[leader]])["remedy"]
        self.assertRegex(remedy, r"^First run health with all servers.*\(servers 1, 2 and 3; server 9 as observer\)")

    def test_a_removed_sole_voter_with_its_first_file_is_named_and_joins_with_the_lines_of_the_members(self):
        ensemble = self.dynamic("ensemble", 1).start()
        removed = ensemble[1]
        for _ in range(2):
            number = ensemble.add(cases.options.server, "observer", known=list(ensemble.lines))
            ensemble.wait_serving(number)
            self.reconfigure(ensemble, 1, ensemble.joining(number))
            ensemble.wait_serving()
        self.reconfigure(ensemble, 2, None, "1")
        self.write(ensemble[2], "kept")
        self.assert_all_hold(ensemble, {"kept"})
        removed.terminate()
        self.write_lines(removed, {})
        finding = self.wait_ignored([removed.start()])
        self.assertIn("do not force recovery: stop it, or add the lines of the members", finding["remedy"])
        removed.terminate()
        self.write_lines(removed, dict(re.findall(r"server\.(\d)=(\S+\d)", finding["text"])))
        self.write(ensemble[2], "later")
        self.assert_all_hold(ensemble.start(), {"kept", "later"})


class Rehearsal(StagingCase):
    def test_imported_copies_of_an_apache_ensemble_never_dial_it(self):
        production, staging = self.run_production(is_killed=True, count=2, kind=APACHE), self.dynamic("staging", 2)
        self.fill(staging, production, 1, 2)
        staging[1].start().wait_logged(f"(?s){FILES_APPLY}.*event=listening", 60)
        staging[1].terminate()
        self.assert_separate(staging)


class Shrunk(StagingCase):
    """The only voter starts from a copy of its data and configuration files that still has three voters."""

    def start_from_older_copy(self):
        ensemble = self.dynamic("ensemble").start()
        voter = ensemble[1]
        self.write(voter, "kept")
        voter.terminate()
        self.copy(voter.directory, self.directory / "copy")
        ensemble.start()
        members = ",".join([ensemble.joining(1), ensemble.joining(2, "observer"), ensemble.joining(3, "observer")])
        client = ensemble.client(1)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        with contextlib.suppress(ConnectionLoss):  # the leader loses its vote
            client.reconfig(None, None, members)
        ensemble.wait_for("one voter", lambda: [member.mode() for member in ensemble] == ["leader", "observer", "observer"])
        client.stop()
        self.write(voter, "later")
        ensemble.wait_equal()
        voter.terminate()
        voter.directory.rename(self.directory / "original")
        self.copy(self.directory / "copy", voter.directory)
        voter.start().wait_logged("is a copy.*original disk, mount it.*has the newest data", 60)
        self.assertIn("is a copy", self.paddock("-s", f"127.0.0.1:{voter.port}", "health", code=1))
        self.assertFalse(voter.mode())
        return ensemble

    def test_a_copy_of_the_sole_voter_waits_until_its_original_disk_returns(self):
        ensemble = self.start_from_older_copy()
        ensemble[1].terminate()
        shutil.rmtree(ensemble[1].directory)
        (self.directory / "original").rename(ensemble[1].directory)
        self.assert_all_hold(ensemble.start(), {"kept", "later"})

    def test_a_copy_of_the_sole_voter_waits_until_recovery_is_forced(self):
        ensemble = self.start_from_older_copy()
        self.paddock("histories", "continue", "--yes", self.data_of(ensemble[1]), code=1)  # the observers have newer data
        ensemble.stop()
        self.force(ensemble[1])
        for number in (2, 3):
            shutil.rmtree(self.data_of(ensemble[number]))
        self.write(ensemble.start()[1], "forced")
        self.assert_all_hold(ensemble, {"kept", "forced"})

    def test_the_sole_voter_loses_nothing_if_recovery_is_forced_on_the_data_of_an_observer(self):
        ensemble = self.start_from_older_copy()
        ensemble.wait_for("the observer to lose its leader", lambda: not ensemble[2].mode() and not ensemble[3].mode())

        def refusal():
            refused = subprocess.run([Path(cases.options.server).resolve().with_name("paddock"), "histories", "continue", "--yes",
                                      self.data_of(ensemble[3])], text=True, capture_output=True, timeout=60, check=False)
            self.assertIn("Nothing was changed", refused.stderr)
            return refused.stderr
        # Observers do not vote for each other, so server 3 relies on the last report of server 2 until that expires.
        ensemble.wait_for("the report of server 2 to expire", lambda: "server 2 has a leader" not in refusal())
        self.assertIn("restore.md#if-the-survivor-has-no-vote", refusal())
        ensemble.stop()
        self.copy(self.data_of(ensemble[3]) / "paddock", self.data_of(ensemble[1]) / "paddock")
        self.force(ensemble[1])
        for number in (2, 3):
            shutil.rmtree(self.data_of(ensemble[number]))
        self.write(ensemble.start()[1], "forced")
        self.assert_all_hold(ensemble, {"kept", "later", "forced"})


class Trial(ReuseCase):
    def try_standalone(self, member, use=lambda _: None):
        self.with_servers(member, member.number)
        self.session(member.start(wait=True)).call("closeSession")
        use(member)
        member.terminate()
        self.with_servers(member, 1, 2, 3)

    def test_servers_that_only_had_sessions_form_an_ensemble_and_keep_their_old_files(self):
        ensemble = self.make(3)
        ensemble[2].settings["dataLogDir"] = ensemble[2].directory / "log"
        for member in [*ensemble, ensemble[3]]:
            self.try_standalone(member)
            self.assertIn(STARTS_OVER, self.check(member))
        ensemble.start(1, 2, wait=False)[1].wait_logged("holds no data, and waits for server 3", 60)
        self.write(ensemble.start()[1], "first")
        self.assert_all_hold(ensemble, {"first"})
        for member in ensemble:
            member.wait_logged("event=standalone_data_quarantined", 60)
        self.assertIn("closeSession", self.paddock("log", "dump", self.data_of(ensemble[1]) / "paddock/damaged-1"))

    def test_data_with_a_write_or_an_open_session_and_forced_or_copied_data_stay(self):
        def force(member):
            member.terminate()
            self.force(member)
            member.start(wait=True)

        def restore_files(member):
            member.terminate()
            self.copy(self.data_of(member), member.directory / "copy")
            member.settings["dataDir"] = member.directory / "copy"

        for name, use in {"write": lambda member: self.write(member, "kept"), "session": self.session, "forced": force,
                          "copied": restore_files}.items():
            with self.subTest(name):
                member = self.make(3, name)[1]
                self.try_standalone(member, use)
                self.assertIn("plan: open the data", self.check(member))
                member.log_path.unlink()
                member.start().wait_logged("event=recovered .*last_logged=0x[1-9a-f]", 60)


class Restored(ReuseCase):
    def test_a_restart_keeps_sessions_and_a_forced_recovery_ends_them_on_all_servers(self):
        ensemble = self.make(3).start()
        self.write(ensemble[1], "kept")
        sessions = [self.session(ensemble[1]) for _ in range(2)]
        sessions[0].call("create", create_body("/lock", flags=EPHEMERAL))
        ensemble.kill()
        self.assert_all_hold(ensemble.start(), {"kept", "lock"})
        ensemble.kill()
        for _ in range(2):
            self.force(ensemble[1])
        for number in (2, 3):
            shutil.rmtree(self.data_of(ensemble[number]))
        self.assert_all_hold(ensemble.start(), {"kept"})
        for session, member in zip(sessions, ensemble, strict=False):
            self.assertEqual(self.session(member, session_id=session.id, password=session.password).timeout_ms, 0)

    def test_forcing_one_snapshot_twice_reuses_no_fencing_token(self):
        server = self.make(1).start()[1]
        began = time.time()
        self.session(server).call("closeSession")
        written = time.time()
        server.terminate()
        self.copy(self.data_of(server), self.directory / "snapshot")

        def restore_and_lock():
            self.copy(self.directory / "snapshot", self.data_of(server))
            self.force(server)
            session = self.session(server.start(wait=True))
            session.call("create", create_body("/lock", flags=EPHEMERAL))
            server.kill()
            return session.last_zxid

        first = restore_and_lock()
        # The skipped epochs grow with the square root of the age in milliseconds, and the first run has used two.
        age_s = (((time.time() - began) * 1000) ** 0.5 + 3) ** 2 / 1000
        self.wait_for("an older snapshot", lambda: time.time() > written + age_s, 120)
        self.assertGreater(restore_and_lock(), first)

    def test_log_verify_approves_a_partial_copy_only_if_a_server_starts_from_it(self):
        server = self.make(1).start()[1]
        self.write(server, "kept")
        server.terminate()
        store, whole = self.data_of(server) / "paddock", self.directory / "whole"
        self.copy(store, whole)
        names = {path.name for path in whole.iterdir()}
        for missing, starts in (({"LOCK", "history"}, True), ({"epochs"}, False), ({"FORMAT"}, False), (names - {"wal"}, False),
                                (names - {"wal", "FORMAT"}, False)):
            with self.subTest(missing=missing):
                shutil.rmtree(store)
                shutil.copytree(whole, store, ignore=shutil.ignore_patterns(*missing))
                self.paddock("log", "verify", store.parent, code=0 if starts else 1)
                if starts:
                    self.assertEqual(self.written(server.start(wait=True)), {"kept"})
                    server.terminate()
                else:
                    self.assertEqual(server.start().wait(120), 3)

    def test_log_verify_takes_a_separate_log_alone_or_with_its_data(self):
        server = self.make(1)[1]
        log = server.settings["dataLogDir"] = server.directory / "log"
        self.write(server.start(wait=True), "kept")
        server.terminate()
        self.paddock("log", "verify", log)
        self.paddock("log", "verify", log, self.data_of(server))
        (self.data_of(server) / "paddock/epochs").unlink()
        self.assertIn("epochs is missing", self.paddock("log", "verify", log, self.data_of(server), code=1))


if __name__ == "__main__":
    cases.main()
