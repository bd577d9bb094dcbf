"""This tree's image boots on the disks of a cluster that 66f1161e has created, and uses all that it has stored.

Tests/Compatibility/record_created_cluster.py made the fixture, with the projects of released_project.py and
released_blog.py. The worker n3 was retired. The worker n2 was lost twice, and `db` was promoted on the member n1, which
then lost its power. The tests run in order, and begin with n1 alone.
"""

import json
import re
import shutil
import time

import released_blog as blog
import released_project as project
from image_nodes import add, main, needs, node, reboot, rig, slow, until, up, write
from nodes import rig_folder
from released_disks import DIRECTORY, TARGET_ON_DISK, RecordedCluster, seen, set_clock_back
from released_project import await_file, await_service, copies, volume
from releases import FOLDER, martlet, query, sh
from ssh_hosts import operator
from volume_copies import VOLUMES, open_backup

CONTEXT = "shop"
OPERATORS_FILES = [".config", "credential", "packages", "release.update"]
FIXTURE = RecordedCluster("66f1161e", *OPERATORS_FILES)
SCHEDULER = "/var/lib/martlet/scheduler"
STUCK_PROJECTS = ["many-secrets", "many-units"]
RESTORE_NOTICE = "the store was restored"
one_offs = []


def boot_member(change):
    up(1)
    FIXTURE.unpack_operators_files()
    # The manual says to correct this after a move.
    pointer = FOLDER / ".config/martlet/contexts" / CONTEXT / "config.folder"
    pointer.write_text(pointer.read_text().replace(seen("home"), str(FOLDER)))
    blog.write_files("2")
    with FIXTURE.disk("n1") as disk:
        # The job is overdue, and would replace the record of its last run.
        (disk / "state/.state/etc/systemd/system/martlet-patch.service").symlink_to("/dev/null")
        units = on_disk(disk, SCHEDULER).glob("*.service")
        one_offs[:] = [path.name for path in units if b"[X-Run]" in path.read_bytes()]
        change(disk)


def write_the_note_again(disk):
    """So none of the files is left that the volume of `web` had at its recorded census."""
    note = on_disk(disk, f"{VOLUMES}/shop_web/_data/note")
    text = note.read_text()
    note.unlink()
    note.write_text(text)


def on_disk(disk, path):
    return disk / path.replace("/var", "state", 1)


def problem(kind, subject=""):
    """Empty if there is none."""
    problems = (query("health") or {}).get("problems", [])
    return next((row for row in problems if row["kind"] == kind and subject in row["subject"]), {})


def peak_memory(service):
    """Of the last day, by n1's clock."""
    answer = json.loads(node("n1", "martlet", "stats", "--since", "24h", "--json", check=False).stdout or "{}")
    return next((row["memory"] for row in answer.get("services", []) if row["service"] == service), None)


def scheduler_log(name):
    return sh(name, "journalctl -qu martlet-scheduler --output=cat")


def process_of(container):
    return sh("n1", f"podman inspect --format {{{{.State.Pid}}}} $(podman ps -q --filter name=^{container})")


def reaches(container, address):
    curl = ["curl", "--silent", "--max-time", "2", f"http://{address}/version"]
    return node("n1", "nsenter", "--net", f"--target={process_of(container)}", *curl, check=False).returncode == 0


def test_the_services_run_with_their_files_and_secret_variables():
    await_service("web", "current")
    await_service("db", "copied")
    blog.await_web("/version", "2")
    environment = sh("n1", f"cat /proc/{process_of('blog_web')}/environ").split("\0")
    assert f"TOKEN={blog.TOKEN.format(2)}" in environment, environment


def test_the_context_chooses_the_cluster_and_its_folder_knows_the_retired_machine():
    until("it answers", lambda: "n1" in operator("machine", "list", "--context", CONTEXT, code=None).stdout)
    operator("machine", "retire", "n3", "--context", CONTEXT, "--yes")
    assert "n4" in operator("machine", "retire", "n4", "--context", CONTEXT, "--yes", code=1).stderr


def test_the_credential_opens_only_its_project_and_that_has_its_history():
    history = blog.history()
    assert [(row["version"], row["user"]) for row in history] == [(2, "deploy-blog"), (1, "deploy-blog")], history
    for row, recorded in zip(history, seen("history"), strict=True):
        assert row.items() >= recorded.items(), row
    assert "shop" in blog.as_deployer("compose", "-p", "shop", "history", code=1).stderr


def test_the_project_stays_confined():
    assert query("compose", "confine", "blog").items() >= seen("confinement").items()
    inside, outside, count = sh("n1", f"cat /proc/{process_of('blog_web')}/uid_map").split()
    assert (inside, count) == ("0", "65536") and outside != "0"


def test_the_ingress_serves_the_port():
    curl = ("outside", "curl", "--silent", "--max-time", "4", f"http://10.99.0.1:{blog.PORT}/motd")
    until("it is served", lambda: rig(*curl, check=False).stdout == "motd")
    assert f"{blog.PORT}/tcp" in blog.as_deployer("ingress", "list").stdout


def test_the_networks_stay_isolated():
    """`blog` has an internal network, so not even a port of the ingress is open to it."""
    assert query("isolation")["enabled"]
    db = query("service", "show", "shop:db")["instances"][0]["container_address"]
    for address in (f"{db}:8080", f"10.99.0.1:{blog.PORT}"):
        until(f"the shop reaches {address}", lambda address=address: reaches("shop_web", address))
        assert not reaches("blog_web", address)


def test_the_lost_writes_and_the_outages_are_remembered():
    loss = until("the loss is listed", lambda: problem("writes-lost", "shop_db"))
    assert loss["cause"].split(";")[0] == seen("loss").split(";")[0], loss
    assert ("n2", "diverged") in copies(martlet, "db")
    until("n2's earlier outage is named", lambda: "after 1 outage" in problem("machine-offline", "n2").get("cause", ""))


def test_the_census_tells_new_files_from_those_that_tar_has_put_back():
    cause = until("it is noticed", lambda: problem("volume-began-again", "shop_web"))["cause"]
    assert re.search(r"\d{4}-\d\d-\d\d", cause)[0] == time.strftime("%F", time.gmtime(seen("time"))), cause
    began_again = [row["subject"] for row in query("health")["problems"] if row["kind"] == "volume-began-again"]
    assert began_again == [volume("web")], began_again


def test_a_write_to_a_relative_mount_becomes_a_volume():
    """The copy of ./motd is as its seed lists it."""
    blog.await_web("/site/upload", "written")
    until("it is listed", lambda: "blog.site" in martlet("volume", "list").stdout)
    assert "blog.motd" not in martlet("volume", "list").stdout


def test_the_same_files_become_secrets_once_and_what_has_ended_stays_so():
    assert "update  File (/motd /site)" in blog.compose("up").stdout
    assert "nothing to change" in blog.compose("up").stdout
    assert sh("n1", f"cat {VOLUMES}/blog_runs/_data/log") == "run"


def test_only_an_edit_since_the_last_deployment_is_sent():
    (blog.HOME / "large" / "ours").write_text("edited")
    blog.compose("up")
    blog.await_web("/large/ours", "edited")
    blog.await_web("/large/theirs", "changed by the service")


def test_a_backup_is_restored_with_the_password_of_the_earlier_ca():
    node("n1", "martlet", "volume", "restore", volume("web"), "latest", "--yes")
    await_file("web", "/data/note", "web backed up")


def test_the_patch_waits_with_its_settings_and_its_builder():
    status = query("update", "patches")
    for field in ("on", "windows", "mirror", "builders", "checked", "changes", "next_version", "last_run"):
        assert status[field] == seen("patches")[field], (field, status[field])
    assert (status["builders"], status["next_version"]) == (["1"], "1-0.1"), status


def test_the_manifest_lists_its_packages():
    lines = [line.split("\t") for line in (FOLDER / "packages").read_text().splitlines() if not line.startswith("#")]
    document = json.loads(martlet("release", "inspect", "--spdx", FOLDER / "release.update").stdout)
    listed = {(row["name"], row["versionInfo"], row.get("sourceInfo")) for row in document["packages"]}
    expected = {(name, version, f"built package from: {source} {its}") for name, version, source, its in lines}
    assert len(expected) > 100 and expected <= listed, expected - listed


def test_the_run_whose_client_is_gone_is_removed():
    (unit,) = one_offs
    until("it has left", lambda: unit not in sh("n1", f"ls {SCHEDULER}").split())
    assert "idle" not in sh("n1", "podman ps --format {{.Names}}")


def test_the_scheduler_knows_its_cluster():
    assert RESTORE_NOTICE not in until("it has logged", lambda: scheduler_log("n1"))


def test_projects_that_were_stuck_in_their_removal_free_themselves():
    projects = ("compose", "ls", "--all", "--quiet")
    until("they are gone", lambda: martlet(*projects, code=None).stdout.split() == ["blog", "shop"])
    until("so are their secrets", lambda: {name.split(":")[0] for name in query("secret", "list")} == {"blog", "shop"})
    for name in STUCK_PROJECTS:
        assert "not found" in martlet("unit", "cat", f"{name}:s9@", code=1).stderr
        blog.deploy_idle_services(name, 1, "again")


@slow
@needs(test_the_services_run_with_their_files_and_secret_variables)
def test_a_rollback_returns_to_a_recorded_deployment():
    blog.compose("rollback", "1", "--yes")
    blog.await_web("/version", "1")


@slow
@needs(test_the_services_run_with_their_files_and_secret_variables)
def test_the_job_runs_the_recorded_builder_and_derives_the_same_key():
    """With another key, it would build the release again."""
    sh("n1", "systemctl unmask martlet-patch.service")
    run = query("update", "patches", "check")["last_run"]
    assert run["result"] == "no package has changed since version 1-0.1 was built", run


@slow
@needs(test_the_services_run_with_their_files_and_secret_variables)
def test_a_new_backup_joins_the_recorded_ones_and_opens_without_martlet():
    sh("n1", f"printf 'db later' >{VOLUMES}/shop_db/_data/note")
    martlet("volume", "backup", volume("db"))
    (repository,) = (rig_folder() / TARGET_ON_DISK).glob("restic-*")
    for service, note in {"web": b"web backed up", "db": b"db later"}.items():
        with open_backup(repository, volume(service)) as tar:
            assert tar.extractfile("./note").read() == note


@slow
def test_a_removed_machine_stays_out_until_a_reset_brings_it_back_to_its_last_cluster():
    """It starts cut off, so that no member tells it. Its new cloud-config lists no member that exists."""
    # This keeps the second address from n3.
    add("n2")
    rig("crash", "n2")
    add("n3")
    rig("cut", "n3")
    FIXTURE.boot("n3")
    until("it knows", lambda: "was removed" in sh("n3", "martlet provision status || :"))
    assert sh("n3", "systemctl start martlet-scheduler; systemctl is-active martlet-scheduler || :") == "inactive"
    rig("heal", "n3")
    config = (DIRECTORY / "worker.yaml").read_text()
    assert "10.99.0.1" in config
    write("n3", "/var/lib/martlet/provision/user-data", config.replace("10.99.0.1", "10.99.0.9"))
    reboot("n3", "martlet", "machine", "reset", "--local", "--yes")
    until("it takes units", lambda: {row["machine"]: row["there"] for row in query("machine", "list") or []}.get("n3"))


@slow
def test_the_folder_keeps_its_other_machines_when_one_retires():
    before = json.loads((DIRECTORY / "machines.json").read_text())["machines"]
    operator("machine", "retire", "n2", "--context", CONTEXT, "--force", "--yes")
    after = json.loads((DIRECTORY / "machines.json").read_text())
    assert [row["host_name"] for row in before] == ["n1", "n2"], before
    assert after["retired"] == ["n3", "n2"] and len(after["machines"]) == 1, after
    assert after["machines"][0].items() >= before[0].items(), after


@slow
def test_the_usage_of_the_last_day_is_kept_and_the_ledger_misses_a_volume():
    """Older points are dropped, so n1's clock begins a minute after the recording."""

    def change(disk):
        set_clock_back(disk, int(time.time()) - seen("time") - 60)
        shutil.rmtree(on_disk(disk, VOLUMES) / "shop_web")

    boot_member(change)
    assert until("the usage is read", lambda: peak_memory("gone")) == seen("memory")
    until("it is lost", lambda: "volume-lost" in sh("n1", "martlet health --json || :"))
    assert not sh("n1", "podman ps -q --filter name=^shop_web")


@slow
def test_a_blank_machine_recovers_the_volumes_and_a_worker_brings_back_what_happened_later():
    """The backup of the store is from before the promotion, which only n2's ledger knows of."""
    FIXTURE.recover_on_a_blank_machine()
    for service in project.SERVICES:
        await_service(service, "backed up")
    blog.await_web("/large/theirs", "changed by the service")
    assert not problem("writes-lost")
    add("n2")
    FIXTURE.boot("n2")
    until("n2 notices that the store is another", lambda: RESTORE_NOTICE in scheduler_log("n2"))
    loss = until("the loss is back", lambda: problem("writes-lost", "shop_db"))
    assert loss["cause"].split(";")[0] == seen("loss").split(";")[0], loss


if __name__ == "__main__":
    main(__doc__, globals(), lambda: boot_member(write_the_note_again))
