#!/usr/bin/env python3
"""`create -p` and `create --or-set`, also against Apache ZooKeeper: creating.py SERVER --shell build/bin/paddock."""
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from shell_case import PATIENCE_S, ShellCase, cases, main


class Creating(ShellCase):
    def test_parents_are_persistent_and_no_more_open_than_the_node(self):
        self.assertEqual(self.out(text="create -p -e -s /a/b/n- x\ncreate -p -s /q/ x\ncreate -p -c /c/d\n"),
                         "Created /a/b/n-0000000000\nCreated /q/0000000000\nCreated /c/d\n")
        self.assertEqual(self.out("ls", "-R", "/a"), "/a\n/a/b\n")
        self.assertEqual(self.run_shell("create", "-p", "/a/b"), (1, "", "Node already exists: /a/b\n"))

        self.out("create", "-p", "/own/b/c", "x", "ip:127.0.0.1:cdrwa")
        self.assertEqual(self.out("getAcl", "/own/b"), "'ip,'127.0.0.1\n: cdrwa\n")
        # With this ACL on the parents, the node could not be created.
        code, _, err = self.run_shell("create", "-p", "/own/x/y", "x", "world:anyone:r")
        self.assertEqual(code, 0, err)
        self.assertIn("get the ACL of /own", err)
        self.assertEqual(self.out("getAcl", "/own/x"), self.out("getAcl", "/own"))
        self.assertEqual(self.out("getAcl", "/own/x/y"), "'world,'anyone\n: r\n")

        self.assertEqual(self.run_shell("create", "-p", "/bad/b/c\x01")[0], 2)
        self.assertEqual(self.run_shell("stat", "/bad")[0], 1)

    def test_or_set_creates_or_sets_also_when_clients_race(self):
        self.assertEqual(self.out(text="create --or-set /a 1\ncreate --or-set /a 2\ncreate --or-set /a\nget /a\n"),
                         "Created /a\nSet /a\nExists /a\n2\n")
        self.assertEqual(self.run_shell("create", "--or-set", "-e", "/a", "x")[0], 2)
        self.out(text="create /a/b 1\nsetAcl /a world:anyone:r\n")
        self.assertEqual(self.documents("create", "--or-set", "/a/b", "2"), [{"set": "/a/b"}])
        self.assertEqual(self.run_shell("create", "--or-set", "/a/c", "2")[0], 4)

        script = "".join(f"create -p --or-set /race/{i}/a/b x\n" for i in range(20))
        clients = [subprocess.Popen([cases.options.shell, "-c", script], stdout=subprocess.PIPE, text=True, env=self.environment)
                   for _ in range(3)]
        output = "".join(client.communicate(timeout=PATIENCE_S)[0] for client in clients)
        self.assertEqual([client.returncode for client in clients], [0, 0, 0])
        self.assertEqual((output.count("Created"), output.count("Set")), (20, 40))

        # The question for the restore point, which Apache does not know, must not disturb the deletion.
        self.assertEqual(self.out("find", "/race", "-delete"), "Deleted 60 nodes\n")


if __name__ == "__main__":
    main()
