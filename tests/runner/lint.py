#!/usr/bin/env python3
"""Checks every file that tests/runner/exempt.txt does not list. A linter that is missing is installed if possible.

  lint.py [FILE...]           clang-format, ruff, shellcheck, eslint and gofmt; mypy for Python outside tests/;
                              json_use.py for the product, including its exempt files
  lint.py --tidy [FILE...]    clang-tidy and go vet
  lint.py --since COMMIT      only the files that differ from that commit; also with --tidy
  lint.py --prune             removes deleted files from the exempt list

Files that are named are checked even if they are exempt. A linter that cannot be installed fails the run, unless
--skip-missing is given. Then it is reported as a skipped case, which CI rejects.
"""
import argparse
import sys
from pathlib import Path

import json_use
import tidy
from checkers import MissingChecker, assignments
from sources import TOP, changed_since, checked_files, language, project_files, prune_exempt

# go vet compiles Kubernetes for this module, which takes too long for CI. A run without --since vets it.
RELEASE_CHECK_MODULE = "tests/etcd/kubernetes_storage/"


def report_missing(name, missing):
    """Prints the line that skips.py reads."""
    print(f"skipped case: {name} | {str(missing).splitlines()[0].rstrip(':')}", flush=True)


def run_checkers(files, top=TOP, slow=False, skip_missing=False):
    """Prints the findings, and returns whether all files pass."""
    passed = True
    for check, paths in assignments(files, top, slow).items():
        try:
            found = check(paths, top)
        except MissingChecker as missing:
            if not skip_missing:
                raise
            report_missing(check.__name__, missing)
            continue
        print(f"{found}{check.__name__.replace('_', '-')}: {len(paths)} files, {'FAILED' if found else 'passed'}", flush=True)
        passed = passed and not found
    return passed


def check_json_use(named, top=TOP):
    """Checks the named files, or else all. Prints the findings, and returns whether there are none."""
    project = project_files(top)
    found = json_use.findings(project, named or project, top)
    print(f"{found}json-use: {'FAILED' if found else 'passed'}", flush=True)
    return not found


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--tidy", action="store_true")
    parser.add_argument("--since", metavar="COMMIT")
    parser.add_argument("--skip-missing", action="store_true")
    parser.add_argument("--prune", action="store_true")
    parser.add_argument("files", nargs="*", type=lambda name: Path(name).resolve())
    options = parser.parse_args()
    for path in options.files:
        if not path.is_file() or not path.is_relative_to(TOP):
            parser.error(f"{path} is not a file of this project")
    if options.prune:
        prune_exempt()
        return 0
    named = [str(path.relative_to(TOP)) for path in options.files]
    files = named or checked_files()
    if options.since:
        files = changed_since(options.since, files)
        if options.tidy:
            files = [path for path in files if not path.startswith(RELEASE_CHECK_MODULE)]
    try:
        passed = run_checkers(files, slow=options.tidy, skip_missing=options.skip_missing)
        if options.tidy:
            passed = tidy.run([path for path in files if language(path) == "c++"]) and passed
        else:
            passed = check_json_use(named) and passed
    except MissingChecker as missing:
        if not options.skip_missing:
            sys.exit(f"lint: {missing}")
        report_missing("clang_tidy", missing)
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
