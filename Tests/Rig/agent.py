"""The scheduler's agent with real systemd: job results, dependencies, a cloned machine ID and a restore.

Run by `compose/check --all`; alone: `python3 Tests/Rig/agent.py [TEST …]`.
"""

import json

from nodes import destructive, node, online_machines, slow, unit, until, write
from secure_cluster import (
    MEMBERS,
    WORKER,
    await_machines,
    journal,
    main,
    operator,
    show,
)

SCHEDULER = "martlet-scheduler.service"
SLEEP = "[Service]\nExecStart=/usr/bin/sleep infinity\n"
UNITS = "/run/systemd/system"


def start(name, text, *options, machine="n1"):
    write("n3", f"/srv/{name}", f"{text}[X-Fleet]\nMachineID={machine}\n")
    return operator("unit", "start", *options, f"/srv/{name}", check=False)


def is_active(name, machine="n1"):
    return show(machine, name, "ActiveState") == "active"


def is_installed(name, machine="n1"):
    return node(machine, "test", "-e", f"{UNITS}/{name}", check=False).returncode == 0


def destroy(*names, machine="n1"):
    operator("unit", "destroy", "--yes", *names)
    until(f"the files of {names} are gone", lambda: not any(is_installed(name, machine) for name in names))


def places(name):
    """The machines that report the unit as active."""
    done = operator("unit", "list", "--json", check=False)
    listed = [row for row in json.loads(done.stdout or "[]") if row["unit"] == name] if done.returncode == 0 else []
    return [place["machine"] for row in listed for place in row["machines"] if place["active"] == "active"]


def test_a_job_whose_dependency_fails_has_failed():
    write("n1", f"{UNITS}/needed.service", "[Service]\nType=oneshot\nExecStart=/usr/bin/false\n")
    job = "[Unit]\nRequires=needed.service\nAfter=needed.service\n[Service]\nExecStart=/usr/bin/touch /run/ran\n"
    done = start("needy.service", job + "[X-Martlet]\nJob=yes\nRetry=attempts=5 pause=1m\n")
    assert done.returncode == 1 and "a dependency failed: 'needed.service'" in done.stderr, done
    assert node("n1", "test", "-e", "/run/ran", check=False).returncode == 1
    destroy("needy.service")


def test_a_finished_job_keeps_its_reason_and_its_logs():
    write("n1", f"{UNITS}/gate.service", "[Service]\nType=oneshot\nExecStart=/usr/bin/test -e /run/gate\n")
    job = "[Unit]\nRequires=gate.service\nAfter=gate.service\n[Service]\nExecStart=/usr/bin/echo work is done\n"
    start("gated.service", job + "[X-Martlet]\nJob=yes\nRetry=attempts=1 pause=100ms\n", "--no-block")

    def output(verb):
        done = operator("unit", verb, "gated", check=False)
        return done.stdout + done.stderr

    def await_result(result):
        until(f"the job has {result}", lambda: f"is a job that has {result}" in output("why"))
        until("its file is removed", lambda: not is_installed("gated.service"))

    reason = "a dependency failed: 'gate.service'"
    await_result("failed on 'n1'")
    for verb in ("status", "why", "list", "start"):
        text = output(verb)
        assert reason in text and "n1" in text, (verb, text)
    assert "'martlet unit restart gated.service'" in output("start")
    until("the failure is in its logs", lambda: "Dependency failed" in output("journal"))

    write("n1", "/run/gate", "")
    operator("unit", "restart", "--no-block", "gated")
    await_result("succeeded on 'n1'")
    until("its output is in its logs", lambda: "work is done" in output("journal"))
    destroy("gated.service")


def test_a_unit_without_a_command_fails_and_leaves_nothing():
    done = start("empty.service", "[Service]\nNice=1\n")
    assert done.returncode == 1 and "bad unit file setting" in done.stderr, done
    destroy("empty.service")


def test_a_bound_unit_returns_with_its_dependency():
    assert start("main.service", SLEEP).returncode == 0
    assert start("bound.service", "[Unit]\nBindsTo=main.service\nAfter=main.service\n" + SLEEP).returncode == 0
    for command in (
        lambda: operator("unit", "restart", "main"),
        lambda: node("n1", "systemctl", "kill", "-sKILL", "main"),
    ):
        before = show("n1", "bound.service", "InvocationID")
        command()
        until(
            "the bound unit runs again",
            lambda: show("n1", "bound.service", "InvocationID") not in ("", before) and is_active("bound.service"),
        )
    destroy("bound.service", "main.service")


@slow
@destructive
def test_schedulers_follow_a_restore():
    assert start("early.service", SLEEP).returncode == 0
    operator("store", "backup", "/run/saved.backup")
    assert start("late.service", SLEEP, machine=WORKER).returncode == 0
    watched = [("n1", "early.service"), (WORKER, "late.service"), *((name, SCHEDULER) for name in [*MEMBERS, WORKER])]
    before = [show(name, service, "InvocationID") for name, service in watched]
    restore(node("n3", "base64", "/run/saved.backup").stdout)

    until("the unit that the backup lacks is listed", lambda: places("late.service") == [WORKER], patience=90)
    for name in [*MEMBERS, WORKER]:
        start(f"on-{name}.service", SLEEP, "--no-block", machine=name)
    for name in [*MEMBERS, WORKER]:
        until(f"'{name}' runs new units", lambda name=name: is_active(f"on-{name}.service", name), patience=90)
    assert [show(name, service, "InvocationID") for name, service in watched] == before
    destroy("late.service", machine=WORKER)
    assert not is_active("late.service", WORKER)


def restore(backup):
    """Replaces the store, and leaves all other daemons running."""
    cluster = ",".join(f"{name}=10.99.0.{name[1:]}:2380" for name in MEMBERS)
    for name in MEMBERS:
        node(name, "systemctl", "stop", "martlet-store.socket", unit(name))
    for name in MEMBERS:
        data = f"/var/lib/martlet/store/{name}"
        node(name, "sh", "-c", "base64 -d >/run/restored.backup", stdin=backup)
        node(name, "mv", data, f"{data}.old")
        options = ["--data-dir", data, "--name", name, "--initial-cluster", cluster]
        node(name, "martlet", "store", "restore", "/run/restored.backup", *options)
        node(name, "chown", "-R", "martlet:martlet", data)
        node(name, "systemctl", "start", "--no-block", "martlet-store.socket", unit(name))


@slow
@destructive
def test_a_second_machine_with_one_machine_id_is_not_admitted():
    """The last test: n2 stays out of the cluster."""
    await_machines([*MEMBERS, WORKER])
    identity = node("n1", "cat", "/etc/machine-id").stdout
    write("n2", "/run/cloned-id", identity)
    write("n2", f"{UNITS}/{SCHEDULER}.d/clone.conf", "[Service]\nBindReadOnlyPaths=/run/cloned-id:/etc/machine-id\n")
    node("n2", "systemctl", "daemon-reload")
    node("n2", "systemctl", "restart", SCHEDULER)
    conflict = f"machine ID {identity.strip()} is already used by machine 'n1'"
    until("the status names the conflict", lambda: conflict in show("n2", SCHEDULER, "StatusText"), patience=90)
    until("the log names it", lambda: conflict in journal("n2", SCHEDULER))
    assert "n2" not in until("the machines are listed", lambda: online_machines("n3"))


def cleanup():
    node("n1", "rm", "-f", f"{UNITS}/needed.service", f"{UNITS}/gate.service", "/run/gate")
    node("n1", "systemctl", "reset-failed")


main(__doc__, globals(), cleanup)
