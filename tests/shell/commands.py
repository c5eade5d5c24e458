#!/usr/bin/env python3
"""The commands of `paddock`, each with its output, forms and exit codes: commands.py SERVER --shell build/bin/paddock."""
import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from shell_case import PATIENCE_S, Server, ShellCase, cases, free_port, main  # noqa: E402

PROGRAMS = ("lock", "elect", "semaphore", "service", "bench")  # they have more to say
BINARY = bytes(range(256))


class Scripts(ShellCase):
    def test_exit_codes_tell_the_class_of_a_failure(self):
        self.out("create", "/a", "x")
        self.assertEqual(self.run_shell("get", "/none")[0], 1)
        self.assertEqual(self.run_shell("get")[0], 2)
        self.assertEqual(self.run_shell("get", "--no-such-flag", "/a")[0], 2)
        self.assertEqual(self.run_shell("-t", "0.2", "ls", PADDOCK_SERVER="127.0.0.1:%d" % free_port())[0], 3)
        self.out("setAcl", "/a", "world:anyone:ra")
        self.assertEqual(self.run_shell("set", "/a", "y")[0], 4)
        self.out("setAcl", "/a", "world:anyone:cdrwa")
        self.assertEqual(self.run_shell("set", "-v", "9", "/a", "y")[0], 5)
        self.assertEqual(self.run_shell("multi", "create /b x; check /a 9")[0], 5)
        self.assertEqual(self.run_shell("no-such-command")[0], 127)

    def test_every_command_explains_itself(self):
        listed = [line.split()[0] for line in self.out("help").splitlines() if line.startswith("  ")]
        self.assertGreater(len(listed), 40)
        for command in listed:
            text = self.out("help", command)
            self.assertEqual(text.split()[0], command)
            if command not in PROGRAMS:
                self.assertEqual(self.out(command, "--help"), text)
        self.assertEqual(self.out("get", "/none", "-h"), self.out("help", "get"))
        self.assertEqual(self.run_shell("-c", "lock job -- true")[::2],
                         (2, "This command runs only from the system's shell, not at the prompt or in a script: "
                             "paddock NAME --help\n"))

    def test_standard_output_holds_results_and_nothing_else(self):
        for words in (("get", "/none"), ("get",), ("no-such-command",), ("-t", "0.2", "-s", "127.0.0.1:1", "ls")):
            code, out, err = self.run_shell(*words)
            self.assertNotEqual(code, 0)
            self.assertEqual(out, "")
            self.assertNotEqual(err, "")
        self.assertEqual(self.run_shell("create", "/a", "x"), (0, "Created /a\n", ""))

    def test_a_reader_that_has_enough_ends_a_command_and_is_no_failure(self):
        reading = subprocess.Popen([str(cases.options.shell), "watch", "/"], stdout=subprocess.PIPE, text=True,
                                   stderr=subprocess.PIPE, env=self.environment)
        self.addCleanup(lambda: reading.poll() is None and reading.kill())
        self.assertIn("Watching", reading.stderr.readline())
        self.out("create", "/news", "x")
        self.assertEqual(reading.stdout.readline(), "NodeCreated /news\n")
        reading.stdout.close()
        self.assertEqual((reading.wait(PATIENCE_S), reading.stderr.read()), (0, ""))

    def test_results_that_cannot_be_written_are_a_failure(self):
        for words in (("ls", "/"), ("cp", "-r", "/zookeeper", "json:-")):
            with open("/dev/full", "w") as full:
                done = subprocess.run([str(cases.options.shell), *words], stdout=full, stderr=subprocess.PIPE, text=True,
                                      env=self.environment, timeout=PATIENCE_S)
            self.assertEqual((done.returncode, done.stderr), (1, "Standard output cannot be written\n"), words)

    def test_scripts_come_from_input_and_from_c(self):
        script = "# a comment\ncreate /s x\nget /none\n\nget /s\n"
        code, out, err = self.run_shell("--keep-going", text=script)
        self.assertEqual((code, out, err), (1, "Created /s\nx\n", "Node does not exist: /none\n"))
        self.assertEqual(self.run_shell("--keep-going", "-c", "get /s", "-c", "get /none\nls /s")[:2], (1, "x\n[]\n"))
        self.assertEqual(self.run_shell("--stop", text="get /none\nget /s\n")[:2], (1, ""))

    def test_the_environment_chooses_server_and_output(self):
        self.assertEqual(self.run_shell("version", PADDOCK_OUTPUT="json")[1][:12], '{"paddock":"')
        code, _, err = self.run_shell("-o", "yaml", "ls")
        self.assertEqual((code, err.splitlines()[0]), (2, "--output: 'yaml' is not plain, json or table"))

    def test_a_missing_chroot_is_named(self):
        for words in (("ls",), ("create", "/a", "x"), ("get", "/a/b")):
            self.assertEqual(self.run_shell("-s", self.address + "/nowhere", *words),
                             (1, "", f"Node does not exist: /nowhere, the chroot of {self.address}/nowhere\n"))

    def test_an_unknown_option_is_no_command(self):
        for words in (("--sever", "x", "ls"), ("-x",)):
            code, _, err = self.run_shell(*words)
            self.assertEqual((code, err.split(";")[0]), (2, "unknown option " + words[0]))

    def test_a_quota_that_is_exceeded_is_set_and_said(self):
        self.out(text="create /q 12345\ncreate /q/a x\n")
        self.assertEqual(self.run_shell("setquota", "-n", "9", "-b", "3", "/q"),
                         (0, "", "[Warning]: the bytes quota you create is less than the existing bytes:6\n"))
        self.assertEqual(self.run_shell("setquota", "-n", "0", "/q")[0], 2)
        self.assertIn("count=9,bytes=3", self.out("listquota", "/q"))

    def test_the_output_may_be_chosen_behind_the_command(self):
        for words in (("-o", "json"), ("--output", "json"), ("--output=json",)):
            self.assertEqual(self.out("ls", "/zookeeper", *words), '["config","quota"]\n')
        self.assertEqual(self.run_shell("ls", "/", "-o", "yaml")[0], 2)
        self.out("create", "/option", "--", "-o")
        self.assertEqual(self.out("get", "/option"), "-o\n")
        self.assertEqual(self.out("--version"), self.out("version"))

    def test_every_reading_command_speaks_json_and_table(self):
        self.out("create", "/a", "hello")
        [node] = self.documents("get", "-s", "/a")
        self.assertEqual((node["data"], node["stat"]["version"], node["stat"]["dataLength"]), ("hello", 0, 5))
        self.assertEqual(self.documents("ls", "/a"), [[]])
        self.assertEqual(self.documents("ls", "-R", "/a"), [{"path": "/a"}])
        self.assertEqual(self.documents("getAcl", "/a"), [[{"scheme": "world", "id": "anyone", "perms": "cdrwa"}]])
        self.assertEqual(self.documents("multi", "create /m x; delete /m"),
                         [{"done": "Created", "path": "/m"}, {"done": "Deleted", "path": "/m"}])
        self.assertIn("stat.version", self.out("-o", "table", "get", "-s", "/a"))
        self.assertEqual(self.out("-o", "table", "find", "/a"), "PATH  BYTES  EPHEMERALOWNER\n/a        5  0x0\n")

    def test_every_reading_command_reads_freshly_if_it_is_told_to(self):
        self.out("create", "/a", "hello")
        self.out("create", "/a/b", "world")
        for words in (("get", "/a"), ("get", "-s", "/a"), ("ls", "/a"), ("ls", "-R", "/a"), ("stat", "/a"), ("tree", "/a"),
                      ("find", "/a"), ("grep", "o", "/a"), ("du", "/a"), ("getAcl", "/a"), ("getAllChildrenNumber", "/a"),
                      ("getEphemerals",)):
            with self.subTest(words):
                self.assertEqual(self.out(*words, "--fresh"), self.out(*words))
        self.assertEqual(self.run_shell("get", "--fresh", "/none"), self.run_shell("get", "/none"))
        self.assertEqual(self.run_shell("set", "--fresh", "/a", "x")[0], 2)

    def test_data_is_bytes(self):
        (self.directory / "bytes").write_bytes(BINARY)
        self.out("create", "-f", "bytes", "/b")
        raw = subprocess.run([str(cases.options.shell), "get", "-n", "/b"], stdout=subprocess.PIPE,
                             env=self.environment, timeout=PATIENCE_S).stdout
        self.assertEqual(raw, BINARY)
        encoded = self.out("get", "-b", "/b").strip()
        self.out("set", "-b", "/b", encoded)
        self.assertEqual(self.documents("get", "/b")[0]["base64"], encoded)
        self.assertIn("|000000f0| f0 f1", self.out("get", "-x", "/b"))

    def test_paths_may_be_relative(self):
        out = self.out(text="create /a 1\ncd a\ncreate b 2\nls\nget b\nset ../a 3\nget .\ncd b\npwd\ncd -\npwd\n"
                            "multi create c x; delete c\ncd /\npwd\n")
        self.assertEqual(out.splitlines(), ["Created /a", "Created /a/b", "[b]", "2", "3", "/a/b", "/a",
                                            "Created /a/c", "Deleted /a/c", "/"])
        self.assertEqual(self.run_shell("cd", "/none")[0], 1)

    def test_names_of_zk_shell_are_known(self):
        self.assertEqual(self.out("txn", "create /t x", "create '/t/two words' y", "set /t z"),
                         "Created /t\nCreated /t/two words\nSet /t\n")
        self.assertEqual(self.out("exists", "/t"), self.out("stat", "/t"))
        self.out("rm", "/t/two words")
        self.out("rmr", "/t")
        self.assertIn("; also rmr", self.out("help", "rmr"))

    def test_old_forms_of_zkcli_are_understood_with_a_remark(self):
        self.out(text="create /old x\ncreate /old/a 1\n")
        for line, output in (("ls /old true", "[a]\n"), ("get /old watch", "x\n"), ("set /old/a 2 0", ""),
                             ("delete /old/a 1", "")):
            code, out, err = self.run_shell(*line.split())
            self.assertEqual((code, out), (0, output), line)
            self.assertRegex(err, r"^'.*' is an old form of '.*'\n$")
        self.assertEqual(self.run_shell("stat", "/old", "watch")[1], self.out("stat", "/old"))
        self.assertEqual(self.run_shell("set", "/old", "y", "7")[0], 5)  # the version counts
        self.assertEqual(self.run_shell("delete", "/old", "7")[0], 5)
        self.assertEqual(self.out("get", "/old"), "x\n")
        port = self.address.removeprefix("127.0.0.1")
        self.assertEqual(self.run_shell("-server", port, "get", "/old"),
                         (0, "x\n", f"'{port}' names no host; using '{self.address}'\n"))

    def test_a_slash_at_the_end_means_nothing_but_before_a_number(self):
        self.assertEqual(self.out(text="create /q/ x\nget /q/\ncreate -s /q/ y\ncd q\nmulti create -s ./ z\nls /q/\n"),
                         "Created /q\nx\nCreated /q/0000000000\nCreated /q/0000000001\n[0000000000, 0000000001]\n")


class Trees(ShellCase):
    def test_ls_l_shows_the_stat_of_each_child(self):
        self.out(text="create /l\ncreate /l/b four\nset /l/b three\ncreate /l/b/c\ncreate /l/z x digest:bob:fyVmFCwVbTJYrznoSu1koqYEYF0=:cdrwa\n")
        *_, titles, ephemeral, parent, _ = [line.split() for line in self.out(text="create -e /l/a x\nls -l /l\n").splitlines()]
        self.assertEqual(titles, ["BYTES", "CHILDREN", "VERSION", "MODIFIED", "OWNER", "NAME"])
        self.assertRegex(" ".join(ephemeral), r"^1 0 0 \d{4}-\d\d-\d\d \d\d:\d\d:\d\d 0x[0-9a-f]+ a$")
        self.assertEqual(parent[:3] + parent[5:], ["5", "1", "1", "-", "b"])
        self.assertEqual(self.documents("ls", "-l", "/l")[0], {"name": "b", "path": "/l/b", "stat": self.documents("stat", "/l/b")[0]})
        self.assertEqual([line.split()[-1] for line in self.out("ls", "-lR", "/l/b").splitlines()], ["PATH", "/l/b", "/l/b/c"])
        self.assertEqual(self.out("ls", "-l", "/l/b/c"), "")
        self.assertEqual(self.run_shell("ls", "-l", "/none")[0], 1)

    def test_holders_uses_the_logins_and_the_working_node_of_the_session(self):
        script = ("addauth digest bob:secret\ncreate -p -e -s /app/job/x__lock__ first auth::cdrwa\n"
                  "create -e -s /app/job/a__lock__ second\ncreate -p -e -s /elections/job/a__lock__ third\ncd /app\nholders job\n")
        rows = [json.loads(line) for line in self.out("-o", "json", text=script).splitlines()[-3:]]
        self.assertEqual([(row["role"], row["id"]) for row in rows], [("leader", "third"), ("holder", "first"), ("waiting", "second")])
        self.assertEqual(self.run_shell("holders", "job")[::2], (1, "no holder: /locks/job, /elections/job, /semaphores/job\n"))
        self.assertEqual(self.run_shell("holders", "")[0], 2)

    def setUp(self):
        super().setUp()
        self.out(text="create /app root\ncreate /app/a \"error: x\"\ncreate /app/a/b ok\ncreate /app/c 0123456789\n")

    def test_tree_find_grep_and_du(self):
        self.assertEqual(self.out("tree", "/app"), "/app\n├── a\n│   └── b\n└── c\n")
        self.assertEqual(self.out("tree", "-n", "1", "-d", "1", "/app"), "/app\n├── a\n└── (+1 more)\n")
        self.assertEqual(self.out("find", "/app", "-name", "[bc]"), "/app/a/b\n/app/c\n")
        self.assertEqual(self.out("find", "/app", "-size", "9"), "/app/c\n")
        self.assertEqual(self.run_shell("find", "/app", "-name", "zz")[:2], (1, ""))
        self.assertEqual(self.out("grep", "err|56", "/app"), "/app/a:error: x\n/app/c:0123456789\n")
        self.assertEqual(self.out("grep", "-l", "-i", "ERROR", "/app"), "/app/a\n")
        self.out("create", "/lines", "host=a\nport=1\n")
        for pattern, code in ("^port", 0), ("a$", 0), ("host.*port", 1):
            self.assertEqual([self.run_shell("grep", *flags, pattern, "/lines")[0] for flags in ((), ("-l",))], [code] * 2, pattern)
        self.assertEqual(self.run_shell("grep", "(", "/app")[0], 2)
        rows = {row["path"]: (row["bytes"], row["nodes"]) for row in self.documents("du", "/app")}
        self.assertEqual(rows, {"/app": (24, 4), "/app/a": (10, 2), "/app/c": (10, 1)})

    def test_du_ranks_empty_nodes_by_their_memory_and_keeps_its_headings_out_of_a_pipe(self):
        self.out(text="create /app/leak\n" + "".join(f"create /app/leak/{number}\n" for number in range(10)))
        code, out, err = self.run_shell("du", "-n", "2", "/app")
        self.assertEqual((code, [line.split() for line in out.splitlines()]), (0, [["24", "15", "/app"], ["0", "11", "/app/leak"]]))
        self.assertEqual(err, "2 smaller ones are not shown (-n)\n")
        screen, terminal = os.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        for output in (terminal, subprocess.PIPE):
            subprocess.run([cases.options.shell, "du", "/app/leak", "-d", "0"], stdout=output, stderr=terminal, env=self.environment,
                           check=True, timeout=PATIENCE_S)
        with open(screen, encoding="utf-8", newline="\n", closefd=False) as lines:
            # A progress line may precede a line, and is erased.
            self.assertEqual([next(lines).rpartition("\033[K")[2].split() for _ in range(3)],
                             [["BYTES", "NODES", "MEMORY", "PATH"], ["0", "11", "2319", "/app/leak"], ["BYTES", "NODES", "PATH"]])

    def test_copies_go_between_nodes_servers_files_and_folders(self):
        (self.directory / "bytes").write_bytes(BINARY)
        self.out("create", "-f", "bytes", "/app/bytes")
        self.out("create", "/app/null")
        other = self.start_server("other")
        elsewhere = "zk://127.0.0.1:%d/deep/copy" % other.port
        for place in ("/copy", elsewhere, "json:tree.json", "dir:tree"):
            self.out("cp", "-r", "/app", place)
            self.assertEqual(self.run_shell("diff", "/app", place), (0, "", ""), place)
        self.out("cp", "-r", "json:tree.json", "/from-json")
        self.out("cp", "-r", "dir:tree", "/from-dir")
        for path in ("/from-json", "/from-dir"):
            self.assertEqual(self.run_shell("diff", "/app", path)[0], 0)
            self.assertEqual(self.out("get", path + "/null"), "null\n")
        self.out("create", "/piped", "x")
        self.assertEqual(self.run_shell("cp", "-r", "json:-", "/piped", text=self.out("cp", "-r", "/app", "json:-"))[0], 1)
        self.assertIn("1 changed", self.out("cp", "--overwrite", "/app", "/piped"))
        self.assertEqual(self.run_shell("cp", "-r", "/app", "/app/inside")[0], 2)

    def test_mirror_makes_the_same_and_deletes_the_rest_but_no_ephemerals(self):
        holder = subprocess.Popen([str(cases.options.shell)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                  env=self.environment)
        self.addCleanup(holder.communicate)
        self.out("cp", "-r", "/app", "/m")
        holder.stdin.write("create -e /m/eph x\n")
        holder.stdin.flush()
        self.assertEqual(holder.stdout.readline(), "Created /m/eph\n")
        self.out(text="create /m/extra x\ncreate /m/extra/y x\nset /m/c other\n")
        [counts] = self.documents("mirror", "/app", "/m")
        self.assertEqual(counts, {"created": 0, "changed": 1, "unchanged": 3, "deleted": 2})
        self.assertEqual(self.out("ls", "/m"), "[a, c, eph]\n")
        self.assertEqual(self.run_shell("diff", "/app", "/m")[0], 0)  # /m/eph is nobody's data

    def test_acls_are_copied_unless_they_are_turned_off(self):
        self.out("setAcl", "/app/c", "world:anyone:r,ip:127.0.0.1:cdrwa")
        self.out("cp", "-r", "-a", "/app", "json:acl.json")
        self.out("cp", "-r", "-a", "json:acl.json", "/with")
        self.assertEqual(self.out("getAcl", "/with/c"), self.out("getAcl", "/app/c"))
        self.out("cp", "-r", "--no-acls", "/app", "/without")
        code, out, _ = self.run_shell("diff", "-a", "/app", "/without")
        self.assertEqual((code, out), (1, "+- /c\n"))

    def test_diff_tells_what_differs(self):
        self.out("cp", "-r", "/app", "/other")
        self.out(text="delete /other/a/b\ncreate /other/new x\nset /other/c x\n")
        code, out, _ = self.run_shell("diff", "/app", "/other")
        self.assertEqual((code, out), (1, "-- /a/b\n+- /c\n++ /new\n"))

    def test_edit_stores_what_the_editor_leaves_unless_somebody_else_was_faster(self):
        self.out("edit", "--editor", "sed -i s/root/branch/", "/app")
        self.assertEqual(self.out("get", "/app"), "branch\n")
        self.out("edit", "--editor", "echo leaf >", "/app")  # as vi, which ends every line
        self.assertEqual(self.documents("get", "/app")[0]["data"], "leaf")
        self.assertIn("nothing has changed", self.run_shell("edit", "--editor", "true", "/app")[2])
        other = f"{cases.options.shell} set /app taken; echo mine >"
        code, _, err = self.run_shell("edit", "--editor", other, "/app")
        self.assertEqual(code, 5)
        draft = Path(err.strip().rsplit(" ", 1)[-1])
        self.addCleanup(draft.unlink)
        self.assertEqual(draft.read_text(), "mine\n")
        self.assertEqual(self.out("get", "/app"), "taken\n")


class Watching(ShellCase):
    def watch(self, *words):
        watcher = subprocess.Popen([str(cases.options.shell), *words], text=True, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, env=self.environment, cwd=self.directory)
        self.addCleanup(lambda: watcher.poll() is None and watcher.kill())
        self.assertIn("Watching", watcher.stderr.readline())
        return watcher

    def test_events_are_streamed_in_order_and_in_every_form(self):
        plain = self.watch("watch", "/", "-n", "3")
        documents = self.watch("-o", "json", "watch", "/", "-n", "3")
        self.out(text="create /w x\nset /w y\ndelete /w\n")
        self.assertEqual(plain.communicate(timeout=PATIENCE_S)[0],
                         "NodeCreated /w\nNodeDataChanged /w\nNodeDeleted /w\n")
        events = [json.loads(line) for line in documents.communicate(timeout=PATIENCE_S)[0].splitlines()]
        self.assertEqual([(e["event"], e["path"]) for e in events],
                         [("NodeCreated", "/w"), ("NodeDataChanged", "/w"), ("NodeDeleted", "/w")])

    def test_a_command_is_run_for_each_event(self):
        watcher = self.watch("watch", "/", "-n", "2", "--exec", 'echo "$PADDOCK_EVENT:$PADDOCK_PATH"')
        self.out(text="create /w x\nset /w y\n")
        self.assertEqual(watcher.communicate(timeout=PATIENCE_S)[0], "NodeCreated:/w\nNodeDataChanged:/w\n")
        self.assertEqual(watcher.returncode, 0)

    def test_a_watch_without_a_change_history_reports_one_resync_and_continues(self):
        server = self.start_server("forgetful", **{"paddock.history.hours": 0})
        self.environment["PADDOCK_SERVER"] = "127.0.0.1:%d" % server.port
        watcher = self.watch("-t", str(PATIENCE_S), "--timeout", "60000", "watch", "/", "-n", "2")  # a JVM may be slow to come back
        server.kill()
        self.assertIn("The connection is lost", watcher.stderr.readline())
        server.start()
        self.assertEqual(watcher.stdout.readline(), "Resync /\n")
        self.out("create", "/after", "x")
        self.assertEqual(watcher.communicate(timeout=PATIENCE_S)[0], "NodeCreated /after\n")

    def test_interrupt_ends_a_watch_well(self):
        watcher = self.watch("watch", "/")
        watcher.send_signal(signal.SIGINT)
        self.assertEqual(watcher.wait(PATIENCE_S), 0)


class Ensemble(ShellCase):
    def test_sessions_and_owners_are_found(self):
        holder = subprocess.Popen([str(cases.options.shell)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                  env={**self.environment, "PADDOCK_OUTPUT": "json"})
        self.addCleanup(holder.communicate)
        holder.stdin.write("create -e /mine x\nsession\n")
        holder.stdin.flush()
        holder.stdout.readline()
        session = json.loads(holder.stdout.readline())["session"]
        for words in (("owner", "/mine"), ("session", session)):
            [found] = self.documents(*words)
            self.assertEqual((found["session"], found["server"]), (session, self.address))
            self.assertTrue(found["client"].startswith("127.0.0.1:"))
        self.assertIn(session, [found["session"] for found in self.documents("session", "-a")])
        self.assertEqual(self.run_shell("session", "0x1")[0], 1)
        self.assertEqual(self.run_shell("owner", "/zookeeper")[0], 1)

    def start_members(self, hosts, port, client=""):
        """An ensemble with a server on each of these addresses of the loopback, with the same port for clients."""
        quorum, election = free_port(), free_port()
        lines = {f"server.{i}": f"{host}:{quorum}:{election}:participant{client}" for i, host in enumerate(hosts, 1)}
        members = []
        for number, host in enumerate(hosts, 1):
            settings = {"initLimit": 5, "syncLimit": 5, "standaloneEnabled": "false", "clientPortAddress": host, **lines}
            member = Server(cases.options.server, self.directory / f"member-{number}", port, settings)
            member.address = (host, port)
            if client:
                del member.settings["clientPort"], member.settings["clientPortAddress"]
            data = Path(member.settings["dataDir"])
            data.mkdir(parents=True)
            (data / "myid").write_text(str(number))
            self.addCleanup(member.kill)
            members.append(member.start(wait=False))
        for member in members:
            member.wait_ready()

    def default_notes(self):
        return [] if self.is_apache else ["no session secret"]

    def test_a_server_with_two_names_is_one(self):
        port = free_port()
        self.start_members(["127.0.0.1"], port, f";127.0.0.1:{port}")
        [row] = self.documents("-s", f"localhost:{port}", "health")
        self.assertEqual((row["mode"], row["notes"]), ("leader", self.default_notes()))

    def test_servers_without_a_port_of_clients_are_asked_at_the_usual_one(self):
        port = free_port()
        self.start_members(["127.0.0.1", "127.0.0.2", "127.0.0.3"], port)
        self.assertEqual([row["server"] for row in self.documents("-s", f"localhost:{port}", "health")],
                         [f"localhost:{port}", f"127.0.0.2:{port}", f"127.0.0.3:{port}"])

    def test_health_marks_who_does_not_answer(self):
        [row] = self.documents("health")
        self.assertEqual((row["server"], row["mode"], row["notes"]), (self.address, "standalone", self.default_notes()))
        dead = "127.0.0.1:%d" % free_port()
        code, out, _ = self.run_shell("-s", f"{self.address},{dead}", "health")
        self.assertEqual(code, 1)
        self.assertIn("Connection refused", out)
        self.assertEqual(self.run_shell("-s", dead, "health")[0], 1)


class Load(ShellCase):
    """Commands that Apache ZooKeeper cannot answer."""

    def test_servers_tell_who_makes_the_load(self):
        self.out(text="create /busy x\n" + "get /busy\n" * 5)
        [top] = self.documents("top", "--by", "reads")
        self.assertEqual((top["paths"][0]["name"], top["paths"][0]["reads"]), ("/busy", 5))
        self.assertEqual(top["clients"][0]["name"], "127.0.0.1")
        [day] = self.documents("top", "--day", "-n", "1", self.address)
        self.assertEqual((day["window"], len(day["paths"])), ("day", 1))
        self.assertEqual(self.run_shell("top", "--by", "colour")[0], 1)
        self.assertEqual(self.run_shell("top", "-n", "0")[0], 2)
        self.assertIn("start", [event["event"] for event in self.documents("events", "-n", "1000")])

    def test_limits_are_set_listed_and_removed(self):
        self.out("limit", "add", "/busy", "--requests", "5", "--for", "600")
        self.out("limit", "add", "::1", "--bytes", "100")
        self.out("limit", "add", "digest:alice", "--requests", "7")
        told = [(limit["kind"], limit["name"], limit["requests_per_s"], limit["bytes_per_s"]) for limit in self.documents("limit", "list")]
        self.assertEqual(told, [("subtree", "/busy", 5, None), ("client", "0:0:0:0:0:0:0:1", None, 100), ("user", "digest:alice", 7, None)])
        self.out("limit", "remove", "::1")
        self.assertEqual(len(self.documents("limit", "list")), 2)
        self.assertEqual(self.run_shell("limit", "remove", "::1")[0], 1)
        for wrong in (("add", "/busy"), ("add",), ("list", "/busy"), ("change", "/busy"), ("add", "/busy", "--requests", "x")):
            self.assertEqual(self.run_shell("limit", *wrong)[0], 2, wrong)
        self.assertEqual(self.run_shell("limit", "add", "/busy/", "--requests", "5")[0], 1)


class Large(ShellCase):
    CHILDREN = 300000

    def test_a_node_with_300000_children_is_only_slow(self):
        tree = self.directory / "wide.json"
        nodes = [{"path": "", "data": ""}] + [{"path": "/n%06d" % i, "data": "x"} for i in range(self.CHILDREN)]
        tree.write_text(json.dumps(nodes))
        began = time.monotonic()
        words = [("mirror", "json:wide.json", "/wide"), ("find", "/wide", "-name", "n299999"), ("tree", "/wide"),
                 ("du", "/wide"), ("grep", "nothing", "/wide"), ("deleteall", "/wide")]
        for command in words:
            done = subprocess.run([str(cases.options.shell), *command], capture_output=True, text=True, timeout=600,
                                  cwd=self.directory, env=self.environment)
            took, began = time.monotonic() - began, time.monotonic()
            print(f"{command[0]}: {took:.1f} s", file=sys.stderr)
            self.assertIn(done.returncode, (0, 1), done.stderr)
            self.assertLess(len(done.stdout), 10000)
            if command[0] == "find":
                self.assertEqual(done.stdout, "/wide/n299999\n")
        self.assertEqual(self.run_shell("stat", "/wide")[0], 1)


if __name__ == "__main__":
    main()
