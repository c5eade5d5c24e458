#!/usr/bin/env python3
"""Unchanged Prometheus, Traefik, HAProxy and dig follow instances on three servers, as checks fail and recover and through a kill of
the leader: consumers.py SERVER --shell PADDOCK.

Prometheus and Traefik come from scripts/fetch-peer. A program that cannot be had is reported as skipped; without any, the exit code is 77.
"""
import http.client
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from discovery_case import FAST_CHECKS, DiscoveryCase, cases, parse
from harness.http import ask
from harness.servers import free_port

FETCHED = {"prometheus": "2.34.0", "traefik": "3.7.1"}
PATIENCE_S = 120


def find_program(name):
    if name not in FETCHED:
        return shutil.which(name, path=f"{os.environ['PATH']}:/usr/sbin")
    fetch = Path(__file__).resolve().parents[2] / "scripts/fetch-peer"
    done = subprocess.run([fetch, name, FETCHED[name]], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode == 77:
        return None
    done.check_returncode()
    return Path(done.stdout.strip()) / name


def served_by(port, host):
    """The backends that a proxy sends requests to; "error" among them if one fails."""
    responses = [ask(port, "/", headers={"Host": host}) for _ in range(8)]
    return {response.text if response.status == 200 else "error" for response in responses}


class Consumers(DiscoveryCase):
    """Each start_* function starts consumers, and returns one function for each that reads the healthy instances as it sees them."""

    def start_prometheus(self, program, members):
        port = free_port()
        jobs = [{"job_name": f"server{member.number}", "scrape_interval": "1h",
                 "consul_sd_configs": [{"server": f"127.0.0.1:{member.http_port}", "refresh_interval": "1s"}],
                 "relabel_configs": [{"source_labels": ["__meta_consul_health"], "regex": "passing", "action": "keep"}]} for member in members]
        (self.directory / "prometheus.yml").write_text(json.dumps({"scrape_configs": jobs}))
        self.spawn("prometheus", [program, "--config.file=prometheus.yml", f"--web.listen-address=127.0.0.1:{port}"])

        def targets(member):
            active = ask(port, "/api/v1/targets?state=active").json()["data"]["activeTargets"]
            return {target["discoveredLabels"]["__meta_consul_service_id"] for target in active
                    if target["scrapePool"] == f"server{member.number}"}
        return {member: lambda member=member: targets(member) for member in members}

    def start_traefik(self, program, members):
        ports = {member: free_port() for member in members}
        for member, port in ports.items():
            # With this refresh interval, only the blocking queries can bring a change.
            self.spawn(f"traefik{member.number}", [
                program, f"--entrypoints.web.address=127.0.0.1:{port}", "--global.checknewversion=false",
                "--global.sendanonymoususage=false", "--providers.providersThrottleDuration=100ms",
                f"--providers.consulcatalog.endpoint.address=127.0.0.1:{member.http_port}", "--providers.consulcatalog.watch=true",
                "--providers.consulcatalog.refreshInterval=1h", "--providers.consulcatalog.exposedByDefault=false"])
        return {member: lambda port=port: served_by(port, "web.test") for member, port in ports.items()}

    def start_haproxy(self, program, members):
        port = free_port()
        name_servers = "".join(f"  nameserver s{member.number} 127.0.0.1:{member.dns_port}\n" for member in members)
        (self.directory / "haproxy.cfg").write_text(
            "global\n  maxconn 100\n  nbthread 1\n"
            f"resolvers paddock\n{name_servers}  accepted_payload_size 8192\n  timeout resolve 200ms\n  hold valid 1s\n  hold obsolete 1s\n"
            f"listen web\n  mode http\n  bind 127.0.0.1:{port}\n  timeout connect 30s\n  timeout client 30s\n  timeout server 30s\n"
            "  balance roundrobin\n  server-template web 5 _web._tcp.service.consul resolvers paddock init-addr none resolve-opts allow-dup-ip\n")
        self.spawn("haproxy", [program, "-db", "-f", "haproxy.cfg"])
        return {None: lambda: served_by(port, "web.test")}

    def start_dig(self, program, members):
        def dig(member, *words):
            command = [program, "-r", "@127.0.0.1", "-p", str(member.dns_port), "+short", *words]
            return subprocess.run(command, capture_output=True, text=True, check=False).stdout.splitlines()

        def names(member):
            by_address = {backend.address: name for name, backend in self.backends.items()}
            by_port = {str(backend.port): name for name, backend in self.backends.items()}
            return ({by_address.get(line, line) for line in dig(member, "web.service.consul")}
                    | {by_port.get(line.split()[2], line) for line in dig(member, "+tcp", "_web._tcp.service.consul", "SRV")})
        return {member: lambda member=member: names(member) for member in members}

    def add_instance(self, name):
        backend = self.backends[name] = self.backend(name, f"127.0.0.{len(self.backends) + 2}")
        return self.register("web", name, "--check-http", f"{backend.url}/health", *FAST_CHECKS, "--check-failures", "3",
                             "--tag", "traefik.enable=true", "--tag", "traefik.http.routers.web.rule=Host(`web.test`)",
                             address=backend.address, port=backend.port)

    def expect(self, names):
        def attempt(read):
            try:
                return read()
            except (OSError, http.client.HTTPException, ValueError) as error:  # it is still starting
                return repr(error)
        for program, member, read in self.views:
            if member is None or member.is_running:
                what = f"{program} at {member or 'all servers'}"
                self.wait_equal(lambda what=what, read=read: (what, attempt(read)), (what, set(names)), PATIENCE_S)

    def test_they_follow_checks_and_outlast_the_leader(self):
        ensemble = self.start_ensemble()
        self.backends, self.views = {}, []
        agents = {name: self.add_instance(name) for name in "ab"}
        for name, program in cases.options.programs.items():
            with self.subTest(name):
                if not program:
                    self.skipTest(f"{name} cannot be had")
                self.views += [(name, *view) for view in getattr(self, f"start_{name}")(program, list(ensemble)).items()]
        self.expect("ab")
        self.backends["a"].status = 503
        self.expect("b")
        self.backends["a"].status = 200
        self.expect("ab")

        leader = ensemble.wait_leader()
        ensemble.kill(leader)
        self.expect("ab")
        self.backends["b"].status = 500
        self.add_instance("c")
        self.expect("ac")
        ensemble.start(leader)
        self.backends["b"].status = 200
        agents["a"].terminate()
        self.expect("bc")


if __name__ == "__main__":
    parse()
    cases.options.programs = {name: find_program(name) for name in ("prometheus", "traefik", "haproxy", "dig")}
    if not any(cases.options.programs.values()):
        print("skipped: none of Prometheus, Traefik, HAProxy and dig can be had")
        sys.exit(77)
    cases.run()
