"""What the scripts that measure stand on: the release build, Debian's packages of the section [figures],
and a Python that has the library of the tests' client."""

import importlib.util
import os
import shutil
import subprocess
import sys

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
BINARIES = os.environ.get("MARTLET_BINARIES") or os.path.join(ROOT, ".build", "release")
STATE = os.environ.get("MARTLET_STATE", os.path.join(ROOT, ".martlet"))
sys.path[:0] = [os.path.join(ROOT, "Tests", "Python"), os.path.join(ROOT, "compose", "parts", "bench")]


def from_parts(words):
    """The last word that shell functions of compose/parts say; ends the script when they fail, and have said why."""
    parts = os.path.join(ROOT, "compose", "parts")
    sources = "".join(f"source '{parts}/{name}.sh'; " for name in ("shell/talk", "shell/install", "stages/etcd"))
    said = subprocess.run(["bash", "-c", sources + words, sys.argv[0]], stdout=subprocess.PIPE, text=True)
    if said.returncode != 0:
        sys.exit(said.returncode)
    return said.stdout.split()[-1]


def prepare(*programs):
    """Builds for release. Installs what is missing, once: whom it is compared with is left out when that
    cannot be had."""
    if programs:
        from_parts("build_release; echo done")
    for program in programs:
        if not os.access(os.path.join(BINARIES, program), os.X_OK):
            sys.exit(f"{os.path.basename(sys.argv[0])}: {program} is missing. Run 'swift build -c release'.")
    if not shutil.which("protoc"):
        from_parts("make_state; install_packages protoc; echo done")
    if importlib.util.find_spec("google") and importlib.util.find_spec("google.protobuf"):
        return
    python = from_parts("""make_state; (install_packages figures) || say "continuing without the comparison tools"
                           find_python; echo $python""")
    os.execv(python, [python, os.path.abspath(sys.argv[0]), *sys.argv[1:]])


def seconds_used(processes):
    """CPU time of all of them."""
    ticks = 0
    for process in processes:
        with open(f"/proc/{process.pid}/stat") as file:
            ticks += sum(map(int, file.read().rsplit(")", 1)[1].split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")
