"""All four machines of a cluster follow a source, with the sample application and a standby copy of its database."""

import unattended
from application import machines
from compose_site import DEPLOYED, SHOP
from data_faults import add_standby
from image_nodes import main
from volume_copies import next_standby


def setup():
    SHOP.boot()
    SHOP.deploy()
    add_standby("30s pause=1m")
    next_standby(DEPLOYED.volume)


def test_it_takes_a_good_release_and_goes_back_from_a_bad_one():
    unattended.take_good_release(list(machines()))
    unattended.refuse_bad_release(list(machines()))


main(__doc__, globals(), setup)
