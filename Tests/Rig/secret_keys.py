#!/usr/bin/env python3
"""Encrypted secrets, and the scheduled backups that carry their key, on a cluster under the packaged units."""

import json

from nodes import ROOT, node, until, write
from secure_cluster import FOLDER, MEMBERS, OPERATOR, WORKER, main, martlet, operator, show

PLAIN = "swordfish-at-rest"
SAVED = "/var/lib/martlet/operator/secrets.key"
UNIT = f"""[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/cp %d/password /run/password
[X-Martlet]
Secret=password
[X-Fleet]
MachineID={WORKER}
"""


def key_file(name):
    return f"/var/lib/martlet/keys/{name}/secrets.key"


def test_a_worker_gets_the_secret_and_no_member_stores_it_in_plain_text():
    operator("secret", "put", "password", "--timeout", "60s", stdin=PLAIN)
    write("n3", "/run/reader.service", UNIT)
    operator("unit", "start", "/run/reader.service")
    until("the unit has the secret", lambda: node(WORKER, "cat", "/run/password", check=False).stdout == PLAIN)
    for name in MEMBERS:
        found = node(name, "grep", "-rl", PLAIN, "/var/lib/martlet/store", check=False)
        assert found.returncode == 1, found.stdout + found.stderr


def test_members_and_the_operator_get_the_key_and_workers_do_not():
    operator("secret", "save-key", SAVED)
    saved = node("n3", "cat", SAVED).stdout
    for name in MEMBERS:
        until(f"{name} has the key", lambda name=name: node(name, "cat", key_file(name), check=False).stdout == saved)
        assert node(name, "stat", "-c", "%a %U", key_file(name)).stdout == "600 martlet\n"
    refused = martlet(WORKER, "secret", "save-key", "/run/stolen.key", check=False)
    assert refused.returncode == 1 and "root" in refused.stderr, refused.stderr
    assert node(WORKER, "test", "-e", key_file(WORKER), check=False).returncode == 1


def backups():
    return json.loads(operator("backup", "list", "--json").stdout)


def backup_problems():
    problems = json.loads(operator("health", "--json", check=False).stdout)["problems"]
    return [(problem["kind"], problem["subject"]) for problem in problems if problem["kind"].startswith("backup")]


def run_backup_unit(name):
    """Makes a backup due, and returns whether the unit succeeded."""
    node(name, "find", "/var/lib/martlet/backups", "-type", "f", "-delete")
    return node(name, "systemctl", "start", "martlet-backup.service", check=False).returncode == 0


def test_the_timer_takes_a_backup_that_the_directory_opens():
    assert [show(name, "martlet-backup.timer", "ActiveState") for name in MEMBERS] == ["active"] * 3
    write("n1", "/run/systemd/system/martlet-backup.timer.d/soon.conf", "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\n")
    node("n1", "systemctl", "daemon-reload")
    node("n1", "systemctl", "restart", "martlet-backup.timer")
    name = until("n1 has a backup", lambda: [row["name"] for row in backups() if row["kept_by"] == ["n1"]])[0]
    assert "not verified" in operator("backup", "get", name, "--output", "/run/scheduled.backup").stdout
    done = operator("store", "restore", "/run/scheduled.backup", "--data-dir", "/var/tmp/restored", "--json",
                    "--config", f"{FOLDER}/config")
    assert [json.loads(done.stdout)[field] for field in ("secrets", "secrets_without_key")] == [1, 0], done.stdout
    assert backup_problems() == []


def test_members_check_a_directory_and_send_backups_there():
    setting = ["backup", "target", "set", "/var/tmp/target", "--cluster-dir", FOLDER]
    node("n1", "install", "-d", "-m", "700", "-o", "martlet", "/var/tmp/target")
    assert "on 'n2'" in operator(*setting, check=False).stderr
    assert operator("backup", "target", "show", check=False).returncode == 1
    for name in ("n2", "n3"):
        node(name, "mkdir", "/var/tmp/target")
    operator(*setting)
    taken = json.loads(operator("backup", "create", "--machine", "n2", "--json").stdout)["taken"]
    assert {row["name"]: row["kept_by"] for row in backups()}[taken] == ["n2", "/var/tmp/target"]

    node("n1", "rm", "-r", "/var/tmp/target")
    assert not run_backup_unit("n1") and backup_problems() == [("backup-not-sent", "n1")]
    node("n1", "install", "-d", "-m", "700", "-o", "martlet", "/var/tmp/target")
    assert run_backup_unit("n1") and backup_problems() == [] and node("n1", "ls", "/var/tmp/target").stdout


def test_the_unit_may_send_to_a_bucket():
    """Only n3 has the server, on its loopback."""
    write("n3", "/run/s3_stand_in.py", (ROOT / "Tests/Python/s3_stand_in.py").read_text()
          + "\nprint(*(f'{name}={value}' for name, value in StandIn(9000).variables.items()), flush=True)"
          + "\nthreading.Event().wait()\n")

    def start_server():
        node("n3", "rm", "-f", "/run/s3.env")
        node("n3", "systemd-run", "-u", "s3", "-p", "StandardOutput=file:/run/s3.env", "python3", "/run/s3_stand_in.py")
        return until("it listens", lambda: node("n3", "cat", "/run/s3.env", check=False).stdout.split())

    done = node("n3", *OPERATOR, *start_server(), "martlet", "backup", "target", "set", "s3://backups", "--cluster-dir",
                FOLDER, check=False)
    assert "is set, but does not work on 'n1'" in done.stderr, done.stderr
    assert backup_problems() == [("backup-not-sent", "n1"), ("backup-not-sent", "n2")]
    node("n3", "systemctl", "stop", "s3")
    start_server()
    assert run_backup_unit("n3") and "store-" in operator("backup", "list", "--offline", FOLDER).stdout
    operator("backup", "target", "remove")
    assert backup_problems() == []


def test_a_restore_as_root_leaves_a_key_that_the_member_can_read():
    operator("store", "backup", "/run/secrets.backup")
    # As on a machine whose member has run before.
    node("n3", "install", "-d", "-m", "700", "-o", "martlet", "-g", "martlet", "/var/lib/martlet/keys/other")
    operator("store", "restore", "/run/secrets.backup", "--data-dir", "/var/lib/martlet/store/other",
             "--secrets-key", SAVED)
    assert node("n3", "stat", "-c", "%a %U", key_file("other")).stdout == "600 martlet\n"


if __name__ == "__main__":
    main(__doc__, globals(), worker=True)
