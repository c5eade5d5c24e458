"""An empty Debian of its own for a test: a folder that programs run in by chroot, with mounts, and if wanted a network, that
end with them. Needs root, debootstrap, and for the first time a mirror; without them the test is skipped."""
import fcntl
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from harness import ONLINE

SKIPPED = 77
PATIENCE_S = 900
# What this machine needs to reach its mirror.
APT_FILES = ("etc/apt/sources.list", "etc/apt/sources.list.d", "etc/apt/apt.conf.d", "etc/apt/mirrors", "etc/resolv.conf", "etc/hosts",
             "etc/ssl/certs", "usr/local/share/ca-certificates")
INSIDE = """mount --make-rprivate /
{prepare}
mount --rbind /dev "$0/dev"
mount -t proc proc "$0/proc"
exec chroot "$0" "$@" """


def skip(reason):
    print(f"skipped: {reason}", file=sys.stderr)
    sys.exit(SKIPPED)


def mirror():
    done = subprocess.run([ONLINE, Path(__file__).resolve().parents[2] / "scripts/debian-mirror"],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        skip(done.stderr.strip())
    return done.stdout.strip()


def base_system(release="bookworm"):
    """A folder that nobody changes; made once."""
    if os.geteuid() != 0 or not shutil.which("debootstrap"):
        skip("needs root and debootstrap")
    if subprocess.run(["unshare", "--mount", "--net", "--pid", "--fork", "mount", "--make-rprivate", "/"], check=False).returncode != 0:
        skip("namespaces are not allowed here")
    cache = Path(os.environ.get("PADDOCK_CACHE", Path.home() / ".cache" / "paddock"))
    base = cache / f"debian-{release}"
    cache.mkdir(parents=True, exist_ok=True)
    with open(cache / f"debian-{release}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests that run at the same time create it once
        if not base.exists():
            half = cache / f"debian-{release}.{os.getpid()}"
            done = subprocess.run([ONLINE, "debootstrap", "--variant=minbase", release, half, mirror()], capture_output=True, text=True,
                                  timeout=PATIENCE_S, check=False)
            if done.returncode != 0:
                shutil.rmtree(half, ignore_errors=True)
                skip(f"debootstrap: {done.stdout[-500:]}{done.stderr[-500:]}")
            half.rename(base)
    return base


def need_mirror():
    """Skips the whole program, for packages are to be installed."""
    with tempfile.TemporaryDirectory() as lists:
        done = subprocess.run([ONLINE, "apt-get", "-qq", "-o", f"Dir::State::lists={lists}", "-o", "APT::Update::Error-Mode=any", "-o",
                               "APT::Sandbox::User=root", "update"],
                              capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    if done.returncode != 0:
        skip(f"no mirror: {done.stderr[-500:]}")


class Machine:
    def __init__(self, root, release="bookworm"):
        self.root = Path(root)
        self.network = None
        subprocess.run(["cp", "-a", base_system(release), self.root], check=True)
        (self.root / "etc/apt/sources.list").unlink(missing_ok=True)
        for name in APT_FILES:
            source, target = Path("/", name), self.root / name
            if source.is_dir():
                shutil.copytree(source, target, symlinks=True, dirs_exist_ok=True)
            elif source.exists():
                shutil.copy(source, target)

    def command(self, *words, user=None, own_network=True, prepare=""):
        """For subprocess: runs inside. With its own network a server may use the ports of its configuration. `prepare`: mounts, where
        $0 is the machine."""
        network = [] if not own_network else ["nsenter", f"--net=/proc/{self.own_network()}/ns/net"]
        person = [] if user is None else ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]
        return [*network, "unshare", "--mount", "bash", "-ec", INSIDE.format(prepare=prepare), str(self.root), *person, *map(str, words)]

    def own_network(self):
        if self.network is None:
            self.network = subprocess.Popen(["unshare", "--net", "bash", "-c", "ip link set lo up && echo ready && exec sleep infinity"],
                                            stdout=subprocess.PIPE, text=True)
            self.network.stdout.readline()
        return self.network.pid

    def environment(self, **more):
        kept = {name.removeprefix("TEST_SAVED_"): value for name, value in os.environ.items() if name.lower().endswith("_proxy")}
        return kept | {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive"} | more

    def run(self, *words, code=0, user=None, own_network=True, **environment):
        done = subprocess.run(self.command(*words, user=user, own_network=own_network), text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, env=self.environment(**environment), timeout=PATIENCE_S, check=False)
        if code is not None and done.returncode != code:
            raise AssertionError(f"{words} ended with {done.returncode}:\n{done.stdout}")
        return done.stdout

    def apt(self, *words, **more):
        return self.run("apt-get", "-qq", "-y", "--no-install-recommends", "-o", "Dpkg::Use-Pty=0", "-o",
                        "Dpkg::Options::=--force-unsafe-io", *words, own_network=False, **more)

    def start(self, *words, log, user=None):
        with open(log, "ab") as out:
            return subprocess.Popen(self.command(*words, user=user), stdout=out, stderr=out, stdin=subprocess.DEVNULL,
                                    env=self.environment())

    def remove(self):
        if self.network is not None:
            self.network.kill()
            self.network.wait()
        shutil.rmtree(self.root, ignore_errors=True)
