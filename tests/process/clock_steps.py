#!/usr/bin/env python3
"""A server's periodic threads do not wait for the wall clock: clock_steps.py SERVER --shim CLOCK_SHIM [--directory DIR]."""
import os
import re
import struct
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.servers import preload_environment
from harness.wire import four_letter

HOUR_MS = 3_600_000


class ClockSteps(cases.ServerCase):
    def test_free_space_is_measured_after_a_backward_step(self):
        # The server reads a time that is an hour ahead of the kernel's, as if every wait had begun just before a step.
        clock = self.directory / "clock"
        clock.write_bytes(struct.pack("q", HOUR_MS))
        server = self.make_server(environment={**preload_environment(cases.options.shim), "PADDOCK_CLOCK_FILE": str(clock)}).start()

        def free_bytes():
            # Unlike the metrics, this report has the monitor's last measurement.
            return re.search(r"\nDisk free: (\d+)", four_letter(server.address, "srvr more"))[1]

        for number in range(3):
            before = free_bytes()
            with (self.directory / f"filler-{number}").open("wb") as filler:
                os.posix_fallocate(filler.fileno(), 0, 8 << 20)
            self.wait_for("a new measurement of the free space", lambda before=before: free_bytes() != before, 60)


if __name__ == "__main__":
    cases.main()
