"""The results of a test run: their verdict, their summary, and the file that lets another process continue the run."""
import dataclasses
import json
import os

from skips import AllowedSkips

PASSED, SKIPPED = "Passed", "Skipped"
SLOWEST_SHOWN = 10


def is_strict():
    """Whether a skip fails the run. The variable CI does not count, because other people's pipelines set it too."""
    return os.environ.get("PADDOCK_STRICT", "").lower() in ("on", "1", "true")


@dataclasses.dataclass
class Result:
    status: str  # PASSED, SKIPPED, or how the test failed
    seconds: float = 0.0
    skip_reason: str = ""  # if the whole test was skipped
    skipped_cases: dict = dataclasses.field(default_factory=dict)  # case -> reason
    earlier_failure: str = ""  # the status of an earlier attempt
    commit: str = ""  # that was tested

    @property
    def has_failed(self):
        return self.status not in (PASSED, SKIPPED)


class Results:
    """Holds the latest result of each test. With a `path`, each result is saved at once, so a killed run loses none.

    `commit` is recorded with each new result. The results in `path` are loaded, whatever their commit.
    """

    def __init__(self, path=None, commit="", allowed=None):
        self.path, self.commit = path, commit
        self.allowed = allowed or AllowedSkips()
        self.by_test = self._load() if path else {}

    def _load(self):
        try:
            saved = json.loads(self.path.read_text())
        except (FileNotFoundError, ValueError):  # a power failure may leave an empty file
            return {}
        return {name: Result(**fields) for name, fields in saved["tests"].items()}

    def keep_only(self, names):
        """Forgets the other tests. The file changes with the next result."""
        self.by_test = {name: result for name, result in self.by_test.items() if name in names}

    def add(self, name, result):
        if earlier := self.by_test.get(name):
            result.earlier_failure = earlier.status if earlier.has_failed else earlier.earlier_failure
        result.commit = self.commit
        self.by_test[name] = result
        if self.path:
            self.path.parent.mkdir(parents=True, exist_ok=True)
            draft = self.path.with_suffix(".tmp")
            draft.write_text(json.dumps({"tests": self.by_test}, default=vars))
            draft.replace(self.path)

    def require(self, names):
        """Fails each of these tests that has no result."""
        for name in names:
            if name not in self.by_test:
                self.add(name, Result("did not run"))

    def _unlisted_skips(self, name):
        return [case for case in self.by_test[name].skipped_cases if not self.allowed.allows(name, case)]

    def is_done(self, name):
        """Whether a resumed run can leave this test out."""
        return name in self.by_test and self.by_test[name].status == PASSED and not self._unlisted_skips(name)

    def failures(self):
        """Returns {test: why it fails the run}."""
        failures = {}
        for name, result in self.by_test.items():
            if result.has_failed:
                failures[name] = result.status
            elif is_strict() and result.status == SKIPPED:
                failures[name] = "CI and the release check accept no skipped test"
            elif is_strict() and (cases := self._unlisted_skips(name)):
                failures[name] = f"tests/runner/skips.txt does not list {', '.join(cases)}"
        return failures

    def summary(self):
        """Returns the report. Its last line counts ctest entries, not cases."""
        results, failures = self.by_test.items(), self.failures()
        slowest = sorted(results, key=lambda item: -item[1].seconds)[:SLOWEST_SHOWN]
        older = {}  # commit -> tests
        for name, result in results:
            if result.commit != self.commit:
                older.setdefault(result.commit, []).append(name)
        sections = {
            "results of other commits": [f"{commit}: {' '.join(names)}" for commit, names in older.items()],
            "the slowest tests": [f"{result.seconds:6.1f} s  {name}" for name, result in slowest],
            "skipped tests": [f"{name} ({result.skip_reason})" for name, result in results if result.status == SKIPPED],
            "skipped cases": [f"{name} | {case} | {reason}" for name, result in results
                              for case, reason in result.skipped_cases.items()],
            "failed in an earlier attempt": [f"{name} ({result.earlier_failure})" for name, result in results
                                             if result.earlier_failure],
            "FAILED": [f"{name} ({why})" for name, why in failures.items()],
        }
        text = "".join(f"\n{title}:\n  " + "\n  ".join(lines) + "\n" for title, lines in sections.items() if lines)
        statuses = [result.status for name, result in results if name not in failures]
        skipped = f", {statuses.count(SKIPPED)} skipped" if SKIPPED in statuses else ""
        return f"{text}\n{statuses.count(PASSED)} passed, {len(failures)} failed{skipped}"
