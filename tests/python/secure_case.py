"""A test with an isolated server from `paddock init`, and the profiles of the applications `web` and `shop`."""
import json
import re
import shlex
import subprocess
from pathlib import Path

from python_case import LIMIT, Case, cases, free_port


class SecureCase(Case):
    def shell(self, *words):
        program = Path(cases.options.server).resolve().with_name("paddock")
        return subprocess.check_output([program, *words], cwd=self.directory, env={"HOME": self.directory}, timeout=LIMIT)

    def start_secure_server(self, more_settings=None):
        """Runs `paddock init` and the commands that it prints, on a free port. Returns the server's address."""
        commands = json.loads(self.shell("-o", "json", "init", "prod", "127.0.0.1", "--client", "web,shop"))["commands"]
        port, files = free_port(), self.directory / "prod/servers/127.0.0.1"
        for profile in self.directory.glob("prod/**/*.profile"):
            profile.write_text(profile.read_text().replace(":2281", f":{port}"))
        config = (files / "zoo.cfg").read_text().replace("/etc/paddock", str(files))
        settings = dict(re.findall(r"(?m)^((?:ssl\.\w+Store|\w+AuthenticationProvider)\.\w+|paddock\.(?:isolation|sessionSecret\w*))=(.*)$", config))
        self.assertEqual(settings["paddock.isolation"], "true")
        self.make_server(settings | {"secureClientPort": port, "secureClientPortAddress": "127.0.0.1"} | (more_settings or {}),
                         {"zookeeper.DigestAuthenticationProvider.superDigest": settings["DigestAuthenticationProvider.superDigest"]}).start()
        for command in commands:
            if command.startswith("paddock "):
                self.shell(*shlex.split(command.replace("\\\n", ""))[1:])
        return f"127.0.0.1:{port}"
