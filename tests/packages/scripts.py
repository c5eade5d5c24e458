#!/usr/bin/env python3
"""zkServer.sh and zkCli.sh as the scripts of operators call them.

  scripts.py SERVER [--directory DIR] [test names]         SERVER: a paddockd, or `apache`: Debian's zkServer.sh
"""
import fcntl
import os
import re
import shutil
import socket
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, servers
from harness.keys import PASSWORD, Keys
from harness.servers import free_port
from harness.wire import four_letter

PATIENCE_S = 120
SCRIPTS = Path(__file__).resolve().parents[2] / "scripts" / "bin"
DEBIANS = Path("/usr/share/zookeeper/bin")

# What Debian's own file of this name says, but for folders that are the test's.
APACHE_ENV = """ZOOCFGDIR={home}/conf
ZOOCFG={home}/conf/zoo.cfg
ZOO_LOG_DIR={home}/logs
JAVA=/usr/bin/java
CLASSPATH={classpath}
"""


class ScriptCase(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.home = self.directory / "home"
        (self.home / "conf").mkdir(parents=True)
        if self.is_apache:
            (self.home / "bin").mkdir()
            for name in ("zkServer.sh", "zkCli.sh"):
                shutil.copy(DEBIANS / name, self.home / "bin")
            (self.home / "bin" / "zkEnv.sh").write_text(
                APACHE_ENV.format(home=self.home, classpath=servers.apache_classpath()))
        else:
            shutil.copytree(SCRIPTS, self.home / "bin")
            for name in ("paddockd", "paddock"):
                (self.home / "bin" / name).symlink_to(Path(cases.options.server).resolve().with_name(name))
        self.port = free_port()
        self.data = self.directory / "data"
        self.config = self.write_config("zoo.cfg")
        self.environment = {name: os.environ[name] for name in ("PATH", "LD_LIBRARY_PATH") if name in os.environ}
        self.addCleanup(self.run_script, "stop")

    def write_config(self, name, *lines, folder="conf"):
        path = self.home / folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text("\n".join([f"dataDir={self.data}", f"clientPort={self.port}", "clientPortAddress=127.0.0.1",
                                   "admin.enableServer=false", "tickTime=500", "4lw.commands.whitelist=*", *lines, ""]))
        return path

    def run_script(self, *words, code=None, script="zkServer.sh", **environment):
        done = subprocess.run([self.home / "bin" / script, *map(str, words)], text=True, capture_output=True, check=False,
                              timeout=PATIENCE_S, cwd=self.directory, env=self.environment | environment)
        if code is not None:
            self.assertEqual(done.returncode, code, f"{words}:\n{done.stdout}{done.stderr}")
        self.errors = done.stderr
        return done.stdout

    def wait_mode(self):
        deadline = time.monotonic() + PATIENCE_S
        while time.monotonic() < deadline:
            try:
                if "Mode: " in four_letter(("127.0.0.1", self.port), "srvr", timeout=5):
                    return
            except OSError:
                pass
            time.sleep(0.05)
        self.fail("nobody serves")

    def wait_secure_mode(self, keys):
        """`start` returns once the port is open. On a slow disk, the server serves seconds later."""
        def serves():
            try:
                with (socket.create_connection(("127.0.0.1", self.port), 5) as plain,
                      keys.context("client").wrap_socket(plain) as secure):
                    secure.sendall(b"srvr")
                    return b"Mode: " in secure.makefile("rb").read()
            except OSError:
                return False
        self.wait_for("nobody serves", serves, PATIENCE_S)


class Server(ScriptCase):
    """Passes with ZooKeeper's script, too."""

    def test_a_day_of_a_server(self):
        self.assertIn("It is probably not running.", self.run_script("status", code=1))
        self.assertIn("no zookeeper to stop", self.run_script("stop", code=0))
        self.assertRegex(self.run_script("start", code=0), r"^Starting zookeeper \.\.\. STARTED\n$")
        self.assertIn(f"Using config: {self.config}", self.errors)
        self.wait_mode()
        self.assertIn("already running as process", self.run_script("start", code=1))
        self.assertRegex(self.run_script("status", code=0),
                         rf"Client port found: {self.port}\. Client address: 127\.0\.0\.1\. Client SSL: false\.\nMode: standalone\n$")
        pid = (self.data / "zookeeper_server.pid").read_text()
        os.kill(int(pid), 0)
        self.assertIn("STARTED", self.run_script("restart", code=0))
        self.wait_mode()
        self.assertNotEqual((self.data / "zookeeper_server.pid").read_text(), pid)
        self.assertRegex(self.run_script("stop", code=0), r"^Stopping zookeeper \.\.\. STOPPED\n$")
        self.assertFalse((self.data / "zookeeper_server.pid").exists())
        self.run_script("status", code=1)

    def test_what_has_no_server_to_do(self):
        self.assertRegex(self.run_script("version", code=0), r"Apache ZooKeeper, version 3\.[89]\.\d")
        self.assertIn(f'"{self.config}"', self.run_script("print-cmd", code=0))
        self.run_script("dance", code=0)
        self.assertIn("{start|start-foreground|stop|version|restart|status|print-cmd}", self.errors)

    def test_a_configuration_by_name_and_by_path(self):
        other = self.write_config("other.cfg", folder="elsewhere")
        self.assertIn(f'"{other}"', self.run_script("print-cmd", other))
        named = self.write_config("named.cfg")
        self.assertIn(f'"{named}"', self.run_script("print-cmd", "named.cfg"))

    def test_the_port_of_a_member_stands_in_its_line(self):
        self.config.write_text(f"dataDir={self.data}\ninitLimit=10\nsyncLimit=5\nstandaloneEnabled=false\n"
                               f"server.4=127.0.0.1:{free_port()}:{free_port()};127.0.0.1:{self.port}\n")
        self.data.mkdir()
        (self.data / "myid").write_text("4\n")
        self.assertIn(f"Client port found: {self.port}. Client address: 127.0.0.1.", self.run_script("status", code=1))


class Settings(ScriptCase):
    """Where ZooKeeper's scripts of newer releases look, which Debian's do not."""

    def setUp(self):
        if servers.is_apache(cases.options.server):
            self.skipTest("Debian's zkServer.sh has one folder")
        super().setUp()

    def test_a_folder_of_its_own_with_files_of_the_environment(self):
        config = self.write_config("zoo.cfg", folder="a b")
        (config.parent / "zookeeper-env.sh").write_text(f'ZOOPIDFILE="{self.directory}/run/pid"\nZOO_LOG_DIR="{self.directory}/l g"\n')
        (config.parent / "java.env").write_text('if true; then export JVMFLAGS="-Xmx4G -XX:+UseG1GC -Djute.maxbuffer=$((8 * 1024)) $JVMFLAGS"; fi\n')
        command = self.run_script("--config", config.parent, "print-cmd", code=0, SERVER_JVMFLAGS="-Xms1g -Dpaddock.log.level=debug")
        self.assertIn(f'paddockd" "-Dpaddock.log.level=debug" "-Djute.maxbuffer=8192" "{config}" > "{self.directory}/l g/zookeeper-', command)
        self.run_script("--config", config.parent, "start", code=0)
        self.wait_mode()
        self.assertIn("Mode: standalone", self.run_script("status", code=0, ZOOCFGDIR=str(config.parent)))
        pid = (self.directory / "run" / "pid").read_text()
        self.assertIn("-Djute.maxbuffer=8192", Path(f"/proc/{pid}/cmdline").read_text().split("\0"))
        self.run_script("--config", config.parent, "stop", code=0)

    def test_a_server_that_cannot_start_says_why(self):
        self.config.write_text(self.config.read_text().replace("tickTime=500", "tickTime=soon"))
        self.assertIn("FAILED TO START", self.run_script("start", code=1))
        self.assertIn("tickTime", self.errors)
        self.assertIn("no zookeeper to stop", self.run_script("stop", code=0))

    def test_status_needs_neither_the_data_nor_the_secrets(self):
        member = f"server.1=127.0.0.1:{free_port()}:{free_port()}"
        ensemble = "initLimit=10\nsyncLimit=5\nstandaloneEnabled=false\n"
        self.write_config("zoo.cfg", ensemble, member)
        self.data.mkdir()
        (self.data / "myid").write_text("1\n")
        self.run_script("start", code=0)
        self.wait_mode()
        (self.directory / "members").write_text(f"{member};0.0.0.0:{self.port}\n")
        seen = self.directory / "seen.cfg"
        for lines in (f"dataDir={self.data}\nsessionSecretFile=hidden\n{member};127.0.0.1:{self.port}\nserver.2=127.0.0.1:1:2;3",
                      f"dataDir=hidden\r\nclientPort = {self.port}\r\n{member}", "dataDir=hidden\ndynamicConfigFile=members"):
            seen.write_text(ensemble + lines)
            self.assertIn("Mode: leader", self.run_script("status", seen, code=0))
            self.assertNotIn("invalid", self.errors)
        self.run_script("stop", code=0)
        self.assertIn("probably not running", self.run_script("status", seen, code=1))
        self.assertIn("hidden/myid", self.errors)

    def test_start_names_the_setting_and_the_file_of_a_directory_that_it_cannot_create(self):
        for key in ("dataDir", "dataLogDir"):
            self.write_config("zoo.cfg", f"{key}={self.config}/below-a-file")  # not even root can
            self.assertIn("FAILED TO", self.run_script("start", code=1))
            self.assertIn(f"Set {key} in {self.config} to", self.errors)
        self.write_config("zoo.cfg")
        self.run_script("start", code=0)

    def test_a_new_server_is_initialized(self):
        def initialize(*words, code=0):
            return self.run_script(*words, code=code, script="zkServer-initialize.sh")

        self.assertIn("Using myid of 3", initialize("--myid=3"))
        self.assertEqual((self.data / "myid").read_text(), "3\n")
        self.assertTrue((self.data / "initialize").exists())
        self.run_script("start", code=0)
        self.run_script("stop", code=0)
        self.assertIn("--force", initialize("--myid", "4", code=1))
        initialize(f"--configfile={self.config}", "--force")
        self.assertFalse((self.data / "paddock").exists())
        self.assertEqual(len(list(self.data.glob("paddock.*"))), 1)
        initialize("--nonsense", code=1)

    def test_files_as_windows_saves_them(self):
        self.config.write_bytes(b"\xef\xbb\xbf" + self.config.read_bytes().replace(b"\n", b"\r\n"))
        (self.home / "conf" / "java.env").write_bytes(b'\xef\xbb\xbfexport JVMFLAGS="-Dpaddock.log.level=warn"\r\nZOO_LOG_DIR=/x\r\n')
        self.assertRegex(self.run_script("print-cmd", code=0), r'"-Dpaddock\.log\.level=warn" "\S+/zoo\.cfg" > "/x/zookeeper-')
        self.assertEqual(self.errors, f"Using config: {self.config}\n")
        self.assertIn(f"Client port found: {self.port}.", self.run_script("status", code=1))

    def test_the_number_of_another_program_is_no_server(self):
        self.data.mkdir()
        other = subprocess.Popen(["sleep", str(PATIENCE_S)])
        self.addCleanup(other.wait)
        self.addCleanup(other.kill)
        (self.data / "zookeeper_server.pid").write_text(str(other.pid))
        self.assertIn("STOPPED", self.run_script("stop", code=0))
        self.assertIsNone(other.poll())
        (self.data / "zookeeper_server.pid").write_text(str(other.pid))
        self.assertIn("STARTED", self.run_script("start", code=0))

    def test_stop_finds_its_own_server_whatever_the_pid_file_says(self):
        other_data = self.directory / "other-data"
        other_config = self.write_config("other.cfg", f"dataDir={other_data}", f"clientPort={free_port()}")
        self.addCleanup(self.run_script, "stop", other_config)
        self.run_script("start", other_config, code=0)
        other = (other_data / "zookeeper_server.pid").read_text()
        self.run_script("start", code=0)
        self.wait_mode()
        (self.data / "zookeeper_server.pid").write_text(other)  # as after a reboot
        self.assertIn("STOPPED", self.run_script("stop", code=0))
        self.run_script("status", code=1)
        self.assertIn(f"already running as process {other}", self.run_script("start", other_config, code=1))

    def test_stop_fails_while_a_server_that_it_cannot_see_holds_the_directory(self):
        (self.data / "paddock").mkdir(parents=True)
        with open(self.data / "paddock" / "LOCK", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertIn("FAILED TO STOP", self.run_script("restart", code=1))

    def test_start_fails_if_the_port_stays_taken(self):
        with socket.create_server(("127.0.0.1", self.port)):
            self.assertIn("FAILED TO START", self.run_script("start", code=1))
        self.assertIn("Address already in use", self.errors)

    def test_in_the_foreground_it_is_the_server_itself(self):
        process = subprocess.Popen([self.home / "bin" / "zkServer.sh", "start-foreground"], env=self.environment,
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.wait_mode()
        self.assertEqual(Path(f"/proc/{process.pid}/comm").read_text(), "paddockd\n")
        process.terminate()
        self.assertEqual(process.wait(PATIENCE_S), 0)

    def test_a_server_that_speaks_tls_alone(self):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server")
        keys.issue("client", "/CN=client")
        text = self.config.read_text().replace("clientPort", "secureClientPort")
        self.config.write_text(f"{text}ssl.keyStore.location={keys.store('server')}\nssl.trustStore.location={keys.ca}\n")
        self.run_script("start", code=0)
        self.wait_secure_mode(keys)
        self.assertIn("CLIENT_JVMFLAGS", self.run_script("status", code=1), "it demands a certificate")
        for store, password in ((keys.store("client"), ""), (keys.pkcs12("client"), f" -Dzookeeper.ssl.keyStore.password={PASSWORD}")):
            flags = f"-Xmx1g -Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location={store}{password}"
            self.assertIn("Client SSL: true.\nMode: standalone\n", self.run_script("status", code=0, CLIENT_JVMFLAGS=flags))
            flags += f" -Dzookeeper.ssl.trustStore.location={keys.ca}"
            self.assertEqual(self.run_script("-server", f"127.0.0.1:{self.port}", "ls", "/", code=0, script="zkCli.sh", CLIENT_JVMFLAGS=flags),
                             "[zookeeper]\n")

    def test_status_reads_a_java_key_store(self):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server", hosts="DNS:zk1.example.com")
        keys.issue("client", "/CN=client")
        text = self.config.read_text().replace("clientPort", "secureClientPort")
        self.config.write_text(f"{text}ssl.keyStore.location={keys.store('server')}\nssl.trustStore.location={keys.ca}\n")
        self.run_script("start", code=0)
        self.wait_secure_mode(keys)
        store, trust = keys.keytool("client", "jks", "JKS")
        flags = (f"-Dzookeeper.ssl.trustStore.location={trust} -Dzookeeper.ssl.trustStore.password={PASSWORD} "
                 f"-Dzookeeper.ssl.keyStore.location={store} -Dzookeeper.ssl.keyStore.password=")
        self.assertIn("Client SSL: true.\nMode: standalone\n", self.run_script("status", code=0, CLIENT_JVMFLAGS=flags + PASSWORD))
        self.run_script("status", code=1, CLIENT_JVMFLAGS=flags + "mistyped")
        self.assertIn("password", self.errors)

    def test_the_shell(self):
        self.run_script("start", code=0)
        self.wait_mode()
        server = ("-server", f"127.0.0.1:{self.port}")
        self.assertEqual(self.run_script(*server, "create", "/a", "hello there", code=0, script="zkCli.sh"), "Created /a\n")
        self.assertEqual(self.run_script(*server, "get", "/a", code=0, script="zkCli.sh"), "hello there\n")
        refused = self.run_script("-t", 2, *server, "get", "/a", script="zkCli.sh", CLIENT_JVMFLAGS="-Xmx1g -Dzookeeper.client.secure=true")
        self.assertEqual(refused, "")
        self.assertTrue(re.search("TLS|ssl|handshake|connect", self.errors, re.IGNORECASE), self.errors)


if __name__ == "__main__":
    cases.main()
