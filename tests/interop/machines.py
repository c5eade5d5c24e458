"""Machines on which an operator's guide can be followed to the word: each with an address, a name, its own processes, /etc, /opt,
/var/lib and /var/log.

They are namespaces: enter_namespaces() of tests/process/partition.py comes first. `apt`, `systemctl`, `scp` and `ssh` are stand-ins: what the
packages of conf/debian would put in place is put there, and a service is started as its unit says.
"""
import shutil
import subprocess
import time
from pathlib import Path

from harness.ensemble import JVM_FLAGS
from harness.servers import apache_classpath
from partition import sh

REPOSITORY = Path(__file__).resolve().parents[2]
ROUTER = "10.9.0.254"
PATIENCE_S = 180
# As operators have it, but for times: a busy machine may hold a server up for seconds.
SETTINGS = """tickTime=500
initLimit=60
syncLimit=12
maxSessionTimeout=60000
dataDir=/var/lib/zookeeper
clientPort=2181
admin.enableServer=false
"""
BORROWED = ("etc", "opt", "var/lib", "var/log")  # full of links to the real ones, and of what the machine puts there
# Never links, because the guides change them: docs/migrating.md deletes a file of dpkg.
OWN = ["var/lib/dpkg", *(f"{folder}/{name}" for folder in BORROWED for name in ("zookeeper", "paddock"))]

# The first process of a machine: its end is that of all others.
BOOT = """
for folder in {folders}; do
  mkdir -p "$0/$folder" "$0/real/$folder"
  mount --rbind "/$folder" "$0/real/$folder"
  for path in /$folder/*; do [ -e "$0/$folder/${{path##*/}}" ] || ln -s "$0/real$path" "$0/$folder/"; done
  mount --bind "$0/$folder" "/$folder"
done
hostname "$1"
exec python3 -c 'import os, pathlib, sys, time
pathlib.Path(sys.argv[1], "booted").touch()
while True:
    try:
        os.wait()
    except ChildProcessError:
        time.sleep(0.05)' "$0"
"""

APT = """#!/bin/bash
# apt install ./paddockd_*.deb ./paddock_*.deb
set -e
[[ $1 == install ]]
ln -sf {programs}/paddockd {programs}/paddock {root}/bin/
install -d /etc/paddock /var/lib/paddock
cp {repository}/conf/zoo.cfg /etc/paddock/
"""

# A unit of Paddock's is read; ZooKeeper's is the script of Debian's package.
SYSTEMCTL = """#!/bin/bash
set -e
verb=$1 unit=${{!#}}
pid=/var/log/$unit.pid
await_end() {{ while kill -0 "$1" 2>/dev/null; do sleep 0.05; done; }}
case $unit in
  zookeeper)
    start() {{ /opt/zookeeper/bin/zkServer.sh start; }}
    stop() {{ local old; old=$(cat /var/lib/zookeeper/zookeeper_server.pid); /opt/zookeeper/bin/zkServer.sh stop; await_end "$old"; }} ;;
  paddockd)
    start() {{
      command=$(sed -n 's|^ExecStart=/usr/bin/||p' {repository}/conf/debian/paddockd.service)
      nohup $command >>/var/log/paddockd.log 2>&1 </dev/null &
      echo $! >"$pid"
    }}
    stop() {{ kill "$(cat "$pid")"; await_end "$(cat "$pid")"; }} ;;
esac
case $verb in
  start) start ;;
  stop) stop ;;
  # systemd ignores --now for an init script.
  enable) [[ "$2 $unit" != '--now paddockd' ]] || start ;;
  disable) [[ "$2 $unit" != '--now paddockd' ]] || stop ;;
  restart) stop; start ;;
  reload) kill -HUP "$(cat "$pid")" ;;
esac
"""

SCP = """#!/bin/bash
# scp HOST:FILE TARGET
cp "{network}/${{1%%:*}}${{1#*:}}" "$2"
"""

# Network.serve_ssh() does it.
SSH = """#!/bin/bash
# ssh HOST COMMAND
request=$(mktemp -u {network}/ssh-XXXXXX)
printf '%s\n' "$1" "${{*:2}}" >"$request.new"
mv "$request.new" "$request.asked"
until [ -e "$request.code" ]; do sleep 0.05; done
exit "$(cat "$request.code")"
"""

ZK_ENV = """ZOOCFGDIR=/etc/zookeeper/conf
ZOOCFG=/etc/zookeeper/conf/zoo.cfg
ZOO_LOG_DIR=/var/log/zookeeper
JMXDISABLE=true
JAVA=/usr/bin/java
CLASSPATH={classpath}
SERVER_JVMFLAGS="{flags}"
"""


def blocks(page, heading):
    """The indented blocks below a heading: what an operator types."""
    found, block, below = [], [], False
    for line in [*page.read_text().splitlines(), "#"]:
        if below and line.startswith("    "):
            block.append(line[4:])
        elif block and line:
            found.append("\n".join(block).rstrip())
            block = []
        elif block:
            block.append("")
        if line.startswith("#"):
            below = line.lstrip("# ") == heading
    return found


class Machine:
    """`paddock`: the folder of the programs to install. It runs nothing by itself."""

    def __init__(self, network, name, number, paddock):
        self.name = name
        self.namespace = f"m{number}"
        self.router = f"router{number}"
        self.address = None
        self.root = network.directory / name
        self.paddock = paddock
        self.scripts = 0
        self.furnish(network)
        sh(f"ip netns add {self.namespace}", f"ip link add {self.router} type veth peer name eth0 netns {self.namespace}",
           f"ip link set {self.router} up", f"ip addr add {ROUTER}/32 dev {self.router}")
        self.inside("ip link set lo up", "ip link set eth0 up")
        self.holder = subprocess.Popen(
            ["ip", "netns", "exec", self.namespace, "unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc",
             "bash", "-ec", BOOT.format(folders=" ".join(BORROWED)), str(self.root), name], stdin=subprocess.DEVNULL)
        deadline = time.monotonic() + PATIENCE_S
        while not (self.root / "booted").exists():
            if self.holder.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"{name} does not boot")
            time.sleep(0.01)
        [first] = Path(f"/proc/{self.holder.pid}/task/{self.holder.pid}/children").read_text().split()
        self.enter = ["nsenter", "--target", first, "--mount", "--uts", "--pid", "--net"]

    def furnish(self, network):
        for folder in (*OWN, "bin"):
            (self.root / folder).mkdir(parents=True)
        self.write("etc/nsswitch.conf", "hosts: files\npasswd: files\ngroup: files\n")
        # In these namespaces there is one user.
        self.write("etc/passwd", "".join(f"{user}:x:0:0::/:/bin/sh\n" for user in ("root", "zookeeper", "paddock")))
        self.write("etc/group", "".join(f"{group}:x:0:\n" for group in ("root", "zookeeper", "paddock")))
        (self.root / "etc/hosts").symlink_to(network.hosts)
        places = {"root": self.root, "programs": self.paddock, "repository": REPOSITORY, "network": network.directory}
        for name, text in (("apt", APT), ("systemctl", SYSTEMCTL), ("scp", SCP), ("ssh", SSH)):
            self.write(f"bin/{name}", text.format(**places)).chmod(0o755)

    def write(self, path, text):
        place = self.root / path
        place.parent.mkdir(parents=True, exist_ok=True)
        place.write_text(text)
        return place

    def install_apache(self, program, settings, number):
        """As Debian's packages leave it: configuration in /etc/zookeeper/conf, data in /var/lib/zookeeper."""
        scripts = self.root / "opt/zookeeper/bin"
        scripts.mkdir(parents=True)
        shutil.copy("/usr/share/zookeeper/bin/zkServer.sh", scripts)
        self.write("opt/zookeeper/bin/zkEnv.sh", ZK_ENV.format(classpath=apache_classpath(program), flags=" ".join(JVM_FLAGS)))
        self.write("etc/zookeeper/conf/zoo.cfg", settings)
        self.write("var/lib/zookeeper/myid", f"{number}\n")

    def unpack_archive(self):
        """Of Paddock, as /opt/paddock."""
        scripts = self.root / "opt/paddock/bin"
        shutil.copytree(REPOSITORY / "scripts" / "bin", scripts)
        for name in ("paddockd", "paddock"):
            (scripts / name).symlink_to(self.paddock / name)

    def inside(self, *lines):
        sh(*(f"ip netns exec {self.namespace} {line}" for line in lines))

    def take(self, address):
        """It may have been another machine's."""
        self.address = address
        self.inside(f"ip addr add {address}/32 dev eth0", f"ip route replace {ROUTER}/32 dev eth0",
                    f"ip route replace default via {ROUTER} src {address}")
        sh(f"ip route replace {address}/32 dev {self.router}")

    def give_up_address(self):
        self.inside(f"ip addr del {self.address}/32 dev eth0")
        self.address = None

    def run(self, script):
        """As one types it: the first command that fails ends it."""
        self.scripts += 1
        typed = self.write(f"typed-{self.scripts}", f"cd /\n{script}\n")
        command = [*self.enter, "env", "-i", f"PATH={self.root}/bin:/opt/zookeeper/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/",
                   "USER=root", "LANG=C.UTF-8", "timeout", str(PATIENCE_S), "bash", "-e", typed]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              check=False)
        print(f"{self.name}# {script}\n{done.stdout}", flush=True)
        if done.returncode != 0:
            raise AssertionError(f"{self.name}: exit code {done.returncode} of\n{script}\n{done.stdout}\n{self.logs()}")
        return done.stdout

    def logs(self, lines=20):
        texts = []
        for path in sorted((self.root / "var/log").rglob("*")):
            if path.is_file() and not path.is_symlink():
                tail = path.read_text(errors="replace").splitlines()[-lines:]
                texts.append("\n".join([f"--- {self.name}:{path.relative_to(self.root)}", *tail]))
        return "\n".join(texts)

    def end(self):
        self.holder.kill()
        self.holder.wait()
        sh(f"ip link del {self.router}", f"ip netns del {self.namespace}")  # the namespace itself may last a little longer


class Network:
    """Machines by name. `hosts`: the file in which all of them find each other."""

    def __init__(self, directory, paddock):
        self.directory = directory
        self.paddock = paddock
        self.hosts = directory / "hosts"
        self.hosts.touch()
        self.machines = []
        self.names = {}

    def add(self, name):
        self.machines.append(Machine(self, name, len(self.machines) + 1, self.paddock))
        return self.machines[-1]

    def serve_ssh(self, is_over):
        """Until then, what machines want to have done on others. To be run on a thread of its own."""
        while not is_over.wait(0.05):
            for request in self.directory.glob("ssh-*.asked"):
                name, command = request.read_text().splitlines()
                try:
                    next(machine for machine in self.machines if machine.name == name).run(command)
                    code = 0
                except AssertionError:
                    code = 1
                request.rename(request.with_suffix(".done"))
                request.with_suffix(".new").write_text(f"{code}\n")
                request.with_suffix(".new").rename(request.with_suffix(".code"))

    def name(self, addresses):
        """More names, or other addresses of those that there are."""
        self.names |= addresses
        self.hosts.write_text("127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for name, address in self.names.items()))

    def end(self):
        for machine in self.machines:
            machine.end()
