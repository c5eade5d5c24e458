#!/usr/bin/env python3
"""Tests that a test sees nothing of the user's environment, and that its downloads see all that they need."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from sources import TOP

ONLINE = TOP / "tests/harness/online"


class CleanEnvironment(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.users = {"PATH": os.environ["PATH"], "HOME": str(self.root), "http_proxy": "http://proxy.example:3128", "CI": "true",
                      "PIP_INDEX_URL": "https://mirror.example/a b", "PADDOCK_OUTPUT": "json", "PADDOCK_PROFILE": "production",
                      "PYTHONOPTIMIZE": "1", "LC_ALL": "POSIX", "TZ": "Asia/Tokyo", "ZOO_MY_ID": "7", "PADDOCK_TEST_IO_THREADS": "0"}

    def run_test(self, *command, code=0):
        done = subprocess.run([TOP / "tests/harness/clean_environment", self.root / "build", "name", *command], env=self.users,
                              umask=0o077, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def variables(self, *prefix):
        return dict(line.split("=", 1) for line in self.run_test(*prefix, "env").splitlines())

    def test_only_the_settings_of_the_tests_keep_their_values(self):
        self.assertEqual([name for name, _ in self.variables().items() & self.users.items()], ["PADDOCK_TEST_IO_THREADS"])

    def test_the_home_directory_is_empty_at_each_start_and_the_umask_is_ordinary(self):
        for _ in range(2):
            self.assertEqual(self.run_test("sh", "-c", "ls -A ~ && touch ~/left && umask"), "0022\n")

    def test_downloads_share_the_users_cache(self):
        self.assertEqual(self.variables()["PADDOCK_CACHE"], f"{self.root}/.cache/paddock")

    def test_a_download_gets_the_users_proxy_mirror_and_home_but_no_setting_of_paddock(self):
        restored = self.variables(ONLINE)
        for name in ("http_proxy", "PIP_INDEX_URL", "HOME"):
            self.assertEqual(restored[name], self.users[name])
        self.assertNotIn("PADDOCK_OUTPUT", restored)
        self.assertEqual(self.variables("PIP_INDEX_URL=the test's", ONLINE)["PIP_INDEX_URL"], "the test's")

    def test_a_download_needs_no_search_path(self):
        self.run_test("PATH=/nonexistent", ONLINE, "/bin/true")

    def test_fetch_peer_downloads_through_the_users_proxy(self):
        (self.root / "npm").write_text('#!/bin/sh\necho "through $http_proxy"\n')
        (self.root / "npm").chmod(0o755)
        self.users["PATH"] = f"{self.root}:{self.users['PATH']}"
        self.assertIn("through http://proxy.example:3128", self.run_test(TOP / "scripts/fetch-peer", "eslint", "1"))

    def test_a_test_uses_an_earlier_release_but_never_builds_it(self):
        fetch = (TOP / "scripts/fetch-peer", "paddock", "HEAD")
        self.assertIn("use scripts/test", self.run_test(*fetch, code=77))
        (self.root / ".cache/paddock/paddock-HEAD").mkdir()
        self.assertEqual(self.run_test(*fetch), f"{self.root}/.cache/paddock/paddock-HEAD\n")


if __name__ == "__main__":
    unittest.main()
