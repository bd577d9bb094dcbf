"""Members on slow processors that are starved until they have no leader, and must then recover by themselves.

Run by `compose/soak rig`; alone: `MARTLET_SOAK=1 python3 Tests/Rig/overload.py [TEST …]`.
"""

import base64
import contextlib
import pathlib
import shutil
import subprocess
import time

import releases
from image_nodes import main, node, slow, until
from nodes import NODES, main_pid, rig_folder, throughout, unit
from releases import FOLDER, MARTLET, command, martlet, query, sh
from rig_commands import live_process
from volume_copies import home

# `cluster init` with the timing of `compose/vm demo`.
INIT = f'#!/bin/sh\nexec "{MARTLET}" "$@" --store-option=election-ms=2000 --store-option=heartbeat-ms=200\n'
# Seconds for which one member runs alone. It is longer than any election timeout.
TURN = 5
PEER_PORT, CLIENT_PORT = 2380, 2390
ESTABLISHED, CLOSE_WAIT = "01", "08"
HEALTH_PORTS = {"store": 4403, "discovery": 4404, "scheduler": 4405, "update": 4406, "provision": 4407}
SLOW_HANDSHAKES = """\
write_files:
  - path: /var/lib/slow-handshakes.so
    encoding: b64
    content: {library}
  - path: /etc/systemd/system/martlet-store@.service.d/slow.conf
    content: |
      [Service]
      Environment=LD_PRELOAD=/var/lib/slow-handshakes.so
"""
KEEPER = """\
[Service]
StateDirectory=keeper
ExecStart=sh -ec 'cd $STATE_DIRECTORY; test -e data || head -c 1M /dev/urandom >data; exec sleep infinity'
"""
LATE = """\
[Service]
ExecStartPre=sh -c 'until test -e /run/late; do sleep 1; done'
ExecStart=sleep infinity
TimeoutStartSec=5min
[X-Martlet]
Global=yes
"""


def setup():
    library, source = FOLDER / "slow-handshakes.so", pathlib.Path(__file__).with_name("slow_handshakes.c")
    subprocess.run([shutil.which("cc") or "clang", "-shared", "-fPIC", "-o", library, source, "-ldl"], check=True)
    more = SLOW_HANDSHAKES.format(library=base64.b64encode(library.read_bytes()).decode())
    init = FOLDER / "init"
    init.write_text(INIT)
    init.chmod(0o755)
    releases.cluster(len(NODES), cli=init, more=more)
    for name in NODES:
        node(name, "grep", "-q", "slow-handshakes", f"/proc/{main_pid(name)}/maps")


def from_host(name, path):
    """A file below /proc/PID of a node's systemd, which is read without starting a program."""
    return pathlib.Path("/proc", live_process(rig_folder() / name / "pid"), path)


def connections(port, state, is_accepted=True):
    """The connections to this port of the members, as (member, the client's address and port)."""

    def matches(row):
        # A socket gets its inode when it is accepted.
        return row[1].endswith(f":{port:04X}") and row[3] == state and (row[9] != "0") == is_accepted

    found = set()
    for name in NODES:
        for table in ("net/tcp", "net/tcp6"):
            with contextlib.suppress(FileNotFoundError):
                rows = [line.split() for line in from_host(name, table).read_text().splitlines()[1:]]
                found |= {(name, row[2]) for row in rows if matches(row)}
    return found


def freezer(name):
    """Every cgroup of version 2 has one, wherever the host's CPU controller is."""
    group = node(name, "systemctl", "show", "-P", "ControlGroup", unit(name)).stdout.strip()
    return from_host(name, f"root/sys/fs/cgroup{group}/cgroup.freeze")


def has_no_leader(name):
    return node(name, "systemctl", "show", "-P", "StatusText", unit(name)).stdout.startswith("waiting for a leader")


def starve():
    """Lets only one store run at a time. Returns the connections that clients gave up before they were accepted."""
    freezers, abandoned = {name: freezer(name) for name in NODES}, set()

    def note_abandoned():
        abandoned.update(connections(CLIENT_PORT, CLOSE_WAIT, is_accepted=False))
        return True

    try:
        for name in NODES:
            for other in sorted(NODES, key=name.__eq__):
                freezers[other].write_text("0" if other == name else "1")
            throughout(f"{name} runs alone", note_abandoned, TURN)
            until(f"{name} has no leader", lambda: has_no_leader(name))
    finally:
        for file in freezers.values():
            file.write_text("0")
    return abandoned


def is_healthy():
    urls = [f"http://127.0.0.1:{port}/health" for port in HEALTH_PORTS.values()]
    ask = ["curl", "--silent", "--fail", "--fail-early", "--max-time", "5", *urls]
    if any(node(name, *ask, check=False).returncode != 0 for name in NODES):
        return False
    return sum(row["there"] for row in query("machine", "list", "--timeout", "10s") or []) == len(NODES)


@slow
def test_starved_members_recover_without_a_storm_of_handshakes():
    links = until("all members are connected", lambda: len(now := connections(PEER_PORT, ESTABLISHED)) == 12 and now)
    for name in NODES:
        # A busy host must not turn the starvation into a restart.
        node(name, "sh", "-ec", "systemctl service-watchdogs no; touch /run/slow-handshakes")
    until("the cluster is healthy on slow processors", is_healthy)

    abandoned = starve()
    began = time.monotonic()
    print(f"    {len(abandoned)} handshakes were given up", flush=True)
    until("the cluster is healthy again", is_healthy, 60)
    martlet("store", "put", "overload", "over", "--timeout", "30s")
    print(f"    healthy after {time.monotonic() - began:.0f} s", flush=True)

    assert connections(PEER_PORT, ESTABLISHED) == links, "the members have replaced their connections"
    assert not abandoned, f"clients gave up {len(abandoned)} handshakes"


@contextlib.contextmanager
def succeeding(*words):
    """Runs the CLI against n1 meanwhile, and yields a function that returns its standard error so far."""
    said = FOLDER / f"{words[0]}.txt"
    line = command(*words, "--host", "10.99.0.1:2390", "--timeout", "3m")
    with said.open("w") as file, subprocess.Popen(line, stderr=file) as process:
        yield said.read_text
    assert process.returncode == 0, said.read_text()


@slow
def test_a_move_and_a_start_say_that_the_store_has_no_quorum_and_then_end():
    (FOLDER / "late.service").write_text(LATE)
    (FOLDER / "keeper.service").write_text(KEEPER)
    martlet("unit", "start", FOLDER / "keeper.service")
    (volume,) = until("the volume is listed", lambda: [row["name"] for row in query("volume", "list")])
    source = home(volume)
    target = next(name for name in NODES if name != source)
    checksum = "sha256sum /var/lib/keeper/data"
    before, freezers = sh(source, checksum), [freezer(name) for name in ("n2", "n3")]
    with succeeding("unit", "start", FOLDER / "late.service") as start:
        until("the start says what it waits for", lambda: "waiting for late.service" in start(), 30)
        with succeeding("volume", "move", volume, target, "--rate", "200KiB") as move:
            until("the copy has begun", lambda: "copying" in move())
            try:
                for path in freezers:
                    path.write_text("1")
                until("the move names the store", lambda: "cannot reach the store" in move(), 30)
                until("the start names the store", lambda: "cannot follow the units" in start(), 30)
            finally:
                for path in freezers:
                    path.write_text("0")
        for name in NODES:
            node(name, "touch", "/run/late")
    assert home(volume) == target and sh(target, checksum) == before


def restart_while_stalled(member, witness):
    """Restarts late.service everywhere, since any machine may be a client of the member."""

    def running():
        listed = martlet("unit", "list", "--host", f"10.99.0.{witness[1:]}:2390", "--timeout", "30s").stdout
        return sum({"late.service", "running"} <= set(line.split()) for line in listed.splitlines())

    stalled = freezer(member)
    try:
        stalled.write_text("1")
        for name in NODES:
            sh(name, "rm /run/late; systemctl restart --no-block late.service")
        until("the restarts are reported through other members", lambda: running() == 0)
        for name in NODES:
            sh(name, "touch /run/late")
        until("their ends are reported too", lambda: running() == len(NODES))
    finally:
        stalled.write_text("0")
    throughout("the last reports stay", lambda: running() == len(NODES), 2)


@slow
def test_a_report_that_waited_in_a_stalled_member_does_not_replace_a_later_one():
    def leader():
        members = (query("status") or {}).get("members", [])
        return next((row["name"] for row in members if row.get("role") == "leader"), None)

    for name in NODES:
        sh(name, "systemctl service-watchdogs no; rm -f /run/slow-handshakes; touch /run/late")
    (FOLDER / "late.service").write_text(LATE)
    martlet("unit", "start", FOLDER / "late.service")
    witness = until("there is a leader", leader)
    for member in NODES:
        if member != witness:
            restart_while_stalled(member, witness)


@slow
def test_the_log_names_the_watchdog():
    def log():
        return node("n1", "journalctl", "--no-pager", "-o", "cat", "-u", unit("n1")).stdout

    node("n1", "sh", "-ec", "rm -f /run/slow-handshakes; systemctl service-watchdogs yes")
    node("n1", "kill", "-STOP", str(main_pid("n1")))
    until("the next run says how this one ended", lambda: "previous run" in log())
    assert "systemd's watchdog ended the previous run" in log() and "assertion" not in log(), log()


main(__doc__, globals(), setup=setup)
