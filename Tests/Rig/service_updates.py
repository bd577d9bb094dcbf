"""Rolling updates that are judged by [X-Service], and commands that wait, on a cluster with TLS.

Run by `compose/check --all`; alone: `python3 Tests/Rig/service_updates.py [TEST …]`.
"""

from nodes import write
from secure_cluster import MEMBERS, main, operator, show

PATH = "/var/lib/martlet/operator/shop@.service"
INSTANCES = ["shop@1.service", "shop@2.service"]
LISTENS = "/usr/bin/systemd-socket-activate --accept --listen 810%i /bin/true"
SILENT = "/usr/bin/sleep infinity"


def write_shop(command, version, deadline="50s", check="tcp"):
    write("n3", PATH, f"""\
[Service]
ExecStart={command}
Environment=VERSION={version}
[X-Service]
Port=810%i
Check={check}
Drain=0
[X-Martlet]
Count=2
MachineID=n%i
Update=healthy=100ms deadline={deadline} revert=yes
""")


def shown(key):
    """One property of each instance, from the machine that it is pinned to."""
    return [show(machine, unit, key) for machine, unit in zip(MEMBERS[:2], INSTANCES, strict=True)]


def test_start_waits_for_every_instance():
    write_shop(LISTENS, 1)
    operator("unit", "start", PATH)
    assert shown("ActiveState") == ["active"] * 2


def test_an_update_passes_by_the_check_that_discovery_runs():
    write_shop(LISTENS, 2, check="exec:/usr/bin/true")
    assert "2 of 2 instances" in operator("unit", "update", "shop@", "--file", PATH).stdout
    assert shown("Environment") == ["VERSION=2"] * 2


def test_a_version_that_never_listens_is_rolled_back():
    second = shown("InvocationID")[1]
    write_shop(SILENT, 3, deadline="3s")
    done = operator("unit", "update", "shop@", "--file", PATH, check=False)
    assert done.returncode == 1 and "was rolled back" in done.stderr, done
    operator("unit", "start", "shop@")
    assert shown("Environment") == ["VERSION=2"] * 2 and shown("InvocationID")[1] == second


def test_apply_waits_for_a_good_update():
    write_shop(LISTENS, 4)
    operator("unit", "apply", "-f", PATH)
    assert shown("Environment") == ["VERSION=4"] * 2


def test_a_drain_names_the_pinned_unit():
    done = operator("machine", "drain", "n1", check=False)
    assert done.returncode == 1 and "'shop@1.service' cannot move" in done.stderr, done
    operator("machine", "uncordon", "n1")


def test_restart_stop_and_destroy_wait_for_every_instance():
    before = shown("InvocationID")
    operator("unit", "restart", "shop@")
    assert shown("ActiveState") == ["active"] * 2 and not set(before) & set(shown("InvocationID"))
    operator("unit", "stop", "shop@")
    assert shown("ActiveState") == ["inactive"] * 2
    operator("unit", "start", "shop@")
    operator("unit", "destroy", "--yes", "shop@")
    assert shown("MainPID") == ["0"] * 2


main(__doc__, globals())
