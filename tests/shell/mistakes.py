#!/usr/bin/env python3
"""A mistake in a script changes nothing, and the error names its cause: mistakes.py SERVER --shell build/bin/paddock."""
import json
import os
import re
import resource
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from shell_case import PATIENCE_S, ShellCase, cases, main


class TreeCase(ShellCase):
    def setUp(self):
        super().setUp()
        self.out(text="create /app root\ncreate /app/a one\ncreate /app/a/b two\n")
        self.before = self.tree()

    def tree(self):
        return self.out("cp", "-r", "-a", "/", "json:-")

    def assert_rejected(self, words, code, cause):
        with self.subTest(words):
            got, out, err = self.run_shell(*words)
            self.assertEqual((got, out), (code, ""), err)
            self.assertIn(cause, err)

    def use_server(self, **settings):
        """Makes a new server with these settings the default of the shell."""
        self.environment["PADDOCK_SERVER"] = f"127.0.0.1:{self.start_server('other', **settings).port}"


class PasswordsInAcls(ShellCase):
    def test_every_command_with_an_acl_warns_and_shows_an_acl_that_admits_the_user(self):
        wrong, right = "digest:bob:secret:cdrwa", "digest:bob:fyVmFCwVbTJYrznoSu1koqYEYF0=:cdrwa"
        self.out(text="create /a x\ncreate /lock x\n")
        for words in (("setAcl", "/a", wrong), ("create", "/b", "x", wrong), ("multi", f"create /c x {wrong}"),
                      ("lock", "/lock", "--acl", wrong + ",world:anyone:r", "--", "true")):
            with self.subTest(words):
                code, _, err = self.run_shell(*words)
                self.assertEqual((code, err.count(right)), (0, 1), err)
                self.assertNotIn("secret", err)
        self.assertNotIn("warning", self.run_shell("create", "/d", "private", right)[2])
        self.assertEqual(self.out("-c", "addauth digest bob:secret", "-c", "get /d"), "private\n")


class Paths(TreeCase):
    def test_an_empty_path_changes_nothing(self):
        for words in (("set", "", "x"), ("create", ""), ("create", "-s", "", "x"), ("delete", ""), ("deleteall", ""),
                      ("setAcl", "-R", "", "world:anyone:r"), ("edit", "--editor", "echo x >", ""),
                      ("setquota", "-n", "1", ""), ("delquota", ""), ("multi", "set '' x"), ("multi", "set", "", "x"),
                      ("cp", "--overwrite", "/app", ""), ("mirror", "", "dir:copy"),
                      ("restore", "--at", "1 s ago", "--yes", ""), ("-c", "cd /app\ndeleteall ''")):
            with self.subTest(words):
                self.assertEqual(self.run_shell(*words)[:2], (2, ""))
        self.assert_rejected(("set", "", "x"), 2, "The path is empty")
        self.assert_rejected(("deleteall", "app//a"), 2, "empty component")
        self.assertEqual(self.tree(), self.before)
        self.assertEqual(self.out("ls", ""), "[app, zookeeper]\n")

    def test_a_final_slash_destroys_nothing(self):
        self.out("cp", "-r", "/app/", "dir:saved/")
        (self.directory / "saved/a/b").unlink()
        for line in ("deleteall /app/", "rm -r app/", "delete /app/a/b/", "multi delete /app/a/b/", "find /app/ -delete",
                     "setAcl -R /app/ world:anyone:r", "mirror dir:saved /app/a/", "mirror /zookeeper/ /app",
                     "cp -r --overwrite dir:saved /app/a/", f"mirror /zookeeper/ zk://{self.address}/app",
                     "restore --at 0x100000002 --yes /app/", "restore --from backups --subtree /app/ --yes", "history purge -r /app/"):
            self.assert_rejected(line.split(), 2, "has a final slash")
            self.assert_rejected(("-c", line), 2, "has a final slash")
        self.assert_rejected(("mirror", "/app", "saved/"), 2, "write dir:saved/")
        self.assertEqual(self.tree(), self.before)
        self.out("mirror", "dir:saved/", "/app")
        self.assertEqual(self.run_shell("deleteall", "/app"), (0, "", ""))

    def test_rm_r_has_the_safeguards_of_deleteall(self):
        for words, cause in ((("/",), "whole tree"), (("",), "empty"), (("/app//a",), "//"), (("-v", "0", "/app"), "exclude each other")):
            self.assert_rejected(("rm", "-r", *words), 2, cause)
        self.assertEqual(self.run_shell("rm", "/app")[0], 1)
        self.assertEqual(self.tree(), self.before)
        self.out("rm", "-r", "/app")
        self.assertEqual(self.out("ls", "/"), "[zookeeper]\n")

    def test_find_offers_no_restore_without_a_change_history(self):
        self.use_server(**{"paddock.history.hours": 0})
        self.out("create", "-p", "/app/a")
        self.assertIn("only a backup", self.run_shell("find", "/app", "-delete")[2])


class Scripts(TreeCase):
    def test_a_script_stops_at_a_failure_unless_it_is_told_to_keep_going(self):
        for line, wanted in (("cd /stageing", 1), ("cdd /staging", 127), ("cd /a /b", 2), ("create /none/a", 1), ("delete /app", 1),
                             ("set -v 9 /app x", 5), ("connect :0", 2), ("get /none", 1)):
            for words, text in (((), f"{line}\ndeleteall app\n"), (("-c", line, "-c", "deleteall app"), None)):
                code, _, err = self.run_shell(*words, text=text)
                self.assertEqual((code, "use --keep-going" in err), (wanted, True), err)
        self.assertEqual(self.tree(), self.before)
        for option in ("--keep-going", "--zkcli"):
            self.assertEqual(self.run_shell(option, "-c", "get /none\nget /app"), (1, "root\n", "Node does not exist: /none\n"))
        self.assert_rejected(("--stop", "--keep-going", "-c", "ls"), 2, "exclude each other")

    def test_a_script_continues_after_work_that_was_already_done(self):
        for line in ("create /app x", "create -p /app/a", "delete /none", "rm -r /none", "deleteall /none/a"):
            self.assertEqual(self.run_shell(text=f"{line}\nget /app\n")[:2], (1, "root\n"), line)
            self.assertEqual(self.run_shell("--stop", text=f"{line}\nget /app\n")[:2], (1, ""), line)
            self.assertEqual(self.run_shell(text=f"{line}\ncd '/unclosed\nget /app\n")[:2], (2, ""), line)

    def test_a_person_whose_output_is_piped_may_mistype(self):
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"gte /app\nget /app\nquit\n")
        done = subprocess.run([cases.options.shell], stdin=terminal, capture_output=True, check=False, env=self.environment, timeout=PATIENCE_S)
        self.assertEqual(done.stdout, b"root\n")


class Options(TreeCase):
    def test_a_misplaced_option_changes_nothing(self):
        for words, cause in ((("create", "/new", "-s", self.address), "does not select a server"),
                             (("set", "/app", "-s", self.address), "does not select a server"),
                             (("ls", "/", "-s", self.address), "does not select a server"),
                             (("deleteall", "/app", "-server", self.address), "must come before the command"),
                             (("create", "/new", "-tls"), "must come before the command"),
                             (("deleteall", "-backup", "/app"), "whole number"),
                             (("set", "/app", "x", "-f", "/dev/null"), "exclude each other"),
                             (("-c", "cd /app", "deleteall", "/app/a"), "after -c"),
                             (("get", "/app", "-fresh"), "did you mean '--fresh'?")):
            self.assert_rejected(words, 2, cause)
        self.assertEqual(self.run_shell("set", "/app", "-h")[0], 2)
        self.assertEqual(self.tree(), self.before)

    def test_an_unset_variable_does_not_make_the_next_option_a_value(self):
        for line, code in (("lock job --id --wait=0 -- echo ran", 125), ("elect job --id= --wait 0 -- echo ran", 125),
                           ("restore --at --digest=ann:hidden /app", 2), ("find /app -name -d1", 2)):
            self.assert_rejected(line.split(), code, "needs a value")
        self.assertNotIn("hidden", self.run_shell("restore", "--at", "--digest=ann:hidden", "/app")[2])
        self.assertIn("--wait=0", self.out("lock", "job", "--id=--wait=0", "--", str(cases.options.shell), "holders", "job"))

    def test_every_duration_option_names_itself_when_its_value_is_invalid(self):
        service = ("service", "register", "web", "--address", "127.0.0.1", "--port", "80")
        # The words before the option, the option, and the words after its value.
        options = [((), "-t", ("ls",)), ((), "--timeout", ("ls",)), (("create", "/new"), "-t", ()), (("multi", "create", "/new"), "-t", ()),
                   (("limit", "add", "/app", "--requests", "1"), "--for", ()), (("drain", self.address), "--patience", ()),
                   (("backup", "backups"), "--keep", ()), (("restore", "--from", "backups", "--data-dir", "new"), "--lock-delay", ()),
                   *((("bench",), option, ()) for option in ("--duration", "--warmup")),
                   *((("lock", "job"), option, ("--", "true")) for option in ("--wait", "--kill-after")),
                   *((service, option, ()) for option in ("--check-interval", "--check-timeout", "--drain", "--kill-after"))]
        for before, option, after in options:
            for value in ("5x", "-5s"):
                with self.subTest(before=before, option=option, value=value):
                    code, _, err = self.run_shell(*before, option, value, *after)
                    self.assertIn(code, (2, 125))
                    self.assertRegex(err, f"{option}[a-z-]*: '{value}' is not a duration")
        self.assert_rejected(("backup", "--keep", "6m", "backups"), 2, "the minimum is 1h")
        self.assert_rejected(("create", "-t", "9" * 20 + "d", "/new"), 2, "is too long")
        self.assertEqual(self.tree(), self.before)

    def test_an_extreme_wait_is_replaced_with_the_nearest_valid_one(self):
        for value in ("30d", "9" * 20, "inf"):
            self.out("--timeout", value, "-t", value, "ls")
        for wait, kill_after in (("1e999", "-1"), ("inf", "inf")):
            self.assertEqual(self.run_shell("lock", "job", "--wait", wait, "--kill-after", kill_after, "--", "true")[0], 0)

    def test_a_duration_has_its_unit_or_that_of_its_option(self):
        for value in ("20s", "20000"):
            self.assertIn("timeout 20000 ms", self.out("--timeout", value, "session"))
        for value, seconds in (("10m", 600), ("600", 600), ("1500ms", 2)):
            self.assertIn(f"for {seconds} s", self.out("limit", "add", "/other", "--requests", "9", "--for", value))
        inner = (str(cases.options.shell), "lock", "job", "--wait")
        for value in ("300ms", "0.3", "0s"):
            self.assertEqual(self.run_shell("lock", "job", "--wait", "-1", "--", *inner, value, "--", "true")[0], 124)
        self.assert_rejected(("drain", "--patience", "500ms", self.address), 1, "the only voter")
        self.server.kill()
        for value in ("200ms", "0.2"):
            self.assertIn("within 0.2 s", self.run_shell("-t", value, "ls")[2])
        self.out("-t5s", "version")

    def test_a_ttl_may_have_a_unit(self):
        self.use_server(extendedTypesEnabled="true")
        self.out("create", "-t", "90m", "/a")
        self.out("multi", "create -t 1500 /b")
        self.assertEqual(re.findall(r"ttl (\d+)", self.out("log", "dump", str(self.directory / "other" / "data"))), ["5400000", "1500"])

    def test_a_mistyped_command_gets_a_suggestion(self):
        self.assert_rejected(("delteall", "/app"), 127, "did you mean 'deleteall'?")
        self.assert_rejected(("help", "craete"), 2, "did you mean 'create'?")

    def test_errors_are_json_under_json_output(self):
        def error(*words):
            code, out, err = self.run_shell(*words, "-o", "json")
            document = json.loads(err)
            self.assertEqual((out, document["exit_code"]), ("", code))
            return document
        self.assertEqual(error("get", "/none"), {"error": "NoNode", "message": "Node does not exist: /none",
                                                 "exit_code": 1, "code": -101, "path": "/none"})
        self.assertEqual(error("create", "/none/a")["path"], "/none/a")
        self.assertEqual(error("get")["error"], "Usage")
        self.assertEqual(error("--sever", "x", "ls")["error"], "Usage")
        self.assertEqual(error("lss")["error"], "UnknownCommand")
        self.assertEqual(error("multi", "create /m; check /app 9")["operations"],
                         [{"path": "/m", "code": 0}, {"path": "/app", "code": -103}])
        self.server.kill()
        self.assertEqual(error("-t", "0.2", "ls")["error"], "Unreachable")


class Files(TreeCase):
    def test_a_bad_json_tree_changes_nothing(self):
        # More nodes than one batch of writes come before the mistake.
        good = ['{"path":"","data":"new"}', *(f'{{"path":"/n{i}","data":""}}' for i in range(1500))]
        for node, cause in (('{"path":"/a","value":"x"}', 'unknown field "value"'), ('{"path":"/a"}', 'the node "/a" lacks'),
                            ('{"path":"/x/y","data":""}', 'the parent "/x"'), ('{"path":"/a",}', "invalid JSON")):
            (self.directory / "t.json").write_text("[\n" + ",\n".join([*good, node]) + "\n]\n")
            for command in (("mirror",), ("cp", "-r", "--overwrite")):
                self.assert_rejected((*command, "json:t.json", "/app"), 1, f"t.json, line 1503: {cause}")
        self.assertEqual(self.tree(), self.before)

    def test_only_cp_takes_a_missing_parent_from_the_destination(self):
        (self.directory / "t.json").write_text('[{"path":"/a/c","data":"x"}]')
        self.assert_rejected(("mirror", "json:t.json", "/app"), 1, 'the parent "/a"')
        self.out("cp", "-r", "json:t.json", "/app")
        self.assertEqual(self.out("ls", "/app/a"), "[b, c]\n")

    def test_unreadable_data_in_a_directory_is_not_copied_as_null(self):
        (self.directory / "tree").mkdir()
        (self.directory / "tree" / ".data").symlink_to("missing")
        self.assert_rejected(("mirror", "dir:tree", "/app"), 1, "cannot read tree/.data")
        self.assertEqual(self.tree(), self.before)

    def test_scripts_are_read_as_editors_save_them(self):
        for encoding in ("utf-8-sig", "utf-16"):
            done = subprocess.run([cases.options.shell], input="set /app \u00e4\r\nget /app\r\n".encode(encoding),
                                  capture_output=True, check=False, env=self.environment, timeout=PATIENCE_S)
            self.assertEqual((done.returncode, done.stdout.decode()), (0, "\u00e4\n"), done.stderr)

    def test_a_script_with_only_cr_as_line_ends_is_refused_until_it_is_converted(self):
        for script in ("# a comment\rset /app new\r", "set /app new\rsync /\r", "set /app 'new'\rsync /\n"):
            for words, text in (((), script), (("--zkcli",), script), (("-c", script), None)):
                code, _, err = self.run_shell(*words, text=text)
                self.assertEqual((code, "Convert it with tr" in err), (2, True), err)
        self.assertEqual(self.tree(), self.before)
        self.assertEqual(self.out(text="# a comment\rset /app new\rget /app\r".replace("\r", "\n")), "new\n")
        self.assertEqual(self.out(text="set /app 'a\rb'\r\n"), "")

    def test_a_tilde_in_a_local_path_is_the_home_directory(self):
        home = self.directory / "home"
        home.mkdir()
        (home / "value").write_text("new")
        (home / "own.profile").write_text(f"server={self.address}\ndigest=ann\npassword-file=~/value\n")
        script = ("set -f ~/value /app", "cp -r /app dir:~/d", "cp -r dir:~/d json:~/f", "diff json:~/f /app",
                  "create /tilde ~/value", "get /tilde")
        code, out, err = self.run_shell("--profile=~/own.profile", "--stop", "-c", "\n".join(script), HOME=str(home))
        self.assertEqual((code, out.splitlines()[-1:]), (0, ["~/value"]), err)
        self.assertEqual({file.name for file in home.iterdir()}, {"value", "own.profile", "d", "f"})
        for words in (("snapshot", "~/missing"), ("diff", "backup:~/missing", "/app"), ("restore", "--from", "~/missing")):
            self.assertIn(f"{home}/missing", self.run_shell(*words, HOME=str(home))[2])
        for words in (("cp", "/app", "dir:~/d"), ("backup", "~/b")):
            code, _, err = self.run_shell(*words, HOME="")
            self.assertEqual((code, "HOME is not set" in err), (2, True), err)
        self.assertFalse((self.directory / "~").exists())


class Limits(TreeCase):
    def test_a_value_above_the_servers_limit_names_the_setting(self):
        (self.directory / "tree").mkdir()
        (self.directory / "tree" / "big").write_bytes(bytes(2 << 20))
        for words in (("set", "-f", "tree/big", "/app"), ("create", "-p", "-f", "tree/big", "/x/y"),
                      ("cp", "-r", "dir:tree", "/copy")):
            self.assert_rejected(words, 3, "jute.maxbuffer")
        self.use_server(**{"jute.maxbuffer": 4096})
        self.assert_rejected(("create", "/a", "x" * 5000), 3, "jute.maxbuffer")
        self.assert_rejected(("multi", "create /a " + "x" * 5000), 3, "jute.maxbuffer")

    def test_a_long_child_list_names_its_node_and_the_setting(self):
        self.use_server(**{"paddock.maxAnswerBytes": 65536, "jute.maxbuffer": 65536})
        self.out(text="".join(f"create -p /app/wide/{i}{'x' * 10000}\n" for i in range(8)))
        for words in (("ls", "/app/wide"), ("deleteall", "/app"), ("tree", "/"), ("cp", "-r", "/app", "json:-")):
            self.assert_rejected(words, 1, "/app/wide, which has 8 children, is too large. Raise paddock.maxAnswerBytes")

    def test_disabled_ttl_nodes_name_the_setting(self):
        self.use_server(extendedTypesEnabled="false")
        for words in (("create", "-t", "1000", "/a"), ("create", "-p", "-t", "1000", "/a/b"), ("multi", "create -t 1000 /a")):
            self.assertIn("extendedTypesEnabled=true", self.run_shell(*words)[2], words)

    def test_endless_and_huge_input_is_rejected_within_a_memory_limit(self):
        (self.directory / "tree").mkdir()
        with open(self.directory / "tree" / "huge", "wb") as huge:
            os.truncate(huge.fileno(), 8 << 30)
        self.addCleanup((self.directory / "tree" / "huge").unlink)
        for words, cause in ((("set", "-f", "/dev/zero", "/app"), "--max-data"), (("set", "-f", "-", "/app"), "--max-data"),
                             (("create", "-f", "tree/huge", "/b"), "--max-data"), (("--max-data", "100"), "Line 1"),
                             (("cp", "-r", "dir:tree", "/b"), "--max-data"), (("cp", "json:tree/huge", "/b"), "line 1"),
                             (("set", "-f", "tree", "/app"), "Is a directory")):
            with self.subTest(words), open("/dev/zero") as zeros:
                done = subprocess.run([cases.options.shell, *words], stdin=zeros, capture_output=True, check=False, text=True,
                                      cwd=self.directory, env=self.environment, timeout=PATIENCE_S,
                                      preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (1 << 30, 1 << 30)))
                self.assertIn(done.returncode, (1, 2))
                self.assertIn(cause, done.stderr)
        self.assertEqual(self.tree(), self.before)


if __name__ == "__main__":
    main()
