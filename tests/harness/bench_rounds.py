"""Measures programs in turn for several rounds, and prints medians, ranges and ratios."""
import functools
import math
import os
import statistics
import time

from .thread_cpu import read_cpu_ns

LOST = math.inf  # the latency of a client that got no response
IDLE_CORES, IDLE_SAMPLE_S, IDLE_LIMIT_S = 0.1, 0.1, 5


def rounded(value, digits):
    """With that many significant digits, and no exponent."""
    if value in (0, LOST):
        return "lost" if value else "0"
    value = float(f"{value:.{digits}g}")
    return f"{value:,.{max(0, digits - 1 - math.floor(math.log10(abs(value))))}f}"


def with_range(value, samples, max_digits):
    """Rounds `value` at the first digit that half the range of the samples affects. One sample gets two digits."""
    low, high = min(samples), max(samples)
    if len(samples) == 1:
        return rounded(value, 2)
    digits = max_digits
    if value and low < high < LOST:
        supported = math.floor(math.log10(abs(value))) - math.floor(math.log10((high - low) / 2)) + 1
        one_digit = float(f"{value:.1g}")
        is_one_enough = low <= one_digit <= high and math.isclose(one_digit, value, rel_tol=0.05)
        digits = max(1 if is_one_enough else 2, min(digits, supported))
    return f"{rounded(value, digits)} ({rounded(low, max(digits, 2))} to {rounded(high, max(digits, 2))})"


def figure_text(samples):
    return with_range(statistics.median(samples), samples, 3) if samples else ""


def ratio_text(samples, baseline):
    """The ratio of the medians, with the range of the ratios within each round."""
    if not samples or not baseline or min(baseline) <= 0 or LOST in (*samples, *baseline):
        return ""
    ratios = [ours / theirs for ours, theirs in zip(samples, baseline, strict=True)]
    return with_range(statistics.median(samples) / statistics.median(baseline), ratios, 2)


class Comparison:
    """`targets` maps the title of each column to the argument of the measurements. Ratios are relative to the first."""

    def __init__(self, targets, rounds):
        self.targets = targets
        self.rounds = rounds
        self.results = {name: {} for name in targets}  # column -> row -> the figures of each round
        self.warnings = []

    def settle(self):
        """Keeps what one measurement has left to do out of the next."""
        os.sync()

    def measure(self, rows):
        """`rows` maps names to functions of a target, which return a dict of figures, or None to leave the cell empty.

        Each round has all rows and targets, so that a change in the machine's speed does not look like a difference between them.
        """
        for number in range(1, self.rounds + 1):
            for row, measure in rows.items():
                for name in self.targets if number % 2 else reversed(self.targets):
                    self.settle()
                    if figures := measure(self.targets[name]):
                        self.results[name].setdefault(row, []).append(figures)
                        shown = (f"{key} {rounded(value, 4)}" for key, value in figures.items() if isinstance(value, int | float))
                        print(f"round {number}, {name}, {row}: {', '.join(shown)}", flush=True)

    def print_table(self, title, lines):
        """`lines` has a row, a figure and a title for each line. Lines that were not measured are left out."""
        others = list(self.targets)[1:]
        head = [title, *self.targets, *(f"ratio: {name}" if index else "ratio" for index, name in enumerate(others))]
        body = []
        for row, key, text in lines:
            columns = [[figures[key] for figures in rows.get(row, []) if key in figures] for rows in self.results.values()]
            if any(columns):
                body.append([text, *map(figure_text, columns), *(ratio_text(column, columns[0]) for column in columns[1:])])
        if body:
            first, *rest = (f"| {' | '.join(cells)} |" for cells in (head, *body))
            print("", first, "|---" * len(head) + "|", *rest, "", *self.warnings, sep="\n", flush=True)


class WarmComparison(Comparison):
    """Each target is a group of servers that runs through all rounds."""

    def __init__(self, targets, rounds, warmer):
        super().__init__(targets, rounds)
        self._warmer = warmer

    def settle(self):
        pids = [server.pid for servers in self.targets.values() for server in servers]
        for _ in range(round(IDLE_LIMIT_S / IDLE_SAMPLE_S)):
            before = read_cpu_ns(pids)
            time.sleep(IDLE_SAMPLE_S)
            if sum(used - before.get(thread, 0) for thread, used in read_cpu_ns(pids).items()) < IDLE_CORES * IDLE_SAMPLE_S * 1e9:
                break
        super().settle()

    def warm(self, load_name, load, applies=lambda _: True):
        """`load(servers, seconds)` returns a rate."""
        for name, servers in self.targets.items():
            pids = [server.pid for server in servers]
            if applies(servers) and not self._warmer.warm(name, pids, load_name, functools.partial(load, servers)):
                warning = f"NOT WARM: {name}, {load_name}. Raise --warmup."
                if warning not in self.warnings:
                    self.warnings.append(warning)
