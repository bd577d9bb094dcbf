"""Records a cluster from `martlet cluster create`, as the fixture that Tests/Rig/released_created_cluster.py opens.

    MARTLET_BINARIES=FOLDER MARTLET_TEST_IMAGE=RAW PYTHONPATH=Tests/Rig \\
        python3 Tests/Compatibility/record_created_cluster.py COMMIT

FOLDER is the build folder of COMMIT, and RAW is its image, as version 1. The fixture goes to cluster.tar.xz and units/
in Tests/Compatibility/COMMIT. Its keys and tokens belong to no other cluster. The clock is as in record_cluster.py.
"""

import shutil
import sys
import time

import released_blog as blog
import released_project as project
import ssh_hosts
from image_nodes import add, rig, until, up
from nodes import rig_folder
from released_created_cluster import CONTEXT, OPERATORS_FILES, STUCK_PROJECTS, peak_memory, problem
from released_disks import DIRECTORY, TARGET, TWO_YEARS, RecordedCluster, provision_in_the_past, set_own_clock_back
from releases import FOLDER, command, martlet, query, sh, small_bundle
from ssh_hosts import operator
from volume_copies import VOLUMES

MACHINES = ["n1", "n2", "n3"]
BUILDER = FOLDER / "martlet-1.builder.tar"
# Where a builder writes its results, in its container.
BUILDER_MOUNT = "/work"
# No later image has newer ones, for which this archive would be stale.
ARCHIVE = "# newest 1700000000\nlibzstd1\t99:1\tlibzstd\t99:1\tsecurity\n"


def create_cluster():
    ssh_hosts.prepare_ssh()
    up(2)
    set_own_clock_back()
    for name in MACHINES[:2]:
        provision_in_the_past(name, ssh_hosts.own_config())
        until(f"{name} has booted", lambda: sh(name, "systemctl is-system-running || :") in ("running", "degraded"))
    hosts = ["core@10.99.0.1", "core@10.99.0.2"]
    operator("cluster", "create", *hosts, "--dir", DIRECTORY, "--context", CONTEXT, "--no-patches", "--yes")
    sh("n1", "systemctl mask --runtime --now martlet-backup.timer")


def issue_credential():
    credential = martlet("cluster", "credential", "--project", "blog", "--days", "3600", "--yes").stdout
    (FOLDER / "credential").write_text(credential.strip())


def deploy_projects():
    project.deploy(martlet, MACHINES[:2])
    martlet("machine", "cordon", "n2")
    martlet("run", "files:1", "--name", "gone", "--port", "8080")
    martlet("machine", "uncordon", "n2")
    project.push(martlet, "2")
    martlet("image", "push", project.build_image("append:1", "append.c", {"line": "run\n"}))
    issue_credential()
    limits = ["--memory", "300M", "--cpus", "1.5", "--processes", "500", "--containers", "7", "--domain", "blog.test"]
    martlet("compose", "confine", "blog", *limits, "--grant", f"port={blog.PORT}", "--yes")
    for edition in ("1", "2"):
        blog.write_files(edition)
        blog.compose("up")
    sh("n1", f"printf 'changed by the service' >{VOLUMES}/blog.large/_data/theirs")


def push_a_builder():
    """The real one and its release are too large for a fixture. This one writes ARCHIVE into all three results."""
    words = ["/serve", "/list", *(f"{BUILDER_MOUNT}/{name}" for name in ("packages", "root", "uki"))]
    shutil.copy(project.build_image("martlet-builder:1", "append.c", {"list": ARCHIVE}, Entrypoint=words), BUILDER)
    martlet("image", "push", BUILDER)


def back_up_and_rotate():
    """The repository has only the password of the first CA."""
    project.write_notes("backed up")
    sh("n1", f"mkdir {TARGET}")
    martlet("backup", "target", "set", TARGET)
    martlet("volume", "backup")
    project.write_notes("current")
    operator("cluster", "rotate-ca", DIRECTORY, "--context", CONTEXT, "--yes", "--wait", "2m")
    issue_credential()


def retire_a_worker():
    add("n3")
    provision_in_the_past("n3", (DIRECTORY / "worker.yaml").read_text())
    until("it takes units", lambda: sum(row["there"] for row in query("machine", "list") or []) == 3)
    operator("machine", "retire", "n3", "--context", CONTEXT, "--yes")
    until("it knows", lambda: "was removed" in sh("n3", "martlet provision status || :"))
    rig("poweroff", "n3")


def build_a_patch():
    for name in MACHINES[:2]:
        martlet("update", "hold", "--machine", name, "--reason", "the patch cannot boot")
    mirror = ["--mirror", "http://10.99.0.254/debian"]
    martlet("update", "patches", "on", "--builder", BUILDER, "--window", "Tue,Thu 03:00 2h", *mirror)
    until("it is built", lambda: (query("update", "patches") or {}).get("next_version") == "1-0.1", 600, pause=3)
    until("the job has ended", lambda: query("update", "patches")["last_run"]["ended"])


def build_a_bundle():
    (FOLDER / "packages").write_text(sh("n1", "cat /usr/share/martlet/debian-packages") + "\n")
    shutil.move(small_bundle("3", "--packages", FOLDER / "packages", mebibytes=0), FOLDER / "release.update")


def lose_writes():
    """The store's only backup is from before this. Encrypted ones do not compress, so the earlier ones go."""
    sh("n1", f"rm {TARGET}/store-* /var/lib/martlet/backups/store-*")
    martlet("backup", "create")
    rig("crash", "n2")
    until("n2 is lost", lambda: "martlet volume promote" in martlet("health", code=None).stdout, pause=2)
    martlet("volume", "promote", project.volume("db"), "--yes")
    project.await_service("db", "copied")
    rig("start", "n2")
    until("its copy is set aside", lambda: ("n2", "diverged") in project.copies(martlet, "db"))
    until("the loss names it", lambda: "until pruning deletes them" in problem("writes-lost").get("cause", ""))


def save_usage():
    until("'gone' has a point", lambda: peak_memory("gone"), pause=5)
    martlet("unit", "destroy", "gone", "--yes")
    sh("n1", "systemctl restart martlet-scheduler")
    return until("the scheduler answers", lambda: peak_memory("gone"))


def leave_removals_stuck():
    """The release takes more than one transaction's operations to delete 130 secrets, or 70 units."""
    many_secrets, many_units = STUCK_PROJECTS
    for edition in range(10):
        blog.deploy_idle_services(many_secrets, 13, edition)
    blog.deploy_idle_services(many_units, 70, 0)
    for name in STUCK_PROJECTS:
        martlet("compose", "-p", name, "down", "--timeout", "15s", code=1)
    journal = "journalctl -qu martlet-scheduler --grep 'more than 128 operations' || :"
    until("the store refuses the leader", lambda: sh("n1", journal))


def cut_the_power():
    """A run is under way, and n2 is in its second outage."""
    rig("spawn", *command("compose", "-f", blog.HOME / "compose.yaml", "run", "-T", "--no-deps", "idle")[2:])
    until("the run has begun", lambda: "idle" in sh("n1", "podman ps --format {{.Names}}"))
    rig("crash", "n2")
    until("it is counted", lambda: "after 1 outage" in problem("machine-offline").get("cause", ""), pause=2)
    for name in STUCK_PROJECTS:
        assert query("compose", "ps", "-p", name)["phase"] == "removing"
    rig("crash", "n1")
    # The service's last write, which the machine has not noticed.
    (copy,) = (rig_folder() / "n1" / VOLUMES.replace("/var", "state") / ".martlet-mounts").glob("blog.site-*")
    (copy / "data" / "upload").write_text("written")


def save_units(folder):
    """For Tests/UnitFilesTests/ReleasedUnitTests.swift."""
    folder.mkdir(exist_ok=True)
    for unit in ("web", "setup", "idle@"):
        (folder / f"{unit}.container").write_text(martlet("unit", "cat", f"blog:{unit}").stdout)


def record(commit):
    fixture = RecordedCluster(commit, *OPERATORS_FILES)
    create_cluster()
    deploy_projects()
    push_a_builder()
    back_up_and_rotate()
    retire_a_worker()
    build_a_patch()
    build_a_bundle()
    save_units(fixture.path.with_name("units"))
    seen = {"history": blog.history(), "confinement": query("compose", "confine", "blog"), "home": str(FOLDER)}
    seen |= {"patches": query("update", "patches"), "memory": save_usage()}
    lose_writes()
    seen["loss"] = problem("writes-lost")["cause"]
    leave_removals_stuck()
    cut_the_power()
    seen["time"] = int(time.time()) - TWO_YEARS
    folders = ["containers", ".martlet-mounts", ".martlet-copies"]
    fixture.pack(MACHINES, [f"state/lib/{folder}" for folder in folders], seen)


if __name__ == "__main__":
    try:
        record(sys.argv[1])
    finally:
        rig("down")
