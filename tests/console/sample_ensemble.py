"""Three servers with a light, varied load, for the manual's screenshots. Needs its own network, UTS and mount namespaces."""
import contextlib
import itertools
import json
import math
import os
import random
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import paddock

SERVERS = (1, 2, 3)
CONTENDED_LOCK = "/locks/nightly-report"
FLAGS = {"version": 42, "checkout": {"enabled": True, "provider": "cards-v2", "rollout": 0.25}, "regions": ["eu-west", "us-east"],
         "cart": {"max_items": 50, "expires_after": "72h"}, "banner": None}
Step = Callable[[paddock.Connection, random.Random], object]


def create_network(directory: Path) -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["ip", "address", "add", "10.0.0.254/16", "dev", "lo"], check=True)
    hosts = directory / "hosts"
    hosts.write_text("127.0.0.1 localhost\n" + "".join(f"10.0.0.{number} zk{number}\n" for number in SERVERS))
    subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True)
    socket.sethostname("zk1")


def call_from(host: str, server: int) -> str:
    """Makes new connections to `server` come from the address `host`. Returns the server's address."""
    subprocess.run(["ip", "address", "replace", f"{host}/32", "dev", "lo"], check=True)
    subprocess.run(["ip", "route", "replace", "local", f"10.0.0.{server}", "dev", "lo", "src", host, "table", "local"], check=True)
    return f"zk{server}:2181"


def start_server(programs: Path, directory: Path, number: int) -> subprocess.Popen[bytes]:
    directory.mkdir()
    (directory / "myid").write_text(f"{number}\n")
    settings = [f"dataDir={directory}", "clientPort=2181", f"clientPortAddress=zk{number}", f"admin.serverPort={8079 + number}",
                "tickTime=2000", "initLimit=10", "syncLimit=5", "4lw.commands.whitelist=*",
                *(f"server.{each}=zk{each}:2888:3888" for each in SERVERS)]
    (directory / "zoo.cfg").write_text("\n".join(settings) + "\n")
    with (directory / "log").open("w") as log:
        return subprocess.Popen([programs / "paddockd", directory / "zoo.cfg"], stdout=log, stderr=log)


def read_settings(zk: paddock.Connection, dice: random.Random) -> None:
    zk.get(dice.choices(["/config/shop/flags", "/config/shop/prices", "/config/search/ranking"], [5, 3, 2])[0])


def find_service(zk: paddock.Connection, dice: random.Random) -> None:
    zk.children(dice.choices(["/services/web", "/services/payments"], [3, 1])[0])


def save_progress(zk: paddock.Connection, dice: random.Random) -> None:
    zk.set(f"/jobs/import/shard-{dice.randrange(3)}", f"offset={dice.randrange(10**9)}".encode())


def update_order(zk: paddock.Connection, dice: random.Random) -> None:
    with zk.lock("/locks/orders") as held:
        held.set("/orders/latest", str(dice.randrange(10**6)).encode())


# The user, the client's address, its server, what it does, and how often per second on average.
CLIENTS: list[tuple[str, str, int, Step, float]] = [
    ("shop", "10.0.1.11", 1, read_settings, 22), ("gateway", "10.0.1.20", 1, find_service, 12),
    ("importer", "10.0.2.5", 1, save_progress, 5), ("billing", "10.0.2.8", 1, update_order, 0.7),
    ("shop", "10.0.1.12", 2, read_settings, 14), ("gateway", "10.0.1.21", 3, find_service, 9), ("importer", "10.0.2.6", 3, save_progress, 2)]


def repeat(zk: paddock.Connection, step: Step, rate: float, stop: threading.Event) -> None:
    """Calls `step` at random times, at a rate that rises and falls over several minutes."""
    dice = random.Random(rate)
    period = dice.uniform(100, 400)
    while not stop.wait(dice.expovariate(rate * (1 + 0.5 * math.sin(time.monotonic() / period)))):
        step(zk, dice)


def wait_in_queue(zk: paddock.Connection, stop: threading.Event) -> None:
    with contextlib.suppress(paddock.Cancelled), zk.lock(CONTENDED_LOCK, cancel=stop):
        stop.wait()


@contextlib.contextmanager
def running(programs: Path, directory: Path) -> Iterator[None]:
    """Runs the servers and their clients. The console of server 1 is at 127.0.0.1:8080."""
    stop = threading.Event()
    with contextlib.ExitStack() as stack:
        def connect(user: str, host: str, server: int, name: str = "") -> paddock.Connection:
            zk = stack.enter_context(paddock.connect(call_from(host, server), id=name, login=paddock.UserLogin(user, os.urandom(8).hex())))
            zk.exists("/")  # connects before the route changes again
            return zk

        def start(target: Callable[..., None], *arguments: object) -> None:
            thread = threading.Thread(target=target, args=(*arguments, stop))
            thread.start()
            stack.callback(thread.join)
            stack.callback(stop.set)

        create_network(directory)
        for number in SERVERS:
            stack.callback(stack.enter_context(start_server(programs, directory / f"zk{number}", number)).terminate)
        deployer = connect("deploy", "10.0.3.2", 2)
        for path in ("/config/shop/flags", "/config/shop/prices", "/config/search/ranking"):
            deployer.set(path, json.dumps(FLAGS).encode())
        for service, number in itertools.product(("web", "payments"), SERVERS):
            host = f"10.0.{4 if service == 'web' else 5}.{number}"
            stack.enter_context(connect(service, host, number).join(f"/services/{service}", f"{host}:443"))
        for user, host, server, step, rate in CLIENTS:
            start(repeat, connect(user, host, server), step, rate)
        for number in SERVERS:
            start(wait_in_queue, connect("reports", f"10.0.6.{number}", number, f"report-{number}"))
            stop.wait(1)  # lets them queue in the order of their names
        yield
