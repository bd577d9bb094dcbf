"""A certificate that is valid for a minute is renewed by itself, and no request fails."""

import acme
from container_images import save
from image_nodes import main, slow, until, write
from ingress_sites import FILES, running, unit
from nodes import rig_command
from releases import cluster, martlet


@slow
def test_a_certificate_is_renewed_before_it_expires():
    cluster(1)
    for path, text in FILES.items():
        write("n1", path, text)
    acme.start(seconds=60)
    martlet("ingress", "configure", "--acme-contact", "admin@shop.test")
    martlet("unit", "start", save("web.service", unit("one", "shop.test")))
    first = acme.await_domain("shop.test")["certificate"]
    with running(rig_command("outside"), "load", "shop.test", acme.ROOT, "10.99.0.1") as answers:
        until("it is renewed", lambda: acme.await_domain("shop.test")["certificate"] != first)
    assert acme.domain("shop.test")["certificate"]["not_before"] < first["not_after"]
    assert set(answers) == {"200 one"}, answers


main(__doc__, globals())
