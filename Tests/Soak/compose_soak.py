"""What Tests/Rig/journey.py leaves out, for the sample application as a Compose project. The tests run in order."""

import json

from application import LEDGER
from application_faults import database_machine, roll_out_broken_release
from compose_site import DEPLOYED, FILE, SHOP, compose, edited, get, serving
from dashboard_pages import browser, picture, serve
from data_faults import move
from image_nodes import main, node, until
from releases import martlet, query


def setup():
    SHOP.boot()
    SHOP.deploy()


def test_a_passing_healthcheck_does_not_hide_a_wrong_port():
    with serving("a wrong port"), edited(FILE, "expose: [8080]", "expose: [8081]"):
        assert "nothing listens on the domain's port 8081" in compose("up", code=1).stderr


def test_a_deployment_outlives_its_command_and_the_schedulers():
    with serving("an unattended deployment"), edited(FILE, "CACHE_HOST: cache", "CACHE_HOST: cache\n      A: b"):
        compose("up", "--no-block")
        for name in ("n1", "n2", "n3"):
            node(name, "systemctl", "restart", "martlet-scheduler")
        until("it is deployed", lambda: query("compose", "ps", "-p", "shop")["phase"] == "deployed")
    assert [compose("exec", "--index", index, "web", "sh", "-c", "echo $A").stdout for index in "123"] == ["b\n"] * 3


def test_a_release_that_breaks_the_web_tier_stops_at_the_canary():
    if database_machine(DEPLOYED) == "n4":
        move("n3")
    roll_out_broken_release("n4", DEPLOYED)


def test_an_os_rollout_as_the_dashboard_shows_it():
    browser().open(serve())
    SHOP.roll_out()
    for text in ("The cluster is healthy", "https://shop.test/", "6 of 6 containers healthy", "3 of 3"):
        browser().sees(text)
    picture("dashboard")


def test_the_data_outlives_the_project():
    with serving("down and up", may_fail=True):
        assert "kept 'shop_pgdata'" in compose("down").stdout
        assert json.loads(martlet("unit", "list", "--json").stdout) == []
        LEDGER.runs.orders += 1
        compose("up")
    assert get("/rows") != "[]"


main(__doc__, globals(), setup)
