#!/usr/bin/env python3
"""The kernel kills no server under a real cgroup v2: real_cgroup.py SERVER --guest PROGRAM [--directory DIR].

The other tests only imitate a container's limit, so they miss what the kernel charges for sockets. This one boots Debian's
kernel in qemu, which needs neither root nor KVM, and runs the cases of PROGRAM (real_cgroup_guest.py) there. The machine
has no network. Its root file system has this machine's Python, and the server with its libraries.
"""
import os
import re
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import fetch

RUN_TIMEOUT_S = 3300
CPU = "Nehalem"  # for a newer one, the programs copy memory with instructions that qemu emulates byte by byte
MODULES = ("sch_htb", "cls_u32")
# The limits of all sockets together would otherwise follow from this machine's small memory, and hide those of the group.
# The senders' buffers take a whole upload, so that one thread can begin many.
INIT = """#!/bin/busybox sh
/bin/busybox --install -s /busybox
export PATH=/tools:/busybox LD_LIBRARY_PATH={library_path}
mount -t proc proc /proc && mount -t sysfs sysfs /sys && mount -t devtmpfs devtmpfs /dev && mount -t cgroup2 cgroup2 /sys/fs/cgroup
echo +memory > /sys/fs/cgroup/cgroup.subtree_control
sysctl -qw net.ipv4.tcp_mem='250000 250000 250000' net.ipv4.tcp_wmem='4096 2097152 4194304'
for module in /modules/*; do insmod $module; done
ip link set lo up
until [ -e /dev/nvme0n1 ]; do sleep 0.1; done
mke2fs /dev/nvme0n1 > /dev/null && mount -t ext4 /dev/nvme0n1 /data
ulimit -n 16384
{python} -u /tests/process/real_cgroup_guest.py -v
echo "guest exit code $?"
poweroff -f
"""


def copy(source, target):
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy2(source, target)


def copy_libraries(programs, root):
    """Returns their search path. The guest has no ld.so.cache, which finds those of a compiler outside /usr/lib."""
    listing = subprocess.run(["ldd", *programs], capture_output=True, text=True, check=True).stdout
    libraries = set(re.findall(r"(/\S+) \(0x", listing))
    for library in libraries:
        copy(library, root / library[1:])
    return ":".join(sorted({os.path.dirname(library) for library in libraries}))


def fill_root(root, packages):
    for name in ("busybox", "data", "dev", "proc", "sys", "tmp", "tools"):
        (root / name).mkdir(parents=True)
    copy(packages / "bin/busybox", root / "bin/busybox")
    for name in MODULES:
        copy(next(packages.rglob(f"{name}.ko*")), root / "modules" / name)

    python, library = Path(sys.executable).resolve(), Path(sysconfig.get_path("stdlib"))
    copy(python, root / python.relative_to("/"))
    shutil.copytree(library, root / library.relative_to("/"), ignore_dangling_symlinks=True,
                    ignore=shutil.ignore_patterns("test", "config-*", "site-packages"))
    shutil.copytree(Path(cases.__file__).parent, root / "tests/harness")
    copy(cases.options.guest, root / "tests/process/real_cgroup_guest.py")

    subprocess.run(["strip", "-o", root / "tools/paddockd", cases.options.server], check=True)
    tc = shutil.which("tc", path=os.environ["PATH"] + ":/usr/sbin") or "tc"
    copy(tc, root / "tools/tc")
    library_path = copy_libraries([python, *library.glob("lib-dynload/*.so"), cases.options.server, tc], root)
    (root / "init").write_text(INIT.format(python=python, library_path=library_path))
    (root / "init").chmod(0o755)


class RealCgroup(cases.ServerCase):
    def test_the_kernel_kills_no_server(self):
        packages = fetch("debian-vm", "cloud")
        root, image, disk, console = (self.directory / name for name in ("root", "initrd", "disk", "console.log"))
        fill_root(root, packages)
        with image.open("wb") as archive:
            subprocess.run([packages / "bin/busybox", "cpio", "-o", "-H", "newc"], cwd=root, stdout=archive, check=True,
                           input=b"\n".join(bytes(path.relative_to(root)) for path in sorted(root.rglob("*"))))
        with disk.open("wb") as file:
            file.truncate(4 << 30)
        libraries = [packages / "usr/lib/x86_64-linux-gnu", packages / "lib/x86_64-linux-gnu"]
        subprocess.run([packages / "usr/bin/qemu-system-x86_64", "-L", packages / "usr/share/seabios", "-L", packages / "usr/share/qemu",
                        "-nodefaults", "-display", "none", "-no-reboot", "-accel", "tcg", "-cpu", CPU, "-smp", "2", "-m", "2048",
                        "-kernel", next(packages.glob("boot/vmlinuz-*")), "-initrd", image, "-append", "console=ttyS0 quiet panic=-1",
                        "-drive", f"file={disk},format=raw,if=none,id=disk,cache=unsafe", "-device", "nvme,drive=disk,serial=1",
                        "-serial", f"file:{console}"],
                       env={"LD_LIBRARY_PATH": ":".join(map(str, libraries)), "QEMU_MODULE_DIR": str(libraries[0] / "qemu")},
                       check=True, timeout=RUN_TIMEOUT_S)
        output = console.read_text(errors="replace")
        print(output)
        self.assertTrue("guest exit code 0" in output, "a case has failed in the guest")


if __name__ == "__main__":
    cases.parse(("--guest", {"required": True}))
    cases.run()
