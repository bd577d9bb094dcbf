"""The five daemons by their own names, on the member n1 and the worker n2. The tests run in order."""

import contextlib
import json
import subprocess

from clusters import TWO_WITH_REGISTRY
from container_images import PROBE
from image_nodes import destructive, main, node, reboot, rig, slow, until, write
from network_checks import await_health
from project_commands import forwarded, running
from releases import FOLDER, command, martlet, query, sh

DAEMONS = [f"martlet-{name}" for name in ("store", "discovery", "scheduler", "update", "provision")]
# systemd stops it before the scheduler, so the other daemons are gone for long by then.
SLOW_STOP = """\
[Unit]
After=martlet-scheduler.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStop=sleep 20
"""


def compose(*words):
    return ("compose", "-f", FOLDER / "site" / "compose.json", *words)


def write_project(machine, word, seconds=0):
    script = f"httpd -p 8080 -h /app; while echo {word} $(date +%s); do sleep 1; done"
    options = {"MachineID": machine, "Update": f"healthy={seconds}s", "port": 8080}
    web = {"image": PROBE, "command": ["sh", "-c", script.replace("$", "$$")], "stop_grace_period": "0s"}
    (FOLDER / "site").mkdir(exist_ok=True)
    project = {"name": "site", "services": {"web": web | {"restart": "always", "x-martlet": options}}}
    (FOLDER / "site" / "compose.json").write_text(json.dumps(project))


def active_units(name):
    listing = sh(name, "systemctl list-units --plain --no-legend --state=active 'martlet-*'")
    units = {line.split()[0] for line in listing.splitlines()}
    return {unit for unit in units if unit.startswith(tuple(DAEMONS))}


def stop_all(name):
    node(name, "systemctl", "stop", "martlet.target")
    until("all have stopped", lambda: not sh(name, "systemctl list-jobs --no-legend"))


def stopped_daemons():
    problems = (query("health") or {}).get("problems", [])
    return {one["id"]: one for one in problems if one["kind"] == "daemon-failed"}


@slow
def test_one_by_one_they_make_a_working_machine():
    for name, order in (("n1", DAEMONS), ("n1", DAEMONS[::-1]), ("n2", [*DAEMONS[2:], *DAEMONS[:2]])):
        await_health()
        before = active_units(name)
        stop_all(name)
        assert "martlet-discovery@network.service" in before - active_units(name)
        for daemon in order:
            node(name, "timeout", "100", "systemctl", "start", daemon)
        until("the same units are active", lambda name=name, before=before: active_units(name) >= before)
        write_project(name, order[0])
        martlet(*compose("up"))
    await_health()


@slow
def test_the_store_is_restarted_and_stopped_by_its_name():
    def member():
        return sh("n1", "systemctl show -P MainPID martlet-store@n1")

    before = member()
    sh("n1", "systemctl restart martlet-store")
    assert member() not in ("0", before)
    sh("n1", "systemctl stop martlet-store")
    until("the member and its socket are off", lambda: not any("store" in unit for unit in active_units("n1")))
    sh("n1", "systemctl start martlet-store")
    await_health()


@slow
def test_a_stopped_daemon_is_an_error_whose_command_starts_it():
    network = "daemon/n2/martlet-discovery@network.service"
    sh("n2", "systemctl stop martlet-discovery@network")
    until("the network is missed", lambda: stopped_daemons().keys() == {network})
    assert "is not running" in martlet("firewall", code=None).stderr
    # After this boot, only the scheduler has ever run.
    sh("n2", "systemctl mask martlet.target martlet-daemons.target martlet-update martlet-provision@boot")
    reboot("n2")
    sh("n2", "systemctl unmask martlet.target martlet-daemons.target martlet-update martlet-provision@boot")
    sh("n2", "systemctl start martlet-scheduler")
    missed = {network} | {f"daemon/n2/martlet-{name}.service" for name in ("discovery", "update", "provision")}
    until("all four are missed", lambda: stopped_daemons().keys() == missed)
    for problem in stopped_daemons().values():
        assert problem["severity"] == "error", problem
        martlet(*problem["command"].split()[1:])
    await_health()


@slow
def test_a_slow_shutdown_and_a_boot_raise_no_alarm():
    write("n2", "/run/systemd/system/slow.service", SLOW_STOP)
    sh("n2", "systemctl daemon-reload; systemctl start slow")
    with running("health", "--watch", "--json") as printed:
        until("it watches", printed)
        reboot("n2")
        until("the outage is seen", lambda: "machine-offline" in printed())
        await_health()
        assert "daemon-failed" not in printed()


@slow
@destructive
def test_commands_outlast_a_rotation_of_the_ca():
    write_project("n2", "before")
    martlet(*compose("up"))
    old = FOLDER / "old"
    subprocess.run(["cp", "-a", FOLDER / "cluster", old], check=True)
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    stale = [("health", "--watch"), compose("logs", "-f")]
    left_behind = [subprocess.Popen(command(*words, "--config", old / "config"), **pipes) for words in stale]
    with contextlib.ExitStack() as stack:
        health = stack.enter_context(running("health", "--watch"))
        logs = stack.enter_context(running(*compose("logs", "-f")))
        port, _ = stack.enter_context(forwarded("site:web", 8080))
        write_project("n2", "after", seconds=40)
        deployment = subprocess.Popen(command(*compose("up")), **pipes)
        until("the deployment has begun", lambda: "after" in logs())
        martlet("cluster", "rotate-ca", FOLDER / "cluster", "--yes", "--wait", "3m")
        output, _ = deployment.communicate(timeout=180)
        assert deployment.returncode == 0, output
        write_project("n2", "rotated")
        martlet(*compose("up"))
        until("the log goes on", lambda: "rotated" in logs())
        curl = ("outside", "curl", "--silent", "--fail", "--max-time", "10", f"http://127.0.0.1:{port}/version")
        until("the port is forwarded", lambda: rig(*curl, check=False).returncode == 0)
        sh("n2", "systemctl stop martlet-update")
        until("the watch goes on", lambda: "martlet-update.service" in health())
    for process in left_behind:
        output, _ = process.communicate(timeout=120)
        assert process.returncode == 1 and "run the command again" in output, output


if __name__ == "__main__":
    main(__doc__, globals(), cluster=TWO_WITH_REGISTRY)
