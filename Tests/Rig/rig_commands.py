"""Command lines for the verbs of compose/rig.

Tests run thousands of commands in nodes and on the bridge. For a node that is up, these call nsenter as
compose/rig would, without the cost of its shell. Waiting and error messages are left to compose/rig.
"""

import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
RIG = str(ROOT / "compose" / "rig")
CONFINED = ["setpriv", "--bounding-set", "-sys_time,-sys_module,-sys_rawio,-syslog", "--"]
IN_NODE = [
    *("--net", "--cgroup", "--mount", "--pid", "--uts", "--ipc", "--no-fork", "--"),
    *("/usr/bin/timeout", "--foreground", "0", "/usr/bin/env", "-i"),
    *("PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root", "LANG=C.UTF-8", "TERM=dumb"),
]


def rig_folder() -> pathlib.Path:
    state = pathlib.Path(os.environ.get("MARTLET_STATE") or ROOT / ".martlet")
    return pathlib.Path(os.environ.get("MARTLET_RIG") or state / "rig")


def live_process(record: pathlib.Path) -> str | None:
    """The process id in a file of the rig, if that process still runs and we may enter its namespaces."""
    try:
        process, start = record.read_text().split()
        fields = pathlib.Path("/proc", process, "stat").read_text().rpartition(") ")[2].split()
    except (OSError, ValueError):
        return None
    return process if os.geteuid() == 0 and fields[0] not in "ZX" and fields[19] == start else None


def rig_command(verb: str, *words: str) -> list[str]:
    if verb == "exec" and (systemd := live_process(rig_folder() / words[0] / "pid")):
        if os.path.exists(os.path.join("/proc", systemd, "root", "run/systemd/private")):
            return [*CONFINED, "nsenter", "-t", systemd, *IN_NODE, *words[1:]]
    if verb == "outside" and (holder := live_process(rig_folder() / "holder")):
        return ["nsenter", "-t", holder, "--mount", "--net", f"--wdns={os.getcwd()}", "--", *words]
    return [RIG, verb, *words]
