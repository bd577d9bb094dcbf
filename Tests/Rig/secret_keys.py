#!/usr/bin/env python3
"""Encrypted secrets, and the scheduled backups that carry their key, on a cluster under the packaged units.

The last tests plant secrets wherever Martlet meets any, and search support bundles for them.
"""

import json

import health_watch
from nodes import ROOT, destructive, needs, node, rig, slow, until, write
from secure_cluster import FOLDER, MEMBERS, OPERATOR, WORKER, cloud_config, main, martlet, operator, provision, show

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


@needs(test_a_worker_gets_the_secret_and_no_member_stores_it_in_plain_text)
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


def await_backup_units(name):
    """The backup of volumes and images follows the store's in the background, and has a result of its own."""
    for unit in ("martlet-backup.service", "martlet-backup-volumes.service"):
        until(f"{unit} on {name} has ended",
              lambda: not show(name, unit, "Job") and show(name, unit, "ActiveState") in ("inactive", "failed"))


def run_backup_unit(name):
    """Makes a backup due, and returns whether the unit succeeded."""
    node(name, "find", "/var/lib/martlet/backups", "-type", "f", "-delete")
    done = node(name, "systemctl", "start", "martlet-backup.service", check=False)
    await_backup_units(name)
    return done.returncode == 0


@needs(test_members_and_the_operator_get_the_key_and_workers_do_not)
def test_the_timer_takes_a_backup_that_the_directory_opens():
    assert [show(name, "martlet-backup.timer", "ActiveState") for name in MEMBERS] == ["active"] * 3
    write("n1", "/run/systemd/system/martlet-backup.timer.d/soon.conf", "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\n")
    node("n1", "systemctl", "daemon-reload")
    node("n1", "systemctl", "restart", "martlet-backup.timer")
    name = until("n1 has a backup with data",
                 lambda: [row["name"] for row in backups() if "n1" in row["kept_by"] and not row["empty"]])[0]
    # The following tests start the unit themselves.
    for member in MEMBERS:
        node(member, "systemctl", "stop", "martlet-backup.timer")
        await_backup_units(member)
        assert show(member, "martlet-backup.service", "ActiveState") == "inactive"
    # Without the file that names the cluster's folder, the same credentials lead to no CA key.
    node("n3", *OPERATOR, "sh", "-ec", "cp -a ~/.config/martlet /run/elsewhere; rm /run/elsewhere/config.folder")
    assert "not verified" in operator("backup", "get", name, "--output", "/run/unverified.backup",
                                      "--config", "/run/elsewhere/config").stdout
    assert "it is intact" in operator("backup", "get", name, "--output", "/run/scheduled.backup").stdout
    done = operator("store", "restore", "/run/scheduled.backup", "--data-dir", "/var/tmp/restored", "--json",
                    "--config", f"{FOLDER}/config")
    assert [json.loads(done.stdout)[field] for field in ("secrets", "secrets_without_key")] == [1, 0], done.stdout
    assert backup_problems() == []


@needs(test_the_timer_takes_a_backup_that_the_directory_opens)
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
    assert not run_backup_unit("n1")
    assert sorted(backup_problems()) == [("backup-failed", "cluster"), ("backup-not-sent", "n1")]
    node("n1", "install", "-d", "-m", "700", "-o", "martlet", "/var/tmp/target")
    assert run_backup_unit("n1")
    assert backup_problems() == []
    assert node("n1", "ls", "/var/tmp/target").stdout


@slow
@needs(test_members_check_a_directory_and_send_backups_there)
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


@slow
@needs(test_members_and_the_operator_get_the_key_and_workers_do_not)
@destructive
def test_a_rotation_restarts_no_unit_and_the_worker_still_gets_the_secret():
    started = show(WORKER, "reader.service", "InvocationID")
    operator("secret", "rotate-key")
    (new,) = {node(name, "cat", key_file(name)).stdout for name in MEMBERS}
    assert new.count("#") == 1 and new != node("n3", "cat", SAVED).stdout
    assert show(WORKER, "reader.service", "InvocationID") == started
    assert "root" in martlet(WORKER, "secret", "rotate-key", check=False).stderr
    node(WORKER, "rm", "/run/password")
    operator("unit", "restart", "reader.service")
    until("the unit has the secret", lambda: node(WORKER, "cat", "/run/password", check=False).stdout == PLAIN)


# --- support bundles --------------------------------------------------------------------------------

PLACES = ["stored", "variable", "env-file", "file", "argument", "user", "query", "webhook", "bucket", "output"]
PLANTED = {place: f"planted{number}{place.replace('-', '')}" for number, place in enumerate(PLACES)}
LEAKY_UNIT = f"""[Service]
Environment=MODE={PLANTED["variable"]}
EnvironmentFile=/etc/leaky.env
ExecStart=/bin/sh -c 'echo {PLANTED["output"]}; exec sleep 999' --password {PLANTED["argument"]}
[X-Fleet]
MachineID={WORKER}
"""
FILES = f"""write_files:
  - {{path: /etc/leaky.conf, permissions: "0600", content: "key = {PLANTED["file"]}"}}
"""
SOURCE = f"http://ann:{PLANTED['user']}@127.0.0.1:9/releases?sig={PLANTED['query']}"
QUOTED = [place for place in PLACES if place != "output"]


def plant():
    """Returns all that no bundle may contain."""
    operator("secret", "put", "unused", stdin=PLANTED["stored"])
    operator("secret", "put", "bucket", stdin=json.dumps({"location": f"s3://id:{PLANTED['bucket']}@bucket"}))
    assert "is set" in operator("webhook", "set", f"http://127.0.0.1:9/hooks/{PLANTED['webhook']}", check=False).stderr
    provision(WORKER, cloud_config("worker") + FILES)
    write(WORKER, "/etc/leaky.env", f"KEY={PLANTED['env-file']}\n")
    write(WORKER, "/etc/martlet/update.conf", f"source = {SOURCE}\n")
    write("n3", "/run/leaky.service", LEAKY_UNIT)
    operator("unit", "start", "/run/leaky.service")
    token = node(WORKER, "sed", "-n", "s/^token = //p", "/etc/martlet/provision.conf").stdout.strip()
    keys = node("n3", "cat", f"{FOLDER}/pki/ca.key", "/etc/martlet/pki/machine.key", key_file("n3")).stdout
    # A unit with a daemon's name stands for a daemon that quotes them all.
    words = [PLANTED[place] if place != "webhook" else f"hooks/{PLANTED[place]}" for place in QUOTED]
    line = " ".join(["quoting", *words, PLAIN, token, SOURCE, "done"])
    node(WORKER, "systemd-run", "--wait", "--unit=martlet-update-quote", "--description=Quote", "echo", line)
    until("the journal has the line", lambda: "done" in node(WORKER, "journalctl", "-u", "martlet-update-quote").stdout)
    lines = [line for line in keys.splitlines() if len(line) > 40 and line[0] not in "#-"]
    return [*PLANTED.values(), PLAIN, token.strip('"').split(".")[-1], *lines]


def unpack(result, secrets, machine="n3"):
    """The bundle's files by name, after a search for the secrets."""
    path = result["file"]
    assert node(machine, "stat", "-c", "%a", path).stdout == "600\n"
    script = 'mkdir "$1.d"; tar -xf "$1" -C "$1.d"; cd "$1.d/martlet-support"; grep -rZ "" .'
    files = {}
    for line in node(machine, "sh", "-ec", script, "sh", path).stdout.splitlines():
        name, text = line.split("\0", 1)
        files[name[2:]] = files.get(name[2:], "") + text + "\n"
    found = [(name, secret) for name, text in files.items() for secret in secrets if secret in text]
    assert not found, found
    return files


def check_worker_and_cluster(files):
    quote = next(line for line in files["machines/n4/logs/martlet-update.log"].splitlines() if "quoting" in line)
    assert quote.count("[redacted]") == len(QUOTED) + 3 and quote.endswith(" done"), quote
    assert "role = worker" in files["machines/n4/config/provision.conf"]
    assert "Id=martlet-scheduler.service" in files["machines/n4/daemons.txt"]
    assert "machine.crt" in files["machines/n4/certificates.txt"]
    assert "leaky.service" in files["cluster/events.jsonl"]
    assert f"MachineID={WORKER}" in files["cluster/units/leaky.service"]
    assert all(json.loads(line)["version"] for line in files["cluster/machines.jsonl"].splitlines())


def test_a_support_bundle_has_every_machine_and_no_secret():
    global SECRETS
    SECRETS = plant()
    result = json.loads(operator("support-bundle", "/run/whole.tar", "--json").stdout)
    assert result["machines"] == [*MEMBERS, WORKER] and result["missing"] == [], result
    files = unpack(result, SECRETS)
    check_worker_and_cluster(files)
    assert all("started" in files[f"machines/{name}/logs/martlet-store.log"] for name in MEMBERS)
    assert "exists" in operator("support-bundle", "/run/whole.tar", check=False).stderr


def test_only_the_certificate_of_root_gets_the_diagnostics_of_other_machines():
    result = json.loads(martlet("n1", "support-bundle", "/run/own.tar", "--json").stdout)
    refused = [row["item"] for row in result["missing"] if "user 'root'" in row["reason"]]
    assert result["machines"] == ["n1"] and sorted(refused) == [f"machine 'n{n}'" for n in (2, 3, 4)], result
    assert "machines/n1/logs/martlet-store.log" in unpack(result, SECRETS, "n1")


@destructive
def test_a_support_bundle_and_the_webhook_need_no_quorum():
    """The last test: two members stay down."""
    health_watch.start_receiver()
    url = f"{health_watch.URL}hooks/{PLANTED['webhook']}"
    until("the webhook works", lambda: operator("webhook", "set", url, check=False).returncode == 0)
    for name in ("n1", "n2"):
        rig("crash", name)
    until("the quorum is lost", lambda: operator("secret", "list", "--timeout", "1s", check=False).returncode)
    result = json.loads(operator("support-bundle", "/run/partial.tar", "--json").stdout)
    assert result["machines"] == ["n3", WORKER], result
    files = unpack(result, SECRETS)
    check_worker_and_cluster(files)
    assert all(words in files["missing.txt"] for words in ("machine 'n1'", "machine 'n2'", "no leader")), result
    assert json.loads(files["cluster/health.json"])["problems"]

    rig("crash", "n3")
    known = len(health_watch.notices())
    rig("start", "n3")
    until("it reports after a boot", lambda: "store/quorum" in [n["id"] for n in health_watch.notices()[known:]])


if __name__ == "__main__":
    main(__doc__, globals())
