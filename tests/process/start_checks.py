#!/usr/bin/env python3
"""A start, an export or a quarantine that cannot succeed changes nothing. A server remembers its id. 0.0.0.0 includes IPv6.

  start_checks.py SERVER [--directory DIR] [test names]         SERVER: a paddockd
"""
import fcntl
import shlex
import shutil
import socket
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.servers import APACHE, Server, free_port
from harness.wire import Session, create_body, four_letter, path_body

EXIT_PATIENCE_S = 120
SCRIPTS = Path(__file__).resolve().parents[2] / "scripts" / "bin"


def files_in(directory):
    return {path: path.is_file() and path.stat().st_size for path in directory.rglob("*")}


def create(server, path):
    assert Session(server.address).call("create", create_body(path))[1] == 0


def exists(server, path):
    return Session(server.address).call("exists", path_body(path))[1] == 0


class StartCase(ServerCase):
    def server(self, name, program=None, **settings):
        (self.directory / name).mkdir()
        server = Server(program or cases.options.server, self.directory / name, free_port(), settings)
        self.addCleanup(server.kill)
        return server

    def run_program(self, name, *words, code):
        program = Path(cases.options.server).resolve().with_name(name)
        done = subprocess.run([program, *map(str, words)], capture_output=True, text=True, check=False, timeout=EXIT_PATIENCE_S)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def assert_refused(self, server, code, reason):
        self.assertEqual(server.wait(EXIT_PATIENCE_S), code, server.log_tail())
        self.assertIn(reason, server.log_tail())


class Import(StartCase):
    def apache_data(self):
        """A data directory in ZooKeeper's format that holds /kept."""
        source = self.server("source").start()
        create(source, "/kept")
        source.terminate()
        data = self.directory / "data"
        data.mkdir()
        self.run_program("paddockd", "--export", source.settings["dataDir"], data, code=0)
        return data

    def test_a_snapshot_in_version_2_stops_the_check_and_the_start_and_the_named_commands_restore_it(self):
        backup = next(self.apache_data().glob("version-2/snapshot.*"))
        server = self.server("server").start()
        data = Path(server.settings["dataDir"])
        for guard in list((data / "version-2").iterdir()):
            guard.unlink()
        placed = data / "version-2/snapshot.0"
        placed.write_bytes(backup.read_bytes())
        command = f"`paddock restore --from SNAPSHOT --data-dir {data}`"
        self.assertIn(command, self.run_program("paddockd", "--check", server.directory / "zoo.cfg", code=2))
        server.terminate()
        server.start(wait=False)
        self.assert_refused(server, 3, command)
        placed.unlink()
        self.run_program("paddock", "histories", "aside", "--yes", data, code=0)
        self.run_program("paddock", "restore", "--from", backup, "--data-dir", data, code=0)
        self.assertTrue(exists(server.start(), "/kept"))

    def test_a_start_that_lacks_a_port_or_a_key_imports_nothing(self):
        data = self.apache_data()
        (data / "myid").write_text("1\n")
        before = files_in(data)
        taken = free_port()
        ensemble = {"initLimit": 5, "syncLimit": 5, "server.2": f"127.0.0.1:{free_port()}:{free_port()}"}
        with socket.create_server(("127.0.0.1", taken)):
            servers = {
                f"cannot listen on 127.0.0.1:{taken}": self.server("client", dataDir=data, clientPort=taken),
                "quorum port": self.server("quorum", dataDir=data, **ensemble, **{"server.1": f"0.0.0.0:{taken}:{free_port()}"}),
                "election port": self.server("election", dataDir=data, **ensemble, **{"server.1": f"127.0.0.1:{free_port()}:{taken}"}),
                "absent.pem": self.server("keys", dataDir=data, secureClientPort=free_port(),
                                          **{"ssl.keyStore.location": self.directory / "absent.pem", "ssl.clientAuth": "none"}),
            }
            for server in servers.values():
                server.start(wait=False)
            for reason, server in servers.items():
                self.assert_refused(server, 1, reason)
        self.assertEqual(files_in(data), before)

    def test_a_port_is_reserved_but_closed_while_the_start_waits(self):
        first, second = free_port(), free_port()
        server = self.server("server", clientPort=second, initLimit=5, syncLimit=5, standaloneEnabled="false",
                             **{"server.1": f"127.0.0.1:{first}:{free_port()}"})
        server.address = ("127.0.0.1", second)
        Path(server.settings["dataDir"]).mkdir()
        (Path(server.settings["dataDir"]) / "myid").write_text("1\n")
        with socket.create_server(server.address):
            server.start(wait=False)
            server.wait_logged("event=waiting")
            self.assertRaises(OSError, socket.create_server, ("127.0.0.1", first))
            self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.1", first))
        server.wait_ready()

    def test_a_log_that_is_open_for_writing_delays_the_import(self):
        data = self.apache_data()
        server = self.server("server", dataDir=data)
        with open(data / "version-2" / "log.ffff", "wb") as log:
            with open(log.name, "rb") as probe:
                self.assertRaises(OSError, fcntl.fcntl, probe, fcntl.F_SETLEASE, fcntl.F_RDLCK)
            server.start(wait=False)
            server.wait_logged("event=waiting .*log.ffff is open for writing|event=listening")
            if "event=listening" in server.log_tail():
                self.skipTest("this file system has no leases")
            self.assertFalse((data / "paddock").exists())
        self.assertTrue(exists(server.wait_ready(), "/kept"))

    def test_nothing_touches_the_directory_of_a_running_apache_server_and_the_script_stops_it(self):
        apache = self.server("apache", APACHE).start()
        data = apache.settings["dataDir"]
        reason = f"in use by Apache ZooKeeper (process {apache.pid})"
        before = files_in(data)
        server = self.server("paddock", dataDir=data).start(wait=False)  # on another port, and before the first transaction
        self.assertIn(reason, self.run_program("paddock", "export", data, self.directory, code=1))
        self.assertIn(reason, self.run_program("paddock", "histories", "aside", data, "--yes", code=1))
        self.assertIn(reason, self.run_program("paddockd", "--export", data, self.directory, code=3))
        self.assert_refused(server, 3, reason)
        self.assertEqual(files_in(data), before)
        create(apache, "/kept")

        shutil.copytree(SCRIPTS, self.directory / "bin")
        (self.directory / "bin" / "paddockd").symlink_to(server.program)

        def script(command):
            return subprocess.run([self.directory / "bin" / "zkServer.sh", command, apache.directory / "zoo.cfg"],
                                  capture_output=True, text=True, check=False, timeout=EXIT_PATIENCE_S).stdout

        self.addCleanup(script, "stop")
        self.assertIn(f"already running as process {apache.pid}", script("start"))
        self.assertRegex(script("restart"), r"STOPPED\n.*STARTED\n$")
        self.assertIsNotNone(apache.wait())
        self.wait_for("Paddock serves", apache.mode, EXIT_PATIENCE_S)
        self.assertTrue(exists(apache, "/kept"))


class Check(StartCase):
    def check(self, server, code, **settings):
        """Checks an edited copy of the server's configuration."""
        edited = server.directory / "edited.cfg"
        lines = "".join(f"{key}={value}\n" for key, value in settings.items())
        edited.write_text((server.directory / "zoo.cfg").read_text() + lines)
        return self.run_program("paddockd", "--check", edited, code=code)

    def test_beside_a_running_server_it_refuses_each_edit_that_would_stop_the_next_start(self):
        server = self.server("server").start()
        data, absent = server.settings["dataDir"], self.directory / "absent"
        self.assertIn(f"plan: open the data in {data}/paddock\n", self.check(server, 0))
        (self.directory / "dangling").symlink_to(absent)
        (self.directory / "apache/version-2").mkdir(parents=True)
        (self.directory / "apache/version-2/log.1").touch()
        for reason, settings in {"dangling: cannot write": {"dataDir": self.directory / "dangling"},
                                 "snapshot.trust.empty": {"dataDir": self.directory / "apache"},
                                 "Is a directory": {"paddock.log.file": self.directory},
                                 "datadir.autocreate is false": {"dataDir": absent, "datadir.autocreate": "false"},
                                 "Not a directory": {"dataDir": server.directory / "zoo.cfg"},
                                 "paddock.log.level": {"paddock.log.level": "WARN"},
                                 "paddock.log.file": {"paddock.log.file": absent / "paddock.log"}}.items():
            self.assertIn(reason, self.check(server, 2, **settings))
        self.assertFalse(absent.exists())

    def test_a_new_log_directory_is_refused_and_the_printed_command_moves_the_log_there(self):
        server = self.server("server").start()
        create(server, "/kept")
        log = self.directory / "Bob's log"
        said = self.check(server, 2, dataLogDir=log)
        self.assertIn(f"clientPort={server.port}\n", said)  # zkServer.sh still finds the server
        server.terminate()
        subprocess.run(said.split("`")[1], shell=True, check=True)
        server.settings["dataLogDir"] = log
        self.assertTrue(exists(server.start(), "/kept"))

    def test_a_log_directory_that_is_the_data_directory_under_another_name_is_the_same_one(self):
        server = self.server("server").start()
        create(server, "/kept")
        server.terminate()
        (self.directory / "link").symlink_to(server.settings["dataDir"])
        for spelling in (f"{server.settings['dataDir']}/", self.directory / "link"):
            self.check(server, 0, dataLogDir=spelling)
            server.settings["dataLogDir"] = spelling
            self.assertTrue(exists(server.start(), "/kept"))
            server.terminate()


class Quarantine(StartCase):
    def test_a_missing_or_wrong_log_directory_moves_nothing(self):
        own_log, other_log = self.directory / "log", self.directory / "other-log"
        server = self.server("server", dataLogDir=own_log).start()
        create(server, "/kept")
        server.terminate()
        data = server.settings["dataDir"]
        self.server("other", dataLogDir=other_log).start()
        single = self.server("single").start()
        single.terminate()
        for reason, flags in (("--log-dir", ()), ("does not exist", ("--log-dir", self.directory / "typo")),
                              ("held by another process", ("--log-dir", other_log)),
                              ("belongs to another server", ("--log-dir", single.settings["dataDir"]))):
            self.assertIn(reason, self.run_program("paddock", "histories", "aside", data, "--yes", *flags, code=1))
            self.assertEqual(list(self.directory.rglob("paddock-*")), [])
        self.run_program("paddock", "histories", "aside", data, "old", "--yes", "--log-dir", own_log, code=0)
        self.assertFalse(exists(server.start(), "/kept"))
        server.terminate()
        self.run_program("paddock", "histories", "back", data, "old", "--yes", code=1)
        self.assertEqual([path.name for path in data.glob("paddock-*")], ["paddock-old"])
        self.run_program("paddock", "histories", "back", data, "old", "--yes", "--log-dir", own_log, code=0)
        self.assertTrue(exists(server.start(), "/kept"))

    def run_printed(self, text, before):
        """Runs the command that follows `before`, as a shell would."""
        program, *words = shlex.split(text.split(before)[1].splitlines()[0].split("`")[0])
        return self.run_program(program, *words, "--yes", code=0)

    def test_the_printed_commands_work_with_a_log_directory_and_with_blanks_in_paths(self):
        data, log = self.directory / "the data", self.directory / "Bob's log"
        server = self.server("server", dataDir=data, dataLogDir=log).start()
        create(server, "/kept")
        server.terminate()
        refused = self.run_program("paddock", "restore", "--from", self.directory, "--data-dir", data, "--log-dir", log, code=1)
        moved = self.run_printed(refused, "move the data away with `")
        self.assertFalse((log / "paddock").exists())
        mistyped = self.run_program("paddock", "histories", "back", data, "typo", "--log-dir", log, code=1)
        self.assertIn("paddock-1", self.run_printed(mistyped, "To list the names: "))
        self.run_printed(moved, "To undo this: ")
        self.assertTrue(exists(server.start(), "/kept"))

        server.terminate()
        for lost, left in ((log, data), (data, log)):
            (lost / "paddock").rename(self.directory / "lost")
            refused = self.run_program("paddock", "restore", "--from", self.directory, "--data-dir", data, "--log-dir", log, code=1)
            moved = self.run_printed(refused, "move the data away with `")
            self.assertFalse((left / "paddock").exists())
            self.run_printed(moved, "To undo this: ")
            (self.directory / "lost").rename(lost / "paddock")
        self.assertTrue(exists(server.start(), "/kept"))


class Members(StartCase):
    def ensemble(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        return ensemble

    def test_a_server_starts_without_myid_but_a_copy_of_its_directory_does_not(self):
        ensemble = self.ensemble().start()
        create(ensemble[1], "/kept")
        ensemble.stop()
        data = {member.number: Path(member.settings["dataDir"]) for member in ensemble}
        for directory in data.values():
            (directory / "myid").unlink()
        (data[2] / "myid").symlink_to("/etc/absent/myid")
        (data[3] / "paddock" / "ID").unlink()  # as an earlier version left it
        for member in ensemble:
            Server.start(member, wait=False)  # Member.start() would write myid
        ensemble.wait_serving()
        for member in ensemble:
            member.wait_logged(f"event=odd_setting .*myid.*using id {member.number}")
            self.assertIn(f"serverId={member.number}", member.words("conf"))
        self.run_program("paddockd", "--probe", "ready", ensemble[2].directory / "zoo.cfg", code=0)

        ensemble[1].terminate()
        self.run_program("paddockd", "--export", ensemble[1].directory / "zoo.cfg", self.directory, code=0)
        if "none" in (data[1] / "paddock" / "PLACE").read_text():
            return  # this file system does not report creation times, so copies are not recognized
        shutil.copytree(data[1], self.directory / "copy")
        ensemble[1].settings["dataDir"] = self.directory / "copy"
        self.assert_refused(Server.start(ensemble[1], wait=False), 2, "myid")

    def test_the_ipv4_wildcard_also_listens_on_ipv6(self):
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
            others = "[::1]"
        except OSError:
            others = "127.0.0.1"  # the same configuration must work on a host without IPv6
        ensemble = self.ensemble()
        for member in ensemble:
            member.settings["clientPortAddress"] = "0.0.0.0"
            for number in (1, 2, 3):
                key = f"server.{number}"
                member.settings[key] = member.settings[key].replace("127.0.0.1", "0.0.0.0" if number == member.number else others)
        ensemble.start()
        for member in ensemble:
            self.assertIn("Mode: ", four_letter((others.strip("[]"), member.port), "srvr"))


if __name__ == "__main__":
    cases.main()
