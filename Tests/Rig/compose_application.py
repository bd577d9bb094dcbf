"""The sample application as one Compose file, from a fresh cluster to an HTTPS site. The tests run in order."""

import concurrent.futures
import contextlib
import json
import subprocess
import threading

import acme
from application import LEDGER, SOURCE, machines
from compose_site import DOMAIN, PROJECT, Site, compose, edited, get, services, serving
from dashboard_pages import browser, picture, serve
from image_nodes import main, node, slow, until
from releases import FOLDER, command, martlet, query, sh

SHOP = Site(SOURCE, "images/web/server.py", "Hello from the shop")
FILE = PROJECT / "compose.yaml"


def started(service):
    """When the service's first instance became healthy."""
    return services()[service]["since"]


def mac_address():
    return compose("exec", "--index", "1", "web", "cat", "/sys/class/net/eth0/address").stdout


def holders():
    return [name for name in machines() if "shop_pgdata" in sh(name, "podman volume ls --quiet").split()]


@contextlib.contextmanager
def slow_requests():
    """Each replica has requests in progress throughout the block, and all must be answered."""
    ended = threading.Event()

    def pay():
        while not ended.is_set():
            answer = acme.curl(f"https://{DOMAIN}/payment", "10.99.0.1", "-X", "POST", "--max-time", "60")
            assert answer.stdout == '"paid"', answer

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        clients = [pool.submit(pay) for _ in range(8)]
        try:
            yield
        finally:
            ended.set()
    for client in clients:
        client.result()


def test_one_command_makes_it_an_https_site():
    progress = SHOP.deploy().stderr
    assert progress.index("db: healthy") < progress.index("web: starting"), progress
    assert "'cache', 'web' is lost at each restart" in progress, progress
    assert {name: row["healthy"] for name, row in services().items()} == {"db": 1, "cache": 1, "web": 3, "report": 0}
    until("rows reach the cache", lambda: any(entry.used_cache for entry in LEDGER.entries()))


def test_an_unchanged_project_changes_nothing():
    assert "nothing to change" in compose("up", "--no-build").stdout


def test_exec_and_logs_reach_the_services():
    assert compose("exec", "db", "psql", "-tAc", "SELECT 6 * 7").stdout == "42\n"
    compose("exec", "--index", "3", "web", "sh", "-c", "exit 7", code=7)
    assert "ready to accept connections" in compose("logs", "db").stdout


def test_another_project_cannot_claim_its_domain():
    assert "cannot have the domain" in compose("-p", "other", "up", code=1).stderr


def test_a_volume_of_a_built_image_that_is_not_kept_gets_a_warning():
    build = {"dockerfile_inline": "FROM scratch\nVOLUME /kept/ /lost\n"}
    file = FOLDER / "notes.yaml"
    file.write_text(json.dumps({"services": {"notes": {"build": build, "scale": 0, "volumes": ["/kept"]}}}))
    warnings = [line for line in martlet("compose", "-f", file, "up").stderr.splitlines() if "warning" in line]
    martlet("compose", "-f", file, "down", "--volumes", "--yes")
    assert len(warnings) == 1 and "'/lost'" in warnings[0], warnings


def test_a_new_version_replaces_only_what_has_changed():
    database, hardware = started("db"), mac_address()
    with slow_requests():
        assert SHOP.deploy_new_version() == {"web": ["Image"], "report": ["Image"]}
    assert started("db") == database
    assert mac_address() == hardware, "the ARP entries for the replica are out of date"


def test_a_broken_version_takes_the_whole_project_back():
    with edited(FILE, "  cache:\n", "  extra:\n    image: localhost/shop-cache\n  cache:\n"):
        SHOP.deploy_broken_version("payments + ", "NameError: name 'payments' is not defined")
    assert "extra" not in services()


def test_a_mistyped_image_does_not_restart_the_database():
    question = ("exec", "db", "psql", "-tAc", "SELECT pg_postmaster_start_time()")
    before = compose(*question).stdout
    with serving("a mistyped image"), edited(FILE, "build: {context: images, target: db}", "image: localhost:1/db"):
        errors = compose("up", "--no-build", "db", code=1).stderr
    assert "cannot pull" in errors and "back at its previous version, and healthy" in errors, errors
    assert compose(*question).stdout == before


@slow
def test_a_passing_healthcheck_does_not_hide_a_wrong_port():
    with serving("a wrong port"), edited(FILE, "expose: [8080]", "expose: [8081]"):
        assert "nothing listens on the domain's port 8081" in compose("up", code=1).stderr


def test_the_database_does_not_start_empty_without_an_order():
    with edited(FILE, "pgdata", "other"):
        refused = subprocess.run(command("compose", "up", "-f", FILE), input="", capture_output=True, text=True)
    assert refused.returncode == 2 and "'db' without its volume 'shop_pgdata'" in refused.stderr, refused


def test_a_certificate_is_renewed():
    SHOP.renew_certificate()


def test_a_crash_of_an_ingress_machine():
    SHOP.crash_ingress_machine()


@slow
def test_a_deployment_outlives_its_command_and_the_schedulers():
    with serving("an unattended deployment"), edited(FILE, "CACHE_HOST: cache", "CACHE_HOST: cache\n      A: b"):
        compose("up", "--no-block")
        for name in ("n1", "n2", "n3"):
            node(name, "systemctl", "restart", "martlet-scheduler")
        until("it is deployed", lambda: query("compose", "ps", "-p", "shop")["phase"] == "deployed")
    assert [compose("exec", "--index", index, "web", "sh", "-c", "echo $A").stdout for index in "123"] == ["b\n"] * 3


@slow
def test_an_os_rollout_as_the_dashboard_shows_it():
    browser().open(serve())
    SHOP.roll_out()
    for text in ("The cluster is healthy", "shop:web@.service", "3 of 3"):
        browser().sees(text)
    picture("dashboard")


@slow
def test_the_data_outlives_the_project():
    with serving("down and up", may_fail=True):
        assert "kept 'shop_pgdata'" in compose("down").stdout
        assert json.loads(martlet("unit", "list", "--json").stdout) == []
        compose("up")
    assert get("/rows") != "[]"


def test_volumes_are_deleted_only_on_request():
    assert len(holders()) == 1
    refused = subprocess.run(command("compose", "down", "-p", "shop", "-v"), input=b"", capture_output=True)
    assert refused.returncode != 0 and b"--yes" in refused.stderr and "db" in services()
    compose("down", "--volumes", "--yes")
    assert holders() == [] and query("volume", "list") == [] and query("secret", "list") == []


if __name__ == "__main__":
    main(__doc__, globals(), SHOP.boot)
