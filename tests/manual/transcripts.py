"""Splits the manual's `console` blocks into commands, and compares the output that a page shows with the real one."""
import re

from manual.pages import blocks

# A command is a loop up to its `done`, or a line with its continuation lines.
STEP = re.compile(r"^\$ (.*; do\n(?:.*\n)*?done$|(?:.*\\\n)*.*)((?:\n(?!\$ ).*)*)", re.MULTILINE)
QUESTION = "Go on? Type yes: yes"  # only a terminal shows it

# These values differ from run to run. A number that is part of a name stays, as in zk1:2281 or server.4.
VARIABLE = [(re.compile(pattern), name) for pattern, name in (
    (r"\d{4}-\d\d-\d\d[ T][\d:.+]*\d|\d{8}T\d{6}Z-[0-9a-f]{16}", "TIME"),
    (r"0x[0-9a-f]+|(?<=version=)[0-9a-f]+", "ID"),
    (r"\b(leader|follower)\b", "VOTER"),
    (r"\bfd00:[0-9a-f:]+", "N"),  # a client can connect with IPv6 where the page shows IPv4
    (r"(?<![^ (])\d+(\.\d+)*\b", "N"),
    (r"(?<=N backup)s", ""),
)]


def steps(transcript):
    """(command, shown output) for each `$ ` prompt."""
    assert transcript.startswith("$ "), f"not a transcript:\n{transcript}"
    return [(command, shown.strip()) for command, shown in STEP.findall(transcript)]


def scripts(page, heading):
    """The code blocks below a heading, without prompts and output."""
    return ["\n".join(command for command, _ in steps(block)) if block.startswith("$ ") else block for block in blocks(page, heading)]


def _masked(line):
    line = " ".join(line.split())
    for pattern, name in VARIABLE:
        line = pattern.sub(name, line)
    return line


def first_missing_line(shown, output):
    """None if `output` has the shown lines in their order. `...` stands for any text.

    Further lines are allowed, because a restore also lists the nodes of a running client, and a busy machine causes warnings.
    """
    printed = map(_masked, output.splitlines())
    for line in shown.splitlines():
        pattern = ".*".join(re.escape(part.strip()) for part in _masked(line).split("..."))
        if line not in ("", "...", QUESTION) and not any(re.fullmatch(pattern, each) for each in printed):
            return line
    return None
