"""Sphinx's settings for scripts/site. They work with Sphinx 5.3 and 8.1, as Debian 12 and 13 have them."""
import re
import sys
import warnings
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TOP / "scripts/website"), str(TOP / "client/python")]
warnings.filterwarnings("ignore", module="breathe")  # Debian 13's Breathe uses deprecated calls of its Sphinx

project = "Paddock"
release = re.findall(r"project\(paddock VERSION (\S+)", (TOP / "CMakeLists.txt").read_text(encoding="utf-8"))[0]
extensions = ["myst_parser", "sphinx.ext.autodoc", "breathe",
              "markdown_pages", "mermaid_diagrams", "python_reference", "cpp_reference", "search_data"]
root_doc = "README"
source_suffix = {".md": "markdown"}

# The pages mean what they mean on GitHub. markdown_pages.py resolves their links.
myst_all_links_external = True
myst_disable_syntax = ["myst_block_break", "myst_line_comment", "myst_role", "myst_target"]
smartquotes = False
suppress_warnings = ["misc.highlighting_failure"]  # many examples are fragments

default_role = "literal"
autodoc_member_order = "bysource"
toc_object_entries = False
breathe_default_project = "paddock"
breathe_show_include = False

html_theme = "furo"
html_title = f"Paddock {release}"
templates_path = ["templates"]
html_static_path = ["static"]
html_css_files = ["site.css"]
html_copy_source = html_show_copyright = html_use_index = html_domain_indices = False
