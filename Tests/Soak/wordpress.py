"""WordPress with MariaDB as an HTTPS site under load, through what the sample application goes through."""

from compose_site import Site
from image_nodes import main
from nodes import ROOT

BLOG = Site(ROOT / "Tests" / "WordPress", "images/rows.php", "Hello from WordPress")


def test_one_command_makes_it_an_https_site():
    progress = BLOG.deploy().stderr
    assert "/data' becomes the volume 'blog.data'" in progress
    assert progress.index("install: completed") < progress.index("web: healthy"), progress


def test_a_new_version():
    assert BLOG.deploy_new_version() == {"web": ["Image"]}


def test_a_broken_version():
    BLOG.deploy_broken_version("payments() . ", "Call to undefined function payments()")


def test_a_certificate_is_renewed():
    BLOG.renew_certificate()


def test_a_crash_of_an_ingress_machine():
    BLOG.crash_ingress_machine()


def test_an_os_rollout():
    BLOG.roll_out()


main(__doc__, globals(), BLOG.boot)
