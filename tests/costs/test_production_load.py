#!/usr/bin/env python3
"""The production profile of the benchmark runs at a tiny scale: test_production_load.py SERVER."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import bench_production, cases

TABLES = 2


class ProductionLoad(cases.ServerCase):
    def test_the_load_has_the_stated_size_and_keeps_it_without_a_failed_request(self):
        program = bench_production.compile_generator(self.directory)
        server = self.make_server().start()
        nodes = int(server.metrics()["znode_count"]) + len(("/clickhouse", "/clickhouse/tables")) + TABLES * bench_production.NODES_PER_TABLE
        with bench_production.load(server, program, TABLES) as loaded:
            metrics = loaded.wait_filled()
            self.assertEqual(int(metrics["znode_count"]), nodes)
            self.assertEqual(int(metrics["watch_count"]), TABLES * bench_production.WATCHES_PER_TABLE)
            self.assertEqual(int(metrics["global_sessions"]), TABLES * bench_production.SESSIONS_PER_TABLE)
            events = 0
            while events < 100:  # the generator exits if a request fails or a list has the wrong length
                events += loaded.run(0.1)["events"]
            self.assertLessEqual(set(bench_production.FIGURES), set(loaded.measure(0.1, rate=1000)))
            self.assertEqual(int(server.metrics()["znode_count"]), nodes)


if __name__ == "__main__":
    cases.main()
