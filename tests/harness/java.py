"""Java programs of tests. They live for seconds, so a JVM's optimising compiler would cost more than it saves."""
from pathlib import Path

from .missing import require

# PerfDisableSharedMem: a JVM otherwise stops as long as a busy disk takes for a page of its counters.
SHORT_RUN = ("-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=5", "-XX:+UseSerialGC", "-XX:+PerfDisableSharedMem")
# Apache ZooKeeper 3.8.0 logs nothing without this flag; 3.9 writes to stderr by itself.
WITH_LOG = f"-Dlog4j.configuration=file:{Path(__file__).resolve().with_name('log4j.properties')}"


def jdk_tool(name):
    """The command of a program such as javac or keytool, for a short run."""
    require(name)
    return [name, *(f"-J{flag}" for flag in SHORT_RUN)]
