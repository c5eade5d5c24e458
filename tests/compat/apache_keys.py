#!/usr/bin/env python3
"""Paddock knows every configuration key of the newest Apache ZooKeeper, and where that release looks for it.

  apache_keys.py SERVER [--directory DIR] [test names]
  apache_keys.py --list apache-3.10.0 > apache_keys.txt       after scripts/fetch-peer zookeeper 3.10.0; needs javap

A key that is missing goes into server/config/key_table.h. If Paddock cannot obey it and it restricts access, it also goes into
unsupported_restrictions() in server/config/settings/security_checks.cpp.
"""
import re
import subprocess
import sys
import zipfile
from collections import defaultdict
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.java import jdk_tool
from harness.known_keys import known_keys
from harness.servers import apache_classpath

LIST = Path(__file__).with_suffix(".txt")
TOP = Path(__file__).resolve().parents[2]
HEADER = """\
# The configuration keys of a server of Apache ZooKeeper {release}, which `apache_keys.py --list apache-{release}` finds in its classes.
# Each is followed by the places where the server looks for it: `line` is KEY in zoo.cfg, `prefixed` is -Dzookeeper.KEY, `bare` is -DKEY.
"""
# The Prometheus provider is a separate artifact. These are the constants of its class PrometheusMetricsProvider.
PROMETHEUS = ("exportJvmInfo", "httpHost", "httpPort", "httpVersion", "httpsPort", "maxQueueSize", "numWorkerThreads",
              "prometheusMetricsSummaryRotateIntervalSeconds", "ssl.ciphersuites", "ssl.enabledProtocols", "ssl.keyStore.location",
              "ssl.keyStore.password", "ssl.keyStore.type", "ssl.need.client.auth", "ssl.trustStore.location",
              "ssl.trustStore.password", "ssl.trustStore.type", "ssl.want.client.auth", "workerShutdownTimeoutMs")
SERVER_CLASSES = re.compile(r"org/apache/(jute/|zookeeper/(server/(?!controller/|embedded/)|audit/|common/|jmx/|metrics/|Login|Environment))")
# Descriptions of the JVM, keys that only clients read, and the default of ssl.authProvider.
NO_SETTINGS = re.compile(r"(java\.(?!security\.auth\.login)|os\.|user\.|line\.|sun\.|sasl\.client|client\.secure$|version$|x509$)")
READS_PROPERTY = r"(?:System\.getProperty|Integer\.getInteger|Long\.getLong|Boolean\.getBoolean)"


def disassemble(release):
    """Returns the output of javap for each class of the server."""
    classpath = apache_classpath(release)
    jars = sorted(Path(classpath.split(":")[0]).parent.glob("zookeeper-*.jar"))
    names = [name.removesuffix(".class") for jar in jars for name in zipfile.ZipFile(jar).namelist()
             if name.endswith(".class") and SERVER_CLASSES.match(name)]
    output = subprocess.check_output([*jdk_tool("javap"), "-p", "-v", "-cp", ":".join(map(str, jars)), *names], text=True)
    return {part.split(".class")[0].rsplit("/", 1)[-1]: part for part in output.split("Classfile ")[1:]}


def list_keys(release):
    classes = disassemble(release)
    places = defaultdict(set)
    for code in classes.values():
        for key in re.findall(r"(?m)// (?:String )?zookeeper\.([\w.-]*\w)$", code):
            places[key] |= {"line", "prefixed"}
        # The name, at most a default and its boxing, and the call.
        for key in re.findall(rf"// String ([\w.-]+)\n(?:.*(?:ldc|const|push|valueOf|TimeUnit|l2i).*\n){{0,6}}.*{READS_PROPERTY}", code):
            if not key.startswith("zookeeper."):
                places[key].add("bare")
    for suffix in re.findall(r"(?m)= String .*// \\u0001([\w.]+)$", classes["X509Util"]):
        for group in "ssl.", "ssl.quorum.":
            places[group + suffix] |= {"line", "prefixed"}
    for suffix in re.findall(r"(?m)= String .*// \\u0001([\w.]+)$", classes["ClientX509Util"]):
        places["ssl." + suffix] |= {"line", "prefixed"}
    parser = re.search(r"void parseProperties\(.*?LineNumberTable", classes["QuorumPeerConfig"], re.DOTALL)[0]
    for key in re.findall(r"aload +\d+\n.*// String ([\w.-]+)\n.*String\.equals", parser):
        places[key].add("line")
    for key in PROMETHEUS:
        places["metricsProvider." + key].add("line")
    lines = (f"{key} {' '.join(sorted(found))}\n" for key, found in sorted(places.items()) if not NO_SETTINGS.match(key))
    return HEADER.format(release=release.removeprefix("apache-")) + "".join(lines)


def stored_keys():
    rows = (line.split() for line in LIST.read_text().splitlines() if not line.startswith("#"))
    return {key: set(places) for key, *places in rows}


def stored_release():
    return re.search(r"apache-[\d.]+", LIST.read_text())[0]


class ApacheKeys(ServerCase):
    def check(self, lines=(), options=()):
        config = self.directory / "zoo.cfg"
        config.write_text("".join(f"{line}\n" for line in (*lines, f"dataDir={self.directory}", "clientPort=2181")))
        return subprocess.run([Path(cases.options.server).resolve(), "--check", *options, config], capture_output=True, text=True,
                              timeout=60, check=False, env={}).stdout

    def test_the_list_is_that_of_the_newest_release_that_the_tests_use(self):
        used = re.findall(r"\b3\.\d+\.\d+\b", (TOP / "tests/interop/CMakeLists.txt").read_text())
        self.assertEqual(stored_release(), "apache-" + max(used, key=lambda release: tuple(map(int, release.split(".")))))
        self.assertGreater(len(stored_keys()), 240)

    def test_every_key_is_obeyed_or_named(self):
        for key in stored_keys().keys() - known_keys(cases.options.server).keys():
            with self.subTest(key):
                # Only a JVM's own properties are not in the table. They are named when they are given.
                self.assertEqual(stored_keys()[key], {"bare"})
                self.assertIn(key, self.check(options=[f"-D{key}=true"]))

    def test_check_names_a_key_exactly_where_apache_does_not_look_for_it(self):
        kinds = {name: key.kind for name, key in known_keys(cases.options.server).items() if key.has_effect}
        for key in "dataDir", "dynamicConfigFile", "peerType":  # 3 is no value for them
            del kinds[key]
        values = {key: "true" if kind in ("flag", "boolean") else "3" for key, kind in kinds.items()
                  if not key.startswith("paddock.")}
        for place, said in (("line", self.check(lines=[f"{key}={value}" for key, value in values.items()])),
                            ("prefixed", self.check(options=[f"-Dzookeeper.{key}={value}" for key, value in values.items()])),
                            ("bare", self.check(options=[f"-D{key}={value}" for key, value in values.items()]))):
            with self.subTest(place):
                named = set(re.findall(r"(?m)^[^:]+(?::\d+)?: (\S+): Apache ZooKeeper ignores it", said))
                named |= set(re.search(r"(?m)^(.*): used by Paddock, not by Apache ZooKeeper$", said)[1].split(", "))
                unread = {key for key in values if place not in stored_keys().get(key, ())}
                if place != "line":  # both programs read these only from the file
                    options = [f"-Dzookeeper.{key}=3" for key in unread]
                    unread -= set(re.findall(r"(\S+): without effect: only zoo.cfg sets it", self.check(options=options)))
                self.assertEqual(named, unread)

    def test_check_names_the_keys_that_only_apache_uses(self):
        self.assertIn("autopurge.purgeInterval, snapCount: used by Apache ZooKeeper, not by Paddock\n",
                      self.check(["autopurge.purgeInterval=1"], ["-Dzookeeper.snapCount=5"]))


class Release(ServerCase):
    def test_the_list_agrees_with_the_classes_of_its_release(self):
        try:
            apache_classpath(stored_release())
        except SystemExit as missing:
            self.skipTest(str(missing))
        self.assertEqual(LIST.read_text(), list_keys(stored_release()))


if __name__ == "__main__":
    if sys.argv[1:2] == ["--list"]:
        print(list_keys(sys.argv[2]), end="")
    else:
        cases.main()
