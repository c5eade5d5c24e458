"""Tests that use `paddock_server` as an application's would. fixture.py runs them with pytest."""
import asyncio
import os
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import paddock
import paddock.aio
import pytest
from kazoo.client import KazooClient, KazooState
from paddock.testing import Server

TIMEOUT = 120  # seconds, for sessions that must not expire by themselves and for waits that must succeed


def wait_until(condition):
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


def ruok(address):
    host, port = address.split(":")
    with socket.create_connection((host, port), TIMEOUT) as connection:
        try:
            connection.sendall(b"ruok")
            return connection.recv(4, socket.MSG_WAITALL) == b"imok"
        except ConnectionError:
            return False


@pytest.fixture
def kazoo(paddock_server):
    """Starts a client at the address for a name."""
    clients = []

    def start(name=None):
        retry = {"max_tries": -1, "max_delay": 0.2}
        clients.append(KazooClient(paddock_server.address(name), timeout=TIMEOUT, connection_retry=retry))
        clients[-1].start(TIMEOUT)
        return clients[-1]

    yield start
    for client in clients:
        client.stop()
        client.close()


@pytest.mark.parametrize("_repetition", range(3))
def test_each_test_gets_an_empty_server(kazoo, _repetition):
    zk = kazoo()
    assert zk.get_children("/") == ["zookeeper"]
    zk.create("/left-over")


def test_expiry_ends_all_sessions_of_one_name_each_time(paddock_server, kazoo):
    kazoo("worker-1").stop()
    workers, other = [kazoo("worker-1"), kazoo("worker-1")], kazoo("worker-2")
    other.create("/members/other", ephemeral=True, makepath=True)
    states = []
    for worker in workers:
        worker.add_listener(states.append)
    for expiries in (2, 4):
        for worker in workers:
            worker.create("/members/worker-", ephemeral=True, sequence=True)
        begin = time.monotonic()
        paddock_server.expire_session("worker-1")
        assert states.count(KazooState.LOST) == expiries or time.monotonic() - begin > 4.9
        assert other.get_children("/members") == ["other"]
        wait_until(lambda count=expiries: states.count(KazooState.CONNECTED) == count)


def test_expiry_without_a_name_ends_every_session(paddock_server, kazoo):
    for name in (None, "worker-1"):
        kazoo(name).create(f"/{name}", ephemeral=True)
    paddock_server.expire_session()
    assert kazoo().get_children("/") == ["zookeeper"]


def test_expiry_reaches_the_session_of_a_crashed_process_after_a_restart(paddock_server, kazoo):
    program = ("import os, sys, kazoo.client; zk = kazoo.client.KazooClient(sys.argv[1], timeout=600); zk.start(600); "
               "zk.create('/crashed', ephemeral=True); os._exit(0)")
    subprocess.run([sys.executable, "-c", program, paddock_server.address("worker-1")], check=True)
    paddock_server.restart()
    zk = kazoo()
    assert zk.exists("/crashed")
    paddock_server.expire_session("worker-1")
    assert not zk.exists("/crashed")


@pytest.mark.parametrize("by_name", [True, False])
def test_expiry_deposes_a_lock_holder(paddock_server, by_name):
    with paddock.connect(paddock_server.address("worker-1"), session_timeout=TIMEOUT) as zk:
        with pytest.raises(paddock.LockLost), zk.lock("/lock") as held:
            paddock_server.expire_session("worker-1" if by_name else zk)
            wait_until(held.is_lost)
        with zk.lock("/lock", timeout=TIMEOUT) as again:
            assert again.fence > held.fence


def test_expiry_works_on_a_server_that_requires_a_login():
    login = paddock.UserLogin("worker-1", "secret", method="digest")
    with (Server(settings={"enforce.auth.enabled": True, "enforce.auth.schemes": "digest"}) as server,
          paddock.connect(server.address(), login=login, session_timeout=600) as zk,
          pytest.raises(paddock.LockLost), zk.lock("/lock") as held):
        server.expire_session()
        wait_until(held.is_lost)


def test_expiry_cancels_an_asyncio_holder(paddock_server):
    async def hold():
        async with paddock.aio.connect(paddock_server.address()) as zk, zk.lock("/lock"):
            paddock_server.expire_session(zk)
            await asyncio.sleep(TIMEOUT)

    with pytest.raises(paddock.LockLost):
        asyncio.run(hold())


@pytest.mark.parametrize("name", ["worker-1", None])
def test_a_partition_delays_requests_until_it_ends(paddock_server, kazoo, name):
    worker, other = kazoo("worker-1"), kazoo("worker-2")
    paddock_server.cut_off(name)
    if name is None:
        paddock_server.reconnect("worker-2")
    created = worker.create_async("/late")
    assert not created.wait(0.2)
    assert not other.exists("/late")
    paddock_server.reconnect(name)
    assert created.get(timeout=TIMEOUT) == "/late"


def test_a_client_that_is_cut_off_learns_of_its_expiry_only_afterwards(paddock_server, kazoo):
    worker, states = kazoo("worker-1"), []
    worker.create("/member", ephemeral=True)
    worker.add_listener(states.append)
    paddock_server.cut_off("worker-1")
    paddock_server.expire_session("worker-1")
    assert not kazoo().exists("/member")
    assert KazooState.LOST not in states
    paddock_server.reconnect("worker-1")
    wait_until(lambda: KazooState.LOST in states)


def test_sessions_and_addresses_survive_a_stop(paddock_server, kazoo):
    zk = kazoo("worker-1")
    zk.create("/member", ephemeral=True)
    for _ in range(2):
        paddock_server.stop()
    assert not ruok(paddock_server.address())
    wait_until(lambda: zk.state == KazooState.SUSPENDED)
    with pytest.raises(paddock.Unavailable, match=r"call start\(\)"):
        paddock_server.expire_session("worker-1")
    paddock_server.start()
    assert ruok(paddock_server.address())
    wait_until(lambda: zk.connected)
    paddock_server.start()
    assert zk.exists("/member").ephemeralOwner == zk.client_id[0]


def test_a_fault_for_an_unknown_client_says_what_to_do(paddock_server, kazoo):
    for fault in (paddock_server.cut_off, paddock_server.reconnect, paddock_server.expire_session):
        with pytest.raises(paddock.BadArguments, match=r'connect it to address\("worker-1"\)'):
            fault("worker-1")
    assert ruok(paddock_server.address("worker-1"))
    with pytest.raises(paddock.Unavailable, match="make a call first"):
        paddock_server.expire_session("worker-1")
    zk = kazoo("worker-1")
    with pytest.raises(TypeError, match=r"address\(name\)"):
        paddock_server.expire_session(zk)
    paddock_server.expire_session("worker-1")


@pytest.mark.parametrize(("arguments", "error", "message"), [
    ({"program": "/nonexistent/paddockd"}, paddock.Unavailable, "PADDOCKD"),
    ({"program": "a\0b"}, ValueError, "NUL"),
    ({"settings": {"tickTime": "soon"}}, paddock.Unavailable, "(?s)did not start.*tickTime"),
    ({"settings": {"clientPort": 0}}, ValueError, r"address\(\)"),
    ({"settings": {"a": "1\nb=2"}}, ValueError, "line"),
    ({"settings": "a=1"}, TypeError, "mapping"),
])
def test_wrong_options_are_explained(arguments, error, message):
    with pytest.raises(error, match=message):
        Server(**arguments)


def test_a_server_outlives_its_thread_and_can_be_closed_during_other_calls():
    with ThreadPoolExecutor(1) as pool:
        server = pool.submit(Server).result()
    assert ruok(server.address())

    def restart_until_closed():
        while True:
            server.restart()

    with ThreadPoolExecutor(2) as pool:
        restarts = [pool.submit(restart_until_closed) for _ in range(2)]
        server.close()
    assert all(isinstance(each.exception(), paddock.Closed) for each in restarts)
    server.close()


def test_a_forked_child_uses_the_server_but_cannot_end_it(paddock_server):
    address = paddock_server.address("worker-1")
    if (child := os.fork()) == 0:
        try:
            assert paddock_server.address("worker-1") == address and ruok(paddock_server.address())
            with pytest.raises(paddock.Forked):
                paddock_server.stop()
            paddock_server.close()
            os._exit(0)
        finally:
            os._exit(1)
    assert os.waitpid(child, 0)[1] == 0
    assert ruok(address)
