"""A copy of the repository in which single changes are tried: build/mutants/tree. It is built beside the repository's own build."""
import shutil
import subprocess

from runner.sources import TOP, project_files

TREE = TOP / "build/mutants/tree"


def copy_tree(replaced=None, tree=TREE):
    """Copies the repository, with the texts of `replaced` {path: text} in place of its own.

    Unchanged files keep their times, so that little is built again.
    """
    replaced = replaced or {}
    wanted = {*project_files(TOP), *replaced}
    for name in wanted:
        target = tree / name
        content = replaced[name].encode() if name in replaced else (TOP / name).read_bytes()
        if target.exists() and target.read_bytes() == content:
            continue
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_bytes(content)
        if name not in replaced:
            shutil.copymode(TOP / name, target)
    for name in set(project_files(tree)) - wanted:
        (tree / name).unlink()


def configure(tree=TREE):
    boost = TOP / "build/boost"  # see scripts/install-dependencies
    subprocess.run(["cmake", "--preset", "release", *([f"-DBoost_ROOT={boost}"] if boost.exists() else [])],
                   cwd=tree, check=True, stdout=subprocess.DEVNULL)


def apply(patch, *options, tree=TREE):
    """No fuzz: a change that lands in other code than it was written for may be none."""
    command = ["patch", "-p1", "-s", "-F0", "--no-backup-if-mismatch", "-i", str(patch), *options]
    return subprocess.run(command, cwd=tree, capture_output=True, text=True, check=False)


def applies(patch, tree=TREE):
    done = apply(patch, "--dry-run", "--force", tree=tree)
    if done.returncode != 0:
        print(f"{patch.stem}: the patch does not apply:\n{done.stdout}{done.stderr}", flush=True)
    return done.returncode == 0


def builds(name, target, tree=TREE):
    done = subprocess.run(["nice", "cmake", "--build", "--preset", "release", "--target", target], cwd=tree, capture_output=True,
                          text=True, check=False)
    if done.returncode != 0:
        print(f"{name} does not compile:\n{done.stdout[-3000:]}", flush=True)
    return done.returncode == 0
