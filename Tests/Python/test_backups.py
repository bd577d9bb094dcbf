#!/usr/bin/env python3
"""Scheduled backups, their targets, and what a directory from `martlet cluster init` opens.

usage: test_backups.py BINARIES [TEST...]
"""

import json
import os
import pathlib
import shutil
import sys

import s3_stand_in
from backup_sites import PLAIN, PROCESSES, Site, aged, assert_restores, check_bucket, init, martlet, offline_names
from harness import collect, run_tests, scratch_folder, select, slow
from test_start import mounted


def damage(file):
    content = bytearray(file.read_bytes())
    content[len(content) // 2] ^= 1
    file.write_bytes(content)


def test_a_member_keeps_verified_backups(folder):
    cluster = init(folder)
    site = Site(folder, cluster).start().fill()
    first = site.run()["taken"]
    revision = json.loads(site.call("store", "get", "greeting", "--json").stdout)
    assert site.run()["taken"] is None and site.files() == [first]
    assert json.loads(site.call("store", "get", "greeting", "--json").stdout) == revision
    assert b"hello" not in (site.backups / first).read_bytes()
    assert "--config" in martlet("store", "verify", site.backups / first, "--ca", f"{folder}/ca.crt", code=1).stderr

    old = [aged(first, hours=24 * days) for days in range(1, 9)]
    for name in [*old, "mine.backup"]:
        shutil.copy(site.backups / first, site.backups / name)
    (site.backups / first).unlink()
    damage(site.backups / old[1])
    second = site.run()
    assert site.files() == sorted([second["taken"], old[0], *old[2:7], "mine.backup"]), site.files()
    assert old[1] in second["errors"] and old[1] in site.problems()["backup-damaged"]
    site.run("--now")
    assert site.problems() == {}


def test_a_plain_backup_and_the_directory_restore_the_secrets(folder):
    cluster = init(folder)
    site = Site(folder, cluster).start().fill()
    # As in ~/.config/martlet, the CA's certificate comes without its key.
    certificate, backup = shutil.copy(cluster / "pki/ca.crt", folder), pathlib.Path(folder, "plain.backup")
    assert martlet("store", "backup", backup, "--host", site.host, "--ca", certificate).stderr == ""
    key = pathlib.Path(f"{site.data}.saved").read_text().split()[-1]
    assert key.encode() not in backup.read_bytes() and PLAIN.encode() not in backup.read_bytes()
    assert backup.read_bytes()[:12] == b"MRTLARCH\1\0\0\0"
    assert_restores(folder, cluster, backup)
    foreign = init(folder, "foreign") / "config"
    assert "load-key" in martlet("store", "restore", backup, "--data-dir", f"{folder}/x", "--config", foreign).stderr


@slow
def test_earlier_ca_keys_open_earlier_backups(folder):
    cluster, rotated = init(folder), init(folder, "rotated")
    site = Site(folder, cluster).start().fill()
    backup = site.backups / site.run()["taken"]
    words = ["store", "restore", backup, "--data-dir", f"{folder}/x", "--config", rotated / "config"]
    assert "it is encrypted" in martlet(*words, code=1).stderr and not list(pathlib.Path(folder).glob("x*"))
    (rotated / "pki/previous").mkdir()
    shutil.copy(cluster / "pki/ca.key", rotated / "pki/previous/1.key")
    assert_restores(folder, rotated, backup)
    site.cluster = rotated
    assert site.run()["taken"] and backup.exists() and site.problems() == {}


@slow
def test_an_empty_new_cluster_leaves_the_lost_one_s_backups_alone(folder):
    cluster, target = init(folder), pathlib.Path(folder, "target")
    lost = Site(folder, cluster).start().fill()
    assert "no such file" in lost.call("backup", "target", "set", target, code=1).stderr
    assert "'/etc'" in lost.call("backup", "target", "set", "/etc/backups", code=2).stderr
    target.mkdir()
    foreign = init(folder, "foreign")
    assert "another cluster" in lost.call("backup", "target", "set", target, "--cluster-dir", foreign, code=1).stderr
    setting = ["backup", "target", "set", target, "--keep", "1", "--keep-days", "0"]
    lost.call(*setting)
    real = lost.run()["taken"]
    lost.kill()

    new = Site(folder, cluster, "m2").start()
    new.backups = lost.backups
    new.call(*setting)
    empty = [new.run("--now")["taken"] for _ in range(2)]
    assert sorted(os.listdir(target)) == [real, empty[1]] and real in new.files()
    get = ["backup", "get", "latest", "--offline", cluster, "--json", "--output"]
    assert json.loads(martlet(*get, f"{folder}/copy").stdout)["name"] == real

    new.call("store", "put", "k", "v")
    second = new.run()["taken"]
    error = martlet(*get, f"{folder}/other", code=1).stderr
    assert real in error and second in error, error

    restored = assert_restores(folder, cluster, f"{folder}/copy")
    third = restored.run("--now")["taken"]
    assert sorted(os.listdir(target)) == sorted([second, third])
    (target / second).unlink()
    damage(target / third)
    assert "corrupted" in martlet(*get, f"{folder}/other", code=1).stderr
    assert not list(pathlib.Path(folder).glob("other*"))


def test_a_bucket_gets_signed_requests(folder):
    with s3_stand_in.StandIn() as server:
        site = check_bucket(folder, s3_stand_in.BUCKET, server.variables)
        assert not any(b"hello" in content for content in server.objects.values())
        assert sorted(server.objects) == sorted(f"site/a/{name}" for name in offline_names(site.cluster))
        server.is_down = True
        name = site.run("--now", code=1)["taken"]
        assert "503" in site.problems()["backup-not-sent"] and name in site.files()
        server.is_down, server.objects = False, {}
        assert site.run()["sent_to"] and offline_names(site.cluster) == [name] and site.problems() == {}


def test_a_bucket_that_fails_every_other_request(folder):
    site = Site(folder, init(folder)).start().fill()
    site.call("store", "put", "large", "-", stdin="x" * 300_000)
    with s3_stand_in.StandIn(fails_every=2) as server:
        variables = server.variables | {"AWS_CA_BUNDLE": f"{folder}/not-read-without-tls"}
        site.call("backup", "target", "set", "s3://backups", "--keep", "1", "--keep-days", "0", variables=variables)
        server.kinds = ["cut"]
        name = [site.run("--now")["taken"] for _ in range(2)][-1]
        martlet("backup", "get", "latest", "--offline", site.cluster, "--output", f"{folder}/copy")
        assert server.objects == {name: pathlib.Path(folder, "copy").read_bytes()}

        # That outlasts the retries for a wrong endpoint.
        server.fails_every, server.busy_for = 0, 7
        assert offline_names(site.cluster) == [name]

        # A listing of more than 200 pages.
        server.objects |= {aged(name, hours): b"" for hours in range(1, 210)}
        server.page, server.refused = 1, {"DELETE"}
        name = site.run("--now", code=1)["taken"]
        assert site.run(code=1)["taken"] is None and list(site.problems()) == ["backup-not-deleted"]
        server.refused = set()
        site.run()
        assert list(server.objects) == [name] and site.problems() == {}


def test_an_empty_cluster_beside_a_target_with_data_is_a_warning(folder):
    cluster, target = init(folder), pathlib.Path(folder, "target")
    target.mkdir()
    lost = Site(folder, cluster).start()
    lost.call("backup", "target", "set", target)
    lost.run()
    assert "is empty" not in lost.call("health").stdout
    lost.fill().run()
    lost.kill()

    new = Site(folder, cluster, "m2").start()
    assert f"cluster recover '{cluster}' --backup latest" in new.call("health").stdout
    assert f"is empty, but '{target}' has a backup" in new.call("status").stdout
    target.rename(f"{folder}/unmounted")
    assert "may have data: cannot list" in new.call("health").stdout
    assert "is empty" not in new.fill().call("health").stdout


def test_a_deployment_makes_a_backup_due(folder):
    site = Site(folder, init(folder)).start().fill()
    site.run()
    for name in "bac":
        unit = pathlib.Path(folder, f"{name}.service")
        unit.write_text("[Service]\nExecStart=/bin/true\n")
        site.call("unit", "submit", unit)
        assert site.run()["taken"]
    site.call("store", "put", "k", "v")
    assert site.run()["taken"] is None


def test_backups_leave_room_for_the_store(folder):
    site = Site(folder, init(folder)).start().fill()

    def test(place):
        site.backups = pathlib.Path(place)
        small = site.run()["taken"]
        for number in range(4):
            site.call("store", "put", f"large{number}", "-", stdin="x" * 900_000)
        assert "too little free space" in site.run("--now", code=1)["errors"]
        assert site.files() == [small] and "too little free space" in site.problems()["backup-failed"]

    mounted(folder, "size=12m", test)


if __name__ == "__main__":
    os.environ["MARTLET_BINARIES"] = sys.argv[1]
    sys.exit(run_tests(select(collect(globals()), sys.argv[2:]), fixture=lambda: scratch_folder(PROCESSES)))
