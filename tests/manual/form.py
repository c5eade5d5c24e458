#!/usr/bin/python3
"""Every page has the manual's form and is in the index, and the links that the product prints lead to a remedy."""
import re
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from manual.catalog import tested_tasks
from manual.pages import TOP, blocks, code_blocks, prose
from runner.citations import CPP, headings

DOCS = TOP / "docs"
INDEX = DOCS / "README.md"
USER_PAGES = sorted(set(DOCS.glob("*.md")) - {INDEX})
PAGES = [TOP / "README.md", *DOCS.glob("*.md"), *DOCS.glob("internals/*.md")]
LINK = re.compile(r"docs/([\w.-]+\.md)(?:#([\w-]+))?")

# The pages that messages, alerts and shipped files name, with the sections that their readers need.
# Released programs keep printing their links, so do not remove a page from this table.
REMEDIES = {
    "backup.md": ["schedule-backups", "copy-backups-off-the-machine", "recover-from-the-loss-of-all-disks", "copy-an-ensemble-for-staging"],
    "clickhouse.md": ["mixed-ensembles"],
    "corruption.md": ["memory-corruption", "replicas-that-differ"],
    "etcd-members.md": ["add-a-member", "remove-or-replace-a-member"],
    "etcd.md": ["when-the-etcd-api-is-unavailable"],
    "installing.md": ["without-root", "other-distributions", "containers-and-kubernetes"],
    "isolation.md": ["turn-isolation-on"],
    "kubernetes.md": ["the-image", "the-helm-chart", "without-helm"],
    "leader-priority.md": ["when-the-leadership-moves"],
    "leaving.md": ["one-server"],
    "limits.md": ["sequence-numbers"],
    "log-events.md": ["rejected-clients"],
    "migrating.md": ["compare-the-replicas", "passwords-that-are-not-ascii", "if-zookeeper-kept-writing-after-the-import"],
    "monitoring.md": ["alerts"],
    "recovery.md": ["if-the-survivor-has-no-vote"],
    "restore.md": ["replace-all-data-on-kubernetes"],
    "secure-ensemble.md": ["limits", "replace-the-cas", "rebuild-under-new-names"],
    "security.md": ["permissions", "session-passwords", "backups-and-the-admin-port", "protected-etcd-keys", "tls-between-servers", "a-first-ensemble-with-tls"],
    "tls.md": ["add-tls-to-a-running-ensemble"],
    "shell-reference.md": ["global-options"],
    "troubleshooting.md": ["there-is-no-leader", "a-server-does-not-join"],
    "upgrading.md": ["ensembles-from-paddock-init"],
}


def printed_links():
    """Yields (file, page, anchor) for the links in the programs' strings, in the web console and in conf/."""
    for folder in ("client", "conf", "protocol", "server", "znode"):
        for path in (TOP / folder).rglob("*"):
            if path.suffix in (".cpp", ".h"):
                text = " ".join(token[0] for token in CPP.finditer(path.read_text()) if not token[2])
            elif path.is_file() and (folder == "conf" or path.suffix in (".js", ".html")):
                text = re.sub(r"(?m)^\s*//.*", "", path.read_text(errors="replace"))
            else:
                continue
            yield from ((str(path.relative_to(TOP)), page, anchor) for page, anchor in LINK.findall(text))


def anchors(page):
    return headings((DOCS / page).read_text())


class Links(unittest.TestCase):
    def test_the_index_links_to_every_user_page(self):
        self.assertIn("(docs/README.md)", (TOP / "README.md").read_text())
        self.assertEqual([page.name for page in USER_PAGES if f"({page.name})" not in INDEX.read_text()], [])

    def test_the_index_names_each_tested_job_and_links_to_its_page(self):
        links = re.findall(r"\[([^]]+)\]\(([^)#]+)", INDEX.read_text())
        self.assertEqual([task for task, page in tested_tasks().items()
                          if not any(task.lower() in text.lower() and target == page for text, target in links)], [])

    def test_every_printed_link_has_a_known_remedy_and_an_existing_anchor(self):
        links = list(printed_links())
        self.assertGreater(len(links), 20)
        self.assertEqual([link for link in links if link[1] not in REMEDIES], [], "add the page and its section to REMEDIES")
        self.assertEqual([(file, page, anchor) for file, page, anchor in links if anchor and anchor not in anchors(page)], [])

    def test_a_link_to_a_procedure_that_replaces_all_data_says_so(self):
        destructive = ("restore-the-whole-ensemble", "restore-with-curl", "recover-from-the-loss-of-all-disks", "replace-all-data-on-kubernetes",
                       "rebuild-under-new-names", "restore-a-volume-snapshot")
        self.assertLessEqual(set(destructive), set(anchors("restore.md")))
        link = re.compile(rf"\[([^\]]*)\]\([^)]*#(?:{'|'.join(destructive)})\)")
        texts = [(page.name, text) for page in PAGES for text in link.findall(page.read_text())]
        self.assertEqual([(page, text) for page, text in texts if not re.search("(?i)restor|recover|replac|rebuild", text)], [])

    def test_the_linked_pages_have_the_sections_with_the_remedies(self):
        self.assertEqual([f"{page}#{anchor}" for page, wanted in REMEDIES.items() for anchor in wanted if anchor not in anchors(page)], [])


class Form(unittest.TestCase):
    def pages_where(self, is_wrong):
        return [str(path.relative_to(TOP)) for path in PAGES if is_wrong(path)]

    def test_code_blocks_are_fenced_and_name_their_language(self):
        self.assertEqual(self.pages_where(lambda path: re.search(r"\n\n {4,}\S", prose(path.read_text()))), [])
        self.assertEqual(self.pages_where(lambda path: not all(block.language for block in code_blocks(path))), [])

    def test_the_readme_has_at_most_900_words(self):
        self.assertLessEqual(len((TOP / "README.md").read_text().split()), 900)

    def test_every_table_column_has_a_heading(self):
        def has_empty_heading(path):
            return any(re.search(r"\| *\|", row) for row in re.findall(r"(?m)^(\|.*)\n\|[-|: ]+$", prose(path.read_text())))
        self.assertEqual(self.pages_where(has_empty_heading), [])

    def test_a_failed_backup_does_not_stop_the_container_with_the_only_log(self):
        [script] = blocks(DOCS / "kubernetes.md", "A transaction log on a tmpfs")
        done = subprocess.run(["sh", "-c", f'docker() {{ echo "$2"; false; }}\n{script}'], text=True, capture_output=True, check=False)
        self.assertEqual(done.stdout, "exec\n")


if __name__ == "__main__":
    unittest.main()
