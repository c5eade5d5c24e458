"""A Sphinx extension that writes the text of every section for static/search.js.

Sphinx's own search ranks whole pages by a single word, and fetches its excerpts, which a browser forbids below file://.
The data is a script for the same reason.
"""
import json
import re
from pathlib import Path
from typing import Any

from docutils import nodes

# The first pattern that matches a page scales its scores, so that a task's own page precedes those that only mention it.
WEIGHTS = ((r"protocol/", 0.4), (r"internals/(?!contributing)|release-notes", 0.5), (r"internals/", 0.7),
           (r"(cpp|python)-reference", 0.8), (r"", 1.0))
TABLES_OF_NAMES = ("configuration", "metrics", "log-events", "admin-port")


def is_entry(node: Any) -> bool:
    """A section, or a call or type of the references."""
    return isinstance(node, nodes.section) or node.tagname == "desc"


def own_text(node: Any) -> str:
    """Omits nested entries."""
    if isinstance(node, nodes.Text):
        return node.astext()
    separator = "" if isinstance(node, nodes.TextElement) else " "
    return separator.join(own_text(child) for child in node.children if not is_entry(child))


def defined_names(node: Any) -> list[str]:
    """Returns the keys, metrics and events that begin a row in the section's own tables, without their labels and fields."""
    rows = [row for child in node.children if isinstance(child, nodes.table) for row in child.findall(nodes.row)]
    return [re.split(r"[ {]", name.astext().lower())[0] for row in rows for name in row[0].findall(nodes.literal)]


def index_labels(index: Any) -> dict[str, str]:
    """Returns the names under which docs/README.md links to each address."""
    labels: dict[str, str] = {}
    for link in index.findall(nodes.reference):
        labels[link.get("refuri", "")] = f"{labels.get(link.get('refuri', ''), '')} {link.astext()}".strip()
    return labels


def entries(page: str, document: Any, labels: dict[str, str]) -> list[dict[str, Any]]:
    title = document.next_node(nodes.title).astext()
    weight = next(weight for pattern, weight in WEIGHTS if re.match(pattern, page))
    found = []
    for node in document.findall(is_entry):
        if isinstance(node, nodes.section):
            heading, anchor, parts = node[0].astext(), "" if node.parent is document else f"#{node['ids'][0]}", node[1:]
            defines = defined_names(node) if page in TABLES_OF_NAMES else []
        else:
            names = [name.astext() for signature in node[:-1] for name in signature.findall(lambda part: part.tagname == "desc_name")]
            heading, anchor, parts = ", ".join(dict.fromkeys(names)), "".join(f"#{name}" for name in node[0]["ids"][:1]), node[-1:]
            # Qualified, so that a call such as `lock` does not count as the definition of that word.
            defines = [name.lower() for name in (*node[0]["ids"][:1], *(f"paddock.{name}" for name in names if "_" in name))]
        text = " ".join(" ".join(own_text(part) for part in parts if not is_entry(part)).split())
        address = f"{page}.html{anchor}"
        if text or address in labels:
            found.append({"address": address, "title": title, "heading": heading, "label": labels.get(address, ""), "text": text,
                          "defines": defines, "weight": weight})
    return found


def write_data(app: Any, error: Exception | None) -> None:
    if error:
        return
    labels = index_labels(app.env.get_doctree("README"))
    data = [entry for page in sorted(app.env.found_docs - {"README"}) for entry in entries(page, app.env.get_doctree(page), labels)]
    Path(app.outdir, "_static/search-data.js").write_text(f"const SECTIONS = {json.dumps(data, separators=(',', ':'))};\n", encoding="utf-8")


def setup(app: Any) -> None:
    app.connect("build-finished", write_data)
