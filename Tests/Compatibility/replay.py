"""replay.py FOLDER DEBIAN-ROOT [COMMIT …]: runs the commands of released READMEs and manuals against this tree.

A commit has two scripts: its tour, which is the blocks `on up`, and its manual, which is the other tested blocks.
Each is run by that commit's own tour.py or manual.py, in a copy of this tree in FOLDER that has that commit's pages.
A block depends on those before it, so a script is left out only if this tree or a later commit has the same one.
With COMMIT, only those commits are replayed, and nothing is left out.

It needs MARTLET_BINARIES, and a network namespace of its own: the tours name the default ports.
"""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "Image"))
import replay_unmarked
from commands import ROOT, run

PAGES = ["README.md", "docs"]
DRIVERS = ["Tests/Image", "Tests/Python/harness.py"]
BLOCK = re.compile(r"^<!-- test: \S+ on (\S+) -->\n(```+).*?^\2$", re.DOTALL | re.MULTILINE)


def git(*words):
    return run("git", "-C", ROOT, *words).stdout


def released_commits():
    """The latest first."""
    names = [path.parent.name for path in (ROOT / "Tests/Compatibility").glob("*/commands.txt")]
    return sorted(names, key=lambda name: -int(git("rev-list", "--count", name)))


def read_pages(commit):
    """The text of each page by its path; this tree's if `commit` is None."""
    listing = git("ls-tree", "-r", "--name-only", commit, *PAGES) if commit else git("ls-files", *PAGES)
    paths = [path for path in listing.splitlines() if path.endswith(".md")]
    return {path: git("show", f"{commit}:{path}") if commit else (ROOT / path).read_text() for path in paths}


def scripts_of(pages):
    """The scripts that are not empty, by the function that replays them."""
    blocks = [block for text in pages.values() for block in BLOCK.finditer(text)]
    scripts = {
        replay_manual: [block[0] for block in blocks if block[1] != "up"],
        replay_tour: [block[0] for block in blocks if block[1] == "up"],
    }
    if not BLOCK.search(pages["README.md"]):
        scripts[replay_unmarked_tour] = replay_unmarked.commands_of(pages["README.md"])
    return {replay: script for replay, script in scripts.items() if script}


@contextlib.contextmanager
def checkout(commit, folder):
    """A copy of this tree with the commit's pages and their tests. The copies share the package."""
    tree, packages = folder / "tree", folder / "packages"
    (tree / ".martlet").mkdir(parents=True)
    packages.mkdir(exist_ok=True)
    (tree / ".martlet/packages").symlink_to(packages)
    old = git("ls-tree", "--name-only", commit, *PAGES, *DRIVERS).split()
    script = """
        git -C "$0" ls-files -z --cached --others --exclude-standard |
            tar -C "$0" -c --null --ignore-failed-read -T - | tar -C "$1" -x
        cd "$1" && rm -rf "${@:3}" && git -C "$0" archive "${@:2}" | tar -x
    """
    run("bash", "-eo", "pipefail", "-c", script, ROOT, tree, commit, *old)
    yield tree
    shutil.rmtree(tree)


@contextlib.contextmanager
def cluster(tree):
    """Yields the file with what compose/up has printed."""
    printed = tree / ".martlet/up.txt"
    try:
        printed.write_text(run(tree / "compose/up").stdout)
        yield printed
    finally:
        run(tree / "compose/down")


def passes(driver, *arguments):
    return subprocess.run([sys.executable, driver, *arguments], check=False).returncode == 0


def replay_manual(tree, debian):
    return passes(tree / "Tests/Image/manual.py", run(tree / "compose/package").stdout.strip(), debian)


def replay_tour(tree, debian):
    with cluster(tree) as printed:
        return passes(tree / "Tests/Image/tour.py", printed)


def replay_unmarked_tour(tree, debian):
    with cluster(tree) as printed:
        return replay_unmarked.passes(tree, printed.read_text())


def main(folder, debian, *named):
    # These would lead the copies to the clusters of this tree.
    for name in ("STATE", "RUN", "HOST", "PORT", "UP"):
        os.environ.pop(f"MARTLET_{name}", None)
    os.environ["MARTLET_RIG"] = f"{folder}/rig"
    seen = [("this tree", script) for script in scripts_of(read_pages(None)).values()]
    results = []
    for commit in named or released_commits():
        for replay, script in scripts_of(read_pages(commit)).items():
            same = None if named else next((owner for owner, other in seen if other == script), None)
            title = replay.__name__.removeprefix("replay_").replace("_", " ")
            print(f"== the {title} of {commit}" + (f" is that of {same}" if same else ""), flush=True)
            if not same:
                seen.append((commit, script))
                with checkout(commit, pathlib.Path(folder)) as tree:
                    results.append(replay(tree, debian))
    return all(results)


if __name__ == "__main__":
    sys.exit(0 if main(*sys.argv[1:]) else 1)
