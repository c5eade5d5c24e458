"""What the black-box tests share: servers to start, frames to send, bytes to read."""
import shutil
import sys
from pathlib import Path

from .missing import exit_if_skipped

ONLINE = str(Path(__file__).resolve().with_name("online"))  # goes before a command that may download something
CMAKE_GENERATOR = "-GNinja" if shutil.which("ninja") else "-GUnix Makefiles"  # a machine may have only one of the two

sys.excepthook = exit_if_skipped
