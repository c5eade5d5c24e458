#!/usr/bin/env python3
"""Tests the build scripts against a fake /proc and /sys, and fake programs such as apt and pip."""
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
GIB = 1 << 30


class ScriptCase(unittest.TestCase):
    """Provides a directory, whose bin comes first in the PATH of the script."""

    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, path, text):
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def program(self, name, script):
        self.write(f"bin/{name}", f"#!/bin/bash\n{script}\n").chmod(0o755)

    def run_script(self, *command, **variables):
        return subprocess.run(command, env={"PATH": f"{self.root}/bin:{os.environ['PATH']}", **variables}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)


class Jobs(ScriptCase):
    def jobs(self, available_gib, **variables):
        self.program("nproc", "echo 16")
        self.write("proc/meminfo", f"MemTotal: 999999999 kB\nMemAvailable: {available_gib << 20} kB\n")
        return int(self.run_script(TOP / "scripts/jobs", self.root, **variables).stdout)

    def test_cores_or_memory_set_the_limit_and_one_job_always_runs(self):
        self.assertEqual([self.jobs(gib) for gib in (256, 9, 1)], [16, 4, 1])

    def test_the_limit_of_a_parent_cgroup_counts(self):
        self.write("proc/self/cgroup", "0::/outer/inner\n")
        self.write("sys/fs/cgroup/outer/inner/memory.max", "max\n")
        self.write("sys/fs/cgroup/outer/memory.max", f"{6 * GIB}\n")
        self.assertEqual(self.jobs(256), 3)

    def test_the_limit_of_a_container_with_cgroup_v1_counts(self):
        self.write("proc/self/cgroup", "5:cpu:/\n4:memory:/docker/1\n")
        self.write("sys/fs/cgroup/memory/memory.limit_in_bytes", f"{4 * GIB}\n")
        self.assertEqual(self.jobs(256), 2)

    def test_a_cpu_quota_counts_and_is_rounded_up(self):
        self.write("proc/self/cgroup", "0::/outer/inner\n")
        self.write("sys/fs/cgroup/outer/inner/cpu.max", "max 100000\n")
        for quota, jobs in ((250000, 3), (200000, 2), (1000, 1), (9900000, 16)):
            self.write("sys/fs/cgroup/outer/cpu.max", f"{quota} 100000\n")
            self.assertEqual(self.jobs(256), jobs)

    def test_the_cpu_quota_of_a_container_with_cgroup_v1_counts(self):
        self.write("proc/self/cgroup", "5:cpu,cpuacct:/docker/1\n4:cpuset:/\n")
        self.write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "50000\n")
        for quota, jobs in ((200000, 4), (-1, 16)):
            self.write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", f"{quota}\n")
            self.assertEqual(self.jobs(256), jobs)

    def test_the_user_can_set_the_number(self):
        self.assertEqual(self.jobs(1, CMAKE_BUILD_PARALLEL_LEVEL="40"), 40)


class InstallDependencies(ScriptCase):
    def setUp(self):
        super().setUp()
        # The copy looks for Boost's headers in this directory instead of the machine's.
        script = (TOP / "scripts/install-dependencies").read_text()
        for directory in ("/usr/local/include", "/usr/include"):
            script = script.replace(f" {directory}", f" {self.root}{directory}")
        self.script = self.write("scripts/install-dependencies", script)
        self.log = self.write("log", "")
        # This Python creates a virtual environment, whose pip notes its calls.
        self.pip_log = self.write("pip.log", "")
        self.program("python", f"""case $2 in
              venv) mkdir -p "$3/bin"; ln -sf "$0" "$3/bin/python" ;;
              pip) echo "${{!#}}" >>{self.pip_log}; exit "${{PIP_STATUS:-0}}" ;;
            esac""")
        self.write("scripts/python", f"#!/bin/bash\necho {self.root}/bin/python\n").chmod(0o755)
        for file in ("tests/requirements.txt", "scripts/website/requirements.txt"):
            self.write(file, "first")
        self.program("id", "echo 0")
        self.program("sleep", "true")
        # Each call consumes one line of errors/COMMAND. apt translates its messages unless the locale is C.
        self.program("fail-once", f"""errors={self.root}/errors/$1
            [[ -s $errors ]] || exit 0
            if [[ $LC_ALL == C ]]; then head -n 1 "$errors"; else echo "E: Fehler"; fi >&2
            sed -i 1d "$errors"
            exit 100""")
        self.program("dpkg", 'fail-once "$1"')
        self.program("dpkg-query", '[[ $3 != libboost* && $3 != "${MISSING:-}" ]] && echo "install ok installed"')
        self.program("apt-cache", "printf 'libboost1.%s-dev\\n' $OFFERED")
        self.program("dpkg-deb", 'mkdir -p "$3/usr/include/boost"; echo "#define BOOST_VERSION 108100" >"$3/usr/include/boost/version.hpp"')
        self.program("apt-get", f"""echo "$*" >>{self.log}
            {self.root}/bin/fail-once "$1" || exit
            case $* in
              *download*) touch boost.deb ;;
              *--simulate*) [[ -z $CONFLICT ]] || echo "Remv $CONFLICT [1.0]" ;;
              *--no-remove*) [[ -z $CONFLICT ]] ;;
            esac""")

    def install(self, *arguments, boost=None, code=0, **variables):
        """Returns the script's output and apt-get's calls, except for updates."""
        if boost:
            self.write("usr/include/boost/version.hpp", f"#define BOOST_VERSION 10{boost}00\n")
        self.log.write_text("")
        done = self.run_script(shutil.which("bash"), self.script, *arguments, **{"OFFERED": "74 81"} | variables)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout, [line for line in self.log.read_text().splitlines() if not line.startswith(("update", "--version"))]

    def test_an_older_boost_stays_and_a_newer_one_is_unpacked_once(self):
        _, [call] = self.install(boost=74)
        self.assertRegex(call, r"download libboost1\.81-dev$")
        self.assertTrue((self.root / "build/boost/include/boost/version.hpp").exists())
        self.assertEqual(self.install(boost=74), ("", []))

    def test_the_site_gets_its_own_packages_and_nothing_for_the_build(self):
        _, [call] = self.install("site", boost=74, MISSING="doxygen")
        self.assertRegex(call, r"^install .*-qq doxygen$")
        self.assertEqual(self.install("site", MISSING="ccache"), ("", []))
        self.assertNotIn("doxygen", str(self.install(boost=81, MISSING="doxygen")))
        self.assertEqual(self.pip_log.read_text(), "scripts/website/requirements.txt\n")

    def test_modules_are_installed_again_only_after_a_failure_or_a_change(self):
        def pip_calls(**variables):
            self.pip_log.write_text("")
            output, _ = self.install("quick", boost=81, **variables)
            self.assertEqual("set PADDOCK_PYTHON" in output, "PIP_STATUS" in variables, output)
            return len(self.pip_log.read_text().splitlines())

        self.program("c++", "true")
        self.assertEqual([pip_calls(PADDOCK_PYTHON="mine"), pip_calls(PIP_STATUS="1"), pip_calls(), pip_calls()], [0, 1, 1, 0])
        self.write("tests/requirements.txt", "second")
        self.assertEqual([pip_calls(PADDOCK_APT="OFF"), pip_calls()], [1, 0])

    def test_an_installed_boost_that_is_new_enough_is_used(self):
        _, [call] = self.install(boost=88, OFFERED="83 88")
        self.assertRegex(call, r"^install .*--no-remove .* libboost1\.88-dev libboost-url1\.88-dev$")

    def test_a_machine_without_boost_gets_the_oldest_suitable_package(self):
        _, [call] = self.install(OFFERED="88 74 83")
        self.assertRegex(call, r"^install .*--no-remove .* libboost1\.83-dev libboost-url1\.83-dev$")

    def test_the_boost_that_the_user_names_needs_no_package(self):
        self.write("opt/include/boost/version.hpp", "#define BOOST_VERSION 108500\n")
        self.assertEqual(self.install(boost=74, Boost_ROOT=str(self.root / "opt")), ("", []))
        self.assertEqual(self.install(boost=74, OFFERED="74", CMAKE_PREFIX_PATH=f"/nowhere:{self.root}/opt"), ("", []))

    def test_a_release_without_a_suitable_boost_is_reported(self):
        output, calls = self.install(boost=74, code=1, OFFERED="74")
        self.assertIn("Boost_ROOT", output)
        self.assertEqual(calls, [])

    def test_a_conflict_is_reported_and_nothing_is_removed(self):
        output, calls = self.install(code=1, MISSING="libedit-dev", CONFLICT="my-editline")
        self.assertIn("apt would remove: my-editline", output)
        self.assertTrue(all("--no-remove" in call or "--simulate" in call for call in calls), calls)

    def hold_lock(self, command, path, calls):
        self.write(f"errors/{command}", f"E: Could not get lock {path}. It is held by process 7 (unattended-upgr)\n" * calls)

    def test_each_lock_is_awaited_and_reported_once(self):
        self.write("errors/--add-architecture", "dpkg: error: dpkg frontend lock was locked by another process with pid 7\n")
        self.hold_lock("update", "/var/lib/apt/lists/lock", 3)
        self.hold_lock("install", "/var/cache/apt/archives/lock", 2)
        output, calls = self.install("arm64")
        self.assertEqual(output.count("waiting for another program"), 3, output)
        self.assertIn("/var/lib/apt/lists/lock. It is held by process 7 (unattended-upgr)", output)
        self.assertNotIn("failed", output)
        self.assertEqual([call.split()[0] for call in calls], ["install"] * 3)
        self.assertEqual([file.read_text() for file in (self.root / "errors").iterdir()], [""] * 3)

    def test_a_lock_that_is_never_released_ends_the_script(self):
        self.script.write_text(self.script.read_text().replace("lock_timeout_s=1800", "lock_timeout_s=0"))
        self.hold_lock("update", "/var/lib/apt/lists/lock", 1)
        output, calls = self.install(code=1)
        self.assertRegex(output, "still held.*\n.*held by process 7")
        self.assertEqual(calls, [])

    def test_other_errors_are_shown_and_not_awaited(self):
        self.write("errors/update", "E: Failed to fetch a list\n")
        self.write("errors/install", "E: Could not open lock file /var/lib/dpkg/lock-frontend - open (30: Read-only file system)\n")
        output, _ = self.install(code=1)
        self.assertRegex(output, "(?s)Failed to fetch.*using the existing package lists.*Read-only file system.*could not install")
        self.assertNotIn("waiting", output)

    def test_catch2_is_not_installed_when_the_tests_are_off(self):
        self.assertIn("catch2", self.install(MISSING="catch2")[0])
        self.assertNotIn("catch2", self.install(MISSING="catch2", PADDOCK_TESTS="OFF")[0])

    def test_the_quick_tests_install_neither_linters_nor_the_packages_of_other_stages(self):
        self.script.chmod(0o755)
        self.script = self.write("scripts/test", (TOP / "scripts/test").read_text())
        self.assertIn("netcat-openbsd", self.install(MISSING="netcat-openbsd")[0])
        for package in ("libclang-rt-22-dev", "clang-tidy-22", "shellcheck"):
            self.assertNotIn(package, self.install(MISSING=package)[0])

    def test_a_user_whom_sudo_rejects_is_told_what_is_missing_and_the_build_continues(self):
        self.program("id", "echo 1000")
        self.program("sudo", "exit 1")
        self.program("c++", "true")
        output, calls = self.install(boost=81, MISSING="libedit-dev")
        self.assertRegex(output, "root or sudo is needed to install: .*libedit-dev")
        self.assertIn("PADDOCK_APT=OFF", output)
        self.assertEqual(calls, [])

    def test_a_conda_environment_replaces_apt_only_if_it_has_the_compiler(self):
        self.assertNotEqual(self.install(CONDA_PREFIX=str(self.root))[1], [])
        self.program("c++", "true")
        self.assertEqual(self.install(CONDA_PREFIX=str(self.root))[1], [])

    def test_protozero_is_downloaded_once_and_a_rejected_archive_leaves_nothing(self):
        self.program("c++", "false")
        header = "protozero/include/protozero/buffer_string.hpp"
        self.write(f"osmium-1/contrib/{header}", "")
        self.write("scripts/python", '#!/bin/bash\ntar -czf "${!#}/osmium-1.tar.gz" osmium-1\nexit $PIP_STATUS\n').chmod(0o755)
        self.assertIn("cannot download protozero", self.install(PADDOCK_APT="OFF", PIP_STATUS="1")[0])
        self.assertEqual(list((self.root / "build").iterdir()), [])
        self.assertEqual(self.install(PADDOCK_APT="OFF", PIP_STATUS="0")[1], [])
        self.assertTrue((self.root / "build" / header).exists())
        self.assertNotIn("protozero", self.install(PADDOCK_APT="OFF")[0])


@unittest.skipUnless(shutil.which("apt-get"), "needs apt")
class DebianMirror(ScriptCase):
    """The real apt reads these settings instead of the machine's."""

    def mirror(self, code=0, **variables):
        (self.root / "etc/apt/sources.list.d").mkdir(parents=True, exist_ok=True)
        config = self.write("apt.conf", f'Dir "{self.root}";')
        done = self.run_script(TOP / "scripts/debian-mirror", APT_CONFIG=str(config), **variables)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout.splitlines()[-1]

    def test_comments_sources_security_and_other_vendors_are_passed_over(self):
        self.write("etc/apt/sources.list", """# deb http://comment.example/debian bookworm main
            deb-src http://source.example/debian bookworm main
            deb http://security.example/debian bookworm-security main
            deb http://vendor.example/apt bookworm main
            deb [signed-by=/key.gpg] http://mirror.example:3142/debian/ bookworm main contrib
            """)
        self.assertEqual(self.mirror(), "http://mirror.example:3142/debian")

    def test_deb822_is_read_and_a_mirror_may_have_any_path(self):
        stanza = "Types: deb\nURIs: {}\nSuites: {}\nComponents: main\nEnabled: {}\n\n".format
        self.write("etc/apt/sources.list.d/a.sources", stanza("http://off.example/debian", "trixie trixie-updates", "no") +
                   stanza("http://vendor.example/debian", "stable", "yes") +
                   stanza("https://mirror.example/cache", "trixie trixie-updates", "yes"))
        self.assertEqual(self.mirror(), "https://mirror.example/cache")

    def test_the_mirror_list_of_a_cloud_image_is_followed(self):
        mirrors = self.write("debian.list", "# comment\nhttps://first.example/debian\tpriority:1\nhttps://second.example/debian\n")
        self.write("etc/apt/sources.list", f"deb mirror+file://{mirrors} bookworm main\n")
        self.assertEqual(self.mirror(), "https://first.example/debian")

    def test_another_distribution_needs_the_variable(self):
        self.write("etc/apt/sources.list", "deb http://mirror.example/ubuntu noble-updates main\n")
        self.assertIn("Set DEBIAN_MIRROR", self.mirror(code=1))
        self.assertEqual(self.mirror(DEBIAN_MIRROR="http://named.example/debian"), "http://named.example/debian")


class Build(ScriptCase):
    def setUp(self):
        super().setUp()
        self.script = self.write("scripts/build", (TOP / "scripts/build").read_text())
        self.write("CMakeLists.txt", "cmake_minimum_required(VERSION 4.4)\n")
        for name in ("scripts/install-dependencies", "scripts/jobs", "bin/ninja"):
            self.write(name, "#!/bin/bash\n").chmod(0o755)
        self.program("cmake", 'echo "cmake version ${VERSION:-4.4.0}"; echo "$*" >&2')

    def test_an_old_cmake_is_refused_with_a_way_out(self):
        for version, code in (("3.25.1", 1), ("4.3.9", 1), ("4.4.0", 0), ("4.10.0", 0)):
            done = self.run_script("bash", self.script, VERSION=version)
            self.assertEqual((done.returncode, "environment.yml" in done.stdout), (code, code == 1), done.stdout)

    def test_an_old_compiler_is_refused_except_for_the_packages(self):
        for name, version, packages, code in (("GNU", "12.2.0", "OFF", 1), ("GNU", "12.2.0", "ON", 0), ("GNU", "16.1.0", "OFF", 0),
                                              ("Clang", "21.1.0", "OFF", 1), ("Clang", "22.1.0", "OFF", 0)):
            done = self.run_script(shutil.which("cmake"), f"-DCMAKE_CXX_COMPILER_ID={name}", f"-DCMAKE_CXX_COMPILER_VERSION={version}",
                                   f"-DPADDOCK_DISTRIBUTION_COMPILER={packages}", "-P", TOP / "scripts/cmake/PaddockCompiler.cmake")
            self.assertEqual((done.returncode, "environment.yml" in done.stdout), (code, code == 1), done.stdout)

    def test_the_cache_is_discarded_only_if_cmake_has_never_succeeded(self):
        for preset, directory in (("release", "build"), ("debug", "build/debug")):
            self.write(f"{directory}/CMakeCache.txt", "")
            self.assertIn("--fresh", self.run_script("bash", self.script, preset).stdout)
            self.write(f"{directory}/build.ninja", "")
            self.assertNotIn("--fresh", self.run_script("bash", self.script, preset).stdout)


class CiRun(ScriptCase):
    """The script's copy takes another port for the default one. The quickstart's server is a process that waits for a signal."""

    def setUp(self):
        super().setUp()
        self.default_port = self.enterContext(socket.socket())
        self.default_port.bind(("127.0.0.1", 0))
        text = (TOP / ".ci/run").read_text().replace("port=2181\n", f"port={self.default_port.getsockname()[1]}\n")
        self.script = self.write(".ci/run", text.replace("port=21810", "port=0"))
        for name, script in {
            "quickstart": """echo "quickstart with [$PADDOCK_PORT] [$PADDOCK_DATA]"
                tail -f /dev/null >/dev/null 2>&1 &
                echo $! | tee pid >"${PADDOCK_DATA:-paddock-data}/paddockd.pid" """,
            "test": 'kill -0 "$(cat pid)" && echo "test $* beside the server"; [[ $* != "${FAILS-none}" ]]', "slowest": "",
        }.items():
            self.write(Path("scripts", name), f"#!/bin/bash\n{script}\n").chmod(0o755)

    def run_ci(self, code=0, **variables):
        done = self.run_script("bash", self.script, **variables)
        self.assertEqual(done.returncode, code, done.stdout)
        self.assertFalse(Path("/proc", (self.root / "pid").read_text().strip(), "cwd").exists(), "the server is still running")
        return done.stdout

    def test_all_tests_run_beside_a_server_with_the_default_port_and_directory(self):
        output = self.run_ci(PADDOCK_PORT="1", PADDOCK_DATA="/nonexistent")
        self.assertRegex(output, r"(?s)quickstart with \[\] \[\].*test  beside the server.*test --ci beside the server")
        self.assertFalse((self.root / "paddock-data").exists())

    def test_a_failure_of_either_run_of_the_tests_fails_it(self):
        for arguments in ("", "--ci"):
            self.run_ci(code=1, FAILS=arguments)

    def test_an_earlier_server_and_its_directory_are_left_alone(self):
        self.default_port.listen()
        earlier = self.enterContext(subprocess.Popen(["cat"], stdin=subprocess.PIPE))
        pid_file = self.write("paddock-data/paddockd.pid", str(earlier.pid))
        self.assertRegex(self.run_ci(), r"quickstart with \[0\] \[/.+\]")
        self.assertEqual((earlier.poll(), pid_file.read_text()), (None, str(earlier.pid)))


class Python(ScriptCase):
    def test_the_choice_follows_the_documented_order(self):
        script = self.write("scripts/python", (TOP / "scripts/python").read_text())

        def chosen(**variables):
            return self.run_script("bash", script, **variables).stdout.strip()

        for name in ("python3", "python3.15", "venv", "named"):
            self.program(name, f"[[ $# -gt 0 ]] || echo {name}")
        self.assertEqual(chosen(), "python3")
        self.program("python3", "exit 1")  # too old
        self.assertEqual(chosen(), "python3.15")
        self.write("build/venv/bin/python", (self.root / "bin/venv").read_text()).chmod(0o755)
        self.assertEqual(chosen(), "venv")
        self.assertEqual(chosen(PADDOCK_PYTHON="named"), "named")


class Site(ScriptCase):
    def test_missing_tools_are_named_with_a_way_out(self):
        self.program("bare-python", f'exec {sys.executable} -S "$@"')
        done = self.run_script(TOP / "scripts/site", self.root / "site", PADDOCK_APT="OFF", PADDOCK_PYTHON="bare-python")
        self.assertEqual(done.returncode, 69)
        self.assertRegex(done.stdout, r"(?s)missing tools:.* sphinx myst_parser furo breathe\..*install-dependencies site.*conda create")

    def test_a_machine_without_python_gets_the_packages_too(self):
        self.program("id", "echo 0")
        self.program("dpkg-query", "false")
        self.program("apt-get", "true")
        done = self.run_script(TOP / "scripts/site", self.root / "site", PADDOCK_PYTHON="absent-python")
        self.assertRegex(done.stdout, r"(?s)installing: doxygen.*missing tools:.* python3\.")


class Package(ScriptCase):
    def test_a_build_that_lacks_a_feature_is_not_packaged(self):
        self.program("paddockd", "echo 'paddockd 0.2.0'; echo 'built without: the DNS port'")
        self.program("paddock", "true")
        done = self.run_script(TOP / "scripts/package", PADDOCK_BUILD=str(self.root))
        self.assertEqual(done.returncode, 1)
        self.assertIn("packages must have every feature", done.stdout)

    def test_a_site_that_cannot_be_built_is_a_warning_unless_it_is_required(self):
        for name in ("paddockd", "paddock", "cpack"):
            self.program(name, "true")
        for name, command in (("install-dependencies", "true"), ("site", "false")):
            self.write(Path("scripts", name), f"#!/bin/sh\n{command}\n").chmod(0o755)
        script = self.write("scripts/package", (TOP / "scripts/package").read_text())
        self.write("CPackConfig.cmake", "")
        for setting, code, message in (("", 0, "warning: the packages lack the manual's site"), ("ON", 1, "PADDOCK_SITE=OFF makes"),
                                       ("OFF", 0, "left out, because PADDOCK_SITE is OFF")):
            earlier = self.write("site/index.html", "")
            done = self.run_script("bash", script, "deb", PADDOCK_BUILD=str(self.root), PADDOCK_SITE=setting)
            self.assertEqual((done.returncode, earlier.exists()), (code, False), done.stdout)
            self.assertIn(message, done.stdout)


class ProfileGuidedBuild(ScriptCase):
    """scripts/package and scripts/pgo/build, with a compiler and a training that only note their calls."""

    def setUp(self):
        super().setUp()
        for name in ("package", "pgo/build", "pgo/train.py", "pgo/write_profile.cpp"):
            self.write(Path("scripts", name), (TOP / "scripts" / name).read_text()).chmod(0o755)
        self.write("CMakePresets.json", "")
        self.write("build/package/CPackConfig.cmake", "")
        self.write("build/package/CMakeCache.txt", "PADDOCK_CAN_TRAIN:INTERNAL=ON\n")
        for name in ("cpack", "etcdctl", "openssl"):
            self.program(name, "true")
        self.program("cmake", "cat sources")
        self.write("sources", "first")
        self.script("install-dependencies", "true")
        self.script("python", "echo training >>calls; mkdir -p build/pgo/server_zab.dir; echo 1 >build/pgo/server_zab.dir/unit.gcda")
        self.script("build", """
            echo "$* ${PADDOCK_CMAKE_OPTIONS:-}" | xargs >>calls; mkdir -p build/$1/bin; cd build/$1/bin
            make() { printf '#!/bin/sh\\necho %s\\n' "$2" >$1; chmod +x $1; }
            make paddock shell; [[ $3 == without_server ]] || { make paddockd "$1${PADDOCK_CMAKE_OPTIONS:-}"; ln -sf paddockd etcd; }""")

    def script(self, name, text):
        self.write(Path("scripts", name), f"#!/bin/bash\n{text}\n").chmod(0o755)

    def package(self, code=0, **variables):
        calls = self.write("calls", "")
        done = self.run_script(self.root / "scripts/package", "deb", PADDOCK_SITE="OFF", **variables)
        self.assertEqual(done.returncode, code, done.stdout)
        return calls.read_text().splitlines(), done.stdout

    def packaged_server(self):
        return self.run_script(self.root / "build/package/bin/paddockd").stdout.strip()

    def test_the_server_of_the_second_pass_is_packaged_and_trained_again_only_after_a_change(self):
        passes = ["pgo --target paddockd -DPADDOCK_PGO_PASS=generate", "training", "pgo --target paddockd -DPADDOCK_PGO_PASS=use"]
        for sources, expected in (("first", passes), ("first", []), ("second", passes)):
            self.write("sources", sources)
            self.assertEqual(self.package()[0], ["package --target without_server", *expected])
            self.assertEqual(self.packaged_server(), "pgo -DPADDOCK_PGO_PASS=use")

    def test_a_training_without_a_profile_fails_and_names_the_way_out(self):
        self.package()  # its profile must not count
        self.write("sources", "second")
        for training, message in (("true", "has produced no profile"), ("false", "has failed")):
            self.script("python", training)
            self.assertRegex(self.package(code=1)[1], f"{message}.*PADDOCK_PGO=OFF")
        self.package(PADDOCK_PGO="OFF")
        self.assertEqual(self.packaged_server(), "package")

    def test_the_server_gets_the_compiler_of_the_shell_and_no_ccache(self):
        self.write("build/package/CMakeCache.txt", "CMAKE_CXX_COMPILER:FILEPATH=/usr/bin/g++-13\nPADDOCK_CAN_TRAIN:INTERNAL=ON\n")
        earlier = self.write("build/pgo/CMakeCache.txt", "CMAKE_CXX_COMPILER:FILEPATH=/usr/bin/c++\n")
        with open(self.root / "scripts/build", "a") as script:
            script.write('[[ $1 != pgo ]] || echo "compiler: $CXX, CCACHE_DISABLE=$CCACHE_DISABLE"\n')
        self.assertEqual(self.package(CXX="clang++")[1].count("compiler: /usr/bin/g++-13, CCACHE_DISABLE=1"), 2)
        self.assertFalse(earlier.exists())

    def test_a_cross_build_does_not_train(self):
        self.write("build/package/CMakeCache.txt", "")
        self.assertIn("without a profile", self.package()[1])
        self.assertEqual(self.packaged_server(), "package")


if __name__ == "__main__":
    unittest.main()
