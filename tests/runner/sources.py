"""Lists the project's files, and decides which of them the linters check and in which language each is written."""
import os
import re
import subprocess
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
EXEMPT = "tests/runner/exempt.txt"
SUFFIXES = {".h": "c++", ".hpp": "c++", ".cpp": "c++", ".c": "c", ".py": "python", ".sh": "shell", ".bash": "shell",
            ".js": "javascript", ".mjs": "javascript", ".cjs": "javascript", ".go": "go"}
INTERPRETERS = {"python": rb"#!.*\bpython", "shell": rb"#!.*\b(ba|da)?sh\b|# shellcheck shell=", "javascript": rb"#!.*\bnode\b"}
# Without git, these stand in for .gitignore.
GENERATED_AT_TOP = {"build", "paddock-data", "paddock-ensemble"}
GENERATED = {".git", ".cache", ".mypy_cache", ".ruff_cache", "__pycache__", "node_modules"}
NOT_SOURCE = ("tests/fuzz/corpus/", "tests/vectors/")


def _listed_by_git(top):
    """Returns None if git is missing or cannot read a repository at `top`."""
    if not (top / ".git").exists():
        return None
    try:
        listed = subprocess.run(["git", "-C", top, "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                                capture_output=True, text=True, check=True)
    except (OSError, subprocess.CalledProcessError):
        return None
    return listed.stdout.split("\0")


def _found_on_disk(top):
    for directory, children, names in os.walk(top):
        skipped = GENERATED | (GENERATED_AT_TOP if Path(directory) == top else set())
        children[:] = [child for child in children if child not in skipped and not Path(directory, child, "CMakeCache.txt").exists()]
        yield from (str(Path(directory, name).relative_to(top)) for name in names)


def project_files(top=TOP):
    """Returns sorted paths relative to `top`, including files that are not committed yet."""
    return sorted({path for path in _listed_by_git(top) or _found_on_disk(top) if (top / path).is_file()})


def exempt_files(top=TOP):
    return {line.strip() for line in (top / EXEMPT).read_text().splitlines() if line.strip() and not line.startswith("#")}


def checked_files(top=TOP):
    exempt = exempt_files(top)
    return [path for path in project_files(top) if path not in exempt and not path.startswith(NOT_SOURCE)]


def changed_since(commit, files, top=TOP):
    """Returns the files that are new or differ from the commit: all of them if .clang-tidy differs or the commit is missing.

    A move is no difference, and neither are the includes of the project's headers, which follow a move.
    """
    def git(*arguments):
        return subprocess.run(["git", "-C", top, *arguments], capture_output=True, text=True, check=True).stdout

    try:
        listed = git("diff", "-z", "--numstat", "--find-renames", "-l0", '-I^#include "', "--relative", commit, "--")
        entries = re.findall(r"(\S+\t\S+)\t(?:\0([^\0]+)\0)?([^\0]+)\0", listed)  # counts, the path before a move, the path
        moved = {path for _, before, path in entries if before}
        changed = {path for counts, _, path in entries if counts != "0\t0"}
        gone = {before for _, before, _ in entries}
        unchanged = (set(git("ls-tree", "-rz", "--name-only", commit).split("\0")) - gone | moved) - changed
    except (OSError, subprocess.CalledProcessError):
        print(f"this checkout does not have the commit {commit}, so all files are checked", flush=True)
        return files
    return files if ".clang-tidy" in changed else [path for path in files if path not in unchanged]


def language(path, top=TOP):
    """Goes by the suffix, or else by the first line. Returns None for a file that no linter reads."""
    if Path(path).suffix in SUFFIXES:
        return SUFFIXES[Path(path).suffix]
    with (top / path).open("rb") as file:
        first_line = file.readline(200)
    return next((name for name, pattern in INTERPRETERS.items() if re.match(pattern, first_line)), None)


def prune_exempt(top=TOP):
    """Drops deleted files from the list, so that a later file of the same name is checked."""
    lines = (top / EXEMPT).read_text().splitlines()
    (top / EXEMPT).write_text("".join(f"{line}\n" for line in lines if line.startswith("#") or (top / line).is_file()))
