"""This tree's job builds a release with the builder of a released commit.

    MARTLET_RELEASED_BUILDER=TAR PYTHONPATH=Tests/Rig python3 Tests/Compatibility/released_builder.py

TAR is the martlet-1.builder.tar beside that commit's image.
"""

import json
import os

import patching
from image_nodes import main
from releases import cluster, martlet, sh


def test_it_builds_a_release_with_a_new_library():
    cluster(1)
    martlet("update", "hold", "--machine", "n1", "--reason", "the release has the programs of that commit")
    new = patching.archive().update(patching.LIBRARY)
    patching.turn_on(other_builder=os.environ["MARTLET_RELEASED_BUILDER"])
    assert patching.await_run("built version 1-0.1")["next_version"] == "1-0.1"
    document = json.loads(sh("n1", "martlet release inspect --spdx /var/lib/martlet/update/bundles/1-0.1@@*"))
    assert {row["name"]: row["versionInfo"] for row in document["packages"]}[patching.LIBRARY] == new


main(__doc__, globals())
