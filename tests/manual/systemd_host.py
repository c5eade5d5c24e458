"""Boots this machine's systemd as process 1 of a host of hosts.py.

It runs as real root, so it gets only the targets, the journal and the generator for init scripts. It has its own /dev, /run, /tmp and control
group, and cannot change the kernel's settings, modules or clock.
"""
import contextlib
import os
import subprocess
import time
import unittest
import uuid
from pathlib import Path

from harness import missing

SYSTEMD = "/lib/systemd/systemd"
CGROUPS = Path("/run/cgroups")  # shows the test's own control group
TIMEOUT_S = 120

# Follows BOOT of hosts.py. The line `booted` asks for the network, and a line of input confirms it.
START = r"""
if $IS_NEW; then
  mkdir "$LAYERS"/{units,generators,dev,run}
  cp -P /lib/systemd/system/{*.target,systemd-journald{.service,.socket,-dev-log.socket}} "$LAYERS/units"
  printf '%s\n' [Unit] DefaultDependencies=no {Requires,After}=shutdown.target >"$LAYERS/units/services-stopped.target"
  ln -s /lib/systemd/system-generators/systemd-sysv-generator "$LAYERS/generators"
  rm -rf /etc/{init.d,rc?.d}/* /etc/{fstab,hostname,machine-id}
  tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
  printf '%s\n' [Journal] Storage=volatile RateLimitBurst=0 ReadKMsg=no Audit=no >/etc/systemd/journald.conf
fi
echo 0 >"$CGROUP/cgroup.procs"
cd "$LAYERS"
mount --bind units /lib/systemd/system

mount -t tmpfs -o mode=755 none dev
for device in null zero full random urandom tty; do touch dev/$device; mount --bind /dev/$device dev/$device; done
ln -s /proc/self/fd pts/ptmx dev
mount -n --move dev /dev

mount -t tmpfs -o mode=755 none run
mkdir run/{hosts,outer}
mount --bind /run/hosts run/hosts
mount -n --move run /run

# PrivateTmp would leave directories in the machine's. The links keep a checkout or a test's directory there reachable.
# /tmp/zookeeper gets none: it is the default dataDir of the machine's own ZooKeeper, and a test moves that directory.
for directory in /tmp /var/tmp; do
  mkdir -p /run/outer$directory
  mount --rbind $directory /run/outer$directory
  mount -t tmpfs -o mode=1777 none $directory
  find /run/outer$directory -mindepth 1 -maxdepth 1 ! -name zookeeper -exec ln -st $directory {} +
done

cd /
mount --bind -o ro /proc/sys /proc/sys
mount -o remount,bind,ro /sys
mount --make-rshared /
echo booted
read -r
exec unshare --cgroup sh -ec 'mount -t cgroup2 none /sys/fs/cgroup; exec "$@" </dev/null >&2' sh \
  setpriv --bounding-set -sys_boot,-sys_module,-sys_rawio,-sys_time env -i container=other \
  SYSTEMD_UNIT_PATH=/etc/systemd/system:/run/systemd/system:/lib/systemd/system:/run/systemd/generator.late \
  SYSTEMD_GENERATOR_PATH="$LAYERS/generators" SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/nonexistent /lib/systemd/systemd --unit=multi-user.target
"""

# It is independent of the shipped units, so that a fault of theirs cannot pass for a limit of the machine.
SANDBOX_PROBE = """printf '%s\\n' [Service] Type=oneshot 'ExecStart=/bin/echo probe' User=nobody StateDirectory=probe ProtectSystem=full \\
  ProtectHome=read-only {Private{Devices,Tmp},Protect{Clock,ControlGroups,Kernel{Logs,Modules,Tunables}},RestrictNamespaces}=yes \\
  >/run/systemd/system/probe.service
timeout 60 systemctl start probe
timeout 60 journalctl --sync
journalctl -o cat -u probe | grep -x probe"""


def is_populated(group):
    return "populated 1" in (group / "cgroup.events").read_text()


def remove_tree(group):
    for directory, _, _ in os.walk(group, topdown=False):
        os.rmdir(directory)


class ControlGroup:
    """A new cgroup v2 below the test's own. Skips the test if the machine has none."""

    def __init__(self):
        missing.require(SYSTEMD)
        CGROUPS.mkdir(exist_ok=True)
        self.path = CGROUPS / f"paddock-test-{uuid.uuid4().hex}"
        try:
            if not os.path.ismount(CGROUPS):
                # From the first cgroup namespace, a mount would reset the options of the machine's hierarchy.
                subprocess.run(["unshare", "--cgroup", "mount", "-t", "cgroup2", "none", CGROUPS], check=True)
            self.path.mkdir()
        except (OSError, subprocess.CalledProcessError) as error:
            raise unittest.SkipTest(f"systemd cannot boot without a writable cgroup v2: {error}") from error
        # A test that is killed leaves its groups behind. A new one is empty too, until its host enters it.
        for path in CGROUPS.glob("paddock-test-*"):
            with contextlib.suppress(OSError):
                if path.stat().st_mtime < time.time() - 3600 and not is_populated(path):
                    remove_tree(path)

    def remove(self):
        """Waits until its processes have exited."""
        deadline = time.monotonic() + TIMEOUT_S
        while is_populated(self.path):
            assert time.monotonic() < deadline, f"{self.path} still has processes"
            time.sleep(0.01)
        remove_tree(self.path)
