"""The clusters of image nodes that test files share. All have TLS, the container network and the firewall.

A file names one: `main(__doc__, globals(), cluster=clusters.FOUR)`. See sharing.py.
"""

import container_images
from releases import FOLDER, cluster, martlet
from sharing import Cluster


def shared(name, boot):
    return Cluster(name, boot, martlet, folder=FOLDER / "cluster")


# The members n1 to n3 and the worker n4. The ports of the update server are open.
FOUR = shared("four", lambda: cluster(3, workers=1, settings=["firewall: {open: [2388, 2389]}"]))
# These have a registry on the bridge, with the images of container_images.py. The last of several nodes is a worker.
ONE_WITH_REGISTRY = shared("one-with-registry", lambda: container_images.start(1))
TWO_WITH_REGISTRY = shared("two-with-registry", lambda: container_images.start_plain(1, workers=1))
FOUR_WITH_REGISTRY = shared("four-with-registry", lambda: container_images.start(3, workers=1))
