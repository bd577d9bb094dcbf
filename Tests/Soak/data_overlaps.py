"""The sample application's data under load, while its backups, a recovery, a move and a rollout meet other operations.

All machines are members, so only the operator's directory and the bucket outlive them. The bucket fails one request
in 20, and returns short pages. The project also has a mount that is an image, and one that was written to.
The ingress serves its database's port, and a path with a password. The tests run in order.
"""

import concurrent.futures
import sys
import tarfile

import acme
import bucket
import health_watch
from application import machines, surviving
from compose_site import DEPLOYED, DOMAIN, FILE, PROJECT, SHOP, compose
from data_faults import NAME, VOLUME, add_standby, lose_all_members
from disasters import DIRECTORY, MEMBERS, await_whole
from image_nodes import main, rig, until
from releases import FOLDER, martlet, problem_kinds, query, sh
from volume_copies import home, next_standby, states

# Too large to travel with a unit.
PAGE = "x" * 200_000
# PostgreSQL answers this request for TLS with one letter.
GREET = """
import socket, sys
link = socket.create_connection((sys.argv[1], 15432), timeout=3)
link.send(bytes.fromhex("0000000804d2162f"))
sys.exit(link.recv(1) not in (b"N", b"S"))
"""


def mount(service, volume, name, text):
    file = PROJECT / name
    file.parent.mkdir()
    file.write_text(text)
    FILE.write_text(FILE.read_text().replace(f"\n  {service}:\n", f"\n  {service}:\n    volumes: [{volume}]\n"))


def add_ingress_options():
    (PROJECT / "staff.txt").write_text("me:open sesame\n")
    text = FILE.read_text().replace('localhost}"]', f'localhost}}", {{domain: {DOMAIN}/client, password: staff}}]')
    text = text.replace("\n  db:\n", '\n  db:\n    x-martlet: {ports: ["15432:5432"]}\n')
    FILE.write_text(text + "  staff: {file: staff.txt}\n")


def assert_ingress_options_hold():
    def status(address, *login):
        return acme.curl(f"https://{DOMAIN}/client", address, "-w", "%{http_code}", *login).stdout[-3:]

    for address in machines().values():
        until("the password is accepted", lambda at=address: status(at, "-ume:open sesame") == "200")
        assert status(address) == "401"
        greet = ["outside", sys.executable, "-c", GREET, address]
        until("the database answers at its port", lambda words=greet: rig(*words, check=False).returncode == 0)


def setup():
    SHOP.boot(workers=0)
    mount("web", "./static:/static:ro", "static/page", PAGE)
    mount("cache", "./notes:/notes", "notes/first", "local\n")
    add_ingress_options()
    SHOP.deploy()
    compose("exec", "cache", "sh", "-c", "echo written >/notes/second")
    home("shop.notes")
    health_watch.set_webhook()


def assert_mounts_are_whole():
    for index in "123":
        assert compose("exec", "--index", index, "web", "cat", "/static/page").stdout == PAGE
    assert compose("exec", "cache", "cat", "/notes/first", "/notes/second").stdout == "local\nwritten\n"


def test_ten_backups_and_a_recovery_from_nothing():
    lose_all_members(backups=10)
    state = bucket.state()
    print(f"the bucket failed {state['faults']} of {state['requests']} requests")
    assert_mounts_are_whole()
    assert_ingress_options_hold()
    duplicates = [notice for notice in health_watch.notices() if notice["kind"] == "duplicate-name"]
    assert not duplicates, duplicates


def test_a_backup_that_loses_the_quorum_fails_and_harms_no_other():
    taker, *others = MEMBERS
    sh(taker, "systemctl stop martlet-backup.timer martlet-backup-volumes")
    with surviving("a backup without a quorum", DEPLOYED), concurrent.futures.ThreadPoolExecutor(1) as pool:
        backup = pool.submit(martlet, "volume", "backup", NAME, code=1)
        sh(taker, "timeout 60 sh -c 'until pkill -STOP -f \"^restic .*--stdin\"; do sleep 0.05; done'")
        try:
            for name in others:
                sh(name, f"systemctl stop martlet-store.socket martlet-store@{name}")
            sh(taker, "pkill -CONT -x restic")
            errors = backup.result(timeout=300).stderr
        finally:
            for name in others:
                sh(name, f"systemctl start martlet-store.socket martlet-store@{name}")
        assert "cannot record the backup" in errors and "martlet status" in errors, errors
        await_whole(MEMBERS)
    archive = FOLDER / "pgdata.tar"
    martlet("volume", "restore", NAME, "latest", "--output", archive)
    with tarfile.open(archive) as tar:
        assert "./data/global/pg_control" in tar.getnames()
    martlet("volume", "backup")
    until("the cluster has no problem", lambda: problem_kinds() == set())


def test_a_move_goes_on_through_a_rotation_of_the_ca():
    target = max(set(MEMBERS) - {home(VOLUME)})
    with surviving("a move during a rotation", DEPLOYED):
        martlet("volume", "move", NAME, target, "--rate", "500KiB", "--no-block")
        until("it has made progress", lambda: f"copying to '{target}' (" in martlet("volume", "list").stdout)
        martlet("cluster", "rotate-ca", DIRECTORY, "--yes", "--wait", "3m")
        until("only the target has the volume", lambda: states(VOLUME) == [(target, "current")], 400)
    assert_ingress_options_hold()
    before = query("volume", "restore", NAME)[0]["time"]
    martlet("volume", "backup")
    assert query("volume", "restore", NAME)[0]["time"] > before


def test_a_rollout_keeps_the_mounts_and_switches_to_the_standby():
    add_standby("30s pause=1m")
    next_standby(VOLUME)
    SHOP.roll_out()
    assert_mounts_are_whole()
    assert_ingress_options_hold()


if __name__ == "__main__":
    main(__doc__, globals(), setup)
