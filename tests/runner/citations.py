#!/usr/bin/env python3
"""Does what documents, comments and scripts cite exist? Files and folders of this repository, headings, numbered sections, rules.

  citations.py [FILE...]     without files: all

Paths of users and of other projects are passed over: a path counts if it begins with a folder of this repository.
"""
import fnmatch
import re
import subprocess
import sys
from pathlib import Path, PurePosixPath

TOP = Path(__file__).resolve().parents[2]
RULES = "docs/internals/rules.md"
# Recorded, or wrong on purpose.
UNREAD = ("LICENSE", "*.json", "*.patch", "tests/fuzz/corpus/*", "tests/vectors/*.txt", "tests/runner/test_citations.py",
          "tests/runner/exempt.txt", "tests/runner/test_lint.py")
IN_THE_ARCHIVE = {"conf/zoo_sample.cfg"}

CODE = (".h", ".cpp", ".java")
SOURCE = (".h", ".cpp", ".md", ".py", ".scenario", ".patch", ".cmake")
PROSE_ROOTS = ("client", "server", "protocol", "znode")  # "client/server" is no path

PATH = re.compile(r"(`?)(?<![\w/.$~{}<>@%+=\\-])(?:\./)?((?:[\w.-]+/)+[\w.*{},-]*)(?:#([\w-]+))?")
NAME = re.compile(r"(?<![\w/.<>$*{}-])[\w-]+(?:\.\d+)*\.(?:h|cpp|md|py|scenario|patch)\b(?![\w/.(])")
# "docs/protocol/quorum.md 7.2", "docs/protocol/client.md sections 4, 5 and 12.1"
SECTIONS = re.compile(r"\b(docs/[\w/]+\.md)\s+(?:sections?\s+)?(\d+(?:\.\d+)*(?:(?:,|\s+and|\s+to)\s+\d+(?:\.\d+)*)*)\b")
NAMED_RULES = re.compile(r'\b[Rr]ules?((?:(?:,|\s+and)?\s+"[A-Za-z][A-Za-z\s-]+")+)')
LINK = re.compile(r"\[[^\]]*\]\(([\w./:#~-]*[./#][\w./:#~-]*)\)")
MARKDOWN_CODE = re.compile(r"^```.*?^```|`[^`\n]+`", re.DOTALL | re.MULTILINE)
CPP = re.compile(r'R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])\'|(//[^\n]*|/\*.*?\*/)', re.DOTALL)
LINE_BREAK = re.compile(r"\n[ \t]*(?://+|#+|\*)?[ \t]*")


def blank(text):
    """As long, with its lines, so that what follows stays where it is."""
    return re.sub(r"[^\n]", " ", text)


def comments(code):
    kept, end = [], 0
    for found in CPP.finditer(code):
        kept += [blank(code[end:found.start()]), found[0] if found[2] else blank(found[0])]
        end = found.end()
    return "".join(kept) + blank(code[end:])


def headings(page):
    """By their anchors, as GitHub makes them."""
    known = {}
    for heading in re.findall(r"^#+ +(.+?) *$", re.sub(r"(?ms)^```.*?^```", "", page), re.MULTILINE):
        text = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading).replace("`", "")
        plain = re.sub(r"[^\w\- ]", "", text.lower()).replace(" ", "-")
        copies = sum(anchor == plain or re.fullmatch(re.escape(plain) + r"-\d+", anchor) is not None for anchor in known)
        known[f"{plain}-{copies}" if copies else plain] = text
    return known


def alternatives(path):
    """wal.{h,cpp} is two files."""
    found = re.search(r"\{([^{}]*)\}", path)
    if not found:
        return [path]
    return [whole for part in found[1].split(",") for whole in alternatives(path[:found.start()] + part + path[found.end():])]


def from_top(folder, target):
    """Without ".."; None if it leads out."""
    parts = []
    for part in (PurePosixPath(folder) / target).parts:
        if part == "/" or part == ".." and not parts:
            return None
        if part == "..":
            parts.pop()
        else:
            parts.append(part)
    return "/".join(parts) or "."


class Repository:
    def __init__(self, texts):
        """The text of each file, by its path; None: it is not read."""
        self.texts = texts
        self._headings = {}
        self.folders = {str(folder) for file in texts for folder in PurePosixPath(file).parents} - {"."}
        self.paths = self.folders | set(texts) | {"."}
        self.roots = {folder for folder in self.folders if "/" not in folder}
        self.ends = {"/".join(parts[start:]) for parts in (file.split("/") for file in texts) for start in range(len(parts))}
        self.names = {folder.split("/")[-1] for folder in self.folders}

    def headings(self, page):
        if page not in self._headings:
            self._headings[page] = headings(self.texts.get(page) or "")
        return self._headings[page]

    def has(self, path, anywhere=False):
        known = self.ends if anywhere else self.paths
        return path in known or "*" in path and bool(fnmatch.filter(known, path))

    def complaints(self, file):
        """(line, what) for each thing that is not there."""
        text = comments(self.texts[file]) if file.endswith(CODE) else self.texts[file]
        joined = LINE_BREAK.sub(lambda found: " " * len(found[0]), text)
        told = [*self._paths(file, text), *self._sections(joined), *self._rules(joined)]
        if file.endswith((".md", *CODE)):
            told += [(found.start(), f"{found[0]}: no such file") for found in NAME.finditer(text) if found[0] not in self.ends]
        if file.endswith(".md"):
            told += self._links(file, text)
        return sorted({(text.count("\n", 0, where) + 1, what) for where, what in told})

    def _paths(self, file, text):
        for quoted, path, anchor, where in ((*found.groups(), found.start()) for found in PATH.finditer(text)):
            for one in alternatives(path.rstrip(".,-/")):
                if not self._counts(file, one, quoted) or one in IN_THE_ARCHIVE:
                    continue
                near = from_top(PurePosixPath(file).parent, one)
                if not (self.has(one) or self.has(near) or one.endswith(SOURCE) and self.has(one, anywhere=True)):
                    yield where, f"{one}: no such file"
                elif anchor and one in self.texts and anchor not in self.headings(one):
                    yield where, f"{one}#{anchor}: no such heading"

    def _counts(self, file, path, quoted):
        first, last = path.split("/")[0], path.split("/")[-1]
        if first not in self.roots:
            return path.endswith(SOURCE) and first in self.names
        if "." in last or first == "scripts":
            return True
        # Without an ending it may be a target of CMake, a pattern, or half a sentence.
        return file.endswith((".md", *CODE)) and (bool(quoted) or first not in PROSE_ROOTS)

    def _sections(self, text):
        for found in SECTIONS.finditer(text):
            known = {number[0] for heading in self.headings(found[1]).values() if (number := re.match(r"\d+(\.\d+)*", heading))}
            for number in re.findall(r"\d+(?:\.\d+)*", found[2]) if known else ():
                if number not in known:
                    yield found.start(), f"{found[1]} {number}: no such section"

    def _rules(self, text):
        known = {heading.lower() for heading in self.headings(RULES).values()}
        for found in NAMED_RULES.finditer(text) if known else ():
            for name in re.findall(r'"([^"]+)"', found[1]):
                if " ".join(name.lower().split()) not in known:
                    yield found.start(), f'rule "{name}": not in {RULES}'

    def _links(self, file, text):
        text = MARKDOWN_CODE.sub(lambda found: blank(found[0]), text)
        for link, where in ((found[1], found.start()) for found in LINK.finditer(text) if ":" not in found[1]):
            target, _, anchor = link.partition("#")
            page = from_top(PurePosixPath(file).parent, target) if target else file
            if page is None:
                yield where, f"{link} leads out of the repository"
            elif not self.has(page):
                yield where, f"{link}: no such file"
            elif anchor and page in self.texts and anchor not in self.headings(page):
                yield where, f"{link}: no such heading"


def read(path):
    if any(fnmatch.fnmatchcase(path, pattern) for pattern in UNREAD):
        return None
    try:
        return (TOP / path).read_text()
    except UnicodeDecodeError:
        return None


def main():
    listed = subprocess.run(["git", "-C", str(TOP), "ls-files", "-z"], capture_output=True, text=True, check=False)
    repository = Repository({path: read(path) for path in listed.stdout.split("\0") if path and (TOP / path).is_file()})
    files = [str(Path(path).resolve().relative_to(TOP)) for path in sys.argv[1:]] or repository.texts
    told = [f"{file}:{line}: {what}" for file in files if repository.texts[file] for line, what in repository.complaints(file)]
    print("\n".join([*told, f"{len(repository.texts)} files, {len(told)} citations of what is not there"]))
    return 1 if told else 0


if __name__ == "__main__":
    sys.exit(main())
