"""A Sphinx extension for plain GitHub Markdown: GitHub's anchors, relative links, and a sidebar from docs/README.md.

Each `##` section of the index is a group of the sidebar. A page appears at its first link without an anchor. If that link is in
a nested list, the page appears below the last page of the outer list. Sphinx reports a page that the index omits.
"""
import functools
import os
import re
import shutil
from collections import Counter
from pathlib import Path
from typing import Any

from docutils import nodes

TOP = Path(__file__).resolve().parents[2]
DOCS = TOP / "docs"
IMAGES = (".png", ".svg")


@functools.cache
def sidebar() -> dict[str, list[tuple[str, str]]]:
    """Returns {parent page: [(group, page)]}."""
    children: dict[str, list[tuple[str, str]]] = {"README": []}
    seen = {"README"}
    group, outer = "", "README"
    is_nested = False
    for line in (DOCS / "README.md").read_text(encoding="utf-8-sig").splitlines():
        if line.startswith("## "):
            group, outer = line[3:].strip(), "README"
        if item := re.match(r"( *)\* ", line):
            is_nested = bool(item[1])
        for page in re.findall(r"\]\((\w[\w./-]*)\.md\)", line) if group else ():
            if page not in seen:
                seen.add(page)
                children.setdefault(outer if is_nested else "README", []).append((group, page))
                outer = outer if is_nested else page
    return children


def append_toctrees(_app: Any, page: str, source: list[str]) -> None:
    children = sidebar().get(page, [])
    for group in dict.fromkeys(group for group, _ in children):
        caption = f":caption: {group}\n" if page == "README" else ""
        entries = "".join(f"/{child}\n" for its_group, child in children if its_group == group)
        source[0] += f"\n\n```{{toctree}}\n:hidden:\n{caption}\n{entries}```\n"


def set_anchors(document: Any) -> None:
    seen: Counter[str] = Counter()
    for section in document.findall(nodes.section):
        anchor = re.sub(r"[^\w\- ]", "", section[0].astext().lower()).replace(" ", "-")
        # autodoc's targets, such as module-paddock, move to the section that follows them.
        targets = [name for name in section["ids"] if name.startswith("module-")]
        section["ids"] = [f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor, *targets]
        seen[anchor] += 1


def publish_file(app: Any, file: Path) -> Path:
    """Copies a source file into the site, under a name that a browser displays. Returns that path within the site."""
    copy = Path("_files", f"{file.relative_to(TOP)}{'' if file.suffix in IMAGES else '.txt'}")
    Path(app.outdir, copy).parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(file, Path(app.outdir, copy))
    return copy


def resolve_links(app: Any, document: Any) -> None:
    directory = (DOCS / app.env.docname).parent
    for link in list(document.findall(nodes.reference)):
        path, mark, anchor = link.get("refuri", "").partition("#")
        if not path or ":" in path:
            continue
        target = Path(os.path.normpath(directory / path))
        if not target.exists() or not target.is_relative_to(TOP):
            document.reporter.warning(f"the link {path} leads to no file of the repository", base_node=link)
        elif target.is_dir():
            name = str(target.relative_to(TOP))
            place = [nodes.Text(" ("), nodes.literal(name, name), nodes.Text(")")]
            link.replace_self([*link.children, *([] if target.name in link.astext().split("/") else place)])
        else:
            is_page = target.suffix == ".md" and target.is_relative_to(DOCS)
            published = target.with_suffix(".html") if is_page else DOCS / publish_file(app, target)
            link["refuri"] = os.path.relpath(published, directory) + mark + anchor


def adapt(app: Any, document: Any) -> None:
    set_anchors(document)
    resolve_links(app, document)
    for block in document.findall(nodes.literal_block):
        if block.get("language") == "hcl":  # Pygments 2.14 knows it only by this name
            block["language"] = "terraform"


def setup(app: Any) -> None:
    app.connect("source-read", append_toctrees)
    app.connect("doctree-read", adapt, priority=100)  # before Sphinx collects the headings
