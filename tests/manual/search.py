#!/usr/bin/python3
"""A search of the manual for a standard term finds the page that explains it, and every page has the manual's form."""
import re
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from manual.pages import HEADING, TOP, code_blocks, prose

DOCS = TOP / "docs"
PAGES = {str(path.relative_to(DOCS).with_suffix("")): path for path in [*DOCS.glob("*.md"), *DOCS.glob("internals/*.md")]}

# Main subjects: the page must be the first result.
SUBJECTS = {
    "overview": ["consensus", "ZAB", "znode"],
    "guarantees": ["guarantee", "durability", "ordering", "failover", "stale read", "tolerated failures", "host failure", "failure detector"],
    "fresh-reads": ["linearizable read"],
    "undo": ["change history"],
    "operating": ["bootstrap", "disaster recovery", "different cluster", "quarantine", "force recovery", "rolling restart"],
    "troubleshooting": ["troubleshoot", "startup fails"],
    "corruption": ["corruption", "scrub"],
    "sizing": ["sizing", "capacity planning"],
    "upgrading": ["upgrading", "rolling upgrade"],
    "security": ["keytab", "certificate authority", "permissions"],
    "console": ["web console"],
}

# Terms that several pages use: the page must be among the results.
TERMS = {
    "overview": ["ensemble", "quorum", "session", "watch", "discovery", "synchronization", "broadcast", "transaction log", "standalone"],
    "guarantees": ["fencing token", "lock handle", "unreachable host", "confirmed by a quorum", "expire", "timeout"],
    "undo": ["point-in-time read", "point-in-time restore"],
    "operating": ["cluster identity", "epoch history", "leadership", "transfer leadership", "disconnect clients", "grace period",
                  "non-voting recovering server"],
    "limits": ["rate limit", "throttle", "error code", "rejected", "request", "response", "in flight"],
    "configuration": ["suspicious setting", "diagnostic", "warning", "takes precedence", "directory", "exit code"],
    "security": ["authenticate", "credentials", "trust"],
    "monitoring": ["healthy", "unhealthy", "health status", "replication lag"],
    "console": ["status snapshot", "critical"],
    "troubleshooting": ["I/O error", "system error", "intact"],
    "performance": ["CPU time"],
    "migrating": ["import"],
    "recipes": ["leader election", "fencing token", "wait queue", "contender node"],
    "client": ["deadline", "cancellation"],
    "internals/tour": ["module", "dependency", "state machine", "background tasks", "admin service"],
    "internals/rules": ["write barrier", "durable vote", "acknowledgement"],
    "internals/glossary": ["committed-log cache", "in-memory log", "read-write server probe", "session identity", "condition variable",
                           "log summary", "wait reason", "leader handover", "observer master selector", "peer fuzzing", "reference server"],
}


def search(term):
    """The pages that contain the term, best first: user pages, then by title, heading and number of matches."""
    pattern = re.compile(r"\b" + r"\s+".join(map(re.escape, term.split())), re.IGNORECASE)
    ranks = {}
    for name, path in PAGES.items():
        text = re.sub(r"\]\([^)]*\)", "]", path.read_text())
        in_heading = [bool(pattern.search(heading)) for heading in HEADING.findall(prose(text))]
        if matches := len(pattern.findall(text)):
            ranks[name] = ("/" not in name, in_heading[0], any(in_heading), matches)
    return sorted(ranks, key=ranks.get, reverse=True)


class Search(unittest.TestCase):
    def test_the_page_of_a_main_subject_is_the_first_result(self):
        wrong = {term: search(term)[:3] for page, terms in SUBJECTS.items() for term in terms if search(term)[:1] != [page]}
        self.assertEqual(wrong, {})

    def test_each_standard_term_is_found_on_its_page(self):
        self.assertEqual([(term, page) for page, terms in TERMS.items() for term in terms if page not in search(term)], [])


class Form(unittest.TestCase):
    def pages_where(self, is_wrong):
        return [str(path.relative_to(TOP)) for path in [TOP / "README.md", *PAGES.values()] if is_wrong(path)]

    def test_the_readme_links_to_every_user_page(self):
        readme = (TOP / "README.md").read_text()
        self.assertEqual([name for name, path in PAGES.items() if "/" not in name and f"({path.relative_to(TOP)})" not in readme], [])

    def test_code_blocks_are_fenced_and_name_their_language(self):
        self.assertEqual(self.pages_where(lambda path: re.search(r"\n\n {4,}\S", prose(path.read_text()))), [])
        self.assertEqual(self.pages_where(lambda path: not all(block.language for block in code_blocks(path))), [])

    def test_every_table_column_has_a_heading(self):
        def has_empty_heading(path):
            return any(re.search(r"\| *\|", row) for row in re.findall(r"(?m)^(\|.*)\n\|[-|: ]+$", prose(path.read_text())))
        self.assertEqual(self.pages_where(has_empty_heading), [])


if __name__ == "__main__":
    unittest.main()
