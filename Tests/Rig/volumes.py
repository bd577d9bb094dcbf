"""Units stay with their data, with real podman and systemd, on three members with TLS. The tests run in order."""

import json

from clusters import FOUR_WITH_REGISTRY
from container_images import PROBE, save
from image_nodes import destructive, main, node, rig, until
from releases import martlet, query, sh

NODES = ("n1", "n2", "n3")
VOLUMES = "/var/lib/containers/storage/volumes"
# It stands for a database: it creates its data in an empty volume, and does not start while /data/broken exists.
# Only the scheduler restarts it: whether systemd's restarts reach their limit depends on the host's speed.
NOTES = f"""\
[Container]
Image={PROBE}
Exec=sh -c "test ! -e /data/broken || exit 1; test -e /data/id || hostname >/data/id; exec sleep 999"
Volume=notes:/data
StopTimeout=0
[Service]
Restart=no
[X-Martlet]
Retry=attempts=1 pause=200ms
"""
LEDGER = "[Service]\nDynamicUser=yes\nStateDirectory=ledger\nExecStart=sh -c 'date >>$STATE_DIRECTORY/log; sleep 999'\n"
STATEFUL_SET = f"""\
apiVersion: apps/v1
kind: StatefulSet
metadata: {{name: orders}}
spec:
  selector: {{matchLabels: {{app: orders}}}}
  template:
    metadata: {{labels: {{app: orders}}}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - {{name: main, image: "{PROBE}", command: [sleep, "999"], volumeMounts: [{{name: d, mountPath: /d}}]}}
  volumeClaimTemplates: [{{metadata: {{name: d}}}}]
"""


def copies(name):
    return {row["machine"]: row for row in query("volume", "list") or [] if row["name"] == name}


def states(name):
    return {machine: row["state"] for machine, row in copies(name).items()}


def is_active(name, unit):
    return node(name, "systemctl", "is-active", unit, check=False).stdout.strip() == "active"


def notes_id():
    return martlet("unit", "exec", "notes", "--", "cat", "/data/id", code=None).stdout.strip()


def why(unit):
    return martlet("unit", "why", unit, code=None).stdout


def setup():
    # The worker n4 stays cordoned, so it gets no units.
    martlet("machine", "cordon", "n1", "n3", "n4")
    martlet("unit", "start", save("notes.container", NOTES), save("ledger.service", LEDGER))
    martlet("unit", "import", "-f", save("orders.yaml", STATEFUL_SET))
    martlet("run", PROBE, "--name", "cache", "--volume", "cache:/d", "--ephemeral", "--", "sleep", "3")
    martlet("machine", "uncordon", "n1", "n3")
    global FIRST_ID
    FIRST_ID = until("the database has made its data", notes_id)


def test_volumes_are_listed_with_machine_size_and_unit():
    sh("n2", f"head -c 1000000 /dev/urandom >{VOLUMES}/notes/_data/big")
    sh("n3", "podman volume create notes")
    until("the size is known", lambda: (copies("notes")["n2"]["size"] or 0) > 1_000_000)
    until("the other copy is found", lambda: states("notes") == {"n2": "current", "n3": "diverged"})
    until("the state directory is measured", lambda: copies("ledger")["n2"]["size"])
    assert copies("notes")["n2"]["units"] == ["notes.service"] and copies("cache") == {}
    assert copies("d-orders-1")["n2"]["units"] == ["orders@1.service"]


def test_a_drain_names_the_volumes_and_moves_only_the_cache():
    rows = {row["unit"]: row for row in query("machine", "drain", "n2", "--dry-run")}
    assert rows["cache@1.service"]["to"] != "n2" and "volume 'notes' on 'n2'" in rows["notes.service"]["because"]
    assert [rows[unit]["volume"] for unit in ("ledger.service", "orders@1.service")] == ["ledger", "d-orders-1"]
    error = martlet("machine", "drain", "n2", code=1).stderr
    assert "volume 'notes'" in error and "state directory 'ledger'" in error, error
    assert notes_id() == FIRST_ID and is_active("n2", "ledger") and not is_active("n2", "cache@1")
    martlet("machine", "uncordon", "n2")
    martlet("unit", "destroy", "--yes", "cache@")
    plan = json.loads(martlet("update", "plan", "2", "--json").stdout)
    assert any("'notes.service' is down while 'n2' reboots" in line for line in plan["warnings"]), plan


def test_a_failing_unit_stays_and_comes_back_by_itself():
    def starts():
        return sh("n2", "journalctl -u martlet-scheduler -o cat").count("start 'notes.service'")

    before = starts()
    sh("n2", f"touch {VOLUMES}/notes/_data/broken")
    martlet("unit", "restart", "notes", code=1)
    until("it is retried beyond Retry=", lambda: starts() >= before + 3)
    assert [place["machine"] for place in query("unit", "list", "notes")[0]["machines"]] == ["n2"]
    sh("n2", f"rm {VOLUMES}/notes/_data/broken")
    until("it is back on its data", lambda: notes_id() == FIRST_ID)


def test_a_failing_global_unit_stays_listed_and_comes_back():
    text = "[Service]\nExecStart=sh -c 'test ! -e /run/broken && exec sleep 999'\n[X-Martlet]\nGlobal=yes\nRetry=0\n"
    sh("n1", "touch /run/broken")
    martlet("unit", "start", "--no-block", save("agent.service", text))
    until("it has failed three times", lambda: sh("n1", "journalctl -u agent").count("Failed with result") >= 3)
    assert {place["machine"] for place in query("unit", "list", "agent")[0]["machines"]} == set(NODES)
    sh("n1", "rm /run/broken")
    until("it runs", lambda: is_active("n1", "agent"))
    martlet("unit", "destroy", "--yes", "agent")


@destructive
def test_only_abandoning_starts_it_elsewhere():
    martlet("unit", "destroy", "--yes", "notes")
    martlet("unit", "start", save("notes.container", NOTES))
    assert until("it answers", notes_id) == FIRST_ID
    rig("crash", "n2")
    until("it waits", lambda: "volume 'notes' is on 'n2', which is offline" in why("notes"))
    assert not any(is_active(name, unit) for name in ("n1", "n3", "n4") for unit in ("notes", "ledger", "orders@1"))
    martlet("volume", "abandon", "notes", code=2)
    martlet("volume", "abandon", "notes", "--yes")
    assert until("it answers", notes_id) != FIRST_ID and is_active("n1", "notes")
    rig("start", "n2")
    until("the others are back", lambda: is_active("n2", "ledger") and is_active("n2", "orders@1"))
    until("the old copy is idle", lambda: not is_active("n2", "notes"))
    assert states("notes") == {"n1": "current", "n2": "abandoned", "n3": "diverged"}
    martlet("volume", "abandon", "notes", "--use", "n2", "--yes")
    until("it has its first data again", lambda: notes_id() == FIRST_ID)


def test_the_use_of_a_copy_that_is_not_reported_gets_a_warning():
    notes = martlet("volume", "abandon", "ledger", "--use", "n3", "--yes", "--no-block").stderr
    assert "warning: 'n3' has not reported a copy of the state directory 'ledger'" in notes, notes


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=FOUR_WITH_REGISTRY)
