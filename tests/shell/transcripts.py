#!/usr/bin/env python3
"""Replays the transcripts of docs/shell.md and transcripts.md: transcripts.py SERVER --shell build/bin/paddock.

A transcript is a fenced block with lines "$ COMMAND", which a shell runs, or "[paddock: ...] LINE" and "multi> LINE",
which one `paddock` reads from its input. Below each stands what it prints, on either output. The blocks under one heading
go on one server, which is new at each heading. "..." stands for anything, within a line or for any lines; times, session
ids, digests, ports, the counter of a zxid and the number of blanks between columns are not compared. 127.0.0.1:2181 is the
server, `data` its dataDir, and nobody listens on 127.0.0.1:2182. A block without such lines is no transcript."""
import os
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from shell_case import PATIENCE_S, REPOSITORY, ShellCase, cases, free_port, main  # noqa: E402

GUIDE = REPOSITORY / "docs" / "shell.md"
REFERENCE = REPOSITORY / "docs" / "shell-reference.md"
ON_SEVERAL_HOSTS = "Run a cron job on one of several hosts"  # tests/manual/jobs.py replays it
WITH_OLD_NODES = "Delete old nodes"  # cleanup.py replays it
FURTHER = Path(__file__).resolve().with_suffix(".md")
DEFAULT, STOPPED = "127.0.0.1:2181", "127.0.0.1:2182"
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
        if STOPPED in script:
            script = script.replace(STOPPED, f"127.0.0.1:{free_port()}")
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

    def replay_page(self, page, least=30):
        self.page = page
        heading, replayed = None, 0
        for title, first, block in blocks(page.read_text()):
            kinds = ((COMMAND, self.replay_commands), (PROMPT, self.replay_prompt))
            for pattern, replay in kinds:
                found = steps(block, first, pattern)
                if not found or title in (ON_SEVERAL_HOSTS, WITH_OLD_NODES):
                    continue
                if heading not in (None, title):
                    self.server.kill()
                    self.server = self.start_server("server-%d" % replayed)
                    self.environment["PADDOCK_SERVER"] = "127.0.0.1:%d" % self.server.port
                heading = title
                replay(found)
                replayed += len(found)
                break
        self.assertGreater(replayed, least, "where are the transcripts?")


class Transcripts(TranscriptCase):
    def test_the_guide_tells_what_happens(self):
        self.replay_page(GUIDE, least=20)

    def test_further_commands_and_errors_print_their_transcripts(self):
        self.replay_page(FURTHER)

    def test_the_reference_is_up_to_date(self):
        self.assertEqual(REFERENCE.read_text(), self.out("--markdown-reference"),
                         "regenerate it: build/bin/paddock --markdown-reference >docs/shell-reference.md")

    def test_the_reference_has_every_command_and_option_of_the_help(self):
        start, *rest = re.split(r"(?m)^### paddock (.*)", REFERENCE.read_text())
        sections = dict(zip(rest[::2], rest[1::2]))
        self.assertEqual(list(sections), re.findall(r"(?m)^  ([\w-]+)", self.out("help")))
        [digest] = re.findall(r"(?m)^\| `--digest .*\n", start)
        for name, section in sections.items():
            sections[name] += digest + "".join(sections[model] for model in re.findall(r"exit codes are those of \[`(.*?)`", section))
        texts = [(self.out("help", name), section) for name, section in sections.items()] + [(self.out("--help"), start)]
        self.assertEqual([flag for text, section in texts for flag in re.findall(r"(?m)^ {2,4}(-[\w-]+)", text)
                          if not re.search(rf"(?m)^\| `{flag}[`, ]", section)], [])


if __name__ == "__main__":
    main()
