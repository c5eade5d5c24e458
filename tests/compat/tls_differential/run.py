#!/usr/bin/env python3
"""Gives Apache ZooKeeper and Paddock the same TLS configurations, and compares whom they admit on the client and peer ports.

  run.py SERVER [--short] [--apache apache-3.10.0] [--record FILE] [--only TEXT] [--directory DIR]

Paddock must admit nobody whom Apache refuses. Where Apache serves, Paddock must serve, or refuse to start and name the setting.
kept_differences.py has the exceptions.
"""
import argparse
import collections
import contextlib
import functools
import json
import re
import shutil
import sys
import zlib
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from certificates import Certificates
from combinations import configurations
from harness.servers import free_port
from kept_differences import REVOKED, reason_for
from sides import Apache, Paddock, Ports
from stores import Stores


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--short", action="store_true", help="every value once, instead of every pair of values")
    parser.add_argument("--apache", default="apache-3.10.0")
    parser.add_argument("--record", type=Path, help="keeps Apache's results in this file, and reuses those that it has")
    parser.add_argument("--only", default="", help="only the configurations whose description contains this text")
    parser.add_argument("--directory", type=Path, default=Path("tls_differential"))
    return parser.parse_args()


def describe(row):
    return " ".join(f"{factor}={value}" for factor, value in row.items())


class Comparison:
    def __init__(self, options, cleanup):
        self.directory = options.directory.resolve() / "run"
        shutil.rmtree(self.directory, ignore_errors=True)
        self.certificates = Certificates(self.directory / "certificates", free_port())
        cleanup.callback(self.certificates.teller.close)
        self.context = functools.cache(self.certificates.client_context)
        self.apache = Apache(options.apache, self.directory / "java", self.certificates.path("system"))
        cleanup.callback(self.apache.close)
        self.paddock = Paddock(options.server, self.certificates.path("system"))
        self.ports = Ports()
        self.recorded = json.loads(options.record.read_text()) if options.record and options.record.exists() else {}
        if options.record:
            cleanup.callback(lambda: options.record.write_text(json.dumps(self.recorded)))
        self.counts = collections.Counter()
        self.kept = collections.Counter()
        self.failures = []

    def callers(self, row):
        """(certificate, TLS versions). Each certificate offers both versions, or by turns only TLS 1.2."""
        seed = zlib.crc32(describe(row).encode())
        callers = [(name, "1.2" if (seed + number) % 2 else "both") for number, name in enumerate(self.certificates.clients)]
        return sorted({*callers, ("good", "1.2"), ("good", "1.3"), ("good", "both"), ("anonymous", "both")})

    def admitted(self, side, row, directory, settings):
        """Returns the admitted callers, and why the server has not started or None."""
        defines = {"com.sun.net.ssl.checkRevocation": "true"} if row["revocation"] == "jvm_option" else {}
        settings = self.ports.settings(row["port"], directory) | settings
        with side.serving(directory, settings, defines, functools.partial(self.ports.is_open, row["port"])) as refusal:
            if refusal is not None:
                return set(), refusal
            return {caller for caller in self.callers(row) if self.ports.admits(row["port"], self.context(*caller))}, None

    def compare(self, number, row):
        directory, name = self.directory / str(number), describe(row)
        settings = Stores(row, directory / "stores", self.certificates, self.apache).settings()
        if name not in self.recorded:
            self.recorded[name] = sorted(self.admitted(self.apache, row, directory / "apache", settings)[0])
        apache = set(map(tuple, self.recorded[name]))
        paddock, refusal = self.admitted(self.paddock, row, directory / "paddock", settings)
        self.counts.update({"configurations": 1, "combinations with a caller": len(self.callers(row)),
                            "admitted by both": len(apache & paddock), "configurations that Apache serves with": int(bool(apache))})
        problems = list(self.problems(row, apache, paddock, refusal))
        if problems:
            self.failures.append(name)
            print(f"FAILED {number}: {name}", *problems, sep="\n    ", flush=True)

    def problems(self, row, apache, paddock, refusal):
        if refusal is not None:
            if not re.search(r"ssl\.[\w.]+: ", refusal):
                yield f"Paddock exits without naming a setting: {refusal}"
            elif apache:
                yield f"Paddock does not start, but Apache serves: {refusal}"
            return
        if apache and not paddock:
            yield "Paddock runs and refuses every caller"
        if row["revocation"] != "off" and row["clientAuth"] != "none" and any(name in REVOKED for name, _ in paddock):
            yield "Paddock admits a revoked certificate"
        for client, offer in sorted(apache ^ paddock):
            if reason := reason_for(row, client, offer, (client, offer) in apache):
                self.kept[reason] += 1
            else:
                yield f"only {'Apache' if (client, offer) in apache else 'Paddock'} admits {client} (TLS {offer})"


def main():
    options = parse_arguments()
    with contextlib.ExitStack() as cleanup:
        comparison = Comparison(options, cleanup)
        for number, row in enumerate(configurations(options.short)):
            if options.only in describe(row):
                comparison.compare(number, row)
    for name, count in comparison.counts.items():
        print(f"{count:6} {name}")
    for reason, count in comparison.kept.most_common():
        print(f"{count:6} differ as intended: {reason}")
    if not comparison.counts["admitted by both"]:
        sys.exit("no caller was admitted, so nothing was compared")
    if comparison.failures:
        sys.exit(f"{len(comparison.failures)} configurations differ")


if __name__ == "__main__":
    main()
