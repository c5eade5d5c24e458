"""What the black-box tests share: servers to start, frames to send, bytes to read."""
import sys

from .missing import exit_if_skipped

sys.excepthook = exit_if_skipped
