#!/usr/bin/env python3
"""What the check of citations finds, and what it passes over."""
import unittest

from citations import RULES, Repository

FILES = {
    RULES: "# Rules\n\n### No holes\n\n### Fail-stop\n",
    "docs/disk.md": "# Disk\n\n## 2. Log\n\n### 2.1 File `layout` (all)\n\n```\n# no heading\n```\n\n## Twice\n\n## Twice\n",
    "docs/users/moving.md": "",
    "scripts/build": "",
    "server/CMakeLists.txt": "",
    "server/store/wal.h": "",
    "server/store/wal.cpp": "",
}


def complaints(file, text):
    return Repository(FILES | {file: text}).complaints(file)


class Citations(unittest.TestCase):
    def finds(self, file, text, *missing):
        told = complaints(file, text)
        self.assertEqual(len(told), len(missing), told)
        for (_, what), name in zip(told, missing):
            self.assertIn(name, what)

    def test_links_of_documents(self):
        self.finds("docs/a.md", "[log](disk.md#21-file-layout-all), [again](disk.md#twice-1), [up](../server/), [here](#a)\n# A\n")
        self.finds("docs/a.md", "[web](https://example.org/x.md#y) and `[no](a.html)`\n\n```\n[no](a.html)\n```\n")
        self.finds("docs/a.md", "[x](gone.md)", "gone.md")
        self.finds("docs/a.md", "[x](disk.md#no-heading)", "disk.md#no-heading")
        self.finds("docs/a.md", "[x](../../other/README.md)", "leads out")
        self.finds("docs/users/b.md", "[x](disk.md) [y](../disk.md)", "disk.md")

    def test_paths(self):
        self.finds("docs/a.md", "`docs/disk.md`, `store/wal.{h,cpp}`, `server/store/*.h`, `server/store/`, scripts/build, wal.h.")
        self.finds("docs/a.md", "`server/store/wal.{h,py}`", "server/store/wal.py")
        self.finds("docs/a.md", "`server/gone/`, `scripts/gone --all`, `store/log.h`, `log.h`",
                   "log.h", "scripts/gone", "server/gone", "store/log.h")
        self.finds("server/main.cpp", '// See docs/gone.md.\nopen("docs/made.md");\n', "docs/gone.md")
        self.finds("scripts/tool", "exec scripts/build; cat docs/gone.md", "docs/gone.md")

    def test_names_with_a_release_number(self):
        self.finds("docs/a.md", "`gone-0.6.md`", "gone-0.6.md")

    def test_paths_of_others(self):
        self.finds("docs/a.md", "/var/lib/server/x.cfg, ~/docs/x.md, $HOME/scripts/x, <dir>/server/x.log, build/bin/paddockd, ./backup.sh")
        self.finds("docs/a.md", "https://example.org/docs/x.md, boost/asio.hpp, org/apache/server/Leader.java, a client/server protocol")
        self.finds("server/CMakeLists.txt", "paddock_room(server/store/contract)")

    def test_sections_and_rules(self):
        self.finds("server/a.h", '// As docs/disk.md section 2 has it (docs/disk.md 2.1, 2), and\n// rules "no\n// holes" and "fail-stop".')
        self.finds("server/a.h", "// (docs/disk.md\n// sections 2 and 3)", "docs/disk.md 3")
        self.finds("server/a.h", '// (rule "no haste")', "no haste")
        self.finds("server/a.h", '// The rule "Z2" is another kind.\nsay("rule \\"no haste\\"");')

    def test_a_complaint_names_the_line(self):
        self.assertEqual([line for line, _ in complaints("server/a.h", "int a;\n\n// docs/gone.md\n")], [3])


if __name__ == "__main__":
    unittest.main()
