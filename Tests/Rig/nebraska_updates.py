"""martlet-update as a client of a stand-in for Nebraska. The tests run in order."""

import json
import shutil

from automatic_updates import N1, WEB, await_staged, check, requests, setup, slots
from clusters import ONE_WITH_REGISTRY
from image_nodes import destructive, main, reboot, rig, slow, until
from releases import FOLDER, bundle, martlet, sh, small_bundle

SERVER = f"server = {WEB}/nebraska\ndownload-timeout = 10m"
STATE = "/var/lib/martlet/update"
UNTIL_INSTALLED = ["granted", "downloading", "downloaded", "installed"]


def publish(version, name="os.update", mode="hang", **more):
    (FOLDER / "next.json").write_text(json.dumps({"version": version, "name": name, "url": f"{WEB}/{mode}/", **more}))
    (FOLDER / "next.json").replace(FOLDER / "nebraska.json")


def states():
    return (FOLDER / "states").read_text().split()


@slow
def test_a_limit_of_the_group_is_no_failure():
    publish("2.0.0", refusal="maxConcurrentUpdatesLimitReached")
    assert "no update: the group has reached its limit of concurrent updates" in check(SERVER).stdout


@slow
def test_a_download_continues_after_a_power_cut():
    shutil.copy(bundle("2.0.0"), FOLDER / "os.update")
    publish("2.0.0")
    check(SERVER)
    until("a part has arrived", lambda: sh("n1", f"find {STATE} -name '*.part' -size +8M"))
    rig("crash", "n1")
    assert states() == UNTIL_INSTALLED[:2]
    rig("start", "n1")
    await_staged("2.0.0")
    until("the server knows", lambda: states() == UNTIL_INSTALLED)
    assert "bytes=" in requests("os.update")[-1] and sh("n1", f"stat -c %a {STATE}/offer") == "600"


@slow
@destructive
def test_the_update_is_complete_only_after_its_boot_even_if_that_event_is_lost():
    assert "version 2.0.0 is available" in check(SERVER).stdout
    publish("2.0.0", lost=["3/2"])
    reboot("n1")
    until("the boot is confirmed", lambda: slots() == [("1", "good"), ("2.0.0", "good")])
    assert "still counts an earlier update as in progress" in martlet("update", "check", *N1, code=1).stderr
    assert states() == UNTIL_INSTALLED
    publish("2.0.0")
    assert "no update" in martlet("update", "check", *N1).stdout
    assert states() == [*UNTIL_INSTALLED, "complete"]


@slow
def test_a_withdrawn_release_does_not_block_the_next():
    (FOLDER / "states").write_text("")
    publish("3.0.0-rc1", small_bundle("3.0.0-rc1").name, "files")
    martlet("update", "check", *N1)
    until("it is installed", lambda: states() == UNTIL_INSTALLED)
    publish("3.0.0", small_bundle("3.0.0").name, "files")
    martlet("update", "rollback", *N1)
    martlet("update", "check", *N1)
    until("the next is installed", lambda: states() == [*UNTIL_INSTALLED, "error", *UNTIL_INSTALLED])
    assert slots()[0] == ("3.0.0", "trial")


main(__doc__, globals(), setup, cluster=ONE_WITH_REGISTRY)
