#!/usr/bin/env python3
"""A session timeout that changes at a reconnect, with an Apache voter: session_timeouts.py SERVER [test names]."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from harness.servers import APACHE
from harness.wire import Session, create_body, path_body

SHORT_MS = 6000
LONG_MS = 600_000
SETTINGS = {"initLimit": 300, "syncLimit": 300, "maxSessionTimeout": LONG_MS}


class ChangedTimeouts(cases.ServerCase):
    def connect(self, number, *arguments):
        session = Session(self.ensemble[number].address, *arguments)
        self.addCleanup(session.close)
        return session

    def lock_and_resume(self, number, path, first_ms, second_ms):
        """Returns the timeout of the second connection."""
        holder = self.connect(number, first_ms)
        self.assertEqual(holder.call("create", create_body(path, flags=1))[1], 0)
        holder.close()
        resumed = self.connect(number, second_ms, holder.id, holder.password)
        resumed.close()
        return resumed.timeout_ms

    def test_an_apache_leader_honors_the_timeout_that_a_client_was_last_given(self):
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 2 + [APACHE], SETTINGS)
        self.addCleanup(self.ensemble.kill)
        self.ensemble.initialize(1, 2).start(1, 2).start(3)
        for number in (1, 2, 3):
            self.assertEqual(self.lock_and_resume(number, f"/long{number}", SHORT_MS, LONG_MS), LONG_MS)
        for number in (1, 2, 3):
            self.assertEqual(self.lock_and_resume(number, f"/short{number}", LONG_MS, SHORT_MS), SHORT_MS)
        self.ensemble.make_lead(3)
        # This leader logs no change, so the client keeps its timeout.
        self.assertEqual(self.lock_and_resume(1, "/kept", SHORT_MS, LONG_MS), SHORT_MS)
        rival = self.connect(3, LONG_MS)
        self.ensemble.wait_for("the short timeout", lambda: rival.call("exists", path_body("/kept"))[1] != 0)
        for number in (1, 2, 3):
            self.assertEqual(rival.call("exists", path_body(f"/long{number}"))[1], 0)
            self.assertNotEqual(rival.call("exists", path_body(f"/short{number}"))[1], 0)


if __name__ == "__main__":
    cases.main()
