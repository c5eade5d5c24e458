"""Ensembles to test: servers 1..N on loopback, each of a kind ('apache', 'apache-VERSION' or the path of a paddockd)."""
import time
from pathlib import Path

from .java import SHORT_RUN, WITH_LOG
from .servers import APACHE, Server, free_port
from .tree import digests, read_tree
from .wire import Closed, Session, create_body

# A server that is silent for syncLimit ticks is lost: 3 s, because the machine may be busy.
SETTINGS = {"tickTime": 200, "initLimit": 50, "syncLimit": 15, "minSessionTimeout": 400, "maxSessionTimeout": 60000}
STALL_KEY = "paddock.leaderStallMs"
# Settings for a test that passes even if a stall of the machine causes an additional election.
DEFAULT_STALL_DETECTOR = {STALL_KEY: None}
JVM_FLAGS = ("-Xmx256m", *SHORT_RUN, WITH_LOG,
             "-Dorg.slf4j.simpleLogger.showDateTime=true", "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss,SSS")


class Member(Server):
    """One server of an ensemble. Keeps its data when it is killed, stopped or replaced by one of another kind."""

    def __init__(self, number, program, directory, settings, defines=None, wrapper=()):
        super().__init__(program, directory, settings["clientPort"], settings, defines, jvm_flags=JVM_FLAGS,
                         wrapper=wrapper)
        self.address = (settings["clientPortAddress"], settings["clientPort"])
        self.number = number

    def command(self):
        # A test that relies on its connections or its leader would fail on a machine that stalls. Others set the key.
        command = super().command()
        if not self.is_apache and STALL_KEY not in self.settings and STALL_KEY not in self.defines:
            command.insert(-1, f"-D{STALL_KEY}=0")
        return command

    def start(self, wait=False, stderr=None):
        data = Path(self.settings["dataDir"])
        data.mkdir(parents=True, exist_ok=True)
        (data / "myid").write_text(f"{self.number}\n")
        return super().start(wait, stderr)

    def __repr__(self):
        return f"server {self.number} ({'apache' if self.is_apache else 'paddock'})"


class Ensemble:
    """`kinds`: the program of each server, in order. `observers`: numbers of those that do not vote.
    `hosts`: where each runs, if not all here: (address, command that runs another there).
    `ids`: their numbers, if not 1..N."""

    def __init__(self, directory, kinds, settings=None, defines=None, observers=(), hosts=None, ids=None):
        self.directory = Path(directory)
        self.hosts = hosts or [("127.0.0.1", ())] * len(kinds)
        self.members = {}
        given = {number: [free_port() for _ in range(3)] for number in ids or range(1, len(kinds) + 1)}
        host_of = dict(zip(given, self.hosts))
        lines = {f"server.{n}": f"{host_of[n][0]}:{quorum}:{election}{':observer' if n in observers else ''}"
                 for n, (_, quorum, election) in given.items()}
        for number, kind in zip(given, kinds):
            own = {**SETTINGS, **(settings or {}), **lines, "clientPort": given[number][0],
                   "clientPortAddress": host_of[number][0]}
            if number in observers:
                own["peerType"] = "observer"
            own.setdefault("reconfigEnabled", "false")
            self.members[number] = Member(number, kind, self.directory / f"s{number}", own, defines,
                                          host_of[number][1])

    def __getitem__(self, number):
        return self.members[number]

    def __iter__(self):
        return iter(self.members.values())

    @property
    def addresses(self):
        return [member.address for member in self]

    def initialize(self, *numbers):
        """Those may begin a history before they have heard the others."""
        for number in numbers:
            data = Path(self[number].settings["dataDir"])
            data.mkdir(parents=True, exist_ok=True)
            (data / "initialize").touch()
        return self

    def start(self, *numbers, wait=True):
        """All, or those."""
        chosen = [self[n] for n in numbers] or list(self)
        started = [member for member in chosen if not member.is_running]
        for member in started:
            member.start()
        if wait:
            try:
                self.wait_serving(*[member.number for member in chosen])
            except AssertionError:
                for member in started:
                    member.raise_if_still_starting()
                raise
        return self

    def kill(self, *numbers):
        for member in [self[n] for n in numbers] or self:
            member.kill()

    def stop(self):
        for member in self:
            member.terminate()

    def replace(self, number, kind, fresh=True):
        """Puts a server of another kind in the place of one that has ended; `fresh`: with nothing on its disk."""
        old = self[number]
        settings = dict(old.settings)
        if fresh:
            generation = len(list(old.directory.glob("data*")))
            settings["dataDir"] = old.directory / f"data{generation}"
        self.members[number] = Member(number, kind, old.directory, settings, old.defines, old.wrapper)

    def make_lead(self, number):
        """Elects that server, of three: it comes first by its history or, when histories are equal, by its number."""
        leader = self.wait_leader()
        if leader == number:
            return
        third = 6 - leader - number
        if number > third:
            self.wait_equal()  # which leaves transactions behind that a quorum has
            self.wait_for("equal histories", lambda: len({member.srvr("Zxid") for member in self}) == 1)
            self.kill(leader)
        else:
            self.kill(third)
            write(self[leader], "/only-two-have-this")
            self.wait_equal()
            self.kill(leader)
            self.start(third, wait=False)
        assert self.wait_leader() == number, f"server {number} does not lead\n{self.describe()}"
        self.start()

    # --- Waiting, always with a deadline

    def wait_for(self, what, happened, seconds=60):
        # A JVM that has just started pays dearly for each answer, and logs it.
        pause_s = 0.1 if any(member.is_apache for member in self) else 0.01
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            result = happened()
            if result:
                return result
            self.complain_of_the_dead()
            time.sleep(pause_s)
        raise AssertionError(f"{what}: not within {seconds} s\n{self.describe()}")

    def wait_serving(self, *numbers, seconds=120):
        chosen = [self[n] for n in numbers] or list(self)
        self.wait_for(f"{chosen} serving", lambda: all(member.mode() for member in chosen), seconds)

    def wait_leader(self, among=None, seconds=60):
        """The number of the one that says it leads, of those that run and are not paused."""
        chosen = among or [member.number for member in self if member.is_running]

        def find():
            leaders = [n for n in chosen if self[n].mode() == "leader"]
            return leaders[0] if len(leaders) == 1 else None
        return self.wait_for("a leader", find, seconds)

    def followers(self):
        return [member.number for member in self if member.is_running and member.mode() == "follower"]

    def complain_of_the_dead(self):
        """A server may be killed, but it never ends by itself."""
        for member in self:
            if member.process is not None and member.process.poll() not in (None, -9, -15, 0, 143):
                raise RuntimeError(f"{member} ended with {member.process.returncode}:\n{member.log_tail()}")

    def describe(self):
        return "\n".join(f"--- {member}: {member.mode() or 'not serving'}\n{member.log_tail(8)}" for member in self)

    # --- What all must agree on

    def wait_equal(self, seconds=60, ignore=("/zookeeper/config",)):
        """All servers that run have the same tree, stat for stat, and the same digest at the same zxid. Returns it.
        Each server makes the config node itself, at its own time."""
        chosen = [member for member in self if member.is_running]
        seen = {}

        def equal():
            seen.clear()
            try:
                seen.update({member: read_tree(member.address, ignore) for member in chosen})
            except (Closed, OSError):
                return None  # not serving, or not any more
            first = next(iter(seen.values()))
            return first if all(tree == first for tree in seen.values()) else None
        try:
            tree = self.wait_for("equal trees", equal, seconds)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{_differences(seen)}") from error
        self.wait_for("equal digests", lambda: _last_common_digest([digests(m.address) for m in chosen]), seconds)
        return tree


def write(member, path, data=b""):
    """Creates that node, unless it is there, in a session of its own."""
    session = Session(member.address)
    _, err, _ = session.call("create", create_body(path, data))
    session.submit("closeSession")
    session.wire.readable(1.0)  # no longer: of a session that has ended no ping wakes a server (see Session.reply)
    session.close()
    assert err in (0, -110), f"{path} through {member}: {err}"


def _last_common_digest(histories):
    """True if the newest zxid that all know has one digest; nothing is said while they have none in common."""
    if any(not history for history in histories):
        return True  # nothing was written yet
    common = set.intersection(*(set(history) for history in histories))
    if not common:
        return False
    newest = max(common)
    if len({history[newest] for history in histories}) != 1:
        raise AssertionError(f"digests differ at {newest:#x}: {[history[newest] for history in histories]}")
    return True


def _differences(trees):
    (first, expected), *others = trees.items()
    lines = []
    for member, tree in others:
        for path in sorted(expected.keys() | tree.keys()):
            if expected.get(path) != tree.get(path):
                lines.append(f"{path}: {first} {expected.get(path)}, {member} {tree.get(path)}")
    return "\n".join(lines[:20])


__all__ = ["APACHE", "Ensemble", "Member", "write"]
