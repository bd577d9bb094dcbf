"""Volumes move, have standby copies and are restored, with real rsync, podman and systemd.

n1 is the member, and n2 and n3 are workers. The tests run in order.
"""

import base64
import concurrent.futures
import contextlib
import json
import os
import re
import tarfile
import time

from container_images import PROBE, push, save, start_plain
from dashboard_pages import browser, serve
from image_nodes import main, needs, node, reboot, rig, slow, until
from nodes import rig_folder
from releases import FOLDER, martlet, query, sh
from volume_copies import VOLUMES, follow_export, home, kept_copies, next_standby, open_backup, rows, states

DATA = f"{VOLUMES}/notes/_data"
STANDBY_IMAGES = "/var/lib/martlet/scheduler/.standby-images"
# It appends to one volume and then to the other, so a consistent copy has at most one line more in the first.
NOTES = f"""\
[Container]
Image={PROBE}
Exec=sh -c "trap exit TERM; cp /data/log /index; while :; do echo >>/data/log; echo >>/index/log; usleep 20000; done"
Volume=notes:/data
Volume=notes-index:/index
[X-Martlet]
Backup=pause=1m
BackupCommand=echo dumped >/data/dump
"""
WIKI = f"""\
[Container]
Image={PROBE}
User=1000
Exec=sleep 9999
StopTimeout=0
Volume=./pages:/pages
Volume=./users:/users
[X-Martlet]
Backup=pause=1m
Standby=3s pause=1m
"""
LEDGER = """\
[Service]
DynamicUser=yes
StateDirectory=ledger
ExecStart=sh -ec 'date >>$STATE_DIRECTORY/log; sleep 9999'
"""


def on_host(name, path):
    return rig_folder() / name / "state" / path.removeprefix("/var/")


def lines(name, path=DATA):
    return (on_host(name, path) / "log").stat().st_size


def listing(name):
    """All that a copy must keep, of the files that do not change."""
    script = f"cd {DATA}; stat -c '%a %u %g' .; find files -printf '%p %y %m %U %G %n %T@ %l\\n' | sort; du -m files"
    folder = on_host(name, DATA) / "files"
    return sh(name, script), os.getxattr(folder / "owned", "user.colour"), (folder / "big").read_bytes()


def update(options):
    martlet("unit", "update", "notes", "--file", save("notes.container", NOTES + options))


def problems():
    return {row["kind"]: row for row in (query("health") or {}).get("problems", [])}


def is_active(name, unit):
    return node(name, "systemctl", "is-active", unit, check=False).returncode == 0


@contextlib.contextmanager
def small_disk(name):
    path = f"{VOLUMES}/.martlet-copies/notes"
    sh(name, f"mkdir -p {path}; mount -t tmpfs -o size=2m small {path}")
    try:
        yield
    finally:
        sh(name, f"umount --lazy {path}")


def setup():
    start_plain(1, workers=2)
    martlet("machine", "cordon", "n1", "n3")
    martlet("unit", "start", save("notes.container", NOTES), save("ledger.service", LEDGER))
    martlet("machine", "uncordon", "n1", "n3")
    sh(
        "n2",
        f"""cd {DATA}; chown 70:71 .; chmod 750 .; mkdir files; cd files; head -c 5000000 /dev/urandom >big
        echo a >owned; chown 1234:5678 owned; chmod 4750 owned; ln owned linked; ln -s /run/db.sock socket
        truncate -s 100M hole; mkfifo pipe; echo b >'a b"$(c)'""",
    )
    os.setxattr(on_host("n2", DATA) / "files/owned", "user.colour", b"red")
    global FILES
    FILES = listing("n2")


def test_an_external_volume_is_made_filled_emptied_and_removed():
    # Like Redis, it replaces its only file by a rename.
    script = "trap exit TERM; cd /data; (cat count; echo x) >new; mv new count; sleep 999 & wait"
    service = {"image": PROBE, "user": "1000", "command": ["sh", "-c", script], "volumes": ["kept:/data"]}
    project = {"name": "till", "services": {"app": service}, "volumes": {"kept": {"external": True}}}
    up = ("compose", "up", "-f", save("till.yaml", json.dumps(project)))
    count, archive = f"{VOLUMES}/kept/_data/count", FOLDER / "count.tar"
    with tarfile.open(archive, "w") as tar:
        tar.add(FOLDER, ".", recursive=False)
        tar.add(save("count", "first\n"), "count")

    def await_count(*words):
        until(f"it has {words}", lambda: tuple(sh("n3", f"cat {count} || :").split()) == words)

    assert "'martlet volume create till:kept'" in martlet(*up, code=1).stderr
    assert [query("volume", "create", "spare")["created"] for _ in range(2)] == [True, False]
    martlet("volume", "import", "kept", archive, "--machine", "n3", "--owner", "1000")
    martlet(*up)
    await_count("first", "x")
    martlet("volume", "import", "till:kept", archive, "--yes")
    martlet("unit", "restart", "till:app")
    await_count("first", "x", "x")
    assert sh("n3", f"stat -c %u {VOLUMES}/kept/_data") == "1000" and "volume-began-again" not in problems()
    sh("n3", f"rm {count}; systemctl restart till:app")
    await_count("x")
    assert until("the loss is reported", lambda: problems().get("volume-began-again"))["subject"] == "till:kept"
    martlet("volume", "prune", "till:kept", "--yes")
    assert not {"volume-began-again", "volume-diverged"} & set(problems())
    assert "'till:app.service' names it" in martlet("volume", "rm", "till:kept", "--yes", code=1).stderr
    martlet("compose", "down", "-p", "till")
    for name in ("till:kept", "spare"):
        martlet("volume", "rm", name, "--yes")
    assert rows("kept") == rows("spare") == [] and sh("n3", "podman volume ls --quiet") == ""


@slow
def test_a_power_cut_during_a_removal_leaves_no_half_of_a_volume():
    script = "trap exit TERM; touch /data/$(ls /data | wc -l); sleep 999 & wait"
    service = {"image": PROBE, "command": ["sh", "-c", script], "volumes": ["data:/data"]}
    file = save("half.yaml", json.dumps({"name": "half", "services": {"app": service}, "volumes": {"data": {}}}))
    data, trash = f"{VOLUMES}/half_data/_data", f"ls -d {VOLUMES}/.martlet-deleted.* 2>/dev/null || :"
    martlet("machine", "cordon", "n1", "n2")
    martlet("compose", "up", "-f", file)
    # The deletion of the files waits for this lock.
    sh("n3", f"touch {data}/old; systemd-run flock /run/martlet-deleted-volumes.lock sleep 999")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(martlet, "compose", "down", "-p", "half", "--volumes", "--yes", code=None)
        until("the volume is gone", lambda: sh("n3", trash) and not rows("half_data"))
        # This one is as a power cut leaves it before podman has heard of the deletion.
        sh("n3", f"podman volume create late; cd {VOLUMES}; mv late .martlet-deleted.0.late; sync")
        rig("crash", "n3")
        rig("start", "n3")
    until("the files are deleted", lambda: not sh("n3", trash))
    assert sh("n3", "podman volume ls --quiet") == ""
    martlet("compose", "up", "-f", file)
    assert until("it has started", lambda: sh("n3", f"ls {data}")) == "0"
    assert not [kind for kind in problems() if kind.startswith("volume")]
    sh("n3", f"podman create --name reader --volume half_data:/data {PROBE} true")
    assert "is being used" in martlet("compose", "down", "-p", "half", "--volumes", "--yes", code=1).stderr
    assert sh("n3", f"podman rm reader >/dev/null; ls {data}") == "0"
    martlet("compose", "down", "-p", "half", "--volumes", "--yes")
    assert sh("n3", f"{trash}; podman volume ls --quiet") == ""
    martlet("machine", "uncordon", "n1", "n2")


def test_a_target_without_space_leaves_the_unit_running():
    process = sh("n2", "systemctl show -p MainPID notes")
    with small_disk("n3"):
        error = martlet("volume", "move", "notes", "n3", code=1).stderr
    assert "'n3' has too little space" in error, error
    assert home("notes") == "n2" and sh("n2", "systemctl show -p MainPID notes") == process


def send_with_a_wrong_secret():
    """What n1 gets when it repeats the task that n3 is receiving for, as SEND_STOPPED to n3."""
    task = base64.b64decode(sh("n3", "pgrep --full --list-full 'volume [r]eceive'").split()[-1])
    fields = {7: b"n3", 8: b"10.99.0.3:2385", 9: task[2 : 2 + task[1]], 10: b"x" * 32}
    task += b"\x10\x03" + b"".join(bytes([number << 3 | 2, len(value)]) + value for number, value in fields.items())
    frame = base64.b64encode(len(task).to_bytes(4, "little") + task).decode()
    config = sh("n1", "cat /etc/martlet/cluster.conf")
    tls = " ".join(re.search(rf"{name}-file = (.*)", config)[1] for name in ("cert", "key", "ca"))
    return sh("n1", f"echo {frame} | base64 -d | martlet-scheduler volume run {tls} | tr -cd ' -~'")


def test_a_slow_move_shows_its_progress_and_can_be_cancelled():
    martlet("volume", "move", "notes", "n3", "--rate", "100KiB", "--no-block")
    until("it has made progress", lambda: "copying to 'n3' (" in martlet("volume", "list").stdout)
    assert "another operation is copying" in martlet("volume", "move", "notes", "n1", code=1).stderr
    assert "'n3' expects no such copy" in send_with_a_wrong_secret()
    martlet("volume", "cancel", "notes")
    until("nothing is left of it", lambda: not sh("n3", f"ls {VOLUMES}/.martlet-copies/notes"))
    until("rsync has ended", lambda: node("n2", "pgrep", "rsync", check=False).returncode)


def test_a_move_keeps_everything_and_deletes_the_old_copy():
    before = lines("n2")
    assert json.loads(martlet("volume", "move", "notes", "n3", "--json").stdout)["volumes"] == ["notes", "notes-index"]
    assert listing("n3") == FILES and lines("n3") > before
    until("the old copy is gone", lambda: states("notes") == [("n3", "current")] and not kept_copies("n2", "notes"))
    assert sh("n2", "podman volume ls --quiet") == ""


def test_a_drain_moves_the_state_of_a_dynamic_user():
    assert "only current copy of 'ledger'" in martlet("machine", "reset", "n2", "--yes", code=1).stderr
    martlet("machine", "drain", "n2", "--move-volumes")
    martlet("machine", "uncordon", "n2")
    assert sh(home("ledger"), "wc -l </var/lib/ledger/log") == "2"
    until("it has left", lambda: not sh("n2", "find /var/lib /var/lib/private -maxdepth 1 -name ledger"))


def test_systemd_does_not_restart_a_unit_whose_volume_has_vanished():
    martlet("unit", "start", save("purse.service", LEDGER.replace("ledger", "purse") + "Restart=always\n"))
    machine = home("purse")
    until("it is measured", lambda: rows("purse")[0]["size"])
    sh(machine, "rm -r /var/lib/private/purse; systemctl kill purse")
    assert "has vanished" in until("it is a problem", lambda: problems().get("volume-lost"))["cause"]
    until("the unit says why", lambda: "does not start empty" in martlet("unit", "status", "purse", code=None).stdout)
    assert sh(machine, "find /var/lib/private -name purse") == ""
    martlet("volume", "abandon", "purse", "--yes")
    until("it has started empty", lambda: sh(machine, "cat /var/lib/purse/log | wc -l") == "1")
    martlet("unit", "destroy", "--yes", "purse")


def test_an_export_is_imported_and_a_bad_archive_is_not():
    archive, bad = FOLDER / "notes.tar", FOLDER / "bad.tar"
    with small_disk("n3"):
        assert "too little space" in martlet("volume", "export", "notes", "-o", archive, code=1).stderr
    martlet("volume", "export", "notes", "-o", archive)
    sh("n3", f"rm {DATA}/files/big")
    bad.write_bytes(archive.read_bytes()[:1_000_000])
    assert "damaged" in martlet("volume", "import", "notes", bad, "--yes", code=1).stderr
    assert "link that leaves the volume" in martlet("volume", "import", "notes", archive, "--yes", code=1).stderr
    assert states("notes") == [("n3", "current")]
    martlet("volume", "import", "notes", archive, "--yes", "--trust")
    assert listing("n3") == FILES and states("notes") == [("n3", "current"), ("n3", "diverged")]
    with follow_export(problems()["volume-diverged"]) as tar:
        assert "./files/owned" in tar.getnames() and "./files/big" not in tar.getnames()
    martlet("volume", "prune", "notes", "--yes")
    until("nothing else is left", lambda: not sh("n3", f"ls {VOLUMES}/.martlet-copies/notes"))


def test_a_backup_opens_without_martlet_and_is_restored():
    sh("n1", "mkdir /var/backups-of-tests")
    martlet("backup", "target", "set", "/var/backups-of-tests")

    def run_schedule():
        sh("n1", "systemctl start martlet-backup")
        times = [rows(name, "current")[0]["backup_time"] for name in ("notes", "ledger")]
        return "backup-failed" not in problems() and all(times)

    until("the schedule has backed up both units", run_schedule, pause=3)
    (backup,) = json.loads(sh("n1", "martlet volume restore notes --json"))
    assert backup["volumes"] == ["notes", "notes-index"]
    until("the check has ended", lambda: not sh("n1", "pgrep -f '^/usr/bin/martlet backup run' || :"))
    with open_backup(*on_host("n1", "/var/backups-of-tests").glob("restic-*"), "notes") as tar:
        assert tar.extractfile("./dump").read() == b"dumped\n"
    later = on_host("n3", f"{VOLUMES}/notes-index/_data/later")
    later.touch()
    sh("n3", f"rm -r {DATA}/files")
    # Without restic in its path, the command has a member read the backup.
    sh("n1", "PATH=/none /usr/bin/martlet volume restore notes latest --yes; martlet volume prune notes --yes")
    assert listing("n3") == FILES and later.exists()
    sh("n1", "martlet volume restore notes latest --all --yes; martlet volume prune notes --yes")
    assert listing("n3") == FILES and not later.exists()
    assert not [kind for kind in problems() if kind.startswith("backup")]


@needs(test_a_move_keeps_everything_and_deletes_the_old_copy)
def test_a_standby_in_another_zone_is_consistent_and_misses_no_write():
    for name, zone in ("n1", "a"), ("n2", "b"), ("n3", "a"):
        martlet("machine", "label", name, f"zone={zone}")
    update("Standby=3s pause=1m\n")
    assert next_standby("notes")["machine"] == "n2"
    sh("n3", f"cd {DATA}/files; touch -r owned /tmp/time; echo z 1<>owned; touch -r /tmp/time owned")
    row = next_standby("notes", after=time.time())
    assert row["pause_ms"] > 0 and row["network_bytes"] < 1_000_000, row
    copy = kept_copies("n2", "notes")[-1]
    difference = lines("n2", copy) - lines("n2", copy.replace("/notes/", "/notes-index/"))
    assert sh("n2", f"cat {copy}/files/linked") == "z"
    assert difference in (0, 1)
    martlet("volume", "export", "notes", "--machine", "n2", "-o", FOLDER / "standby.tar")
    with tarfile.open(FOLDER / "standby.tar") as tar:
        assert tar.extractfile("./files/owned").read() == b"z\n"


@needs(test_a_standby_in_another_zone_is_consistent_and_misses_no_write)
def test_the_standby_pulls_a_new_image_and_keeps_it():
    # The new unit file resolves the tag again.
    image = f"{PROBE.rpartition(':')[0]}@{push('cases/probe:1', 'second')}"
    update("Standby=3s pause=61s\n")
    until("n2 has it", lambda: sh("n2", f"podman image exists {image} && grep -F {image} {STANDBY_IMAGES} || true"))
    sh("n2", f"/usr/lib/martlet/bin/martlet-container gc --force && podman image exists {image}")


def test_a_frozen_unit_survives_a_reload_a_restart_and_kills():
    events = "$(find /sys/fs/cgroup -path '*/notes.service/cgroup.events')"
    # A stopped rsync prolongs the freeze.
    wait = f"timeout 100 sh -c 'until grep -qs frozen.1 $0 && pkill -STOP -x rsync; do sleep 0.01; done' {events}"
    faults = ["systemctl restart notes", "systemctl kill -s KILL notes", "pkill -KILL -f 'volume (run|freeze)'"]
    for fault in faults:
        sh("n3", wait)
        sh("n3", f"systemctl daemon-reload; timeout 30 {fault}; pkill -CONT -x rsync || :")
        before = lines("n3")
        until(f"the unit goes on after '{fault}'", lambda before=before: lines("n3") > before)
        next_standby("notes", after=time.time())


def test_the_plan_and_the_dashboard_show_the_standby():
    plan = json.loads(martlet("update", "plan", "2", "--json").stdout)
    assert {row["machine"]: row["switches"] for row in plan["machines"]}["n3"] == ["notes.service to n2"]
    browser().open(serve())
    browser().sees("Units")
    browser().run("location.hash = '#/units'")
    browser().sees("s old")


@slow
@needs(test_a_standby_in_another_zone_is_consistent_and_misses_no_write)
def test_the_pause_is_bounded_and_an_old_copy_is_a_problem():
    update("Standby=3s pause=50ms\n")
    problem = until("the copy is too old", lambda: problems().get("standby-too-old"))
    assert "thawed after 50 ms" in problem["cause"], problem
    before = lines("n3")
    until("the unit goes on", lambda: lines("n3") > before)
    update("Standby=3s pause=1m\n")
    until("the problem has ended", lambda: "standby-too-old" not in problems())


@needs(test_a_standby_in_another_zone_is_consistent_and_misses_no_write)
def test_a_promotion_asks_and_the_old_copy_is_set_aside():
    assert "'n3' is online with newer data" in martlet("volume", "promote", "notes", "--yes", code=1).stderr
    rig("crash", "n3")
    last = lines("n3")
    until("it is lost", lambda: "martlet volume promote notes" in martlet("health", code=None).stdout)
    assert "the copy on 'n2' is from" in martlet("volume", "promote", "notes", code=2).stderr
    martlet("volume", "promote", "notes", "--yes")
    assert home("notes") == "n2" and sh("n2", f"cat {DATA}/files/owned") == "z"
    rig("cut", "n3", "n1")
    rig("start", "n3")
    until("it waits for the store", lambda: "may have been promoted" in sh("n3", "journalctl -u martlet-scheduler"))
    rig("heal", "n3", "n1")
    until("its copy is set aside", lambda: kept_copies("n3", "notes") and not sh("n3", "podman volume ls --quiet"))
    assert lines("n3", kept_copies("n3", "notes")[0]) == last and ("n3", "diverged") in states("notes")
    assert kept_copies("n3", "notes")[0] in problems()["writes-lost"]["cause"]
    until("the leader knows", lambda: "will be set aside" not in problems()["writes-lost"]["cause"])
    with follow_export(problems()["writes-lost"]) as tar:
        assert tar.getmember("./log").size == last
    assert "'notes' began again" not in martlet("health", code=None).stdout


@slow
@needs(test_a_promotion_asks_and_the_old_copy_is_set_aside)
def test_a_machine_that_is_cut_off_stops_before_its_standby_is_promoted():
    update("Standby=3s pause=1m promote=10m\n")
    standby = next_standby("notes", after=time.time())["machine"]
    rig("cut", "n2")
    until("the standby is promoted", lambda: home("notes") == standby)
    assert node("n2", "systemctl", "is-active", "notes", check=False).returncode != 0
    last = lines("n2")
    rig("heal", "n2")
    until("its copy is set aside", lambda: not sh("n2", "podman volume ls --quiet"))
    assert lines("n2", kept_copies("n2", "notes")[0]) == last


@slow
@needs(test_a_machine_that_is_cut_off_stops_before_its_standby_is_promoted)
def test_a_standby_takes_over_from_a_machine_that_keeps_dropping_out():
    def is_offline():
        return not rows("notes", "current")[0]["online"]

    martlet("machine", "cordon", "n1")
    if home("notes") == "n1":
        martlet("volume", "move", "notes", "n3")
    martlet("machine", "uncordon", "n1")
    source, standby = home("notes"), next_standby("notes", after=time.time())["machine"]
    for _ in range(3):
        rig("cut", source)
        until("it is offline", is_offline)
        end = time.monotonic() + 35
        until("this outage is over", lambda end=end: time.monotonic() > end or home("notes") == standby)
        rig("heal", source)
        if home("notes") == standby:
            break
        until("it is back", lambda: not is_offline())
    assert home("notes") == standby
    until("the unit runs there", lambda: is_active(standby, "notes"))


@slow
def test_a_written_mount_is_moved_restored_and_promoted():
    def inside(script):
        return martlet("unit", "exec", "wiki", "--", "sh", "-c", script).stdout

    def current():
        return sorted({row["name"] for row in query("volume", "list") if row["name"].startswith("wiki.")})

    def expect(text):
        assert pages not in sh(home(pages), "podman volume ls --quiet").split()
        assert inside("cat /pages/first /users").split() == text.split() * 2

    (FOLDER / "pages").mkdir()
    for name in ("pages/first", "users"):
        save(name, "seed\n")
    martlet("unit", "start", save("wiki.container", WIKI))
    inside("echo saved | tee -a /pages/first /users")
    until("both are volumes", lambda: len(current()) == 2)
    pages, users = current()
    source = home(pages)
    sh(source, f"podman volume create {pages}-other")
    martlet("volume", "move", pages, next_standby(pages)["machine"])
    until("the source has given it up", lambda: pages not in sh(source, f"ls {VOLUMES}").split())
    sh(source, f"podman volume rm {pages}-other")
    expect("seed saved")
    sh("n1", "mkdir -p /var/backups-of-tests")
    martlet("backup", "target", "set", "/var/backups-of-tests")
    sh("n1", f"martlet volume backup {pages}")
    inside("echo later | tee -a /pages/first /users")
    sh("n1", f"martlet volume restore {pages} latest --all --yes")
    expect("seed saved")
    martlet("volume", "promote", pages, "--from", home(pages), "--yes")
    expect("seed saved later")
    martlet("unit", "destroy", "wiki", "--yes")
    for name in (pages, users):
        martlet("volume", "remove", name, "--yes")


@slow
def test_the_standby_of_a_deleted_volume_outlives_its_empty_successor():
    martlet("unit", "start", save("till.service", LEDGER.replace("ledger", "till") + "[X-Martlet]\nStandby=3s\n"))
    source, standby = home("till"), next_standby("till")["machine"]
    martlet("unit", "stop", "till")
    first = sh(source, "cat /var/lib/till/log; mv /var/lib/private/till /var/tmp; rm /var/lib/till")
    (third,) = {"n1", "n2", "n3"} - {source, standby}
    assert "does not exist" in martlet("volume", "move", "till", third, code=1).stderr
    martlet("unit", "start", "till", "--no-block")
    until("it waits for an order", lambda: "has vanished" in problems().get("volume-lost", {}).get("cause", ""))
    martlet("volume", "abandon", "till", "--yes")
    until("the last copy is set aside", lambda: (standby, "diverged") in states("till"))
    martlet("volume", "promote", "till", "--from", standby, "--yes")
    assert sh(standby, "head -n 1 /var/lib/till/log") == first


@slow
def test_a_restored_store_follows_a_move_and_a_promotion():
    martlet("machine", "cordon", "n1", "n2")
    martlet("unit", "start", save("book.service", LEDGER.replace("ledger", "book") + "[X-Martlet]\nStandby=1h\n"))
    martlet("machine", "uncordon", "n1", "n2")
    standby, source = next_standby("book")["machine"], home("ledger")
    reboot("n3")
    assert "announced the reboot" in sh("n3", "journalctl -u martlet-scheduler")
    until("it is back", lambda: is_active("n3", "book"))
    target, backup = "n2" if source != "n2" else "n1", FOLDER / "before.backup"
    martlet("store", "backup", backup)
    martlet("volume", "move", "ledger", target)
    rig("cut", "n3")
    until("it is lost", lambda: "martlet volume promote book" in martlet("health", code=None).stdout)
    martlet("volume", "promote", "book", "--yes")
    sh(standby, "echo promoted >>/var/lib/book/log")

    def processes():
        return sh(standby, "systemctl show -p MainPID book"), sh(target, "systemctl show -p MainPID ledger")

    before = processes()
    # The loss has to come back from the disk.
    sh(standby, "systemctl restart martlet-scheduler")
    recover = martlet("cluster", "recover", FOLDER / "cluster", "--backup", backup, "--overwrite", "--yes")
    assert "Volumes are not taken back" in recover.stderr
    until("the records follow the disks", lambda: (home("book"), home("ledger")) == (standby, target))
    rig("heal", "n3")
    until("the old copy is set aside", lambda: not sh("n3", "find /var/lib/private -maxdepth 1 -name book"))
    assert processes() == before and ("n3", "diverged") in states("book") and not is_active("n3", "book")
    (loss,) = [row for row in query("health")["problems"] if (row["kind"], row["subject"]) == ("writes-lost", "book")]
    # By now n3 may have a standby copy too, beside the one that was set aside.
    (kept,) = [path for path in sh("n3", "ls -d /var/lib/.martlet-copies/book/*/data").split() if path in loss["cause"]]
    assert "promoted" not in sh("n3", f"cat {kept}/log"), loss
    assert sh(source, "find /var/lib -maxdepth 1 -name ledger") == ""
    assert "the copy on 'n3' was replaced" in martlet("volume", "promote", "book", "--from", "n3", code=2).stderr
    martlet("unit", "restart", "book")
    assert "promoted" in sh(standby, "cat /var/lib/book/log")


if __name__ == "__main__":
    main(__doc__, globals(), setup)
