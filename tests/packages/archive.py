#!/usr/bin/env python3
"""The archive, unpacked by somebody who is not root, on an empty Debian that has none of its libraries.

  archive.py SERVER --build BUILD-DIRECTORY [--release trixie] [--directory DIR]     77: no root, debootstrap or mirror
"""
import os
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from packages.machine import Machine, base_system

REPOSITORY = Path(__file__).resolve().parents[2]
PERSON = 1234


class Unpacked(cases.ServerCase):
    def test_it_runs_where_it_is_unpacked(self):
        machine = Machine(self.directory / "machine", cases.options.release)
        self.addCleanup(machine.remove)
        subprocess.run([REPOSITORY / "scripts" / "package", "tar"], check=True, stdout=subprocess.DEVNULL,
                       env=os.environ | {"PADDOCK_BUILD": str(cases.options.build), "PADDOCK_SITE": "OFF"})
        [archive] = (cases.options.build / "packages").glob("*.tar.gz")
        home = machine.root / "tmp" / "my programs"
        home.mkdir()
        subprocess.run(["tar", "-xzf", archive, "-C", home, "--strip-components=1"], check=True)
        for name in ("docs/troubleshooting.md", "docs/etcd.md", "conf/monitoring/alerts.yml", "conf/monitoring/dashboard.json",
                     "sdk/include/paddock/paddock.h"):
            self.assertTrue((home / name).is_file(), name)
        sample = (home / "conf" / "zoo_sample.cfg").read_text()
        (home / "conf" / "zoo.cfg").write_text(sample.replace("/var/lib/paddock", "/tmp/data"))
        (home / "logs").mkdir(mode=0o777)
        (home / "logs").chmod(0o777)

        def run(program, *words, **more):
            return machine.run(f"/tmp/my programs/bin/{program}", *words, user=PERSON, **more)

        self.assertIn("etcd Version: 3.7", run("../libexec/paddock/etcd", "--version"))
        self.assertIn("STARTED", run("zkServer.sh", "start"))
        try:
            self.assertEqual(run("paddock", "create", "/a", "b"), "Created /a\n")
            self.assertEqual(run("zkCli.sh", "get", "/a"), "b\n")
            self.assertIn("Mode: standalone", run("zkServer.sh", "status"))
        finally:
            self.assertIn("STOPPED", run("zkServer.sh", "stop"))


if __name__ == "__main__":
    cases.parse(("--build", {"type": Path, "required": True}), ("--release", {"default": "bookworm"}))
    cases.options.build = cases.options.build.resolve()
    base_system(cases.options.release)
    cases.run()
