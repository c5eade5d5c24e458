#!/usr/bin/env python3
"""Ensembles that grow, get new machines and directories of others: no history is lost, and two are never mixed.

  histories.py SERVER [--directory DIR] [test names]         SERVER: a paddockd
"""
import itertools
import json
import shutil
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.tree import read_tree
from harness.wire import Closed, Session, create_body

NODE_EXISTS = -110
WAITS = "this server holds no data, and waits for"
APART = "data of a different cluster"


class HistoryCase(ServerCase):
    def make(self, count, name="ensemble"):
        ensemble = Ensemble(self.directory / name, [cases.options.server] * count)
        self.addCleanup(ensemble.kill)
        return ensemble

    def with_servers(self, member, *numbers):
        """Writes the lines of these servers into its file, and of no others."""
        lines = getattr(member, "all_lines", None)
        if lines is None:
            lines = member.all_lines = {key: line for key, line in member.settings.items() if key.startswith("server.")}
        for key in lines:
            member.settings.pop(key, None)
        if len(numbers) > 1:
            member.settings.update({f"server.{number}": lines[f"server.{number}"] for number in numbers})

    def write(self, member, *names):
        """Whoever leads by now."""
        deadline = time.monotonic() + 60
        for name in names:
            while not self.has_written(member, name):
                self.assertLess(time.monotonic(), deadline, f"{name} through {member}")
                time.sleep(0.1)

    def has_written(self, member, name):
        try:
            session = Session(member.address, 20000)
            error = session.call("create", create_body(f"/{name}"))[1]
            session.call("closeSession")
        except (Closed, OSError):
            return False
        self.assertIn(error, (0, NODE_EXISTS))  # the answer to an earlier try was lost
        return True

    def written(self, member):
        return {path[1:] for path in read_tree(member.address) if path != "/" and not path.startswith("/zookeeper")}

    def assert_all_hold(self, ensemble, names):
        ensemble.wait_serving()
        tree = ensemble.wait_equal()
        self.assertEqual({path[1:] for path in tree if path != "/" and not path.startswith("/zookeeper")}, set(names))

    def data_of(self, member):
        return Path(member.settings["dataDir"])

    def paddock(self, *words, code=0, answer=None):
        done = subprocess.run([Path(cases.options.server).resolve().with_name("paddock"), *map(str, words)], text=True,
                              capture_output=True, input=answer, timeout=60, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout


class Grown(HistoryCase):
    """The new servers hold nothing, and may be the first to start: they are a majority."""

    def grow(self, ensemble, before, after, order):
        old = [ensemble[number] for number in before]
        for member in old:
            self.with_servers(member, *before)
        ensemble.start(*before)
        for round_ in range(2):
            self.write(old[0], *(f"kept-{len(before)}-{round_}-{i}" for i in range(3)))
            ensemble.wait_equal()
            for member in old:
                member.terminate()
            if round_ == 0:
                ensemble.start(*before)
        for number in after:
            self.with_servers(ensemble[number], *after)
        for number in order:
            ensemble.start(number, wait=False)
            if number not in before:
                ensemble[number].wait_logged("event=awaits_servers|event=observing|event=following", 60)
        ensemble.wait_serving(*after)

    def names(self, *counts):
        return {f"kept-{count}-{round_}-{i}" for count in counts for round_ in range(2) for i in range(3)}

    def test_one_becomes_three_in_every_order(self):
        for order in itertools.permutations((1, 2, 3)):
            with self.subTest(order=order):
                ensemble = self.make(3, "".join(map(str, order)))
                self.grow(ensemble, (1,), (1, 2, 3), order)
                self.assert_all_hold(ensemble, self.names(1))
                ensemble.kill()

    def test_three_become_five_from_the_highest_number_down(self):
        ensemble = self.make(5)
        for number in (4, 5):
            self.with_servers(ensemble[number], 1, 2, 3, 4, 5)
        self.grow(ensemble, (1, 2, 3), (1, 2, 3, 4, 5), (5, 4, 3, 2, 1))
        self.assert_all_hold(ensemble, self.names(3))


class Founded(HistoryCase):
    def test_empty_servers_wait_for_every_voter_and_say_for_whom(self):
        ensemble = self.make(3).start(2, 3, wait=False)
        ensemble[2].wait_logged(f"{WAITS} server 1:", 60)
        self.assertIn(f"Reason: {WAITS} server 1:", ensemble[3].words("srvr"))
        self.assertIsNone(ensemble[2].mode())
        ensemble.start(1)
        ensemble.wait_serving()

    def test_they_begin_without_one_on_the_word_of_the_operator(self):
        ensemble = self.make(3).initialize(2, 3).start(2, 3)
        self.write(ensemble[2], "a")
        ensemble.start(1)
        self.assert_all_hold(ensemble, {"a"})


class Replaced(HistoryCase):
    def check_others_wait_for_the_first(self, ensemble):
        """It alone has what was written late."""
        ensemble.start(2, 3, wait=False)
        ensemble[2].wait_logged("waits for a leader, or for server 1", 60)
        self.assertEqual([ensemble[2].mode(), ensemble[3].mode()], [None, None])
        ensemble.start(1)
        self.assert_all_hold(ensemble, {"early", "late"})

    def test_every_disk_one_after_the_other(self):
        ensemble = self.make(3).start()
        written = set()
        for order in ((1, 2, 3), (3, 1, 2)):
            for number in order:
                name = f"before-{len(written)}"
                self.write(ensemble[number], name)
                written.add(name)
                ensemble.wait_equal()
                ensemble[number].terminate()
                shutil.rmtree(self.data_of(ensemble[number]))
                ensemble.start(number)
        self.assert_all_hold(ensemble, written)

    def test_a_directory_that_was_copied_from_a_server_that_was_behind(self):
        ensemble = self.make(3).start()
        self.write(ensemble[1], "early")
        ensemble.wait_equal()
        ensemble[3].terminate()
        self.write(ensemble[1], "late")
        ensemble[1].terminate()
        ensemble[2].terminate()
        shutil.rmtree(self.data_of(ensemble[2]))
        shutil.copytree(self.data_of(ensemble[3]), self.data_of(ensemble[2]))
        # Two of three, and neither has what was written last.
        ensemble.start(2, 3, wait=False)
        ensemble[2].wait_logged("of this server is a copy", 60)
        self.assertEqual([ensemble[2].mode(), ensemble[3].mode()], [None, None])
        ensemble.start(1)
        self.assert_all_hold(ensemble, {"early", "late"})

    def test_a_server_that_was_put_back_from_a_backup_waits_for_the_others(self):
        ensemble = self.make(3).start()
        self.write(ensemble[1], "early")
        ensemble.wait_equal()
        ensemble[2].terminate()
        backup = self.directory / "backup"
        shutil.copytree(self.data_of(ensemble[2]), backup)
        ensemble[3].terminate()
        ensemble.start(2)
        ensemble.wait_serving(1, 2)
        self.write(ensemble[1], "late")
        ensemble[1].terminate()
        ensemble[2].terminate()
        shutil.rmtree(self.data_of(ensemble[2]))
        shutil.copytree(backup, self.data_of(ensemble[2]))
        # Two of three, and neither has what server 2 has acknowledged.
        self.check_others_wait_for_the_first(ensemble)

    def test_a_lone_server_is_copied_to_the_new_ones_and_has_written_since(self):
        ensemble = self.make(3)
        self.with_servers(ensemble[1])
        ensemble.start(1)
        self.write(ensemble[1], "early")
        ensemble[1].terminate()
        for number in (2, 3):
            shutil.copytree(self.data_of(ensemble[1]), self.data_of(ensemble[number]))
        ensemble.start(1)
        self.write(ensemble[1], "late")
        ensemble[1].terminate()
        self.with_servers(ensemble[1], 1, 2, 3)
        self.check_others_wait_for_the_first(ensemble)

    def test_a_copy_of_a_lone_server_and_an_empty_one_wait_for_the_original(self):
        ensemble = self.make(3)
        self.with_servers(ensemble[1])
        ensemble.start(1)
        self.write(ensemble[1], "early")
        ensemble[1].terminate()
        shutil.copytree(self.data_of(ensemble[1]), self.data_of(ensemble[2]))
        ensemble.start(1)
        self.write(ensemble[1], "late")
        ensemble[1].terminate()
        self.with_servers(ensemble[1], 1, 2, 3)
        self.check_others_wait_for_the_first(ensemble)


class Mixed(HistoryCase):
    def two_histories(self):
        """Server 1 has served alone, and servers 2 and 3 have."""
        ensemble = self.make(3)
        self.with_servers(ensemble[1])
        for _ in range(4):
            ensemble.start(1)
            self.write(ensemble[1], f"old-{_}")
            ensemble[1].terminate()
        for number in (2, 3):
            self.with_servers(ensemble[number], 2, 3)
        ensemble.start(2, 3)
        self.write(ensemble[2], "new")
        ensemble[2].terminate()
        ensemble[3].terminate()
        for member in ensemble:
            self.with_servers(member, 1, 2, 3)
        return ensemble

    def test_a_server_of_another_history_stays_out_until_the_operator_decides(self):
        ensemble = self.two_histories().start(wait=False)
        ensemble.wait_serving(2, 3)
        lone = ensemble[1]
        lone.wait_logged(APART, 60)
        self.assertIn(APART, lone.words("srvr"))
        self.write(ensemble[3], "newer")
        self.assertEqual(self.written(ensemble[2]), {"new", "newer"})
        servers = ",".join(f"{host}:{port}" for host, port in ensemble.addresses)
        rows = [json.loads(line) for line in
                self.paddock("-s", servers, "-o", "json", "histories", code=1).splitlines()]
        self.assertEqual([row["history"] for row in rows], ["A", "B", "B"])
        self.assertIn(APART, self.paddock("-s", servers, "health", code=1))
        lone.terminate()
        self.paddock("histories", "aside", self.data_of(lone), "old", code=1, answer="no\n")
        self.paddock("histories", "aside", self.data_of(lone), "old", "--yes")
        ensemble.start(1)
        self.assert_all_hold(ensemble, {"new", "newer"})
        # The way back: it holds its own again, and stays out again.
        lone.terminate()
        self.paddock("histories", "back", self.data_of(lone), "old", answer="yes\n")
        self.with_servers(lone)
        ensemble.start(1)
        self.assertEqual(self.written(lone), {f"old-{i}" for i in range(4)})

    def test_an_ensemble_goes_on_from_a_survivor(self):
        ensemble = self.make(3).start()
        self.write(ensemble[1], "a", "b")
        ensemble.wait_equal()
        ensemble.kill()
        for number in (2, 3):
            shutil.rmtree(self.data_of(ensemble[number]))
        ensemble.start(wait=False)
        ensemble[2].wait_logged("event=awaits_servers", 60)
        self.assertEqual([member.mode() for member in ensemble], [None] * 3)
        ensemble[1].terminate()
        self.paddock("histories", "continue", self.data_of(ensemble[1]), "--yes")
        ensemble.start(1)
        self.assert_all_hold(ensemble, {"a", "b"})

    def test_an_ensemble_goes_back_to_a_volume_snapshot_and_keeps_its_newer_data(self):
        """The steps of docs/restore.md#restore-a-volume-snapshot."""
        ensemble = self.make(3).start()
        self.write(ensemble[1], "a")
        ensemble[1].terminate()
        snapshot = shutil.copytree(self.data_of(ensemble[1]), self.directory / "snapshot", ignore=shutil.ignore_patterns("myid"))
        ensemble.start(1)
        self.write(ensemble[1], "b")
        ensemble.wait_equal()
        for member in ensemble:
            member.terminate()
        for member in ensemble:
            self.paddock("histories", "aside", self.data_of(member), "newer", "--yes")
        shutil.copytree(snapshot, self.data_of(ensemble[2]), dirs_exist_ok=True)
        self.paddock("histories", "continue", self.data_of(ensemble[2]), "--yes")
        self.assert_all_hold(ensemble.start(), {"a"})
        for member in ensemble:
            self.assertIn("/b", self.paddock("snapshot", "-l", self.data_of(member) / "paddock-newer").split())

    def test_a_survivor_that_missed_an_election_reuses_no_zxid(self):
        ensemble = self.make(3).start()
        self.write(ensemble[1], "a")
        ensemble.wait_equal()
        ensemble.kill()
        ensemble.start(2, 3)
        self.write(ensemble[2], "lost")
        lost = int(ensemble[2].srvr("Zxid"), 16)
        ensemble.kill()
        shutil.rmtree(self.data_of(ensemble[2]))
        self.paddock("histories", "continue", self.data_of(ensemble[1]), "--yes")
        ensemble.start(1, 2)
        self.write(ensemble[1], "b")
        self.assertGreater(int(ensemble[1].srvr("Zxid"), 16) >> 32, lost >> 32)
        # The lost disk comes back, and keeps what only it holds.
        ensemble.start(3, wait=False)
        ensemble[3].wait_logged(APART, 60)


if __name__ == "__main__":
    cases.main()
