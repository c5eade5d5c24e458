#!/usr/bin/env python3
"""Runs a command in the checkout, as in an unprivileged container of a stranger: restricted_machine.py COMMAND...

- The checkout and TMPDIR are on FUSE, without birth times and with shorter names. The command's writes there are discarded.
- Only root may enter the checkout, the umask is 077, and an untracked file has an unused import.
- The only network interface besides the loopback leads nowhere, and neither has IPv6.
- A proxy, CI and variables of Paddock's programs are set, and the quickstart's server holds its ports.
- The command has Docker's default capabilities, and can create no namespace and no mount.

It needs root, and exits with 77 if the machine cannot provide this.
"""
import errno
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import missing

TOP = Path(__file__).resolve().parents[2]
NAMESPACES = ["unshare", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"]
CAPABILITIES = ("audit_write", "chown", "dac_override", "fowner", "fsetid", "kill", "mknod", "net_bind_service", "net_raw", "setfcap",
                "setgid", "setpcap", "setuid", "sys_chroot")
VARIABLES = {"http_proxy": "http://127.0.0.1:9", "https_proxy": "http://127.0.0.1:9", "ALL_PROXY": "http://127.0.0.1:9", "CI": "true",
             "PADDOCK_OUTPUT": "json", "PADDOCK_SERVER": "127.0.0.1:9", "PADDOCK_PROFILE": "/nonexistent", "TZ": "America/St_Johns",
             "PADDOCK_APT": "OFF"}


def run(*command):
    subprocess.run(command, check=True)


def cover_with_fuse(directory, layers):
    lower, upper, work = (layers / name for name in ("lower", "upper", "work"))
    for layer in (lower, upper, work):
        layer.mkdir(parents=True)
    run("mount", "--bind", directory, lower)
    options = f"lowerdir={lower},upperdir={upper},workdir={work},allow_other"
    if subprocess.run(["fuse-overlayfs", "-o", options, directory], check=False).returncode != 0:
        raise unittest.SkipTest("FUSE cannot be mounted here")


def restrict_network():
    for scope in ("all", "default"):
        if (setting := Path(f"/proc/sys/net/ipv6/conf/{scope}/disable_ipv6")).exists():
            setting.write_text("1")
    for words in ("link add eth0 type veth peer name unused", "address add 192.0.2.2/32 dev eth0", "link set eth0 up", "link set lo up"):
        run("ip", *words.split())


def forbid_namespaces():
    import pyseccomp as seccomp
    calls = seccomp.SyscallFilter(seccomp.ALLOW)
    calls.set_attr(seccomp.Attr.CTL_NNP, 0)
    for name in ("mount", "umount2", "setns", "unshare"):
        calls.add_rule(seccomp.ERRNO(errno.EPERM), name)
    calls.load()


def inside(work, command):
    restrict_network()
    temporary = work / "tmp"
    temporary.mkdir()
    cover_with_fuse(temporary, work / "tmp-layers")
    cover_with_fuse(TOP, work / "checkout-layers")
    temporary.chmod(0o1777)
    TOP.chmod(0o700)
    os.chdir(TOP)
    os.umask(0o077)
    Path("untracked.py").write_text("import os\n")
    subprocess.run(["scripts/quickstart"], env={"PATH": os.environ["PATH"], "PADDOCK_BIN": "build/bin",
                                                "PADDOCK_DATA": str(temporary / "quickstart")}, stdout=subprocess.DEVNULL, check=True)
    forbid_namespaces()
    limited = ["setpriv", "--inh-caps=-all", f"--bounding-set=-all,+{',+'.join(CAPABILITIES)}"]
    return subprocess.run([*limited, *command], env=os.environ | VARIABLES | {"TMPDIR": str(temporary)}, check=False).returncode


def main(arguments):
    if arguments[0] == "--inside":
        return inside(Path(arguments[1]), arguments[2:])
    missing.require("ip", "fuse-overlayfs")
    if os.geteuid() != 0 or subprocess.run([*NAMESPACES, "true"], check=False).returncode != 0:
        raise unittest.SkipTest("needs root, and permission to create namespaces")
    with tempfile.TemporaryDirectory() as work:
        os.chmod(work, 0o755)
        # The shell is the first process, which reaps orphans. The mounts and all processes end with it.
        command = [*NAMESPACES, "sh", "-c", '"$@"; exit', "sh", sys.executable, __file__, "--inside", work, *arguments]
        return subprocess.run(command, check=False).returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) if sys.argv[1:] else __doc__)
