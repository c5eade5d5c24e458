"""A base for process tests that use the etcd port together with the program `paddock`. They need no outside program."""
import os
import subprocess

from . import cases
from .etcd import EtcdEnsemble
from .etcd_gateway import EtcdError, decode
from .servers import free_port

EVERYTHING = {"key": b"\0", "range_end": b"\0"}
SUPER_PASSWORD = "test"  # of servers.SUPER_DIGEST


class EtcdCase(cases.ServerCase):
    def make(self, count=1, settings=None, name="cluster"):
        """Returns an ensemble that is not started yet. Each server has an admin port."""
        common = {"paddock.etcd.bcryptCost": 4, "admin.enableServer": "true", "admin.rateLimiterIntervalInMS": 0,
                  "syncLimit": 100}  # megabytes of JSON take seconds on a busy machine
        self.cluster = EtcdEnsemble(self.directory / name, [cases.options.server] * count, common | (settings or {}))
        self.addCleanup(self.cluster.kill)
        for member in self.cluster:
            member.settings["admin.serverPort"] = free_port()
        return self.cluster

    def start(self, *arguments, **options):
        """Returns a client of each server."""
        self.make(*arguments, **options).start().wait_etcd()
        return [self.cluster.gateway(number) for number in self.cluster.members]

    def command(self, *words, server=1):
        host, port = self.cluster[server].address
        return [cases.options.shell, "-s", f"{host}:{port}", *map(str, words)]

    def paddock(self, *words, server=1, text="", code=0):
        """Returns the output and the errors together."""
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.directory), "PADDOCK_PASSWORD": SUPER_PASSWORD}
        done = subprocess.run(self.command(*words, server=server), input=text, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=300, env=environment, check=False)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def assert_refused(self, message, call, *arguments, **fields):
        with self.assertRaises(EtcdError) as refusal:
            call(*arguments, **fields)
        self.assertIn(message, refusal.exception.message)

    @staticmethod
    def everything(client, **fields):
        return decode(client.call("kv/range", EVERYTHING | fields))


def main():
    cases.parse(("--shell", {"required": True}))
    cases.run()
