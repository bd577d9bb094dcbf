"""Helpers for tests of updates: bundles, and an operator outside a cluster of image nodes with TLS."""

import fcntl
import functools
import json
import os
import pathlib
import random
import shutil
import subprocess
import tempfile

from image_nodes import add, image, node, rig, until, up, write
from nodes import RIG, ROOT, built_programs

MARTLET = str(built_programs() / "martlet")
STATE = pathlib.Path(os.environ.get("MARTLET_STATE") or ROOT / ".martlet")
KEY = os.environ.get("MARTLET_RELEASE_KEY") or STATE / "keys" / "release.pem"
TEMPORARY = tempfile.TemporaryDirectory(prefix="martlet-updates-")
FOLDER = pathlib.Path(TEMPORARY.name)
# Seconds. A machine installs a release at a low priority, which took 108 s beside three other clusters.
INSTALLATION = 400


def release(*words):
    subprocess.run([MARTLET, "release", *map(str, words)], check=True, capture_output=True)


def bundle(version):
    return pathlib.Path(image(version)).with_suffix(".update")


@functools.cache
def delta(old="1", new="2"):
    """The files of one run of a stage share it."""
    shared = pathlib.Path(os.environ.get("MARTLET_RUN") or FOLDER) / f"delta-{old}-{new}"
    with open(f"{shared}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not shared.exists():
            release("delta", bundle(old), bundle(new), "--key", KEY, "--level", "1", "--output", shared)
    return pathlib.Path(shutil.copy(shared, FOLDER / f"martlet-{new}.update.from-{old}"))


def small_bundle(version, *options, mebibytes=3, key=KEY):
    """It installs, but cannot boot."""
    root, path = FOLDER / "root.img", FOLDER / f"small-{version}.update"
    root.write_bytes(random.Random(1).randbytes(mebibytes << 20) + version.encode())
    parts = ["--root", root, "--uki", __file__]
    release("build", *parts, "--version", version, "--key", key, "--level", "1", "--output", path, *options)
    return path


def command(*words, credential=None):
    """With a `credential`, the CLI has no file of the operator's."""
    own = ["HOME=/nonexistent", f"MARTLET_CREDENTIAL={credential}"]
    variables = own if credential else [f"MARTLET_CONFIG={FOLDER}/cluster/config"]
    # An option before the subcommand makes the CLI build its whole command tree, which is dear in a debug build.
    return [RIG, "outside", "/usr/bin/env", *variables, MARTLET, *map(str, words)]


def signal_cli(process, name):
    """`process` runs a `command`. The wrappers between it and the CLI would not pass the signal on."""
    pid = str(process.pid)
    while pathlib.Path("/proc", pid, "comm").read_text() != "martlet\n":
        (pid,) = subprocess.check_output(["pgrep", "--parent", pid], text=True).split()
    subprocess.run(["kill", f"-{name}", pid], check=True)


def martlet(*words, code=0, credential=None):
    """`code` is the expected exit code; None for any."""
    done = rig(*command(*words, credential=credential)[1:], check=False)
    assert code in (None, done.returncode), f"{words}: code {done.returncode}: {done.stdout}{done.stderr}"
    return done


def query(*words):
    """None while there is no answer."""
    return json.loads(martlet(*words, "--json", code=None).stdout or "null")


def problem_kinds():
    """None while there is no answer. A test's own crashes leave a warning for half an hour, which is left out."""
    answer = query("health")
    return answer and {problem["kind"] for problem in answer["problems"]} - {"machine-unstable"}


def leadership():
    """The store's leader and its term. It waits for the end of an election."""

    def question():
        status = query("status") or {}
        return status.get("leader_name") and (status["leader_name"], status["term"])

    return until("the store has a leader", question)


def sh(name, script):
    return node(name, "sh", "-ec", script).stdout.strip()


def configure(name, text):
    write(name, "/etc/martlet/update.conf", text)
    node(name, "systemctl", "restart", "martlet-update")


def fail_trial_boots(name):
    """The machine is healthy on version 1 alone, until it is configured again."""
    unit = "[Unit]\nConditionOSRelease=VERSION_ID=1\n[Service]\nExecStart=sleep infinity\n"
    write(name, "/etc/systemd/system/gate.service", unit + "[Install]\nWantedBy=multi-user.target\n")
    node(name, "systemctl", "enable", "--now", "gate.service")
    configure(name, "health-unit = gate.service\nboot-deadline = 1s\n")


def history(name):
    """Waits for an answer, so that a failed command is not taken for an empty history."""
    answer = until(f"{name} tells its history", lambda: query("update", "history", "--machine", name))
    return [row["event"] for row in answer["history"]]


def await_event(name, text):
    return until(f"{name}'s history has '{text}'", lambda: next((line for line in history(name) if text in line), None))


def cluster(members, workers=0, settings=(), cli=MARTLET, more=""):
    """Boots n1, n2, …, and waits until all have reported their version.

    `settings` are further lines for the key `martlet` of their cloud-configs, and `more` has further keys.
    `cli` runs `cluster init`.
    """

    def config(role):
        added = "".join(f"  {line}\n" for line in settings)
        text = (FOLDER / "cluster" / f"{role}.yaml").read_text()
        for line in settings:
            text = text.replace(f"\n  {line.split(':')[0]}: true\n", "\n")
        return text.replace("\nmartlet:\n", f"\nmartlet:\n{added}") + more

    listed = [f"--member=n{number}=10.99.0.{number}" for number in range(1, members + 1)]
    init = [cli, "cluster", "init", FOLDER / "cluster", *listed, "--no-install"]
    subprocess.run(init, check=True, capture_output=True)
    up(members, config("member"))
    for number in range(members + 1, members + workers + 1):
        add(f"n{number}", config("worker"))

    def is_ready():
        status = query("status") or {}
        voters = [row for row in status.get("members", []) if row.get("role") in ("leader", "follower")]
        return len(voters) == members and status.get("versions") == {"1": members + workers}

    until("every machine has reported version 1", is_ready)
    until("all take units", lambda: sum(row["there"] for row in query("machine", "list") or []) == members + workers)
