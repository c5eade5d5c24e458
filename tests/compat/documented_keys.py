#!/usr/bin/env python3
"""The manual has every setting, log event and four-letter word of the server, and none that the server does not have.

docs/configuration.md is held against what print_keys, whose path is the argument, reports, docs/log-events.md against the names and fields of
the events that the server logs, and docs/admin-port.md against the words that it knows.
"""
import re
import sys
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness.known_keys import known_keys

TOP = Path(__file__).resolve().parents[2]
KEYS, EVENTS, WORDS = "docs/configuration.md", "docs/log-events.md", "docs/admin-port.md"
# Their names are an operator's choice, or are read by zab::MembershipLines.
FREE = {"server.N", "group.N", "weight.N", "version", "authProvider.N", "paddock.reader.NAME"}
STRING = r'"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(rf"//[^\n]*|/\*.*?\*/|R\"\(.*?\)\"|'(?:[^'\\]|\\.)'|{STRING}(?:\s*{STRING})*", re.DOTALL)
# Neighbouring statements have no part in a call; a string may hold a ';'.
LOGGED = re.compile(rf"logging::(?:info|warn|error|critical)\(((?:{STRING}|[^;\"])*);")
FIELD = re.compile(r'\{\s*"(\w+)",')
# A name of an event, or a part of one.
WORD = re.compile(r'"([a-z]+(?:_[a-z]+)*)"')


def code_of(path):
    """C++ without comments, raw strings and characters, and with strings that follow each other as one."""
    def plain(match):
        token = match[0]
        if token.startswith('"'):
            return '"' + "".join(part[1:-1] for part in re.findall(STRING, token)) + '"'
        return "" if token.startswith("/") else "0"
    return TOKEN.sub(plain, path.read_text())


def sources():
    for folder in ("server", "protocol", "znode"):
        for path in sorted((TOP / folder).rglob("*")):
            if path.suffix in (".cpp", ".h"):
                yield path


def names_in(text):
    """The strings of a table in C++ that begin an entry or are one."""
    return set(re.findall(r'(?:^|[{,])\s*"([^"]+)"', text, re.MULTILINE))


def table(path, name):
    """What stands in the braces of the array `name`."""
    found = re.search(rf"\b{name} = std::to_array.*?\(\s*\{{(.*?)\}}\);", code_of(TOP / path), re.DOTALL)
    assert found, f"{path} has no array {name} as this test expects it"
    return found[1]


# --- Settings

def documented_keys(text):
    """Of each table with a column `Key`: key -> the section, whether SIGHUP takes it over, and the default."""
    keys, section, columns = {}, "", None
    for line in text.splitlines():
        cells = [cell.strip() for cell in line.strip("|").split("|")]
        if line.startswith("#"):
            section = line.strip("# ")
        elif not line.startswith("|"):
            columns = None
        elif columns is None:
            columns = cells
        elif columns[0] == "Key":
            reloads = dict(zip(columns, cells)).get("SIGHUP") == "yes"
            names = re.findall(r"`([^`]+)`", cells[0])
            defaults = dict(zip(columns, cells)).get("Default", "").replace("`", "").split(", ")  # one for all, or one for each
            keys.update({key: (section, reloads, defaults[i % len(defaults)]) for i, key in enumerate(names)})
    return keys


def wrong_keys():
    declared = known_keys(sys.argv[1])
    known = declared.keys()
    idle = {key for key in known if not declared[key].has_effect}
    adjustable = {key for key in known if declared[key].effect == "at_reload"}
    told = documented_keys((TOP / KEYS).read_text())
    for key in sorted(known - told.keys()):
        yield f"{KEYS}: `{key}` is missing: add a row with its default and meaning to the table of its subject"
    for key in sorted(told.keys() - known - FREE):
        yield f"{KEYS}: `{key}` is no key that the server knows: remove its row"
    for key in sorted(known & told.keys()):
        section, reloads, default = told[key]
        if declared[key].default not in ("", default) and not default.startswith("*"):
            yield f"{KEYS}: `{key}`: the default is {declared[key].default}, not {default}"
        if reloads != (key in adjustable):
            yield f"{KEYS}: `{key}`: the column SIGHUP must {'say yes' if key in adjustable else 'be empty'}"
        if (section == "Accepted, without effect") != (key in idle):
            yield f"{KEYS}: `{key}` belongs {'into' if key in idle else 'not into'} the section \"Accepted, without effect\""


# --- Log events

def fields_of(line):
    return tuple(re.findall(r"(\w+)=", re.sub(r'"[^"]*"', "", line))[1:])


class Call(NamedTuple):
    """One that logs. Its event's name may be put together at run time, of strings in the call or at least in the file."""
    path: Path
    names: set
    spelled_out: bool  # each of the names is logged; else some of them
    fields: tuple
    more_may_follow: bool

    def logs(self, name, fields):
        return name in self.names and (fields == self.fields or self.more_may_follow and fields[:len(self.fields)] == self.fields)


def logged_events():
    for path in sources():
        code = code_of(path)
        for call in LOGGED.findall(code):
            name = re.split(r",\s*(?:\{|std::move)", call)[0]
            words = set(WORD.findall(name))
            suffix = re.search(r'\+ "(\w+)"', name)
            names = words or {word + (suffix[1] if suffix else "") for word in WORD.findall(code)}
            yield Call(path.relative_to(TOP), names, bool(words), tuple(FIELD.findall(call)), "std::move(fields)" in call)


def wrong_events():
    calls = list(logged_events())
    assert len(calls) > 40, "the server logs otherwise than this test expects"
    told = {(name, fields_of(line)) for line, name in re.findall(r"`(event=(\w+)[^`]*)`", (TOP / EVENTS).read_text())}
    for call in calls:
        missing = {name for name in call.names if not any(name == event[0] and call.logs(*event) for event in told)}
        if missing and (call.spelled_out or missing == call.names):
            for name in sorted(missing) if call.spelled_out else ["..."]:
                line = " ".join([f"event={name}", *(f"{field}=<{field}>" for field in call.fields)])
                yield f"{EVENTS}: `{line}` is missing ({call.path}): add it with its meaning and what to do"
    for name, fields in sorted(told):
        if fields and not any(call.logs(name, fields) for call in calls):
            yield f"{EVENTS}: no line of the log is `event={name}` with the fields {', '.join(fields)}: correct or remove it"
    known = set().union(*(call.names for call in calls))
    for page in sorted((TOP / "docs").glob("*.md")):
        for name in sorted(set(re.findall(r"event=(\w+)", page.read_text())) - known):
            yield f"{page.relative_to(TOP)}: the server logs no `event={name}`: correct or remove it"


# --- Four-letter words

def wrong_words():
    known = names_in(table("server/admin/four_letter_words.cpp", "kWords"))
    listed = set(re.findall(r"(?m)^\| `(\w+)` \|", (TOP / WORDS).read_text().partition("# All words\n")[2]))
    for word in sorted(known - listed):
        yield f"{WORDS}: `{word}` is missing: add a row with its response"
    for word in sorted(listed - known):
        yield f"{WORDS}: `{word}` is no word that the server knows: remove its row"


def main():
    wrong = [*wrong_keys(), *wrong_events(), *wrong_words()]
    print("\n".join(wrong))
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
