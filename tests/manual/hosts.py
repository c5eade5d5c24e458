"""Hosts like an operator's, on which the manual's commands run as printed.

Each has its own network, name, processes, /etc, /usr/bin, /var/lib and /var/log, and the files of the Debian packages. Its own name resolves to
127.0.1.1, and the others' to an IPv4 and an IPv6 address. Only the first host can use ssh, because it sees the processes of all. The service runs as
the user paddock, so this needs real root, unlike tests/interop/machines.py. `apt`, `scp`, `ssh` and `systemctl` are in stand_ins. Call isolate()
first; no process and no mount then outlives the test.
"""
import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from harness import missing
from manual.pages import TOP

STAND_INS = Path(__file__).resolve().with_name("stand_ins")
REGISTRY = Path("/run/hosts")
TIMEOUT_S = 300
HAS_IPV6 = Path("/proc/net/if_inet6").exists()

BOOT = """
for directory in /etc /usr/bin /usr/local/bin; do
  mkdir -p "$LAYERS/upper$directory" "$LAYERS/work$directory"
  mount -t overlay -o "lowerdir=$directory,upperdir=$LAYERS/upper$directory,workdir=$LAYERS/work$directory" none $directory
done
rm -rf /etc/{paddock,hosts,nsswitch.conf} /usr/bin/{paddock,paddockd,apt,scp,ssh,systemctl}
mkdir -p "$DISK"/var/{lib/home,lib/systemd,log} /etc/systemd/system
cp "$STAND_INS"/* /usr/bin/
ln -s "$LAYERS/hosts" /etc/hosts
printf '%s: files\\n' hosts passwd group shadow >/etc/nsswitch.conf
mount --bind "$DISK/var/log" /var/log
mount --bind "$DISK/var/lib" /var/lib
hostname "$NAME"
echo booted
cat  # until the host is destroyed; meanwhile bash reaps the servers that have exited
exit
"""


def ip(*commands):
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def isolate():
    """Starts this program again in its own namespaces, with a network that leads nowhere."""
    if os.environ.pop("PADDOCK_ISOLATED", None):
        os.umask(0o022)
        subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
        ip("link add switch type bridge mcast_snooping 0", "link set switch up")
        return
    missing.require("ip")
    unshare = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.geteuid() != 0 or subprocess.run([*unshare, "true"], check=False).returncode != 0:
        raise unittest.SkipTest("needs root and namespaces")
    os.environ["PADDOCK_ISOLATED"] = "1"
    # As process 1, bash reaps the servers that have exited.
    os.execvp("unshare", [*unshare, "bash", "-c", '"$@"; exit', "bash", sys.executable, *sys.argv])


class Host:
    def __init__(self, name, number, disk):
        self.name, self.disk, self.link = name, disk, f"port{number}"
        self.home = disk / "var/lib/home"  # where its commands start
        self.addresses = [f"10.9.0.{number}", *[f"fd00:9::{number}"] * HAS_IPV6]
        places = {"NAME": name, "DISK": disk, "LAYERS": REGISTRY / name, "STAND_INS": STAND_INS}
        namespaces = ["--mount", "--uts", "--net", *["--pid", "--fork", "--mount-proc"] * (number > 1)]
        self.holder = subprocess.Popen(["unshare", *namespaces, "bash", "-ec", BOOT], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                       env=places | {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"})
        with self.holder.stdout as output:
            assert output.readline() == b"booted\n", f"{name} does not boot"
        (REGISTRY / name / "pid").write_text(f"{self.holder.pid}\n")
        ip(f"link add {self.link} type veth peer name eth0 netns {self.holder.pid}", f"link set {self.link} master switch up")
        self.run("ip link set lo up; ip link set eth0 up" +
                 "".join(f"; ip address add {each}/{'64 nodad' if ':' in each else 24} dev eth0" for each in self.addresses))

    def command(self, script, user="root"):
        """For subprocess. The first command that fails ends the script."""
        return [STAND_INS / "ssh", f"{user}@{self.name}", f"set -e\n{script}"]

    def run(self, script, *, user="root", code=0, typed=""):
        """Returns both output streams. `code`: the expected exit code, or None for any."""
        done = subprocess.run(self.command(script, user), input=typed, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=TIMEOUT_S, check=False)
        print(f"{user}@{self.name}$ {script}\n{done.stdout}", flush=True)
        assert code in (None, done.returncode), f"{self.name}: exit code {done.returncode} of\n{script}\n{done.stdout}"
        return done.stdout

    def download(self, programs):
        """Puts the two packages of the directory `programs` into its home."""
        for name in ("paddock", "paddockd"):
            (self.home / f"{name}_1.deb").write_text(f"{programs / name}\n{TOP / 'conf'}\n")

    def install(self, programs):
        self.download(programs)
        self.run("apt install ./*.deb; rm ./*.deb")

    def log(self):
        return (self.disk / "var/log/paddockd.service.log").read_text()


class Hosts(dict):
    """The running hosts by name. `programs`: the directory of paddockd and paddock."""

    def __init__(self, directory, programs):
        super().__init__()
        self.directory, self.programs, self.booted = directory, programs, 0

    def boot(self, *names, has_packages=True):
        """New machines with new addresses, which all hosts can resolve."""
        for name in names:
            self.booted += 1
            self[name] = Host(name, self.booted, self.directory / f"{self.booted}-{name}")
            if has_packages:
                self[name].install(self.programs)
        for name in self:
            others = [f"{address} {other}\n" for other, host in self.items() if other != name for address in host.addresses]
            staged = REGISTRY / name / "hosts.new"
            staged.write_text(f"127.0.0.1 localhost\n127.0.1.1 {name}\n::1 localhost ip6-localhost\n" + "".join(others))
            staged.rename(staged.with_suffix(""))

    def destroy(self, name):
        """As a power failure: the host sends no further packet."""
        host = self.pop(name)
        ip(f"link del {host.link}")
        host.holder.stdin.close()
        host.holder.wait()
        shutil.rmtree(REGISTRY / name)

    def close(self):
        for name in list(self):
            self.destroy(name)
