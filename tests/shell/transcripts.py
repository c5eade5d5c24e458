#!/usr/bin/python3
"""Replays the transcripts of docs/shell.md and transcripts.md: transcripts.py SERVER --shell build/bin/paddock.

A transcript is a fenced block with lines "$ COMMAND", which a shell runs, or "[paddock: ...] LINE" and "multi> LINE",
which one `paddock` reads from its input. Below each stands what it prints, on either output. The blocks under one heading
go on one server, which is new at each heading. "..." stands for anything, within a line or for any lines; times, session
ids, digests, ports, the counter of a zxid and the number of blanks between columns are not compared. 127.0.0.1:2181 is the
server, `data` its dataDir. A block without such lines is no transcript."""
import os
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from shell_case import PATIENCE_S, REPOSITORY, ShellCase, cases, main  # noqa: E402

GUIDE = REPOSITORY / "docs" / "shell.md"
FURTHER = Path(__file__).resolve().with_suffix(".md")
DEFAULT = "127.0.0.1:2181"
COMMAND = re.compile(r"\$ (.*)")
PROMPT = re.compile(r"(?:\[paddock: [^\]]*\]|multi>) (.*)")
VARIES = [(re.compile(r"(?<=digest )0x[0-9a-f]+|(?<=digest\":\")0x[0-9a-f]+|0x[0-9a-f]{12,}"), "HEX"),
          (re.compile(r"\b0x1000000[0-9a-f]{2}\b"), "ZXID"),
          (re.compile(r"[A-Z][a-z]{2} [A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d UTC \d{4}"), "DATE"),
          (re.compile(r"\b1\d{12}\b|\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3}"), "TIME"),
          (re.compile(r"127\.0\.0\.1:\d+"), "ADDRESS")]


class Step:
    """What is typed and what is printed."""

    def __init__(self, line, typed):
        self.line = line
        self.typed = typed
        self.printed = []


def blocks(text):
    """(heading, number of the first line, lines) of each fenced block."""
    heading, block, first = "", None, 0
    for number, line in enumerate(text.splitlines(), 1):
        if line.startswith("```") and block is None:
            block, first = [], number + 1
        elif line.startswith("```"):
            yield heading, first, block
            block = None
        elif block is not None:
            block.append(line)
        elif line.startswith("#"):
            heading = line.strip("# ")


def steps(block, first, pattern):
    found = []
    for number, line in enumerate(block, first):
        typed = pattern.fullmatch(line)
        if typed:
            found.append(Step(number, typed.group(1)))
        elif found:
            found[-1].printed.append(line)
    return found


def comparable(lines):
    text = "\n".join(re.sub(" {2,}", "  ", line.rstrip()) for line in lines).strip("\n")
    for pattern, word in VARIES:
        text = pattern.sub(word, text)
    return text


def as_pattern(lines):
    return "".join(r"[\s\S]*?" if part == "..." else re.escape(part)
                   for part in re.split(r"(\.\.\.)", comparable(lines)))


class TranscriptCase(ShellCase):
    def start_server(self, name, **settings):
        server = super().start_server(name, **settings)
        link = self.directory / "data"
        link.unlink(missing_ok=True)
        link.symlink_to(server.settings["dataDir"])
        return server

    def check(self, step, got):
        if got and got[0].endswith("its last write may be seen in part"):
            got = [line for line in got if not line.startswith("torn: ")]  # it was
        if not re.fullmatch(as_pattern(step.printed), comparable(got)):
            expected = "\n".join(step.printed)
            self.fail(f"{self.page}:{step.line}: '{step.typed}' should print\n{expected}\nand prints\n" + "\n".join(got))

    def replay_commands(self, found):
        """In one sh, so that $? and variables mean what they say."""
        mark = "--- end of a step ---"
        script = "".join(f"{step.typed.replace(DEFAULT, self.environment['PADDOCK_SERVER'])}\n{{ code=$?; echo '{mark}'; (exit $code); }} 2>&1\n" for step in found)
        programs = self.directory / "bin"
        programs.mkdir(exist_ok=True)
        if not (programs / "paddock").exists():
            (programs / "paddock").symlink_to(cases.options.shell)
        done = subprocess.run(["sh"], input=script, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=PATIENCE_S * 2, cwd=self.directory,
                              env={**self.environment, "PATH": f"{programs}:{os.environ['PATH']}"})
        for step, got in zip(found, done.stdout.split(mark + "\n")):
            self.check(step, got.splitlines())

    def replay_prompt(self, found):
        """All at once: what one step prints is not told from what the next does."""
        script = "".join(step.typed + "\n" for step in found)
        done = subprocess.run([str(cases.options.shell)], input=script, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=PATIENCE_S, env=self.environment)
        whole = Step(found[0].line, found[0].typed)
        whole.printed = [line for step in found for line in step.printed]
        self.check(whole, done.stdout.splitlines())

    def replay_page(self, page):
        self.page = page
        heading, replayed = None, 0
        for title, first, block in blocks(page.read_text()):
            kinds = ((COMMAND, self.replay_commands), (PROMPT, self.replay_prompt))
            for pattern, replay in kinds:
                found = steps(block, first, pattern)
                if not found:
                    continue
                if heading not in (None, title):
                    self.server.kill()
                    self.server = self.start_server("server-%d" % replayed)
                    self.environment["PADDOCK_SERVER"] = "127.0.0.1:%d" % self.server.port
                heading = title
                replay(found)
                replayed += len(found)
                break
        self.assertGreater(replayed, 30, "where are the transcripts?")


class Transcripts(TranscriptCase):
    def test_the_guide_tells_what_happens(self):
        self.replay_page(GUIDE)

    def test_further_commands_and_errors_print_their_transcripts(self):
        self.replay_page(FURTHER)

    def test_the_guide_has_an_entry_for_every_command_and_option(self):
        first_cells = " ".join(re.findall(r"(?m)^\| (`.*?) \| ", GUIDE.read_text()))
        entries = set(re.findall(r"`([\w-]+)", first_cells))
        commands = {line.split()[0] for line in self.out("help").splitlines() if line.startswith("  ")}
        options = set(re.findall(r"(?m)^  (?:-\w, )?(--[a-z-]+)", self.out("--help")))
        self.assertEqual((commands | options) - entries, set())

    def test_the_guide_gives_each_command_the_flags_of_the_command_table(self):
        manual = re.sub(r"\\f[IR]", "", self.out("--manual-sections").replace("\\-", "-"))
        table = {}  # by command, with those of its subcommands: the spellings of each flag, and its value
        for name, body in re.findall(r"(?m)^\\fB(\w+).*\n.*\n\.RS\n((?s:.*?))^\.RE", manual):
            table.setdefault(name, set()).update(re.findall(r"(?m)^\\fB(-[\w-]+(?:, -[\w-]+)?) ?(.*)", body))
        self.assertIn(("--at", "WHEN"), table["ls"])
        guide, reference = GUIDE.read_text().split("## Command reference")
        synopses = re.findall(r"`(.*?)`", " ".join(re.findall(r"(?m)^\| (`.*?) \| ", reference)))
        sections = {"lock": "Locks", "elect": "Locks", "semaphore": "Locks", "service": "Services", "agent": "agent"}
        del table["bench"]  # the guide refers to its --help
        for name, flags in table.items():
            with self.subTest(name):
                text = (re.search(rf"(?s)## {sections[name]}.*?\n## ", guide)[0] if name in sections
                        else " ".join(each for each in synopses if each.split()[0] == name))
                # The guide describes these two once for all commands.
                shown = {"--digest", "--fresh", *re.findall(r"(?<![\w-])--?\w[\w-]*", text)}
                self.assertEqual([names for names, _ in flags if shown.isdisjoint(names.split(", "))], [])
                if name not in sections:
                    takes_value = {flag: bool(value) for names, value in flags for flag in names.split(", ")}
                    self.assertLessEqual(shown, {"--digest", "--fresh", *takes_value})
                    for flag, value in re.findall(r"\[(-[\w-]+)( [A-Z:]+)?\]", text):
                        self.assertEqual(bool(value), takes_value[flag], flag)


if __name__ == "__main__":
    main()
