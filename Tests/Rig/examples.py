"""The examples of services/examples, each as it stands, on three nodes with real systemd.

Run by `compose/check`; alone: `python3 Tests/Rig/examples.py [TEST …]`.
"""

import json

from nodes import NODES, ROOT, destructive, main, node, online_machines, settle, slow, until, write

EXAMPLES = ROOT / "services" / "examples"

# Who takes in logs: what comes is kept as it is.
LOGS = """\
[Service]
ExecStart=/usr/bin/python3 -c "import shutil, socket; server = socket.create_server(('', 8514)); \\
    shutil.copyfileobj(server.accept()[0].makefile('rb'), open('/run/logs', 'wb', 0), 64)"
[X-Service]
Port=8514
Check=none
"""

# There is no database here; what matters is where it runs, and that it is alone.
STAND_IN = """\
[Service]
ExecStart=
ExecStart=/usr/bin/sleep infinity
"""


def martlet(*words, check=True):
    return node("n1", "timeout", "120", "martlet", *words, check=check)


def begin():
    settle()
    for name in NODES:
        write(name, "/etc/resolv.conf", "nameserver 127.0.0.1\n")
        node(name, "systemctl", "start", "martlet-discovery.service", "martlet-scheduler.service")
    until("all machines are there", lambda: online_machines("n1") == NODES)


def bring(name, text=None):
    write("n1", f"/srv/examples/{name}", text or (EXAMPLES / name).read_text())
    return f"/srv/examples/{name}"


def states(pattern):
    """Of each unit with such a name: where it is up."""
    found = json.loads(martlet("unit", "list", pattern, "--json").stdout)
    return {unit["unit"]: [place["machine"] for place in unit["machines"] if place["active"] == "active"]
            for unit in found}


@slow
def test_a_web_tier_has_a_name_and_its_old_sidekick_goes_on():
    begin()
    martlet("unit", "start", bring("web@.service"))
    until("three instances are up on three machines", lambda: sorted(
        sum(states("web@*").values(), [])) == NODES)
    until("everybody finds it by its name", lambda: all(
        node(name, "curl", "--silent", "--fail", "--output", "/dev/null", "http://web.service.martlet:8080/",
             check=False).returncode == 0 for name in NODES))
    martlet("unit", "submit", bring("announce@.service"))
    martlet("unit", "start", "announce@2")
    assert states("announce@2*")["announce@2.service"] == states("web@2*")["web@2.service"]
    until("it has told the world", lambda: ":8080" in node(
        "n1", "curl", "--silent", "http://127.0.0.1:4001/v2/keys/services/web/2", check=False).stdout)


@slow
def test_logs_are_shipped_from_every_machine():
    begin()
    martlet("unit", "start", bring("logs.service", LOGS))
    home = states("logs*")["logs.service"][0]
    martlet("unit", "start", "--no-block", bring("ship-logs.service"))
    until("it is everywhere", lambda: sorted(states("ship-logs*").get("ship-logs.service", [])) == NODES)

    def arrives():
        for name in NODES:
            node(name, "logger", "a word from the rig")
        return "a word from the rig" in node(home, "cat", "/run/logs", check=False).stdout
    until("a line arrives", arrives)


@slow
@destructive
def test_a_database_runs_once_on_the_disks_it_wants():
    begin()
    martlet("machine", "label", "n2", "disk=ssd")
    for name in NODES:
        write(name, "/etc/systemd/system/database.service.d/here.conf", STAND_IN)
        node(name, "systemctl", "daemon-reload")
    martlet("unit", "start", bring("database.service"))
    assert states("database*") == {"database.service": ["n2"]}


@slow
def test_a_job_waits_for_its_night():
    begin()
    martlet("unit", "start", "--no-block", bring("nightly.service"))
    assert "nightly.service" in martlet("unit", "list-files").stdout
    assert states("nightly*").get("nightly.service", []) == []


main(__doc__, globals())
