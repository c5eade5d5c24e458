#!/usr/bin/env python3
"""Tests which files are checked, and that each linter rejects a faulty file."""
import contextlib
import io
import os
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import checkers
import lint
import sources
import tidy


class ProjectCase(unittest.TestCase):
    """Provides an empty project without git in `self.top`."""

    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write(sources.EXEMPT, f"# a comment\n{sources.EXEMPT}\nold.py\ndeleted.py\n")
        self.write("old.py", "import os\n")

    @contextlib.contextmanager
    def skipping_missing_linters(self):
        try:
            yield
        except checkers.MissingChecker as missing:
            print()  # ends unittest's line of dots
            lint.report_missing(self.id().removeprefix("__main__."), missing)
            self.skipTest(str(missing))

    def write(self, path, text=""):
        (self.top / path).parent.mkdir(parents=True, exist_ok=True)
        (self.top / path).write_text(text)


class Selection(ProjectCase):
    def commit(self):
        git = ["git", "-C", self.top, "-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"]
        for arguments in (["init", "-q"], ["add", "."], ["commit", "-qm", "change"]):
            subprocess.run([*git, *arguments], check=True, capture_output=True)

    def test_only_files_that_are_known_to_be_as_in_the_release_are_left_out(self):
        files = ["same.cpp", "committed.cpp", "edited.cpp", "untracked.cpp"]
        for path in (".clang-tidy", *files[:3]):
            self.write(path)
        self.commit()
        self.write("committed.cpp", "int a;\n")
        self.commit()
        self.write("edited.cpp", "int b;\n")
        self.write("untracked.cpp")
        self.assertEqual(sources.changed_since("HEAD~", files, self.top), files[1:])
        self.assertEqual(sources.changed_since("0123abcd", files, self.top), files)
        self.write(".clang-tidy", "Checks: '*'\n")
        self.assertEqual(sources.changed_since("HEAD~", files, self.top), files)

    def test_a_move_and_the_includes_that_follow_it_are_no_change(self):
        def write_all(directory):
            for name in ("moved", "edited"):
                self.write(f"{directory}/{name}.cpp", f'#include "{directory}/a.h"\n' + f"int {name}();\n" * 9)
            self.write("user.cpp", f'#include "{directory}/a.h"\nint user();\n')

        write_all("old")
        self.commit()
        (self.top / "old").rename(self.top / "new")
        write_all("new")
        self.write("new/edited.cpp", (self.top / "new/edited.cpp").read_text() + "int more;\n")
        self.commit()
        self.write("old/moved.cpp", "int another;\n")
        files = ["new/moved.cpp", "user.cpp", "new/edited.cpp", "old/moved.cpp"]
        self.assertEqual(sources.changed_since("HEAD~", files, self.top), files[2:])

    def test_without_git_every_file_is_checked_unless_it_is_exempt_or_generated(self):
        for path in ("a.cpp", "tests/b.py", "docs/build/c.py", "build/d.cpp", "tests/node_modules/e.js", "tests/fuzz/corpus/f.py"):
            self.write(path)
        self.assertEqual(sources.checked_files(self.top), ["a.cpp", "docs/build/c.py", "tests/b.py"])

    def test_with_git_committed_and_uncommitted_files_are_checked_but_ignored_ones_are_not(self):
        self.write(".gitignore", "ignored.py\n")
        self.write("committed.py")
        self.commit()
        self.write("ignored.py")
        self.write("uncommitted.py")
        self.assertEqual(sources.checked_files(self.top), [".gitignore", "committed.py", "uncommitted.py"])

    def test_pruning_ends_the_exemption_of_a_deleted_file(self):
        sources.prune_exempt(self.top)
        self.write("deleted.py")
        self.assertEqual(sources.checked_files(self.top), ["deleted.py"])


class Checkers(ProjectCase):
    def failing_checkers(self, path, text, slow=False):
        self.write(path, text)
        (self.top / path).chmod(0o755 if text.startswith("#!") else 0o644)
        with self.skipping_missing_linters(), contextlib.redirect_stdout(io.StringIO()) as output:
            passed = lint.run_checkers([path], self.top, slow)
        failing = [line.split(":")[0] for line in output.getvalue().splitlines() if line.endswith("files, FAILED")]
        self.assertEqual(passed, not failing, output.getvalue())
        return failing

    def test_clang_format_checks_tests_too(self):
        self.assertEqual(self.failing_checkers("tests/a.cpp", "int  a ;\n"), ["clang-format"])
        self.assertEqual(self.failing_checkers("tests/a.cpp", "int a;\n"), [])

    def test_ruff_checks_a_program_without_a_suffix(self):
        self.assertEqual(self.failing_checkers("tests/tool", "#!/usr/bin/env python3\nimport os\n"), ["ruff"])

    def test_mypy_demands_correct_annotations_outside_tests(self):
        untyped = "#!/usr/bin/python3\ndef twice(number):\n    return 2 * number\n"
        self.assertEqual(self.failing_checkers("tests/tool", untyped), [])
        self.assertEqual(self.failing_checkers("scripts/tool", untyped), ["mypy"])
        self.assertEqual(self.failing_checkers("scripts/wrong.py", 'count: int = "three"\n'), ["mypy"])
        self.assertEqual(self.failing_checkers("scripts/right.py", "count: int = 3\n"), [])

    def test_shellcheck_checks_a_script_without_a_suffix(self):
        self.assertEqual(self.failing_checkers("scripts/tool", "#!/bin/bash\nls $1\n"), ["shellcheck"])
        self.assertEqual(self.failing_checkers("scripts/tool", '#!/bin/bash\nls "$1"\n'), [])

    def test_eslint_allows_browser_names_only_in_the_console(self):
        text = "export const title = document.title;\n"
        self.assertEqual(self.failing_checkers("server/console/page/title.js", text), [])
        self.assertEqual(self.failing_checkers("tests/title.mjs", text), ["eslint"])

    def test_gofmt_checks_the_layout_and_go_vet_the_meaning(self):
        self.write("tool/go.mod", "module example\n\ngo 1.19\n")
        correct = "package tool\n\nfunc Same(a, b int) bool {\n\treturn a == b\n}\n"
        self.assertEqual(self.failing_checkers("tool/a.go", correct.replace("\t", "  ")), ["gofmt"])
        self.assertEqual(self.failing_checkers("tool/a.go", correct.replace("\t", "\ta = a\n\t"), slow=True), ["go-vet"])
        for slow in (False, True):
            self.assertEqual(self.failing_checkers("tool/a.go", correct, slow), [])

    def test_a_checker_that_cannot_be_installed_is_an_error(self):
        with mock.patch.object(checkers, "install_packages") as install, mock.patch.dict(os.environ, PADDOCK_CACHE=str(self.top)):
            self.assertRaises(checkers.MissingChecker, checkers.from_system, "no-such-linter")
            self.assertRaises(checkers.MissingChecker, checkers.from_registry, "no-such-linter", "1")
        self.assertEqual(install.call_count, 2)


class JsonUse(ProjectCase):
    def setUp(self):
        super().setUp()
        self.write("server/types.h", "using Json = nlohmann::ordered_json;\ntypedef Json Ranking;\nclass Place {};\n"
                                     "struct Derived : Json {};\n")
        self.write(sources.EXEMPT, "server/a.cpp\n")

    def report(self, code, path="server/a.cpp"):
        self.write(path, f"/* one\n two */\n{code}\n")
        with contextlib.redirect_stdout(io.StringIO()) as out:
            passed = lint.check_json_use([], self.top)
        return "" if passed else out.getvalue()

    def test_other_ways_to_read_are_rejected_even_in_an_exempt_file(self):
        for code in ("Json::parse(text);", "nlohmann::json::parse(text, nullptr, false);", "admin::Ranking ::\n parse(text);",
                     "decltype(value)::parse(text);", "nlohmann::basic_json<>::accept(text);", "Derived::parse(text);",
                     "template <class T> T f() { return T::parse(text); }", "Json::sax_parse(text, &handler);",
                     "Ranking value; stream >> value;", "Json value; value = value.parse(text);", 'auto value = R"({})"_json;',
                     "Json::from_cbor(bytes);", "#include <boost/json.hpp>", "f('\"', 1'000); Json::parse(text); g('\"');"):
            with self.subTest(code):
                self.assertIn("server/a.cpp:3: read JSON with", self.report(code))

    def test_other_ways_to_write_are_rejected(self):
        for code in ("value.dump();", "found->dump(2);", "f(x).dump(-1, ' ', false, replace);", "preview.dump();",
                     "void f(const Json& value) { out << value; }", "Json value; to_string(value);"):
            with self.subTest(code):
                self.assertIn("server/a.cpp:3: write JSON with", self.report(code))

    def test_the_module_tests_and_other_parsers_pass(self):
        for path in "protocol/json/events.cpp", "tests/unit/a_test.cpp":
            self.assertEqual(self.report("Json::parse(text).dump();", path), "")
        self.assertEqual(self.report('Place::parse(text); view.dump(); f("Json::parse(");  // value.dump()\n'
                                     "Json value = *json::read(text); out << json::write(value) << value.size();"), "")


class Tidy(ProjectCase):
    def unchecked(self, units, settings="checks"):
        stamps = tidy.Stamps(self.top / "stamps", settings, self.top)
        return [unit.name for unit in units if not stamps.of(unit).exists()]

    def test_a_unit_is_checked_again_when_its_files_their_headers_or_the_configuration_change(self):
        for path, text in {"a.cpp": "", "b.cpp": '#include "b/outer.h"\n', "b/outer.h": '#include "inner.h"\n', "b/inner.h": ""}.items():
            self.write(path, text)
        units = [tidy.Unit(name, [], [f"{name}.cpp"]) for name in "ab"]
        self.assertEqual(self.unchecked(units), ["a", "b"])
        for unit in units:
            tidy.Stamps(self.top / "stamps", "checks", self.top).mark_passed(unit)
        self.assertEqual(self.unchecked(units), [])
        self.assertEqual(self.unchecked(units, "other checks"), ["a", "b"])
        self.write("b/inner.h", "int b;\n")
        self.assertEqual(self.unchecked(units), ["b"])
        self.write("a.cpp", "int a;\n")
        self.assertEqual(self.unchecked(units), ["a", "b"])

    def test_a_header_joins_the_unit_of_its_own_module(self):
        self.write("server/log/inner.h")
        self.write("server/log/outer.h", '#include "inner.h"\n')
        self.write("server/log/log.cpp", '#include "server/log/outer.h"\n')
        self.write("client/user.cpp", '#include "server/log/inner.h"\n')
        compiled = {"server/log/log.cpp": ("log", []), "client/user.cpp": ("client", [])}
        units = tidy.plan(["client/user.cpp", "server/log/inner.h", "server/log/log.cpp"], compiled,
                          tidy.includers(sources.project_files(self.top), self.top))
        self.assertEqual({unit.name: unit.files for unit in units},
                         {"client": ["client/user.cpp"], "log": ["server/log/inner.h", "server/log/log.cpp"]})

    def check(self, text):
        self.write(".clang-tidy", (sources.TOP / ".clang-tidy").read_text())
        self.write("server/exempt.h", "int ExemptName();\n")
        self.write("server/a.cpp", f'#include "exempt.h"\n{text}')
        with self.skipping_missing_linters(), mock.patch.multiple(tidy, TOP=self.top, BUILD=self.top / "build"):
            program = checkers.from_system("clang-tidy-22")
            return tidy.check(program, tidy.Unit("a", ["-std=c++23"], ["server/a.cpp"]))

    def test_only_findings_in_the_checked_files_count(self):
        self.assertEqual(self.check("int good_name();\n"), "")
        self.assertRegex(self.check("int BadName();\n"), r"^server/a\.cpp:2:5: error: .*BadName")


if __name__ == "__main__":
    unittest.main()
