#!/usr/bin/env python3
"""Fresh reads in ensembles of both kinds, whose leaders are killed and paused: what all clients have heard must be linearizable.

  fresh_reads.py SERVER --clients PROGRAM [--apache apache-3.9.5] [--directory DIR] [test names]
"""
import argparse
import sys
from pathlib import Path

import mixed
from harness.fresh_clients import LINEARIZABLE, FreshClients
from mixed import MixedCase, again_if_apache_lost_history

from process.history import Load

ROUNDS = 2


class FreshReads(MixedCase):
    def disturb(self, layout, settings=None):
        """Clients read freshly, but at Paddock servers with `settings`, which see to it themselves."""
        ensemble = self.make_mixed(layout, settings)
        plain = [member for member in ensemble if settings and not member.is_apache]
        clients = FreshClients(PROGRAM, ensemble, plain)
        self.addCleanup(clients.kill)
        self.load = Load(ensemble, workers=3, window=1)  # for check_committed_writes_kept()
        with self.load:
            clients.wait_progress()
            for _ in range(ROUNDS):
                leader = ensemble.wait_leader()
                ensemble.kill(leader)
                clients.wait_progress(seconds=120)
                ensemble.start(leader)
                clients.wait_progress(seconds=120)
        verdict, text = clients.judge()
        self.assertEqual(verdict, LINEARIZABLE, text)
        self.check_agreement(ensemble)

    @again_if_apache_lost_history
    def test_one_paddock_with_two_of_apache(self):
        self.disturb("aap")

    @again_if_apache_lost_history
    def test_servers_that_see_to_it_with_two_of_apache(self):
        self.disturb("paa", {"paddock.linearizableReads": "true"})


if __name__ == "__main__":
    parser = argparse.ArgumentParser(add_help=False)
    parser.add_argument("--clients", type=Path, required=True)
    own, sys.argv[1:] = parser.parse_known_args()
    PROGRAM = own.clients.resolve()
    mixed.main()
