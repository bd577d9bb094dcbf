"""A cluster of one with the sample application patches itself, and keeps its release when the job fails."""

import os

import health_watch
import patching
import terminal
from application import surviving
from compose_site import DEPLOYED, PROJECT, SHOP
from image_nodes import main, rig, until
from manual_pages import Pending
from patching import archive, await_run, await_warning
from releases import FOLDER, MARTLET, bundle, martlet, problem_kinds, sh
from unattended import PATIENCE, await_rollout, versions

WORK = "/var/lib/martlet/patch"
pending = Pending("patched")


def step(name):
    terminal.run_block(pending.take("patches", name), FOLDER, PROJECT, {})


def setup():
    SHOP.boot(patching.SETTINGS, members=1, workers=0)
    SHOP.deploy()
    os.environ["PATH"] = f"{os.path.dirname(MARTLET)}:{os.environ['PATH']}"
    os.environ["MARTLET_CONFIG"] = f"{FOLDER}/cluster/config"
    assert "in the window 00:00 24h UTC" in patching.turn_on().stdout
    await_run("no package has changed")


def await_failure(text):
    known = len(health_watch.notices())
    await_run(text)
    assert text in martlet("health", code=None).stdout and versions() == {"n1": "1"}
    return known


def await_recovery():
    await_run("no package has changed")
    until("the warning has ended", lambda: problem_kinds() == set())


def test_a_stale_a_forged_and_an_unreachable_archive_are_reported():
    archive().expire()
    await_warning("patch-failed", "stale", 0)
    archive().restore()
    archive().forge()
    await_failure("signature")
    archive().restore()
    sh("n1", "nft add table ip cut; nft add chain ip cut out '{ type filter hook output priority 0; }'")
    sh("n1", "nft add rule ip cut out tcp dport 8070 reject")
    assert "cannot reach the archive" in martlet("update", "patches", "check", code=1).stderr
    sh("n1", "nft delete table ip cut")
    await_recovery()


def test_a_full_disk_and_a_package_that_is_too_large_are_reported():
    sh("n1", f"mkdir -p {WORK}; mount -t tmpfs -o size=1500m tmpfs {WORK}")
    archive().update("less", lambda tree: os.truncate(tree / "usr/bin/less", 400 << 20))
    await_failure("the disk is too full")
    sh("n1", f"umount --lazy {WORK}")
    await_failure("a slot holds 512 MiB")
    archive().withdraw("less")
    await_recovery()


def test_a_crash_during_the_build_is_reported_and_the_next_run_goes_through():
    known = len(health_watch.notices())
    step("window")
    martlet("update", "patches", "on", "--window", patching.closed_window())
    with surviving("a crash during the build, and a new library", DEPLOYED):
        new = archive().update(patching.LIBRARY)
        until("it builds", lambda: "building" in str(patching.status()["last_run"]["activity"]), PATIENCE)
        rig("crash", "n1")
        rig("start", "n1")
        await_warning("patch-failed", "", known)
        until("the release is built", lambda: patching.status()["next_version"], PATIENCE, pause=2)
        until("it waits", lambda: "maintenance window" in martlet("update", "status", "--all").stdout)
        step("status")
        martlet("update", "patches", "on", "--window", patching.ALWAYS)
        assert not await_rollout("1-0.1")["rolling_back"] and pending.names() == []
    assert patching.installed("n1", patching.LIBRARY) == new


def test_a_package_that_breaks_containers_goes_back_and_the_next_goes_through():
    with surviving("a package that breaks containers, and its fix", DEPLOYED):
        patching.refuse_update("1-0.2")
        patching.take_update("crun", "1-0.3")


def test_an_operators_release_is_the_base_of_later_patches():
    with surviving("an operator's release, and its first patch", DEPLOYED):
        martlet("update", "rollout", bundle("2"), "--soak", "5s", "--yes", "--timeout", "15m")
        assert not await_rollout("2-0.1")["rolling_back"]
    assert patching.status()["builders"] == ["1", "2"]


main(__doc__, globals(), setup)
