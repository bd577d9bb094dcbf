"""An S3 bucket on the rig's bridge, which outlives the cluster's machines."""

import json
import os
import signal
import sys

import acme
from nodes import rig, until

# nodes.py has put its folder on the path.
from s3_stand_in import BUCKET, KEY_ID, REGION, SECRET, Handler, StandIn

PORT = 9000
ENDPOINT = f"http://{acme.BRIDGE}:{PORT}"


class Inspected(Handler):
    def do_GET(self):
        if self.path != "/state":
            self.serve()
            return
        sizes = {key: len(content) for key, content in self.server.objects.copy().items()}
        counts = {name: getattr(self.server, name) for name in ("requests", "faults", "received")}
        self.reply(200, json.dumps({"objects": sizes, **counts}).encode())


def state():
    """The size of each of the `objects`, and the numbers of `requests`, `faults` and bytes `received`."""
    return json.loads(acme.outside_curl(f"{ENDPOINT}/state").stdout or "null")


def start(fails_every=20):
    """Serves it until the rig goes down, sets the variables that reach it, and returns its address."""
    rig("spawn", sys.executable, __file__, str(fails_every))
    until("the bucket answers", state)
    os.environ.update(
        AWS_ACCESS_KEY_ID=KEY_ID, AWS_SECRET_ACCESS_KEY=SECRET, AWS_REGION=REGION, AWS_ENDPOINT_URL=ENDPOINT
    )
    return f"s3://{BUCKET}"


if __name__ == "__main__":
    StandIn(PORT, acme.BRIDGE, int(sys.argv[1]), Inspected)
    signal.pause()
