"""A cluster on a released image carries the sample application through a rollout to this tree's image, and back.

    MARTLET_RELEASED=FOLDER MARTLET_TEST_IMAGE=RAW PYTHONPATH=Tests/Rig python3 Tests/Compatibility/image_upgrade.py

FOLDER holds that release's programs, and RAW is its image, as version 1.
The steps are the changelog's, for units with data.
The tests build on each other.
"""

import os
import shutil
from pathlib import Path

import application
from application_faults import assert_data_is_only_on, database_machine
from image_nodes import main, slot, until
from releases import FOLDER, bundle, cluster, martlet, query

IN_PLACE = ("--drain-timeout", "1s", "--soak", "10s")


def setup():
    cluster(3, workers=1, settings=application.SETTINGS, cli=Path(os.environ["MARTLET_RELEASED"]) / "martlet")
    units = Path(shutil.copytree(application.SOURCE / "routed-units", FOLDER / "units"))
    cache = units / "cache.container"
    # The released scheduler does not know this option.
    cache.write_text(cache.read_text().replace("Ephemeral=yes\n", ""))
    application.start(units)


def roll_out_in_place(version, *options):
    home, names = database_machine(), list(application.machines())
    with application.surviving(f"OS rollout to version {version}"):
        martlet("machine", "cordon", *names)
        martlet("update", "rollout", bundle(version), *options, *IN_PLACE, "--yes", "--timeout", "15m")
        martlet("machine", "uncordon", *names)
    assert {row["version"] for row in query("machine", "list")} == {version}
    assert database_machine() == home
    return home


def test_a_rollout_that_would_move_the_database_is_refused():
    refusal = martlet("update", "rollout", bundle("2"), "--yes", code=1)
    assert "does not keep 'db.service' with its data" in refusal.stdout, refusal
    assert {row["version"] for row in query("machine", "list")} == {"1"}


def test_the_database_is_adopted_where_it_runs():
    home = roll_out_in_place("2")
    until("the volume is recorded", lambda: any(row["name"] == "pgdata" for row in query("volume", "list") or []))
    assert_data_is_only_on(home)


def test_the_way_back_is_a_downgrade():
    assert "Add --allow-downgrade" in martlet("update", "plan", bundle("1"), code=1).stdout


def test_the_released_image_starts_on_what_this_one_has_written():
    roll_out_in_place("1", "--allow-downgrade")
    assert [name for name in application.machines() if slot(name) != "a"] == []
    application.verify()


main(__doc__, globals(), setup)
