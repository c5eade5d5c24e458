#!/usr/bin/env python3
"""Draws the manual's Mermaid diagrams into scripts/website/diagrams. Run it after you change one; it needs npm and Chromium.

GitHub draws these diagrams itself. Debian does not package Mermaid, so the site shows stored drawings, each named by the hash
of its source. As a Sphinx extension, this module replaces each diagram by its drawing, and reports one that has none.
"""
import hashlib
import html
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
DOCS = HERE.parents[1] / "docs"
DRAWINGS = HERE / "diagrams"
MERMAID = "mermaid@11.4.1"
# DejaVu Sans is wider than the fonts that replace it on other systems, so the labels fit their boxes everywhere.
PAGE = """<!doctype html><meta charset="utf-8"><body><script src="mermaid.min.js"></script><script>
mermaid.initialize({startOnLoad: false, theme: "neutral", fontFamily: "DejaVu Sans, Verdana, sans-serif", htmlLabels: false,
  flowchart: {htmlLabels: false, useMaxWidth: false, nodeSpacing: 24}, sequence: {useMaxWidth: false}});
mermaid.render("diagram", SOURCE).then(({svg}) => {
  document.body.innerHTML = svg;
  document.body.textContent = new XMLSerializer().serializeToString(document.body.firstChild);
}, (error) => { document.body.textContent = error.message; });
</script>"""


def drawing_of(source: str) -> Path:
    return DRAWINGS / f"{hashlib.sha256(' '.join(source.split()).encode()).hexdigest()[:12]}.svg"


def show_drawings(app: Any, document: Any) -> None:
    from docutils import nodes  # only here, because drawing needs no Sphinx

    for block in [block for block in document.findall(nodes.literal_block) if block.get("language") == "mermaid"]:
        drawing = drawing_of(block.astext())
        if drawing.is_file():
            image = nodes.image(uri="/" + os.path.relpath(drawing, DOCS), alt=f"Diagram: {block.parent[0].astext()}")
            full_size = "../" * app.env.docname.count("/") + f"_images/{drawing.name}"
            block.replace_self(nodes.paragraph("", "", nodes.reference("", "", image, refuri=full_size)))
        else:
            document.reporter.warning("this diagram has no drawing; run scripts/website/mermaid_diagrams.py", base_node=block)


def setup(app: Any) -> None:
    app.connect("doctree-read", show_drawings, priority=200)  # after markdown_pages.py, and before Sphinx collects the images


def draw(source: str, work: Path) -> str:
    if not (work / "mermaid.min.js").exists():
        subprocess.run(["npm", "pack", "--silent", MERMAID], cwd=work, stdout=subprocess.DEVNULL, check=True)
        with tarfile.open(next(work.glob("mermaid-*.tgz"))) as package:
            script = package.extractfile("package/dist/mermaid.min.js")
            assert script
            (work / "mermaid.min.js").write_bytes(script.read())
    (work / "page.html").write_text(PAGE.replace("SOURCE", json.dumps(source)), encoding="utf-8")
    browser = ["chromium", "--headless=new", "--disable-gpu", "--disable-background-networking", "--disable-component-update",
               f"--user-data-dir={work}/profile", "--virtual-time-budget=10000", *(["--no-sandbox"] if os.geteuid() == 0 else [])]
    page = subprocess.run([*browser, "--dump-dom", (work / "page.html").as_uri()], capture_output=True, text=True, check=True).stdout
    result = html.unescape(page.partition("<body>")[2].partition("</body>")[0]).strip()
    if not result.startswith("<svg"):
        sys.exit(f"Mermaid cannot draw this diagram:\n{source}\n{result}")
    return result + "\n"


def main() -> None:
    if missing := [program for program in ("npm", "chromium") if not shutil.which(program)]:
        sys.exit(f"{missing[0]} is missing; scripts/install-dependencies test installs it")
    sources = {drawing_of(source): source for page in DOCS.rglob("*.md")
               for source in re.findall(r"(?ms)^ *```mermaid\n(.*?)^ *```", page.read_text(encoding="utf-8"))}
    with tempfile.TemporaryDirectory() as work:
        for drawing, source in sources.items():
            if not drawing.exists():
                drawing.write_text(draw(source, Path(work)), encoding="utf-8")
                print(f"wrote {drawing}")
    for unused in set(DRAWINGS.glob("*.svg")) - set(sources):
        unused.unlink()


if __name__ == "__main__":
    main()
