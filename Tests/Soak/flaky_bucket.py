"""The sample application, under load, and a bucket that fails one request in 20 and returns short pages.

All machines are members, so only the bucket and the operator's directory outlive them.
"""

import bucket
from compose_site import SHOP
from data_faults import lose_all_members
from image_nodes import main


def setup():
    SHOP.boot(workers=0)
    SHOP.deploy()


def test_ten_backups_and_a_recovery_from_nothing():
    lose_all_members(backups=10)
    state = bucket.state()
    print(f"the bucket failed {state['faults']} of {state['requests']} requests")


if __name__ == "__main__":
    main(__doc__, globals(), setup)
