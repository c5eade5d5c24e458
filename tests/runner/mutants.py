"""Reads the mutants and their records, and inserts the mutants into the sources as runtime switches.

docs/internals/simulation.md describes the format. A mutant only adds text around the code that it changes, so mutants of the
same lines compose. Positions count the characters that are not white space, so reformatting breaks no mutant.
"""
import collections
import dataclasses
import re
from pathlib import Path

FOLDERS = {"sim": "tests/sim/mutants", "recipe_sim": "tests/recipe_sim/mutants", "peer_sim": "tests/peer_sim/mutants"}  # by simulator
TABLE = "tests/sim/mutants/kills.txt"
TABLE_HEAD = "# Each mutant, the rule that it breaks, and the run that shows it. scripts/mutants --update rewrites this file.\n"
SWITCH = "tests/sim/mutants/mutant_switch.h"
SWITCH_IN_COPY = f"protocol/base/{Path(SWITCH).name}"  # every module may include this one

CHANGE = re.compile(r"\[-(?P<old>.+?)-\](?:\{\+(?P<new>.+?)\+\})?|\{\+(?P<added>.+?)\+\}", re.DOTALL)


class MutantError(Exception):
    """A mutant is malformed, or does not fit the sources."""


@dataclasses.dataclass(frozen=True)
class Mutant:
    name: str
    description: str
    simulator: str
    excerpts: tuple[tuple[str, str], ...]  # (file, its text with the marked changes)


@dataclasses.dataclass(frozen=True)
class Record:
    rule: str | None  # None: not killed yet, and `trial` is the mode to search in
    trial: str  # a simulator's command line, or "scenario NAME"


@dataclasses.dataclass(frozen=True)
class Wrap:
    """Text to insert before and after a range of a file. The range may be empty."""
    begin: int
    end: int
    before: str
    after: str
    mutant: str


def parse(text: str, simulator: str) -> list[Mutant]:
    preamble, *entries = re.split(r"^# ", text, flags=re.MULTILINE)
    if preamble.strip():
        raise MutantError(f"expected '# NAME: DESCRIPTION', not: {preamble.strip().splitlines()[0]}")
    mutants = []
    for entry in entries:
        head, *rest = re.split(r"^@ (\S+)\n", entry, flags=re.MULTILINE)
        title = re.fullmatch(r"(\w+): (.+)\n", head)
        if not title or not rest:
            raise MutantError(f"expected '# NAME: DESCRIPTION' and '@ FILE', not: # {head.strip()}")
        mutants.append(Mutant(title[1], title[2], simulator, tuple(zip(rest[::2], rest[1::2], strict=True))))
    return mutants


def read_mutants(top: Path) -> dict[str, Mutant]:
    mutants: dict[str, Mutant] = {}
    for simulator, folder in FOLDERS.items():
        for patch in (top / folder).glob("*.patch"):
            raise MutantError(f"{patch.relative_to(top)}: a mutant must be an entry of a *.mutants file")
        for path in sorted((top / folder).glob("*.mutants")):
            for mutant in parse(path.read_text(), simulator):
                if mutants.setdefault(mutant.name, mutant) is not mutant:
                    raise MutantError(f"two mutants are named {mutant.name}")
    return mutants


def read_table(top: Path) -> dict[str, Record]:
    table = {}
    for line in (top / TABLE).read_text().splitlines():
        if not line.strip() or line.startswith("#"):
            continue
        row = re.fullmatch(r"(\w+) +(\w+|-) +((?:sim|recipe_sim|peer_sim|scenario \S+)(?: .+)?)", line.rstrip())
        if not row or row[1] in table:
            raise MutantError(f"{TABLE}: expected one line 'MUTANT RULE RUN' for each mutant, not: {line}")
        table[row[1]] = Record(None if row[2] == "-" else row[2], row[3])
    return table


def write_table(top: Path, table: dict[str, Record]) -> None:
    rows = (f"{name:42} {record.rule or '-':14} {record.trial}\n" for name, record in sorted(table.items()))
    (top / TABLE).write_text(TABLE_HEAD + "".join(rows))


def squeeze(text: str) -> str:
    return "".join(text.split())


def guard(name: str, change: re.Match[str]) -> tuple[str, str]:
    """Returns the text before and after the old code of one change."""
    is_on = f'::paddock::mutants::is_on<"{name}">()'
    if change["added"]:
        return re.sub(r"\bMUTANT\b", is_on, change["added"]), ""
    if not change["new"] or change["old"].endswith(";"):
        return f"{{ if ({is_on}) {{ {change['new'] or ''} }} else {{", "} }"
    return f'::paddock::mutants::choose<"{name}">({change["new"]},', ")"


def locate(name: str, file: str, excerpt: str, squeezed: str) -> list[Wrap]:
    old, changes, done = "", [], 0
    for change in CHANGE.finditer(excerpt):
        if change["old"] and not change["new"] and not change["old"].rstrip().endswith((";", "}")):
            raise MutantError(f"{name} removes part of a statement in {file}; replace the expression with [-old-]{{+new+}}")
        old += squeeze(excerpt[done:change.start()])
        begin = len(old)
        old += squeeze(change["old"] or "")
        changes.append((begin, len(old), change))
        done = change.end()
    old += squeeze(excerpt[done:])
    if not changes:
        raise MutantError(f"{name} marks no change in {file}")
    at = squeezed.find(old)
    if at < 0 or at != squeezed.rfind(old):
        raise MutantError(f"{name}: {file} has this text {'nowhere' if at < 0 else 'more than once'}:\n{excerpt.rstrip()}")
    return [Wrap(at + begin, at + end, *guard(name, change), name) for begin, end, change in changes]


def insert(source: str, wraps: list[Wrap]) -> str:
    texts = collections.defaultdict(list)
    enclosing: list[Wrap] = []

    def close_until(position: int) -> None:
        while enclosing and enclosing[-1].end <= position:
            closed = enclosing.pop()
            texts[closed.end].append(closed.after)

    # At one position, plain insertions come first, and then the ranges from the outside in.
    for wrap in sorted(wraps, key=lambda wrap: (wrap.begin, wrap.end > wrap.begin, -wrap.end)):
        close_until(wrap.begin)
        if enclosing and wrap.end > enclosing[-1].end:
            raise MutantError(f"{wrap.mutant} and {enclosing[-1].mutant} overlap, and neither contains the other")
        texts[wrap.begin].append(wrap.before)
        enclosing.append(wrap)
    close_until(len(source))
    offsets = [offset for offset, character in enumerate(source) if not character.isspace()] + [len(source)]
    for position in sorted(texts, reverse=True):
        source = " ".join([source[:offsets[position]], *texts[position], source[offsets[position]:]])
    return source


def switched_sources(top: Path, mutants: list[Mutant]) -> dict[str, str]:
    """Returns the files that the mutants change or need. The error names every mutant that does not apply."""
    wraps, problems = collections.defaultdict(list), []
    for mutant in mutants:
        if not any("[-" in excerpt or "MUTANT" in excerpt for _, excerpt in mutant.excerpts):
            problems.append(f"{mutant.name} has no switch")
        for file, excerpt in mutant.excerpts:
            try:
                wraps[file] += locate(mutant.name, file, excerpt, squeeze((top / file).read_text()))
            except FileNotFoundError:
                problems.append(f"{mutant.name}: there is no file {file}")
            except MutantError as error:
                problems.append(str(error))
    if problems:
        raise MutantError("\n".join(problems))
    sources = {file: f'#include "{SWITCH_IN_COPY}"\n' + insert((top / file).read_text(), wraps[file]) for file in wraps}
    return sources | {SWITCH_IN_COPY: (top / SWITCH).read_text()}
