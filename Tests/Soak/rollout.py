"""Five rig machines are updated under 1,000 requests a second, while the store's quorum is watched.

n6 is the client, and is left out. The store is asked for a linearizable read without a pause.
"""

import threading
import time

from image_nodes import main
from releases import bundle, cluster, delta, martlet, query
from web_traffic import requests_from, start_service


def test_a_rollout_drops_no_request_and_keeps_the_quorum():
    cluster(3, workers=3)
    martlet("machine", "cordon", "n6")
    start_service([f"n{number}" for number in range(1, 7)])
    martlet("store", "put", "probe", "1")
    files, reads, ended = (bundle("2"), delta()), [], threading.Event()

    def read():
        while not ended.is_set():
            began = time.monotonic()
            reads.append((martlet("store", "get", "probe", code=None).returncode, time.monotonic() - began))

    reader = threading.Thread(target=read, daemon=True)
    with requests_from("n6", rate=1000) as traffic:
        reader.start()
        print(martlet("update", "rollout", *files, "--skip", "n6", "--soak", "10s", "--yes", "--timeout", "15m").stdout)
        ended.set()
        reader.join()
    failed_reads = sum(code != 0 for code, _ in reads)
    print(f"{traffic['requests']} requests in {traffic['seconds']:.0f} s, {len(traffic['failures'])} failed")
    print(f"{len(reads)} reads, {failed_reads} failed, the slowest took {max(span for _, span in reads):.2f} s")
    assert traffic["failures"] == [] and failed_reads == 0, traffic["failures"][:5]
    assert query("status")["versions"] == {"1": 1, "2": 5}


main(__doc__, globals())
