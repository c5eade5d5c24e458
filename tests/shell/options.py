#!/usr/bin/env python3
"""Passes every option that the programs' help lists: options.py SERVER --shell build/bin/paddock

The transcripts of options.md have the options that no other transcript has. They run against a server with the admin, TLS and etcd
ports and a SASL user. Most of etcd's flags are passed by the unit tests of their translation.
"""
import itertools
import re
import shlex
import subprocess
from pathlib import Path

import transcripts
from shell_case import REPOSITORY, ShellCase, cases, free_port, main

# isort: split
from harness.keys import Keys

PAGE = Path(__file__).resolve().with_suffix(".md")
OPTION = re.compile(r"^ {2,4}(-[\w-]+(?:, ?-[\w-]+)*)( [A-Z]+\b(?![a-z]))?", re.MULTILINE)
SUBCOMMANDS = ("service register", "service list", "service show", "service watch")
PASSWORD = "test"  # of the SASL user, and of the harness's super user
LOGIN_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule"
STOP_AFTER = """#!/bin/sh
# stop-after TEXT COMMAND...: runs the command until its output contains the text, and shows the output.
text=$1
shift
: >output
"$@" >>output 2>&1 &
for _ in $(seq 600); do
  grep -q "$text" output || ! kill -0 $! 2>/dev/null && break
  sleep 0.05
done
kill $! 2>/dev/null
wait $! 2>/dev/null
cat output
"""


def listed_options(text):
    """Returns {the spellings of an option: whether it takes a value}."""
    return {tuple(re.split(", ?", names)): bool(value) for names, value in OPTION.findall(text)}


def typed_commands(page):
    """Yields the words of each simple command. A line at the prompt becomes a call of `paddock`."""
    for _, first, block in transcripts.blocks(page.read_text()):
        for prefix, pattern in (("", transcripts.COMMAND), ("paddock ", transcripts.PROMPT)):
            for step in transcripts.steps(block, first, pattern):
                lexer = shlex.shlex(prefix + step.typed, posix=True, punctuation_chars=True)
                lexer.whitespace_split = True
                for command in re.split(r"\0[;&|()]+\0", "\0".join(["", *lexer, ""])):
                    yield command.strip("\0").split("\0")


def passed_options(words, global_options):
    """Yields (command, option) for one simple command. The global options belong to the command `paddock`."""
    if "paddockd" in words:
        yield from (("paddockd", word) for word in words)
    if "paddock" not in words:
        return
    words = words[words.index("paddock") + 1:]
    while words and words[0].startswith("-"):
        option = words.pop(0)
        yield "paddock", option
        if option == "-c":
            yield from passed_options(["paddock", *words.pop(0).split()], global_options)
        elif any(option in names and has_value for names, has_value in global_options.items()):
            words.pop(0)
    own = list(itertools.takewhile("--".__ne__, words))
    yield from ((" ".join(own[:2]) if own[0] == "service" else own[0], word) for word in own)
    yield from passed_options(words[len(own):], global_options)


class Options(transcripts.TranscriptCase):
    def setUp(self):
        self.settings = {}  # the base class starts a plain server first
        super().setUp()
        self.server.kill()
        keys = Keys(self.directory)
        keys.issue("server", "/CN=server", hosts="DNS:server.example")
        keys.issue("client", "/CN=client")
        for name, section, logins in (("server", "Server", f'user_ann="{PASSWORD}"'),
                                      ("client", "Client", f'username="ann" password="{PASSWORD}"')):
            (self.directory / f"{name}.jaas").write_text(f"{section} {{ {LOGIN_MODULE} required {logins}; }};\n")
        admin, secure, etcd, spare = (free_port() for _ in range(4))
        self.settings = {"admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "admin.serverPort": admin,
                         "secureClientPortAddress": "127.0.0.1", "secureClientPort": secure,
                         "paddock.etcd.address": "127.0.0.1", "paddock.etcd.port": etcd,
                         "ssl.keyStore.location": keys.store("server"), "ssl.trustStore.location": keys.ca,
                         "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                         "java.security.auth.login.config": self.directory / "server.jaas", "enforceQuota": "true"}
        self.server = self.start_server("configured")
        programs = self.directory / "bin"
        programs.mkdir()
        (programs / "paddockd").symlink_to(self.server.program)
        (programs / "stop-after").write_text(STOP_AFTER)
        (programs / "stop-after").chmod(0o755)
        self.environment.update(PADDOCK_SERVER=f"127.0.0.1:{self.server.port}", PADDOCK_PASSWORD=PASSWORD, ADMIN_PORT=str(admin),
                                SECURE=f"127.0.0.1:{secure}", SPARE=f"127.0.0.1:{spare}", VECTORS=str(REPOSITORY / "tests/vectors"),
                                KRB5_CONFIG="/dev/null", KRB5CCNAME="FILE:no-tickets")

    def start_server(self, name, **settings):
        return super().start_server(name, **self.settings, **settings)

    def test_each_option_has_its_effect(self):
        self.replay_page(PAGE)


class Completeness(ShellCase):
    def server_help(self, *words):
        return subprocess.check_output([cases.options.server, *words, "--help"], text=True)

    def test_a_transcript_passes_each_option_of_each_command(self):
        commands = re.findall(r"(?m)^  ([\w-]+)", self.out("help"))
        texts = {command: self.out("help", command) for command in commands if command != "service"}
        texts |= {program: self.out(*program.split(), "--help") for program in SUBCOMMANDS}
        texts |= {"paddock": self.out("--help"), "paddockd": self.server_help()}
        listed = {command: listed_options(text) for command, text in texts.items()}
        self.assertIn(("--check-interval", "--interval"), listed["service register"])
        self.assertIn(("--overwrite",), listed["cp"])
        passed = set()
        for page in (transcripts.GUIDE, transcripts.FURTHER, PAGE):
            passed.update(pair for words in typed_commands(page) for pair in passed_options(words, listed["paddock"]))
        missing = [f"{command} {names[0]}" for command, options in listed.items() for names in options
                   if not any((command, name) in passed for name in names)]
        self.assertFalse(missing, f"add transcripts to {PAGE.name}")

    def test_a_unit_test_or_a_transcript_passes_each_flag_of_etcd(self):
        sources = "".join(path.read_text() for path in (PAGE, *(REPOSITORY / "tests/unit/server_etcd_entry").glob("*.cpp")))
        flags = re.findall(r"(?m)^  (--[a-z0-9-]+)", self.server_help("--etcd"))
        self.assertIn("--initial-cluster", flags)
        self.assertFalse([flag for flag in flags if not re.search(rf'[" ]{flag}[=" ]', sources)])


if __name__ == "__main__":
    main()
