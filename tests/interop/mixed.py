"""Ensembles of Paddock and Apache ZooKeeper together, and what both kinds must agree on.

A layout names the kind of each server, in order: "aap" is two of Apache ZooKeeper and, with the highest number, one Paddock.
"""
import functools
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.servers import APACHE, apache_classpath
from harness.tree import digests, read_tree

import java_log

# A JVM on a busy machine may be silent for seconds. Whoever comes with an empty disk waits that long under Apache's leader.
PATIENCE = {"syncLimit": 30}
SKIPPED = 77  # ctest's SKIP_RETURN_CODE
ATTEMPTS = 3
REFUSAL = "lacks the committed transaction"


def again_if_apache_lost_history(test):
    """Repeats a run that a defect of Apache's leader has spoiled (java_log.has_misled), if Paddock's servers kept their promise."""
    @functools.wraps(test)
    def run(self):
        for attempts_left in reversed(range(ATTEMPTS)):
            try:
                return test(self)
            except AssertionError:
                misled = [member for member in self.ensemble if member.is_apache and java_log.has_misled(member)]
                if not misled or not attempts_left:
                    raise
                self.check_committed_writes_kept()
                self.remark(f"again: {misled} led without the end of its own history")
                self.doCleanups()
                shutil.rmtree(self.directory)
    return run


class MixedCase(ServerCase):
    def setUp(self):
        super().setUp()
        self.ensemble = None
        self.load = None

    def remark(self, text):
        print(text, flush=True)

    def programs(self, layout):
        return [cases.options.server if kind == "p" else cases.options.apache for kind in layout]

    def make_mixed(self, layout, settings=None, **more):
        self.ensemble = Ensemble(self.directory, self.programs(layout), {**PATIENCE, **(settings or {})}, **more)
        self.addCleanup(self.ensemble.kill)
        return self.ensemble.start()

    def check_committed_writes_kept(self):
        """Each Paddock server still has every write that it has acknowledged, or refuses the leader that lacks one."""
        for member in self.ensemble:
            if member.is_apache or not member.is_running:
                continue
            self.ensemble.wait_for(f"{member} serves or refuses its leader", lambda m=member: m.mode() or REFUSAL in m.words("hist"))
            if member.mode():
                tree = read_tree(member.address, ())
                lost = [path for path, data in self.load.created_through(member).items() if tree.get(path, [None])[0] != data]
                self.assertEqual(lost, [], f"{member} has discarded committed writes")

    def check_agreement(self, ensemble, tree=None):
        """Equal trees (`tree`, if that was seen already) and digests; and no server has ever seen a digest that differs from its
        own or called anything an error, but for what Apache ZooKeeper does by itself (java_log.py)."""
        tree = tree or ensemble.wait_equal()
        for member in ensemble:
            self.assertTrue(digests(member.address), f"{member} tells no digest")
            self.assertEqual(java_log.differing_digests(member, ensemble), [], member)
            self.assertEqual(java_log.errors(member, ensemble), [], member)
        return tree


def main():
    cases.parse(("--apache", {"default": APACHE, "help": "the peer: apache, or apache-3.9.5"}),
                ("--rounds", {"type": int, "default": 4, "help": "how often leaders are killed"}))
    try:
        apache_classpath(cases.options.apache)
    except SystemExit as missing:
        print(f"skipped: {missing}")
        sys.exit(SKIPPED)
    cases.run()
