"""Runs Sphinx for scripts/site, and makes its output independent of this machine: build.py DIRECTORY

The site is copied to DIRECTORY only when it is complete, so a failed build leaves the earlier site.
"""
import importlib.metadata
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
DOCS = HERE.parents[1] / "docs"
MANIFEST = ".site-files"
# The parts of other projects in the site: their names for pip, and the files.
BUNDLED = (("furo", "the page layout, its icons and _static/styles"),
           ("Sphinx", "the word stemmer in _static/language_data.js"),
           ("Pygments", "the colors in _static/pygments.css"))


def license_text(distribution: str) -> str:
    for file in importlib.metadata.files(distribution) or ():
        if file.name.startswith("LICENSE") and file.parts[0].endswith("-info") and Path(str(file.locate())).is_file():
            return file.read_text()
    sys.exit(f"scripts/site: the license of {distribution} is not installed, and the site must contain it. "
             f"Install {distribution} with pip.")


def make_self_contained(site: Path) -> None:
    # The pages load none of the scripts of Sphinx and Furo; templates/page.html gives the reason.
    used = {"language_data.js", "pygments.css", "furo.css", "furo-extensions.css", "search-data.js",
            *(path.name for path in (HERE / "static").iterdir())}
    for path in list((site / "_static").rglob("*")):
        if not path.is_dir() and path.name not in used:
            path.unlink()
    for name in ("searchindex.js", ".buildinfo"):
        (site / name).unlink(missing_ok=True)
    for path in sorted(site.rglob("*"), reverse=True):
        if path.is_dir() and not any(path.iterdir()):
            path.rmdir()
    theme = site / "_static/styles/furo.css"
    theme.write_text(re.sub(r"/\*# sourceMappingURL.*?\*/", "", theme.read_text(encoding="utf-8")), encoding="utf-8")
    shutil.copyfile(site / "README.html", site / "index.html")
    licenses = [f"==== Paddock\n\n{(DOCS.parent / 'LICENSE').read_text(encoding='utf-8')}"]
    licenses += [f"==== {name}: {part}\n\n{license_text(name)}" for name, part in BUNDLED]
    (site / "licenses.txt").write_text("\n\n".join(licenses), encoding="utf-8")


def files_of(directory: Path) -> list[str]:
    return sorted(str(path.relative_to(directory)) for path in directory.rglob("*") if path.is_file())


def install(site: Path, target: Path) -> None:
    """Replaces the files of an earlier site. Others stay, such as a web server's settings or a git repository."""
    manifest = target / MANIFEST
    if manifest.exists():
        for name in set(manifest.read_text(encoding="utf-8").splitlines()).intersection(files_of(target)):
            (target / name).unlink()
    # The list comes first, so that the next run accepts the directory after an interrupted copy.
    manifest.write_text("".join(f"{name}\n" for name in files_of(site)), encoding="utf-8")
    for name in files_of(site):
        (target / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(site / name, target / name)


def main(target: Path) -> None:
    if target.exists() and not (target / MANIFEST).is_file() and (not target.is_dir() or any(target.iterdir())):
        sys.exit(f"scripts/site: {target} exists and is not a site. Name a new or empty directory.")
    target.mkdir(parents=True, exist_ok=True)
    if not os.access(target, os.W_OK):
        sys.exit(f"scripts/site: cannot write in {target}. Name another directory.")
    with tempfile.TemporaryDirectory() as work:
        site = Path(work, "site")
        sphinx = [sys.executable, "-B", "-m", "sphinx", "-q", "-W", "--keep-going", "-c", str(HERE), "-d", f"{work}/doctrees"]
        if subprocess.run([*sphinx, str(DOCS), str(site)], check=False).returncode != 0:
            sys.exit("scripts/site: the site was not written. Correct what the messages above name, and run it again.")
        make_self_contained(site)
        install(site, target)
    print(f"the site is in {target / 'index.html'}")


if __name__ == "__main__":
    try:
        main(Path(sys.argv[1]).resolve())
    except OSError as error:
        sys.exit(f"scripts/site: {error}. Correct that, or name another directory.")
