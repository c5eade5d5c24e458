#!/usr/bin/env python3
"""SIGHUP: what a server takes over of its changed configuration, and what it says of the rest.

  reload.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import os
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.wire import Closed, Session

PATIENCE_S = 60


class Reloaded(ServerCase):
    def reload(self, server, **settings):
        """Changes zoo.cfg, and waits for the server's word. A setting of None is taken out."""
        server.settings.update({key.replace("__", "."): value for key, value in settings.items()})
        server.settings = {key: value for key, value in server.settings.items() if value is not None}
        server.write_config(server.directory / "zoo.cfg")
        times = server.log_path.read_text().count("event=reload")
        server.process.send_signal(signal.SIGHUP)
        server.wait_logged(f"(?s)(event=reload.*){{{times + 1}}}", PATIENCE_S)

    def assert_logged(self, server, *lines):
        log = server.log_path.read_text()
        for line in lines:
            self.assertIn(line, log)

    def test_what_can_change_takes_effect_and_the_rest_is_named(self):
        server = self.make_server({"4lw.commands.whitelist": "srvr,conf", "paddock.maxSessions": 100}).start()
        settings = {"4lw.commands.whitelist": "srvr,conf,mntr", "paddock.maxSessions": 1, "maxSessionTimeout": 12345}
        session = Session(server.address)
        self.assertNotIn("zk_version", server.words("mntr"))
        server.settings.update(settings)
        self.reload(server, tickTime=2500)
        self.assertIn("zk_version", server.words("mntr"))
        self.assertIn("maxSessionTimeout=12345\n", server.words("conf"))
        self.assertIn("tickTime=2000\n", server.words("conf"))
        with self.assertRaises(Closed):
            Session(server.address)
        self.assertEqual(session.call("closeSession")[1], 0)
        self.assertEqual(Session(server.address, 60000).timeout_ms, 12345)
        self.assert_logged(server, 'event=setting_changed key=4lw.commands.whitelist from="srvr,conf" to="srvr,conf,mntr"',
                           'event=setting_changed key=maxSessionTimeout from="" to="12345"',
                           'event=setting_changed key=paddock.maxSessions from="100" to="1"',
                           'event=restart_needed key=tickTime from="2000" to="2500"',
                           "event=reloaded changed=3 restart_needed=1")
        # What waits for a restart is named again, until it is taken back.
        self.reload(server)
        self.assert_logged(server, "event=reloaded changed=0 restart_needed=1")
        self.reload(server, tickTime=2000)
        self.assert_logged(server, "event=reloaded changed=0 restart_needed=0")

    def test_a_file_with_which_no_server_would_start_changes_nothing(self):
        server = self.make_server({"4lw.commands.whitelist": "srvr"}).start()
        server.settings["4lw.commands.whitelist"] = "*"
        self.reload(server, initLimit="ten")
        line = list(server.settings).index("initLimit") + 1
        self.assert_logged(server, f"zoo.cfg:{line}: initLimit: 'ten' is not a number", "nothing was changed")
        self.assertIn("not in the whitelist", server.words("mntr"))
        self.reload(server, initLimit=None)
        self.assertIn("zk_version", server.words("mntr"))

    def test_logins_are_those_of_the_file(self):
        logins = self.directory / "jaas.conf"

        def write(users):
            logins.write_text(f"Server {{ org.apache.zookeeper.server.auth.DigestLoginModule required {users}; }};\n")

        def log_in(user, password):
            return subprocess.run([cases.options.shell, "-s", f"127.0.0.1:{server.port}", "--sasl", user, "ls", "/"],
                                  env={**os.environ, "PADDOCK_PASSWORD": password}, capture_output=True, timeout=PATIENCE_S,
                                  check=False).returncode
        write('user_bob="first"')
        server = self.make_server(defines={"java.security.auth.login.config": logins}).start()
        self.assertEqual((log_in("bob", "first"), log_in("ann", "second")), (0, 4))
        write('user_bob="other" user_ann="second"')
        self.reload(server)
        self.assertEqual((log_in("bob", "first"), log_in("bob", "other"), log_in("ann", "second")), (4, 0, 0))


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
