"""The commands `paddockd` and `paddock` of the wheel that `scripts/package wheel` builds. Other installs lack the programs.

Each command replaces the interpreter with the program, which therefore keeps the process ID and receives signals directly.
"""

import os
import signal
import sys
from pathlib import Path
from typing import NoReturn


def paddockd() -> NoReturn:
    _execute("paddockd")


def paddock() -> NoReturn:
    _execute("paddock")


def _execute(name: str) -> NoReturn:
    program = Path(__file__).absolute().parent / "bin" / name
    # Python ignores these signals, and the job of `paddock lock` would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    os.execv(program, [str(program), *sys.argv[1:]])
