"""Go programs of tests that use the client go-zookeeper."""
import shutil
import unittest

GO_MODULE = "module example\n\ngo 1.19\n\nrequire github.com/go-zookeeper/zk v1.0.4\n"
GO_SUMS = ("github.com/go-zookeeper/zk v1.0.4 h1:DPzxraQx7OrPyXq2phlGlNSIyWEsAox0RJmjTseMV6I=\n"
           "github.com/go-zookeeper/zk v1.0.4/go.mod h1:nOB03cncLtlp4t+UAkGSV+9beXP/akpekBwL+UX1Qcw=\n")


def write_module(directory, file, source):
    """Creates the directory with a module of one source file. Skips the test if Go is not installed."""
    if not shutil.which("go"):
        raise unittest.SkipTest("this test needs Go")
    directory.mkdir()
    for name, text in {"go.mod": GO_MODULE, "go.sum": GO_SUMS, file: source}.items():
        (directory / name).write_text(text)
