"""What clients of a test are given: one server, or three that they are spread over."""
from kazoo.client import KazooClient

from .ensemble import Ensemble
from .servers import Server, free_port

PATIENCE_S = 300


class OneServer:
    def __init__(self, program, directory, settings):
        self.server = Server(program, directory, free_port(), settings)
        self.addresses = [self.server.address]
        self.data_directories = [directory / "data"]

    def leader(self):
        """Its address."""
        return self.server.address

    def start(self):
        self.server.start(wait=False)
        self.server.wait_ready(PATIENCE_S)

    def kill(self):
        self.server.kill()

    def kill_and_revive(self):
        self.kill()
        self.start()


class ThreeServers:
    def __init__(self, program, directory, settings):
        # What holds among servers is the ensemble's: ticks as short as its limits are made for.
        own = {key: value for key, value in settings.items() if key != "tickTime"}
        self.ensemble = Ensemble(directory, [program] * 3, own)
        self.addresses = self.ensemble.addresses
        self.data_directories = [member.directory / "data" for member in self.ensemble]

    def leader(self):
        return self.ensemble[self.ensemble.wait_leader()].address

    def start(self):
        self.ensemble.start()

    def kill(self):
        self.ensemble.kill()

    def kill_and_revive(self):
        """The leader: the others go on without it before it is back."""
        killed = self.ensemble.wait_leader()
        self.ensemble.kill(killed)
        self.ensemble.wait_leader()
        self.ensemble.start(killed)


def make_service(count, program, directory, settings):
    return {1: OneServer, 3: ThreeServers}[count](program, directory, settings)


class UpToDateClient(KazooClient):
    """Reads what others have been told that they have written, whichever of several servers it is connected to."""

    def catch_up(self):
        """By a write that changes nothing: a leader of Apache ZooKeeper answers its own clients' sync like a read."""
        turn = self.transaction()
        turn.check("/", -1)
        turn.commit()

    def get(self, path, *arguments, **more):
        self.catch_up()
        return super().get(path, *arguments, **more)

    def get_children(self, path, *arguments, **more):
        self.catch_up()
        return super().get_children(path, *arguments, **more)

    def exists(self, path, *arguments, **more):
        self.catch_up()
        return super().exists(path, *arguments, **more)
