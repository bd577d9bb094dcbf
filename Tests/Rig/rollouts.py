"""Rollouts through three members and a worker, with TLS and access control. n5 is a client, and is left out.

The tests run in order.
"""

import subprocess

from clusters import FOUR
from image_nodes import add, destructive, main, rig, slow, until, write
from releases import (
    FOLDER,
    INSTALLATION,
    await_event,
    bundle,
    command,
    configure,
    delta,
    fail_trial_boots,
    history,
    leadership,
    martlet,
    query,
    sh,
    signal_cli,
)
from web_traffic import conditions, requests_from, start_service

NODES = ["n1", "n2", "n3", "n4"]
SKIP = ("--skip", "n5")

# In slot b only, other machines cannot reach the service. Its own check passes.
FIREWALL = """\
[Unit]
Before=martlet.target
[Service]
Type=oneshot
ExecCondition=/bin/grep -qx b /run/martlet-boot/slot
ExecStart=nft 'table inet w { chain i { type filter hook input priority 0; iif eth0 tcp dport 9000 reject; }; }'
[Install]
WantedBy=multi-user.target
"""

AGENT = """\
[Service]
ExecStart=/opt/busybox httpd -f -p 9000
[X-Service]
Port=9000
Check=tcp
[X-Martlet]
Global=yes
"""

# It runs on version 1 of the image. On any other version it exits at once.
APP = """\
[Service]
ExecStart=/bin/sh -c '. /usr/lib/os-release; [ $$VERSION_ID = 1 ] && exec /opt/busybox httpd -f -p 8090; echo no libapp'
Restart=always
RestartSec=2
[X-Service]
Name=app
Port=8090
Check=tcp
[X-Martlet]
Count=2
Ports=8090
"""

# An instance serves only once its machine has this file.
PAIR = """\
[Service]
ExecStart=/bin/sh -c 'until test -e /run/pair; do sleep 1; done; exec /opt/busybox httpd -f -p 807%i -h /usr/lib'
[X-Service]
Name=pair
Port=807%i
Check=tcp
Meta.Route=127.1.0.2:80
[X-Martlet]
Count=2
MachineMetadata=pair=yes
"""


def setup():
    add("n5", (FOLDER / "cluster" / "worker.yaml").read_text())
    until("n5 has reported its version", lambda: (query("status") or {}).get("versions") == {"1": 5})
    until("it takes units", lambda: sum(row["there"] for row in query("machine", "list") or []) == 5)
    martlet("machine", "cordon", "n5")
    start_service([*NODES, "n5"])


def start(name, text):
    (FOLDER / name).write_text(text)
    martlet("unit", "start", FOLDER / name)


def plan(*options, code=1):
    return martlet("update", "plan", "2", *SKIP, *options, code=code).stdout


def is_unblocked():
    done = martlet("update", "plan", "2", *SKIP, code=None)
    return done.returncode == 0 and "blocker" not in done.stdout


def order():
    return [row["machine"] for row in query("update", "plan", "2", *SKIP)["machines"]]


def rollout(*options, code=0):
    return martlet("update", "rollout", *options, *SKIP, "--soak", "2s", "--yes", "--timeout", "10m", code=code)


def versions():
    return {row["machine"]: row["version"] for row in query("machine", "list")}


def state():
    return (query("status") or {}).get("rollout") or {}


def reboots(name):
    return sum(event.startswith("rebooting") for event in history(name))


@destructive
def test_the_plan_names_each_blocker():
    assert order()[0] == "n4"
    until("the leader comes last", lambda: order()[-1] == leadership()[0])
    assert "web@" in plan(code=0) and plan(code=0).count("(canary)") == 2 and "4 waves, about" in plan(code=0)
    start("pinned.service", "[Service]\nExecStart=/bin/sleep infinity\n[X-Martlet]\nMachineID=n2\n")
    martlet("machine", "label", "n3", "disk=ssd")
    start("fast.service", "[Service]\nExecStart=/bin/sleep infinity\n[X-Martlet]\nMachineMetadata=disk=ssd\n")
    assert "'pinned.service' cannot leave 'n2': MachineID=" in plan() and "'fast.service' cannot leave 'n3'" in plan()
    assert "'pinned.service' is down while 'n2' reboots" in plan("--drain-timeout", "1s", code=0)
    assert "nothing was changed" in rollout(bundle("2"), code=1).stderr
    martlet("unit", "destroy", "--yes", "pinned.service", "fast.service")
    martlet("update", "hold", "--machine", "n4", "--reason", "audit")
    until("the hold blocks it", lambda: "'n4' is on hold (audit)" in plan(code=None))
    martlet("update", "unhold", "--all")
    until("nothing blocks it", is_unblocked)
    sh("n4", "systemctl stop martlet-update")
    assert "'n4' does not answer" in plan()
    sh("n4", "systemctl start martlet-update")
    assert "no machine has its full bundle" in rollout("2", code=1).stderr


@slow
def test_replicas_move_apart_without_a_failed_request():
    def places():
        return sorted(place["machine"] for row in query("unit", "list", "pair@*") for place in row["machines"])

    def warnings():
        return [row["cause"] for row in query("health")["problems"] if row["kind"] == "replicas-together"]

    martlet("machine", "label", "n1", "pair=yes")
    sh("n1", "touch /run/pair")
    start("pair@.service", PAIR)
    assert places() == ["n1", "n1"] and "could take one" not in martlet("health", "--wait").stdout
    with requests_from("n5", rate=50, host="127.1.0.2") as traffic:
        martlet("machine", "label", "n2", "pair=yes")
        assert until("they stay together", warnings) == ["has 2 replicas on 'n1', although 'n2' could take one"]
        assert places() == ["n1", "n1", "n2"]
        sh("n2", "touch /run/pair")
        until("one has moved", lambda: places() == ["n1", "n2"] and not warnings())
        martlet("machine", "drain", "n2")
        until("n2 is empty", lambda: places() == ["n1", "n1"])
        martlet("machine", "uncordon", "n2")
        until("it is back", lambda: places() == ["n1", "n2"])
    assert traffic["requests"] > 1000 and traffic["failures"] == [], traffic
    martlet("unit", "destroy", "--yes", "pair@.service")


def test_a_member_does_not_reboot_while_another_is_down():
    down, other = order()[1:3]
    sh(down, f"systemctl stop martlet-store.socket martlet-store@{down}")
    assert f"'{other}' cannot reboot: the store would lose its quorum: the member on '{down}' is down" in plan()
    martlet("update", "reboot", "--coordinated", "--yes", "--machine", other)
    until("it waits", lambda: "lose its quorum" in martlet("update", "why", "--machine", other).stdout)
    for verb in ("hold", "unhold"):
        martlet("update", verb, "--machine", other)
    sh(down, f"systemctl start martlet-store.socket martlet-store@{down}")
    until("nothing blocks it", is_unblocked)
    assert reboots(other) == 0


@slow
def test_a_canary_that_its_peers_cannot_reach_is_the_only_machine_touched():
    start("agent.service", AGENT)
    until("agent is healthy", lambda: conditions("agent").count("well") >= 4)
    write("n4", "/etc/systemd/system/wall.service", FIREWALL)
    sh("n4", "systemctl enable wall.service")
    configure("n4", "boot-deadline = 15s\n")
    error = rollout(bundle("2"), delta(), code=1).stderr
    assert "rolled back: version 2 failed on 'n4'" in error and "its peers cannot use 'agent'" in error, error
    assert [reboots(name) for name in NODES] == [0, 0, 0, 1] and set(versions().values()) == {"1"}
    (uploaded_to,) = (name for name in NODES if "received version 2 for a rollout" in history(name))
    for name in set(NODES) - {uploaded_to}:
        await_event(name, "downloaded the delta to version 2")
    assert not any("installed" in event for name in NODES[:3] for event in history(name))
    sh("n4", "systemctl disable wall.service")
    configure("n4", "")


@slow
def test_a_later_failure_rolls_the_canary_back():
    second = order()[1]
    fail_trial_boots(second)
    rollout("2", "--no-block")
    until("it has failed", lambda: state().get("rolling_back"), patience=2 * INSTALLATION)
    configure(second, "")
    assert f"version 2 failed on '{second}'" in martlet("update", "rollout", "--timeout", "10m", code=1).stderr
    assert set(versions().values()) == {"1"} and "rolled back from version 2" in history("n4")
    until("the floor is restored", lambda: "downgrade" not in martlet("update", "plan", "1.5", code=None).stdout)


@slow
def test_a_check_that_the_old_version_fails_too_blames_the_machine():
    configure("n4", "health-unit = once.service\nboot-deadline = 1s\n")
    rollout("2", "--no-block")
    until(
        "it does not reboot",
        lambda: "unhealthy already" in martlet("update", "why", "--machine", "n4").stdout,
        patience=INSTALLATION,
    )
    # The transient unit is gone after the next boot, of either version.
    sh("n4", "systemd-run --unit=once.service sleep infinity")
    error = martlet("update", "rollout", "--timeout", "10m", code=1).stderr
    assert "halted: 'n4' fails the same check on its previous version" in error and not state()["rolling_back"], error
    martlet("update", "abort")
    configure("n4", "")
    until("nothing blocks it", is_unblocked)


@slow
def test_an_application_that_fails_on_the_canary_rolls_it_back():
    start("app@.service", APP)
    before = [reboots(name) for name in NODES[:3]]
    error = rollout("2", code=1).stderr
    assert "rolled back: version 2 failed on 'n4': unit 'app@" in error and "no libapp" in error, error
    assert [reboots(name) for name in NODES[:3]] == before and set(versions().values()) == {"1"}
    until("app is healthy", lambda: conditions("app") == ["well"] * 2)
    martlet("unit", "destroy", "--yes", "app@.service")


@slow
def test_an_abort_withdraws_what_is_installed():
    configure("n4", "window = Mon 00:00 1m\n")
    rollout("2", "--no-block")
    until(
        "n4 waits",
        lambda: "maintenance window" in martlet("update", "status", "--machine", "n4").stdout,
        patience=INSTALLATION,
    )
    assert "n4" in martlet("rollout").stdout
    martlet("rollout", "abort")
    await_event("n4", "withdrew version 2")
    assert query("update", "status", "--machine", "n4")["slots"][1]["state"] == "empty"
    configure("n4", "")


@slow
@destructive
def test_a_rollout_survives_its_cli_and_a_dead_holder_and_drops_no_request():
    # n4 does not come back from its reboot.
    write("n4", "/run/systemd/system/systemd-reboot.service.d/off.conf", "[Unit]\nSuccessAction=poweroff-force\n")
    sh("n4", "systemctl daemon-reload")
    with requests_from("n5", rate=100) as traffic:
        start = command("update", "rollout", "2", *SKIP, "--yes", "--reboot-timeout", "5s")
        with subprocess.Popen(start, stdout=subprocess.PIPE, text=True) as cli:
            assert any("n4: " in line for line in cli.stdout)
            signal_cli(cli, "KILL")
        until("it has halted", lambda: state().get("phase") == "halted", patience=INSTALLATION)
        until("status shows it", lambda: "use 'martlet update unlock n4'" in martlet("status").stdout)
        assert "is offline" in martlet("update", "resume", code=1).stderr
        assert [versions()[name] for name in NODES[:3]] == ["1"] * 3
        rig("start", "n4")
        until("n4 has released the lock", lambda: query("status")["reboot_locks"] == [])
        martlet("update", "abort")
        rollout("2", "--no-block")
        until("a member has the lock", lambda: (query("status") or {}).get("reboot_locks"), INSTALLATION, pause=0.25)
        martlet("rollout", "pause")
        until("the lock is free", lambda: (query("status") or {}).get("reboot_locks") == [])
        assert "paused" in martlet("update", "rollout", code=1).stderr and query("status")["versions"]["1"] >= 3
        assert [(row["name"], row["state"]) for row in query("rollout")["rollouts"]] == [("os", "paused")]
        martlet("rollout", "resume", "os")
        assert "complete" in martlet("rollout", "follow", "--timeout", "10m").stdout
    assert traffic["requests"] > 1000 and traffic["failures"] == [], traffic
    assert versions() == {**dict.fromkeys(NODES, "2"), "n5": "1"}
    assert "no machine needs version 2" in plan(code=0)


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=FOUR)
