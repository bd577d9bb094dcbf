"""An S3 bucket on the rig's bridge, which outlives the cluster's machines."""

import os
import signal
import sys

import acme
from nodes import rig, until

# nodes.py has put its folder on the path.
from s3_stand_in import BUCKET, KEY_ID, REGION, SECRET, StandIn

PORT = 9000
ENDPOINT = f"http://{acme.BRIDGE}:{PORT}"


def start():
    """Serves it until the rig goes down, sets the variables that reach it, and returns its address."""
    rig("spawn", sys.executable, __file__)
    until("the bucket answers", lambda: acme.outside_curl(ENDPOINT).stdout)
    os.environ.update(
        AWS_ACCESS_KEY_ID=KEY_ID, AWS_SECRET_ACCESS_KEY=SECRET, AWS_REGION=REGION, AWS_ENDPOINT_URL=ENDPOINT
    )
    os.environ.pop("AWS_CA_BUNDLE", None)
    return f"s3://{BUCKET}"


if __name__ == "__main__":
    StandIn(PORT, acme.BRIDGE)
    signal.pause()
