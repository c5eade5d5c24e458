#!/usr/bin/env python3
"""Gives each fuzz target the deep, wide and long inputs of large_shapes.py, under limits on memory and CPU time.

  large_inputs.py [--verbose] REPLAY_PROGRAM...

An input must get the verdict that its row expects. Its cost must be about that of an eighth of it, times eight.
Beyond a limit, the parser must refuse. A fuzz target without a row fails.
"""
import argparse
import resource
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from large_shapes import SHAPES, Shape

HERE = Path(__file__).resolve().parent
MAX_MEMORY_BYTES = 1 << 30
MAX_STACK_BYTES = 8 << 20
MAX_CPU_SECONDS = 20
# A quadratic cost is eight times the linear estimate.
FRACTION = 8
MARGIN = 3
SLACK_SECONDS = 0.25
SLACK_BYTES = 8 << 20
# How far beyond its limit the last input goes: far enough to exhaust the stack of an unlimited recursion.
FAR_BEYOND = 100_000


class Failure(Exception):
    pass


@dataclass
class Run:
    count: int
    size: int
    is_accepted: bool
    reason: str
    seconds: float
    peak_bytes: int


def set_limits() -> None:
    for kind, most in ((resource.RLIMIT_AS, MAX_MEMORY_BYTES), (resource.RLIMIT_STACK, MAX_STACK_BYTES),
                       (resource.RLIMIT_CPU, MAX_CPU_SECONDS), (resource.RLIMIT_CORE, 0)):
        resource.setrlimit(kind, (most, most))


def run(program: Path, shape: Shape, count: int) -> Run:
    data = shape.build(count)
    done = subprocess.run([program, "--measure"], input=data, capture_output=True, preexec_fn=set_limits, check=False)
    if done.returncode != 0:
        raise Failure(f"n={count}, {len(data)} bytes: status {done.returncode} {done.stderr[:300]!r}")
    *notes, cost = done.stdout.decode(errors="replace").split("\x1f\n")
    # A parser that the target has not reached has accepted nothing.
    _, verdict, reason = next((note.split("\t", 2) for note in notes if note.startswith(shape.parser + "\t")), ("", "", ""))
    seconds, peak_kib = cost.split()
    return Run(count, len(data), verdict == "accepted", reason, float(seconds), int(peak_kib) << 10)


def expect(result: Run, is_accepted: bool, reason: str = "") -> None:
    if result.is_accepted != is_accepted or reason not in result.reason:
        wanted = "acceptance" if is_accepted else f"a refusal with {reason!r}"
        found = "acceptance" if result.is_accepted else f"a refusal with {result.reason[:100]!r}...{result.reason[-100:]!r}"
        raise Failure(f"n={result.count}, {result.size} bytes: expected {wanted}, but got {found}")


def expect_linear(small: Run, large: Run) -> None:
    factor = MARGIN * max(large.size / small.size, 1)
    sizes = f"for {small.size} and {large.size} bytes"
    if large.seconds > factor * small.seconds + SLACK_SECONDS:
        raise Failure(f"{small.seconds:.3f} s and {large.seconds:.3f} s {sizes}")
    if large.peak_bytes > factor * small.peak_bytes + SLACK_BYTES:
        raise Failure(f"{small.peak_bytes >> 20} MiB and {large.peak_bytes >> 20} MiB {sizes}")


def check(program: Path, shape: Shape) -> list[Run]:
    small, large = (run(program, shape, count) for count in (max(shape.count // FRACTION, 1), shape.count))
    if shape.refusal is None or shape.is_limit:
        expect(large, True)
    else:
        expect(large, False, shape.refusal)
    expect_linear(small, large)
    if not shape.is_limit:
        return [small, large]
    counts = sorted({shape.count + 1, shape.far or max(FAR_BEYOND, 2 * shape.count)})
    beyond = [run(program, shape, count) for count in counts]
    expect(beyond[0], False, shape.refusal or "")
    expect(beyond[-1], False)  # another limit may come first
    expect_linear(large, beyond[-1])
    return [small, large, *beyond]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--verbose", action="store_true", help="print the cost of each row")
    parser.add_argument("programs", nargs="+", type=Path)
    options = parser.parse_args()
    targets = {source.stem for source in HERE.glob("*.cpp")} - {"replay_main"}
    failures = [f"{name} must be both a fuzz target and a key in large_shapes.py" for name in sorted(targets ^ SHAPES.keys())]
    for program in options.programs:
        target = program.name.removeprefix("replay_")
        shapes = SHAPES.get(target, [])
        if all(shape.refusal is not None and not shape.is_limit for shape in shapes):
            failures.append(f"{target} has no large input that it accepts")
        for shape in shapes:
            try:
                runs = check(program, shape)
            except Failure as failure:
                failures.append(f"{target}, {shape.name}: {failure}")
                continue
            if options.verbose:
                costs = "; ".join(f"{each.size} B {each.seconds:.2f} s {each.peak_bytes >> 20} MiB" for each in runs)
                print(f"{target}, {shape.name}: {costs}", flush=True)
    for failure in failures:
        print("FAILED:", failure)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
