"""Nodes with real systemd that hold a store of three members, for the tests beside this file.

Every wait asks systemd or the member until it agrees.
"""

import argparse
import json
import pathlib
import re
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "Python"))
from harness import IS_SOAK, PATIENCE, ROOT, collect, run_tests, select, slow, throughout, until  # noqa: E402, F401
from harness import built_programs, count, needs  # noqa: E402, F401
from rig_commands import RIG, rig_command, rig_folder  # noqa: E402, F401
from sharing import Cluster, destructive, refuse_handover  # noqa: E402, F401

NODES = ["n1", "n2", "n3"]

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


def rig(*words, check=True, stdin=None):
    if words[0] in ("up", "add"):
        count("nodes", int(words[1]) if words[0] == "up" else 1)
    done = subprocess.run(rig_command(*words), input=stdin, capture_output=True, text=True)
    if check and done.returncode != 0:
        raise AssertionError(f"rig {' '.join(words)}: code {done.returncode}: {done.stderr.strip()}")
    return done


def node(name, *words, check=True, stdin=None):
    return rig("exec", name, *words, check=check, stdin=stdin)


def write(name, path, text):
    node(name, "sh", "-c", 'mkdir -p "$(dirname "$1")" && cat >"$1" && chmod 644 "$1"', "sh", path, stdin=text)


def copy_folder(folder, name, target):
    with subprocess.Popen(["tar", "-C", folder, "-c", "."], stdout=subprocess.PIPE) as tar:
        unpack = rig_command("exec", name, "sh", "-c", f"mkdir {target} && tar -C {target} -x")
        subprocess.run(unpack, stdin=tar.stdout, check=True)


def cached(function):
    """The folder that a function of compose/parts/shell/cache.sh prints."""
    script = "".join(f"source compose/parts/shell/{name}.sh; " for name in ("talk", "install", "cache"))
    return subprocess.check_output(["bash", "-ec", script + function], cwd=ROOT, text=True).strip()


def unit(name):
    return f"martlet-store@{name}.service"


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


def service_conditions(done):
    """The conditions in the result of `service show --json`: none for an unknown service, None without an answer."""
    if done.returncode == 0:
        return [one["condition"] for one in json.loads(done.stdout)["instances"]]
    return [] if re.search("service '.*' not found", done.stderr) else None


def is_unknown_name(name, domain):
    """Whether a node's DNS server answers that the name does not exist. No answer is not enough."""
    return "NXDOMAIN" in node(name, "martlet", "dns", "resolve", domain, check=False).stderr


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


def show_journals():
    for line in rig("list", check=False).stdout.splitlines():
        name = line.split()[0]
        for selection in (["--lines=40", "--unit=martlet-*"], ["--lines=40", "--boot"]):
            done = node(name, "journalctl", "--no-pager", "--output=short-precise", *selection, check=False)
            print(f"--- {name} {selection[1]}\n{done.stdout}{done.stderr}", flush=True)


def run_step(name, step):
    try:
        step()
    except Exception as error:
        print(f"FAILED {name}: {error!r}", flush=True)
        show_journals()
        raise


def run_file(about, tests, setup=None, *, cluster=None, cleanup=None):
    """Runs those of a file's tests that the command line names, and takes the rig down.

    With a `cluster` of sharing.py, `setup` finds that running, and the next file may get it. `cleanup` undoes what
    the tests have changed, apart from units, secrets and cordons.
    """
    parser = argparse.ArgumentParser(description=about)
    parser.add_argument("--keep", action="store_true", help="leave the rig up")
    parser.add_argument("tests", nargs="*", help="parts of the names of the tests to run")
    flags = parser.parse_args()
    wanted = select(collect(tests), flags.tests)
    if not wanted:
        sys.exit(0)
    stays_up = flags.keep
    try:
        run_step("setup", cluster.take if cluster else refuse_handover)
        if setup:
            run_step("setup", setup)
        code = run_tests(wanted, on_failure=show_journals)
        is_intact = code == 0 and not any("is_destructive" in vars(test) for test in wanted)
        # A cleanup may count on all that the file's tests do.
        if cluster and is_intact and not flags.keep and not flags.tests:
            run_step("cleanup", lambda: cluster.clean(cleanup))
            stays_up = cluster.hand_over()
        sys.exit(code)
    finally:
        if not stays_up:
            rig("down")


def boot_store():
    rig("down")
    rig("up", str(len(NODES)))
    install()


def start_schedulers():
    settle()
    for name in NODES:
        node(name, "systemctl", "start", "martlet-scheduler.service")
    until("all machines are there", lambda: online_machines("n1") == NODES)


STORE = Cluster("store", boot_store, lambda *words: node("n1", "martlet", *words), resume=start_schedulers)


def main(about, tests, setup=None, cleanup=None):
    """Runs a file's tests on a store of three members, whose nodes may also run schedulers."""
    run_file(about, tests, setup, cluster=STORE, cleanup=cleanup)
