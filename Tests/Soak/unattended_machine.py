"""A single machine with the sample application follows a source."""

import unattended
from application import LEDGER, machines
from compose_site import SHOP, compose
from image_nodes import main, until


def setup():
    SHOP.boot(members=1, workers=0)
    SHOP.deploy()


def test_it_takes_a_good_release_and_goes_back_from_a_bad_one():
    unattended.take_good_release(list(machines()))
    unattended.refuse_bad_release(list(machines()))


def test_the_ledger_notices_a_second_run_and_a_second_copy():
    compose("up", "--no-build", "seed")
    until("the second run is noticed", lambda: "it ran again" in str(LEDGER.runs.repeats()))
    compose("exec", "invoices", "/app/record-run", "invoices")
    until("the second copy is noticed", lambda: "two copies" in str(LEDGER.runs.repeats()))


main(__doc__, globals(), setup)
