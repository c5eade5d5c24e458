"""The settings that server/config/key_table.h declares, as the program print_keys reports them."""
import subprocess
from pathlib import Path
from typing import NamedTuple


class Key(NamedTuple):
    kind: str  # a ValueKind
    effect: str  # an Effect
    default: str  # empty if there is none, or if it is computed

    @property
    def has_effect(self):
        return self.effect != "none"


def known_keys(server):
    """By name. `server` is the path of paddockd in a build directory, which also has print_keys."""
    printed = subprocess.run([Path(server).resolve().with_name("print_keys")], capture_output=True, text=True, check=True).stdout
    return {name: Key(*rest) for name, *rest in (line.split("\t") for line in printed.splitlines())}
