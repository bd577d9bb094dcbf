"""A machine that is frozen, removed or reset, or whose scheduler has stopped, does not act for the cluster.

The cluster begins with the member n1 and the worker n2, and later gets the member n3. The tests run in order.
"""

import contextlib
import subprocess
import time

from container_images import PROBE, fetch, save, start_plain
from image_nodes import add, boot_id, main, needs, node, reboot, rig, until
from ingress_sites import FILES, unit
from nodes import rig_command, rig_folder, throughout, write
from releases import FOLDER, martlet, problem_kinds, query, sh

CONFIG = FOLDER / "cluster" / "config"
EXCLUSIVE = "[X-Martlet]\nExclusive=yes\n"
BOXED = f"""\
[Container]
Image={PROBE}
Exec=sh -c "echo boxed >/app/index.html; exec httpd -f -p 8080 -h /app"
PublishPort=8081:8080
[X-Service]
Port=8081
{EXCLUSIVE}"""
BARE = f"""\
[Service]
Environment=TEXT=bare MARTLET_PORT=8082
ExecStart=haproxy -db -f /opt/site.cfg
[X-Service]
Port=8082
Drain=60s
{EXCLUSIVE}"""


def setup():
    start_plain(1, workers=1, settings=["firewall: false"])
    for name in ("n1", "n2"):
        write(name, "/opt/site.cfg", FILES["/opt/site.cfg"])


def start_on_worker(*files):
    until("n2 is online", lambda: "n2" in online())
    martlet("machine", "cordon", "n1")
    martlet("unit", "start", *files)


def online():
    return [row["machine"] for row in query("machine", "list") or [] if row["there"]]


def is_active(name, *units):
    return node(name, "systemctl", "is-active", *units, check=False).returncode == 0


def join_status(name):
    return node(name, "martlet", "provision", "status", check=False).stdout


def voters():
    return sorted(row["name"] for row in (query("status") or {}).get("members", [])
                  if row.get("role") in ("leader", "follower"))


def use(*numbers):
    lines = [line for line in CONFIG.read_text().splitlines() if not line.startswith("store")]
    CONFIG.write_text("\n".join([*lines, "store = " + ",".join(f"10.99.0.{number}:2390" for number in numbers), ""]))


@contextlib.contextmanager
def frozen(name, *groups):
    pid = (rig_folder() / name / "pid").read_text().split()[0]
    node_root = f"/proc/{pid}/root"

    def set_state(state):
        for group in groups:
            with open(f"{node_root}/sys/fs/cgroup/{group}/cgroup.freeze", "w") as file:
                file.write(state)

    set_state("1")
    try:
        yield
    finally:
        set_state("0")


def test_no_answer_leaves_a_unit_whose_lock_has_run_out():
    def answers():
        return [fetch("n1", f"http://10.99.0.2:{port}/") for port in (8081, 8082)]

    start_on_worker(save("boxed.container", BOXED), save("bare.service", BARE))
    until("both answer", lambda: answers() == ["boxed", "bare"])
    sh("n2", "systemctl restart martlet-scheduler")
    throughout("their gates are renewed", lambda: answers() == ["boxed", "bare"], 15)
    # A drain would wait for this connection, and the fence would then have to kill the unit.
    script = "exec 3<>/dev/tcp/10.99.0.2/8082; echo; read -r _"
    words = rig_command("outside", "bash", "-c", script)
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
        client.stdout.readline()
        # The units go on, as in the first moment after the thaw of a whole machine.
        with frozen("n2", "init.scope", "system.slice/martlet-scheduler.service"):
            end = time.monotonic() + 15
            until("the lease has ended", lambda: time.monotonic() > end)
            assert answers() == ["", ""]
            rig("cut", "n2", "n1")
        until("the fence has stopped it", lambda: sh("n2", "systemctl show -P MainPID bare") == "0")
    rig("heal", "n2", "n1")
    until("both run again", lambda: answers() == ["boxed", "bare"])
    assert "status=9/KILL" not in sh("n2", "journalctl -u bare")
    martlet("unit", "destroy", "boxed", "bare", "--yes")
    until("the gates are gone", lambda: "martlet-fence" not in sh("n2", "nft list tables"))


def test_a_unit_stops_without_its_scheduler_only_when_it_moves():
    start_on_worker(save("single.service", "[Service]\nExecStart=sleep infinity\n"))
    sh("n2", "echo wrong = yes >/etc/martlet/scheduler.conf; systemctl restart martlet-scheduler || :")
    until("n2 is offline", lambda: online() == ["n1"])
    throughout("it stays while it has no other place", lambda: is_active("n2", "single"), 3)
    martlet("machine", "uncordon", "n1")
    until("it has moved", lambda: is_active("n1", "single") and not is_active("n2", "single"))
    sh("n2", "rm /etc/martlet/scheduler.conf; systemctl start martlet-scheduler")
    until("the stand-in has ended", lambda: not is_active("n2", "martlet-stand-in"))
    martlet("unit", "destroy", "single", "--yes")


def test_a_removed_machine_stops_and_remembers():
    units = ("site", "martlet-haproxy", "martlet-scheduler")
    start_on_worker(save("site.service", unit("old", "shop.test")))
    until("its ingress runs", lambda: is_active("n2", "martlet-haproxy"))
    rig("cut", "n2", "n1")
    until("it is removed", lambda: martlet("machine", "remove", "n2", "--yes", code=None).returncode == 0)
    assert all(is_active("n2", name) for name in units), "silence is no removal"
    rig("heal", "n2", "n1")
    until("it has stopped", lambda: not is_active("n2", *units))
    until("health warns", lambda: "machine-removed" in (problem_kinds() or ()))
    rig("cut", "n2", "n1")
    reboot("n2")
    until("it has booted", lambda: is_active("n2", "multi-user.target"))
    assert not is_active("n2", *units)
    for text in join_status("n2"), node("n2", "martlet", "status", check=False).stderr:
        assert all(words in text for words in ("was removed", "storage/volumes", "machine reset --local")), text
    rig("heal", "n2", "n1")
    reboot("n2", "martlet", "machine", "reset", "--local", "--yes")
    until("it is back", lambda: "n2" in online())
    assert "machine-removed" not in problem_kinds()
    martlet("unit", "destroy", "site", "--yes")


def test_the_first_member_joins_again_after_a_reset():
    cluster, boot = query("status")["cluster"], boot_id("n1")
    add("n3", (FOLDER / "cluster" / "member.yaml").read_text())
    until("n3 votes", lambda: voters() == ["n1", "n3"])
    for name in ("n1", "n2"):
        until("it knows n3", lambda name=name: "10.99.0.3" in sh(name, "cat /var/lib/martlet/provision/last-cluster"))
    use(1, 3)
    martlet("machine", "reset", "n1", "--yes")
    until("it has rebooted", lambda: boot_id("n1") not in ("", boot))
    until("it votes again", lambda: voters() == ["n1", "n3"] and "n1" in online())
    assert query("status")["cluster"] == cluster


@needs(test_the_first_member_joins_again_after_a_reset)
def test_a_second_founding_takes_an_order_and_is_told_apart():
    martlet("store", "member", "remove", "n1", "--yes")
    rig("cut", "n1", "n3")
    reboot("n1", "martlet", "machine", "reset", "--local", "--yes")
    until("it waits", lambda: "--new-cluster" in join_status("n1"))
    reboot("n1", "martlet", "machine", "reset", "--local", "--new-cluster", "--yes")
    until("it has founded", lambda: "joined as member" in join_status("n1"))
    # The removal has taken n1 out of this config file, but not out of another operator's.
    use(1, 3)
    until("the CLI refuses", lambda: "two clusters" in martlet("unit", "list", code=None).stderr)
    use(1)
    assert "founded separately" in martlet("store", "put", "key", "value", code=1).stderr
    health = martlet("health", code=None)
    assert "founded separately" in health.stderr and "no problems" not in health.stdout, health
    use(3)
    sh("n2", "martlet machine reset --local --no-reboot --yes")
    until("it is removed", lambda: martlet("machine", "remove", "n2", "--yes", code=None).returncode == 0)
    until("its user is gone", lambda: "worker:n2" not in martlet("store", "user", "list").stdout)
    reboot("n2")
    until("it has joined", lambda: "joined as worker" in join_status("n2"))
    assert "worker:n2" in martlet("store", "user", "list").stdout


@needs(test_a_second_founding_takes_an_order_and_is_told_apart)
def test_a_recovery_onto_the_empty_cluster_is_accepted():
    martlet("store", "put", "kept", "yes")
    martlet("store", "backup", FOLDER / "last.backup")
    rig("crash", "n3")
    use(1)
    martlet("cluster", "recover", "--backup", FOLDER / "last.backup", CONFIG.parent, "--yes")
    assert martlet("store", "get", "kept").stdout.strip() == "yes"


main(__doc__, globals(), setup)
