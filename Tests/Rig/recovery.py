"""`martlet cluster recover` on three members and a worker that boot the image."""

import json
import subprocess

from clusters import FOUR
from disasters import DIRECTORY, MEMBERS, await_whole, erase_and_start, recover, replace
from image_nodes import add, destructive, main, needs, node, rig, slow, until
from releases import FOLDER, command, martlet, query, sh

MACHINES = [*MEMBERS, "n4"]
UNIT = """\
[Service]
ExecStart=/usr/bin/sleep infinity
[X-Martlet]
Secret=password
[X-Fleet]
MachineMetadata=hostname=n4
"""


def setup():
    (FOLDER / "password").write_text("correct horse")
    (FOLDER / "steady.service").write_text(UNIT)
    martlet("secret", "put", "password", FOLDER / "password")
    martlet("machine", "label", "n4", "hostname=n4")
    martlet("unit", "start", FOLDER / "steady.service")


def cleanup():
    martlet("machine", "label", "n4", "hostname=")


def process():
    return sh("n4", "systemctl show -P InvocationID steady.service")


def cluster_id():
    return query("status")["cluster"]


def backup(name):
    martlet("store", "backup", FOLDER / name)
    return FOLDER / name


def get(key):
    return martlet("store", "get", key, code=None).stdout.strip()


def join_status(name):
    return node(name, "cat", "/var/lib/martlet/provision/join", check=False).stdout


def replace_all_members():
    replace(MEMBERS)
    until("they have formed an empty cluster", lambda: all("state = joined" in join_status(name) for name in MEMBERS))


def delay_a_join_until_after_a_restore(file):
    """All members are replaced. The empty cluster admits n2, but its store joins the restored one."""
    chain = "type filter hook input priority 0; ip saddr 10.99.0.2 tcp dport 2390 reject;"
    rig("crash", "n2")
    replace(["n1", "n3"])
    for name in ("n1", "n3"):
        sh(name, f"nft 'table inet wall {{ chain i {{ {chain} }}; }}'")
    erase_and_start("n2")
    until("n2 is admitted", lambda: node("n2", "test", "-e", "/etc/martlet/store/n2.conf", check=False).returncode == 0)
    until("n3 has joined", lambda: "state = joined" in join_status("n3"))
    words = ("backup", "restore", file, "--yes", "--from", "n1", "--timeout", "1ms")
    errors = martlet(*words, code=1).stderr
    assert "goes on" in errors, errors
    for name in ("n1", "n3"):
        until("it has left the empty cluster", lambda name=name: "recovery" in sh(name, "ls /var/lib/martlet/store"))
        sh(name, "nft delete table inet wall")


def test_mistakes_change_nothing():
    before, good = cluster_id(), backup("good.backup")
    (FOLDER / "cut.backup").write_bytes(good.read_bytes()[:-9])
    cases = {
        (): "needs no recovery",
        ("--backup", good): "--overwrite",
        ("--backup", FOLDER / "cut.backup", "--overwrite"): "cut.backup",
        ("--backup", DIRECTORY / "config", "--overwrite"): "config",
    }
    for options, words in cases.items():
        assert words in martlet("cluster", "recover", DIRECTORY, "--yes", *options, code=1).stderr
    for arguments in ([], [good]):
        assert "is running and has data" in martlet("backup", "restore", *arguments, "--yes", code=1).stderr
    assert "root" in node("n4", "martlet", "cluster", "recover", "--yes", check=False).stderr
    assert cluster_id() == before


def test_the_cli_refuses_another_founding():
    cluster, file = cluster_id(), DIRECTORY / "config.cluster-id"
    file.write_text(file.read_text().replace(cluster, "1" * 16))
    errors = martlet("unit", "list", code=None).stderr
    file.unlink()
    assert "founded separately" in errors, errors
    martlet("unit", "list")
    assert cluster in file.read_text()


def test_two_members_are_lost_and_the_command_is_interrupted():
    running = process()
    martlet("store", "put", "kept", "yes")
    until("n3 has the key", lambda: node("n3", "martlet", "store", "get", "kept", "--serializable", "--host",
                                         "unix:/run/martlet/store.sock", check=False).stdout)
    replace(["n1", "n2"])
    until("both have seen n3", lambda: all("the store" in join_status(name) or "through" in join_status(name)
                                           for name in ("n1", "n2")))
    rig("crash", "n3")
    until("n1 waits for the existing cluster", lambda: "cluster recover" in join_status("n1"))
    rig("start", "n3")
    until("n3 has the longest log", lambda: "'n3' has the longest log" in martlet("status", code=1).stdout)
    question = martlet("cluster", "recover", code=2).stderr
    assert "only 'n1', 'n2' are lost" in question, question
    assert "goes on" in martlet("cluster", "recover", "--yes", "--timeout", "1ms", code=1).stderr
    assert recover() == {"members": MEMBERS, "missing": [], "rollout_paused": False}
    await_whole(MACHINES)
    assert get("kept") == "yes" and process() == running
    assert sh("n3", "ls /var/lib/martlet/store").count("n3.before-recovery-") == 1
    assert "needs no recovery" in martlet("cluster", "recover", "--yes", code=1).stderr


@slow
@needs(test_two_members_are_lost_and_the_command_is_interrupted)
@destructive
def test_all_members_are_lost():
    martlet("backup", "create")
    running, file = process(), backup("all.backup")
    martlet("store", "put", "later", "yes")
    add("n5", (DIRECTORY / "worker.yaml").read_text())
    MACHINES.append("n5")
    await_whole(MACHINES)
    replace_all_members()
    assert "founded separately" in martlet("unit", "list", code=1).stderr
    (DIRECTORY / "config.cluster-id").unlink()
    martlet("secret", "put", "only", FOLDER / "password")
    assert "--overwrite" in martlet("cluster", "recover", DIRECTORY, "--yes", "--backup", file, code=1).stderr
    martlet("secret", "remove", "only", "--yes")
    assert json.loads(martlet("backup", "restore", file, "--yes", "--json").stdout)["members"] == MEMBERS
    await_whole(MACHINES)
    assert (get("kept"), get("later"), process()) == ("yes", "", running)
    assert "store-" not in martlet("backup", "list").stdout, "the members' backups are lost with them"
    martlet("unit", "restart", "steady.service")
    assert sh("n4", "cat /run/credentials/steady.service/password") == "correct horse"


@slow
def test_members_that_return_join_the_new_cluster():
    backup("older.backup")
    for name in ("n1", "n2"):
        rig("crash", name)
    until("n3 has no leader", lambda: "no leader" in martlet("status", code=1).stdout)
    assert recover()["missing"] == ["10.99.0.1", "10.99.0.2"]
    martlet("store", "put", "alone", "yes")
    for name in ("n1", "n2"):
        rig("start", name)
    await_whole(MACHINES)
    assert sh("n1", "martlet store get alone --serializable --host unix:/run/martlet/store.sock") == "yes"


@slow
def test_a_failure_on_the_member_is_undone():
    before, file = cluster_id(), backup("undone.backup")
    # The key file cannot be read, so the restore fails after it has built the directory.
    sh("n1", "cd /var/lib/martlet/keys/n1; cp -p secrets.key /run; echo damaged >secrets.key")
    words = ("cluster", "recover", DIRECTORY, "--yes", "--overwrite", "--backup", file)
    assert "was undone" in martlet(*words, code=1).stderr
    sh("n1", "cp -p /run/secrets.key /var/lib/martlet/keys/n1; systemctl restart martlet-store@n1")
    await_whole(MACHINES)
    assert cluster_id() == before


@slow
@needs(test_two_members_are_lost_and_the_command_is_interrupted)
def test_a_running_cluster_is_overwritten_while_its_first_member_crashes():
    running, file, revision = process(), FOLDER / "older.backup", query("status")["revision"]
    martlet("store", "delete", "kept")
    words = command("cluster", "recover", DIRECTORY, "--yes", "--overwrite", "--backup", file)
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as recovery:
        assert any("locks have expired" in line for line in recovery.stderr)
        rig("crash", "n1")
        rig("start", "n1")
        errors = recovery.communicate()[1]
    assert recovery.returncode == 0, errors
    await_whole(MACHINES)
    assert (get("kept"), process()) == ("yes", running)
    assert query("status")["revision"] > revision + 10**9, "the backup is from before other recoveries"


@slow
def test_all_members_are_lost_at_each_step_of_a_rotation():
    martlet("store", "put", "kept", "yes")
    running, file = process(), backup("unrotated.backup")
    rotate = ("cluster", "rotate-ca", DIRECTORY, "--yes")

    def is_unfinished():
        return "ca-rotation-unfinished" in martlet("health", "--json", code=None).stdout

    def restore():
        assert recover("--backup", file)["members"] == MEMBERS
        await_whole(MACHINES)
        until("the rotation is reported", is_unfinished)

    martlet(*rotate, "--prepare")
    delay_a_join_until_after_a_restore(file)
    restore()
    martlet(*rotate, "--prepare", "--wait", "2m")
    rig("crash", "n2")
    assert "still waiting for n2 to get a new certificate" in martlet(*rotate, "--wait", "20s", code=1).stderr
    replace_all_members()
    restore()
    martlet(*rotate, "--wait", "2m")
    await_whole(MACHINES)
    assert "ca-rotation" not in martlet("health", "--json", "--wait").stdout
    assert (get("kept"), process()) == ("yes", running)
    martlet("unit", "exec", "steady.service", "--", "true")


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=FOUR, cleanup=cleanup)
