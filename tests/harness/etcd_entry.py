"""Members that are started through the etcd entry point, with nothing but etcd's flags."""
import os
import re
import subprocess
from pathlib import Path

from .etcd import EtcdCluster, _EtcdMember
from .etcd_gateway import EtcdError
from .servers import free_port, free_ports_at, wait_for_log

ELECTION_PORT_OFFSET = 111
UNAVAILABLE = 14


def entry_program(server):
    """`server` is a paddockd in a build directory."""
    return Path(server).resolve().with_name("etcd")


class EntryMember(_EtcdMember):
    """`flags` and `variables` apply at the next start."""

    def __init__(self, program, directory, flags=None, variables=None):
        super().__init__([program], directory)
        self.directory, self.flags, self.variables = directory, flags or {}, variables or {}

    def start(self):
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("ETCD_")}
        command = self.command + [f"--{name}={value}" for name, value in self.flags.items()]
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.directory,
                                            env=inherited | self.variables)

    def log(self):
        return self.log_path.read_text(errors="replace")

    def wait_logged(self, text, seconds=120):
        wait_for_log(self, re.escape(text), seconds)

    def terminate(self):
        self.process.terminate()
        return self.process.wait(120)


class EntryCluster(EtcdCluster):
    """Members on one host. Each lists --initial-cluster in another order."""

    def __init__(self, server, directory, names, scheme="http"):
        self.server, self.directory, self.scheme = server, Path(directory), scheme
        self.members, self.etcd_addresses = {}, {}
        self.peer_urls = {name: self.new_peer_url() for name in names}
        listed = [f"{name}={url}" for name, url in self.peer_urls.items()]
        for number, name in enumerate(names, 1):
            self._create(number, name, listed[number:] + listed[:number])

    def _create(self, number, name, listed):
        self.etcd_addresses[number] = ("127.0.0.1", free_port())
        own, url = self.directory / name, self.endpoints(number, scheme=f"{self.scheme}://")
        self.members[number] = EntryMember(entry_program(self.server), own, {
            "name": name, "data-dir": own / "data", "listen-client-urls": url, "advertise-client-urls": url,
            "listen-peer-urls": self.peer_urls[name], "initial-advertise-peer-urls": self.peer_urls[name],
            "initial-cluster": ",".join(listed)})

    def new_peer_url(self):
        return f"{self.scheme}://127.0.0.1:{free_ports_at([0, ELECTION_PORT_OFFSET])}"

    def change_members(self, verb, through=1, **request):
        """Repeats the call while the cluster or the learner is not ready, as installers do."""
        def attempt():
            try:
                return self.gateway(through).call(f"cluster/member/{verb}", request)
            except EtcdError as error:
                if error.code != UNAVAILABLE and "in sync with leader" not in error.message:
                    raise
                return None
        return self.wait_for(f"member {verb}", attempt, pause_s=0.2)

    def add_member(self, name, through=1, is_learner=False):
        """Calls MemberAdd, and takes the flags from its response. Returns the number of the member, which is not started."""
        url = self.peer_urls[name] = self.new_peer_url()
        members = self.change_members("add", through, peerURLs=[url], isLearner=is_learner)["members"]
        names = {member["peerURLs"][0]: member.get("name", "") for member in members} | {url: name}
        number = len(self.members) + 1
        self._create(number, name, [f"{each}={peer}" for peer, each in names.items()])
        self[number].flags["initial-cluster-state"] = "existing"
        return number

    def member_list(self, number):
        return {member.get("name"): member for member in self.gateway(number).call("cluster/member/list")["members"]}

    def wait_leader(self, among=None):
        """Returns the number of the leader. Needs no metrics."""
        def find():
            for number in among or self.members:
                if self[number].is_running:
                    status = self.gateway(number).call("maintenance/status")
                    if status.get("leader") == status["header"]["member_id"]:
                        return number
            return None
        return self.wait_for("a leader", find, pause_s=0.2)
