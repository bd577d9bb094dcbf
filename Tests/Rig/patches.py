"""A machine builds a release from an archive on the bridge, and takes it without a command.

Tests/Soak/patched_machine.py and patched_cluster.py add the sample application and the failures.
"""

import json

import patching
from image_nodes import main
from releases import cluster, sh
from unattended import await_rollout

BUNDLES = "/var/lib/martlet/update/bundles"


def setup():
    cluster(1)


def test_a_new_library_is_built_signed_and_rolled_out():
    new = patching.archive().update(patching.LIBRARY)
    patching.turn_on()
    assert not await_rollout("1-0.1")["rolling_back"]
    assert patching.installed("n1", patching.LIBRARY) == new
    delta, full = (int(sh("n1", f"stat -c %s {BUNDLES}/1-0.1@{base}@*")) for base in ("1", ""))
    assert delta < full / 50 and "not using a delta" not in sh("n1", "martlet update history")
    document = json.loads(sh("n1", f"martlet release inspect --spdx {BUNDLES}/1-0.1@@*"))
    sources = {package["name"]: package.get("sourceInfo") for package in document["packages"]}
    assert sources[patching.LIBRARY] == f"built package from: libzstd {new}"
    assert any(name.startswith("linux-image-") and "from: linux " in source for name, source in sources.items())


main(__doc__, globals(), setup)
