"""Nodes with real systemd that hold a store of three members, for the tests beside this file.

Nothing here waits by the clock: every wait asks systemd or the member until it agrees.
"""

import argparse
import json
import os
import pathlib
import subprocess
import sys
import time
import traceback

ROOT = pathlib.Path(__file__).resolve().parents[2]
RIG = str(ROOT / "compose" / "rig")
NODES = ["n1", "n2", "n3"]
# How long an event may take before the test fails; generous, for busy machines.
PATIENCE = 60

CONFIG = """\
name = {name}
listen = {address}:2390
peer-listen = {address}:2380
initial-cluster = {cluster}
cluster-token = rig
"""

# A member that hangs is killed soon after its watchdog fires. A shorter watchdog would fire on a busy machine.
WATCHDOG = """\
[Service]
TimeoutAbortSec=2s
"""


def rig_folder():
    return pathlib.Path(os.environ.get("MARTLET_RIG") or ROOT / ".martlet" / "rig")


def rig(*words, check=True, stdin=None):
    done = subprocess.run([RIG, *words], input=stdin, capture_output=True, text=True)
    if check and done.returncode != 0:
        raise AssertionError(f"rig {' '.join(words)}: code {done.returncode}: {done.stderr.strip()}")
    return done


def node(name, *words, check=True, stdin=None):
    return rig("exec", name, *words, check=check, stdin=stdin)


def write(name, path, text):
    node(name, "sh", "-c", 'mkdir -p "$(dirname "$1")" && cat >"$1" && chmod 644 "$1"', "sh", path, stdin=text)


def unit(name):
    return f"martlet-store@{name}.service"


def until(what, question, patience=None):
    """Asks until the answer is true; each question runs a program, which paces the asking."""
    patience = patience or PATIENCE
    end = time.monotonic() + patience
    while True:
        answer = question()
        if answer:
            return answer
        if time.monotonic() > end:
            raise AssertionError(f"not within {patience} s: {what}")


def properties(name):
    text = node(name, "systemctl", "show", unit(name)).stdout
    return dict(line.split("=", 1) for line in text.splitlines() if "=" in line)


def is_active(name):
    return properties(name)["ActiveState"] == "active"


def main_pid(name):
    return int(properties(name)["MainPID"])


def restarted(name, old):
    def question():
        now = properties(name)
        return now["ActiveState"] == "active" and int(now["MainPID"]) not in (0, old)

    return until(f"'{unit(name)}' runs again with another process than {old}", question)


def status(name):
    done = node(name, "timeout", "5", "martlet", "status", "--json", check=False)
    try:
        return json.loads(done.stdout)
    except ValueError:
        return {}


def leader(among=NODES, other_than=None):
    """The name of the leader that all of these members agree on."""

    def question():
        names = {status(name).get("leader_name") for name in among}
        return len(names) == 1 and not names & {None, "", other_than} and names.pop()

    return until(f"{among} agree on a leader that is not {other_than!r}", question)


def put(name, key, value, check=True):
    limit = "30s" if check else "5s"
    return node(name, "timeout", "60", "martlet", "store", "put", key, value, "--timeout", limit, check=check)


def get(name, key):
    return node(name, "timeout", "60", "martlet", "store", "get", key, "--timeout", "30s").stdout.rstrip("\n")


def online_machines(name):
    """The registered machines, or None without an answer. `machine list` also shows offline ones."""
    done = node(name, "timeout", "60", "martlet", "machine", "list", "--json", check=False)
    return sorted(one["machine"] for one in json.loads(done.stdout) if one["there"]) if done.returncode == 0 else None


def others(name):
    return [other for other in NODES if other != name]


def install():
    cluster = ",".join(f"{name}=10.99.0.{name[1:]}:2380/10.99.0.{name[1:]}:2390" for name in NODES)
    for name in NODES:
        address = f"10.99.0.{name[1:]}"
        config = CONFIG.format(name=name, address=address, cluster=cluster)
        write(name, f"/etc/martlet/store/{name}.conf", config)
        write(name, "/etc/systemd/system/martlet-store@.service.d/watchdog.conf", WATCHDOG)
        node(name, "systemctl", "daemon-reload")
        node(name, "systemctl", "preset", "martlet.target")
        node(name, "systemctl", "enable", "martlet-store.socket", unit(name))
        node(name, "systemctl", "start", "--no-block", "martlet.target")
    for name in NODES:
        until(f"'{unit(name)}' is ready", lambda: is_active(name))


def settle():
    """Every test begins with three members that agree on a leader."""
    for name in NODES:
        until(f"'{unit(name)}' is ready", lambda: is_active(name))
    return leader()


# --- running ----------------------------------------------------------------------------------------


def report(name, fault, tally):
    print("failed:" if fault else "passed:", name, flush=True)
    if fault:
        print("".join(traceback.format_exception(fault)), flush=True)
        # Of a stage only its end is shown, and this line.
        place = traceback.extract_tb(fault.__traceback__)[1]
        name += f": line {place.lineno}: {repr(fault)[:300]}"
    if tally:
        with open(tally, "a") as file:
            file.write(f"{'failed' if fault else 'passed'} 1 {name}\n")


def show_daemons():
    for name in NODES:
        done = rig("exec", name, "journalctl", "--no-pager", "-n", "30", "-u", "martlet-*", check=False)
        print(f"--- {name}\n{done.stdout}", flush=True)


def run(test, tally):
    began = time.monotonic()
    name = test.__name__.removeprefix("test_").replace("_", " ")
    fault = None
    try:
        test()
    except (AssertionError, KeyError, ValueError) as caught:
        fault = caught
    report(f"{name} ({time.monotonic() - began:.1f} s)", fault, tally)
    if fault:
        show_daemons()
    return fault is None


def main(about, tests):
    """Runs those of a file's tests that the command line names, on a rig of their own."""
    parser = argparse.ArgumentParser(description=about)
    parser.add_argument("--programs", nargs="*", default=[], help="instead of the release build's")
    parser.add_argument("--tally", help="where compose/check counts")
    parser.add_argument("--keep", action="store_true", help="leave the rig up")
    parser.add_argument("tests", nargs="*", help="parts of the names of the wanted tests")
    flags = parser.parse_args()
    wanted = [test for name, test in tests.items() if name.startswith("test_")]
    if flags.tests:
        wanted = [test for test in wanted if any(part in test.__name__ for part in flags.tests)]
    rig("down")
    rig("up", str(len(NODES)), *flags.programs)
    try:
        install()
        sys.exit(0 if all([run(test, flags.tally) for test in wanted]) else 1)
    finally:
        if not flags.keep:
            rig("down")
