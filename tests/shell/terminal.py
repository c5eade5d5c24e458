#!/usr/bin/env python3
"""A person at a terminal, played by tmux: terminal.py SERVER --shell build/bin/paddock."""
import base64
import json
import os
import pty
import select
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from shell_case import PATIENCE_S, ShellCase, cases, free_port, main  # noqa: E402

WIDTH, HEIGHT = 100, 40


class Terminal(ShellCase):
    """One tmux server for each case, which knows nothing of the person's own."""

    def setUp(self):
        super().setUp()
        # Not below the case's directory: the path of a socket has at most 107 bytes.
        folder = tempfile.TemporaryDirectory(prefix="paddock-tmux-")
        self.addCleanup(folder.cleanup)
        self.socket = folder.name + "/s"
        self.environment["PS1"] = "sh> "
        self.addCleanup(lambda: subprocess.run(["tmux", "-S", self.socket, "kill-server"], capture_output=True))

    def tmux(self, *words):
        # -u: the screen is UTF-8 whatever tmux thinks of the locale.
        return subprocess.run(["tmux", "-u", "-f", "/dev/null", "-S", self.socket, *words], check=True, text=True,
                              capture_output=True, env=self.environment, timeout=PATIENCE_S).stdout

    def open(self, command=None):
        self.tmux("new-session", "-d", "-x", str(WIDTH), "-y", str(HEIGHT), command or str(cases.options.shell))

    def start(self):
        """The prompt is up."""
        self.open()
        self.wait_for("(CONNECTED) 0] ")

    def press(self, *keys):
        self.tmux("send-keys", *keys)

    def type(self, text):
        self.tmux("send-keys", "-l", text)

    def enter(self, text):
        self.type(text)
        self.press("Enter")

    def screen(self, colours=False):
        return self.tmux("capture-pane", "-p", "-J", *(["-e"] if colours else []))

    def last_line(self):
        return self.screen().rstrip().rsplit("\n", 1)[-1]

    def wait(self, what, seen):
        limit = time.monotonic() + PATIENCE_S
        while not seen():
            if time.monotonic() > limit:
                self.fail(f"no {what} on:\n{self.screen()}")
            time.sleep(0.05)

    def wait_for(self, text):
        self.wait(repr(text), lambda: text in self.screen())

    def wait_for_end(self, text):
        """The last line, where the cursor is."""
        self.wait(f"{text!r} at the end", lambda: self.last_line().endswith(text))

    def test_the_prompt_shows_the_profile_while_it_applies(self):
        other = f"127.0.0.1:{self.start_server('other').port}"
        (self.directory / "prod.profile").write_text(f"server={self.address}\n")
        self.environment["PADDOCK_PROFILE"] = str(self.directory / "prod.profile")
        self.start()
        self.wait_for_end(f"[paddock: prod.profile {self.address}(CONNECTED) 0]")
        self.enter(f"connect {other}")
        self.wait_for_end(f"[paddock: {other}(CONNECTED) 1]")

    def test_a_terminal_shows_the_escape_sequences_of_a_value_and_a_pipe_gets_its_bytes(self):
        value = "a\x1b[8mb\x9bc"
        self.out("create", "/v", value, f"world:anyone:cdrwa,digest:{value}:hash:r")
        self.assertEqual(self.out("get", "-n", "/v"), value)
        self.start()
        for count, line in enumerate(("get /v", "grep a /v", "getAcl /v", "get -n /v"), 1):
            self.enter(line)
            self.wait_for(f"(CONNECTED) {count}]")
            self.assertEqual(self.screen().count(r"a\x1b[8mb\u009bc"), count, self.screen())

    def test_commands_flags_and_paths_are_completed(self):
        self.out(text="create /cellar x\ncreate /cellar/wine y\ncreate /cellar/water z\n")
        self.start()
        self.type("getE")
        self.press("Tab")
        self.wait_for_end("] getEphemerals")
        self.press("C-u")
        self.type("get /cel")
        self.press("Tab")
        self.wait_for_end("get /cellar")
        self.type("/w")
        self.press("Tab", "Tab")
        self.wait_for("/cellar/water")
        self.wait_for("/cellar/wine")
        self.type("i")
        self.press("Tab", "Enter")
        self.wait_for("\ny\n")
        self.enter("cd /cellar")
        self.wait_for_end(" /cellar]")
        self.type("get wa")
        self.press("Tab", "Enter")
        self.wait_for("\nz\n")

    def test_paths_with_any_character_are_completed(self):
        self.out(text="create /grün x\ncreate '/grün/a=1@(b)' one\ncreate '/grün/two words' two\n")
        self.start()
        self.type("get /grün/a=1")
        self.press("Tab", "Enter")
        self.wait_for("\none\n")
        self.type("get /grün/tw")
        self.press("Tab")
        self.wait_for_end('get "/grün/two words')
        self.press("BSpace", "BSpace", "Tab")
        self.wait_for_end('get "/grün/two words')
        self.enter('"')
        self.wait_for("\ntwo\n")

    def test_history_is_recalled_and_outlives_the_shell(self):
        self.start()
        self.enter("create /first x")
        self.wait_for("Created /first")
        self.enter("addauth digest me:secret")
        self.press("Up")
        self.wait_for_end("create /first x")
        self.press("C-u")
        self.enter(" addauth digest me:secret")
        self.press("Up")
        self.wait_for_end("create /first x")
        self.tmux("kill-server")  # the window is closed
        self.wait("end of tmux", lambda: not Path(self.socket).exists() or not self.sessions())
        kept = self.directory / ".paddock_history"
        self.assertEqual(kept.stat().st_mode & 0o777, 0o600)
        self.assertNotIn("secret", kept.read_text())
        self.start()
        self.press("Up")
        self.wait_for_end("create /first x")

    def test_a_password_in_an_acl_neither_locks_the_user_out_nor_enters_the_history(self):
        self.out("create", "/u", "x")
        self.start()
        self.enter("setAcl /u digest:bob:secret:cdrwa")
        self.wait_for("The ACL was not set")
        self.wait_for("digest:bob:fyVmFCwVbTJYrznoSu1koqYEYF0=:cdrwa")
        self.assertEqual(self.out("get", "/u"), "x\n")
        self.enter("history")
        self.wait_for("0 - (hidden")
        self.assertNotIn("secret", (self.directory / ".paddock_history").read_text())

    def sessions(self):
        return subprocess.run(["tmux", "-S", self.socket, "list-sessions"], capture_output=True, text=True).stdout

    def test_top_shows_the_load_anew_until_ctrl_c(self):
        self.start()
        self.enter("top")
        self.wait_for("in the last minute")
        self.out(text="create /late x\n" + "get /late\n" * 20)
        self.wait_for("/late")
        self.press("C-c")
        self.wait_for_end("(CONNECTED) 1]")

    def test_ctrl_c_drops_the_line_and_ends_the_command_but_not_the_shell(self):
        self.start()
        self.type("create /never x")
        self.press("C-c")
        self.wait_for_end("(CONNECTED) 0]")
        self.enter("watch /")
        self.wait_for("Watching /")
        self.press("C-c")
        self.wait_for_end("(CONNECTED) 1]")
        self.enter("connect 127.0.0.1:%d" % free_port())
        self.wait_for("Looking for 127.0.0.1:")
        self.press("C-c")
        self.wait_for("\nInterrupted")
        self.assertNotIn("Looking", self.screen())
        self.enter("connect " + self.address)
        self.wait_for_end("(CONNECTED) 3]")
        self.enter("ls /")
        self.wait_for("[zookeeper]")  # and no /never

    def test_a_watch_prints_above_the_prompt_and_the_line_goes_on(self):
        self.out("create", "/news", "old")
        self.start()
        self.enter("get -w /news")
        self.wait_for("\nold\n")
        self.type("get /ne")
        self.wait_for_end("get /ne")
        self.out("set", "/news", "fresh")
        self.wait_for("type:NodeDataChanged path:/news")
        self.wait_for_end("(CONNECTED) 1] get /ne")
        self.enter("ws")
        self.wait_for("\nfresh\n")

    def test_a_person_at_the_prompt_learns_what_becomes_of_the_connection(self):
        self.start()
        self.type("create /typed")
        self.server.kill()
        self.wait_for("The connection is lost; looking for a server\n")
        self.wait_for_end("] create /typed")
        self.server.start()
        self.wait_for("\nConnected again;")
        self.press("Enter")
        self.wait_for("Created /typed")

    def test_a_line_follows_the_size_of_the_window(self):
        self.start()
        self.type("create /long " + "0123456789" * 6)
        self.wait_for_end("0123456789")
        self.tmux("resize-window", "-x", "50", "-y", "20")
        self.type("END")
        self.wait_for_end("END")
        self.press("C-a", "C-k")
        self.wait_for_end("(CONNECTED) 0]")
        self.press("C-y")
        self.wait_for_end("END")
        self.press("Enter")
        self.wait_for("Created /long")
        self.assertEqual(self.out("get", "/long"), "0123456789" * 6 + "END\n")

    def test_characters_of_more_than_one_byte_can_be_typed(self):
        self.start()
        self.type("create /grüße 日本")
        self.press("BSpace", "Enter")
        self.wait_for("Created /grüße")
        self.assertEqual(self.out("get", "/grüße"), "日\n")

    def test_wide_characters_are_edited_in_place_without_a_locale(self):
        del self.environment["LANG"]
        self.start()
        self.type("create /city 東京-Zürich")
        self.press(*["Left"] * 7, "BSpace", "Home", "DC", "c", "End", "!")
        self.wait_for_end("] create /city 東-Zürich!")
        self.press("Enter", "C-r")
        self.type("Zü")
        self.wait_for("1] create /city 東-Zürich!")
        self.assertEqual(self.out("get", "/city"), "東-Zürich!\n")

    def test_a_long_list_of_completions_is_shown_on_request(self):
        self.out(text="create /many\n" + "".join(f"create /many/n{i:03}\n" for i in range(101)))
        self.start()
        self.type("get /many/")
        self.press("Tab", "Tab")
        self.wait_for_end("Display all 101 possibilities? (y or n)")
        self.press("y")
        self.wait_for("/many/n100")
        self.wait_for_end("] get /many/n")

    def test_there_are_colours_on_a_terminal_and_none_in_a_pipe(self):
        self.open("sh")
        server = f"{cases.options.shell} -s {self.address}"
        self.enter(f"{server} get /none")
        self.wait_for("Node does not exist: /none")
        self.assertIn("\x1b[31mNode does not exist", self.screen(colours=True))
        self.enter(f"NO_COLOR=1 {server} get /nowhere")
        self.wait_for("Node does not exist: /nowhere")
        self.assertNotIn("\x1b[31mNode does not exist: /nowhere", self.screen(colours=True))
        log = self.directory / "log"
        self.enter(f"{server} get /none > {log} 2>&1; {server} health | cat >> {log}; echo do''ne")
        self.wait_for("\ndone")
        self.assertIn("standalone", log.read_text())
        self.assertNotIn("\x1b", log.read_text())

    def test_a_copy_to_a_znode_that_looks_like_a_file_asks_first(self):
        self.out("create", "/a", "x")
        self.start()
        for answer, result in (("no", "Nothing was changed"), ("yes", "1 created")):
            self.enter(f"cp /a ./{answer}.json")
            self.wait_for(f"write json:./{answer}.json\nCopy to that znode?")
            self.enter(answer)
            self.wait_for(result)
        self.assertEqual(self.out("ls", "/"), "[a, yes.json, zookeeper]\n")

    def test_long_work_shows_how_far_it_is_and_leaves_no_trace(self):
        nodes = [{"path": "", "data": ""}] + [{"path": f"/n{i}", "data": "x"} for i in range(200000)]
        (self.directory / "tree.json").write_text(json.dumps(nodes))
        self.start()
        self.enter(f"mirror json:{self.directory}/tree.json /wide")
        self.wait_for("\ncopied ")
        self.press("C-c")
        self.wait_for("\nInterrupted\n")
        self.assertNotIn("copied", self.screen())

    def test_what_passes_fits_into_a_narrow_window(self):
        self.start()
        self.tmux("resize-window", "-x", "16", "-y", "20")
        self.enter("connect 127.0.0.1:%d" % free_port())
        self.wait_for("\nLooking for 1")
        self.press("C-c")
        self.wait_for("Interrupted")
        self.assertNotIn("Looking", self.screen())

    def test_the_end_of_input_ends_the_shell(self):
        self.open("sh")
        self.enter(f"{cases.options.shell}; echo en''ded $?")
        self.wait_for("(CONNECTED) 0]")
        self.press("C-d")
        self.wait_for("ended 0")


class Locales(ShellCase):
    """A bare terminal, so that the test sees every byte."""

    LOCALES = ({}, {"LC_ALL": "C"}, {"LANG": "POSIX"}, {"LANG": "xx_XX.UTF-8"}, {"LC_ALL": "en_US.ISO-8859-1"}, {"LANG": "C.UTF-8"})

    def start(self, locale):
        self.terminal, inside = pty.openpty()
        self.addCleanup(os.close, self.terminal)
        environment = {name: value for name, value in self.environment.items() if name != "LANG"} | {"TERM": "xterm"} | locale
        process = subprocess.Popen([cases.options.shell], stdin=inside, stdout=inside, stderr=inside, env=environment)
        os.close(inside)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.commands = 0
        self.type(b"", b"(CONNECTED) 0] ")

    def type(self, keys, expected):
        """Returns what the shell has printed, once that includes `expected`."""
        os.write(self.terminal, keys)
        shown = b""
        while expected not in shown:
            self.assertTrue(select.select([self.terminal], [], [], PATIENCE_S)[0], f"no {expected} in {shown}")
            shown += os.read(self.terminal, 4096)
        return shown

    def enter(self, keys):
        self.commands += 1
        return self.type(keys + b"\r", b"(CONNECTED) %d" % self.commands)

    def stored(self, path):
        return base64.b64decode(self.out("get", "-b", path))

    def test_typed_bytes_are_stored_echoed_and_recalled_in_any_locale(self):
        texts = ("Zürich-東京-🐎".encode(), "Zürich-café".encode("latin-1"), b"\x80a\xe6\x9d\\b\xed\xa0\x80\xc3", "\U000ffefc".encode())
        self.out("create", "/a")
        for locale in self.LOCALES:
            for text in texts:
                with self.subTest(locale=locale, text=text):
                    self.start(locale)
                    self.assertIn(text, self.enter(b"set /a " + text))
                    self.assertEqual(self.stored("/a"), text)
                    self.assertIn(text.replace(b"\\", b"\\134"), (self.directory / ".paddock_history").read_bytes())
                    self.out("set", "/a", "other")
                    self.start(locale)
                    self.assertIn(text, self.enter(b"\x10"))  # Ctrl-P
                    self.assertEqual(self.stored("/a"), text)

    def test_names_are_completed_and_shown_in_the_prompt_in_any_locale(self):
        self.out(text="create /städte\ncreate /städte/Zürich\ncreate /städte/Zöblitz\n")
        for locale in self.LOCALES:
            with self.subTest(locale=locale):
                self.start(locale)
                self.enter(b"cd /st\t")
                self.assertIn("Zöblitz".encode(), self.type(b"set Z\t\t", "Zürich".encode()))
                self.enter(f"ü\t {len(str(locale))}".encode())
                self.assertEqual(self.stored("/städte/Zürich"), b"%d" % len(str(locale)))
                self.type(b"\r", " /städte] ".encode())

    def test_a_history_file_of_an_earlier_release_is_read(self):
        (self.directory / ".paddock_history").write_bytes(b"_HiStOrY_V2_\ncreate\\040/old\\040\\M-C\\M-<\xc3\xb6\npwd\n")
        self.start({})
        self.enter(b"\x10\x10")
        self.assertEqual(self.stored("/old"), "üö".encode())

    def test_an_editor_gets_the_locale_of_the_user(self):
        self.out("create", "/a")
        script = self.directory / "editor"
        script.write_text("#!/bin/sh\nenv | grep -E '^(LANG|LC_)' > \"$1\"\n")
        script.chmod(0o755)
        self.start({"LANG": "xx_XX.UTF-8"})
        self.enter(f"edit --editor {script} /a".encode())
        self.assertEqual(self.stored("/a"), b"LANG=xx_XX.UTF-8")


if __name__ == "__main__":
    os.environ.pop("TMUX", None)
    main()
