"""A cluster of 66f1161e with two projects is upgraded under load, and then gives the answers of Tests/Rig/defaults.py.

    MARTLET_RELEASED=FOLDER MARTLET_TEST_IMAGE=RAW PYTHONPATH=Tests/Rig python3 Tests/Compatibility/defaults_upgrade.py

FOLDER holds the programs of that release, and RAW is its image, as version 1. The tests build on each other.
"""

import concurrent.futures
import contextlib
import os
import threading
from pathlib import Path

import acme
import defaults
from defaults import ANSWERS, DATABASE, PUBLIC, WEB, compose, deploy
from image_nodes import main, rig
from releases import FOLDER, bundle, cluster, martlet, query, sh
from ways_in import Cluster

CLI = Path(os.environ["MARTLET_RELEASED"]) / "martlet"
DOMAINS = ["admin.localhost", "api.localhost"]
REPLICAS = {"deploy": {"replicas": 3}}


def released(*words, code=0):
    done = rig("outside", "env", f"MARTLET_CONFIG={FOLDER}/cluster/config", *map(str, [CLI, *words]), check=False)
    assert code in (None, done.returncode), f"{words}: code {done.returncode}: {done.stdout}{done.stderr}"
    return done


def retire():
    martlet("machine", "retire", "n1", "--yes")


BEFORE, AFTER = Cluster(retire, released), Cluster(retire)


def request(domain):
    """As a browser does, it tries the domain's next address only if it cannot connect."""
    addresses = f"{domain}:443:10.99.0.1,10.99.0.2,10.99.0.3"
    return acme.outside_curl("--insecure", "--fail", "--show-error", "--resolve", addresses, f"https://{domain}/")


@contextlib.contextmanager
def load():
    ended = threading.Event()

    def client(domain):
        answers = []
        while not ended.wait(0.05):
            answers.append(request(domain))
        return answers

    with concurrent.futures.ThreadPoolExecutor(len(DOMAINS)) as pool:
        clients = [pool.submit(client, domain) for domain in DOMAINS]
        try:
            yield
        finally:
            ended.set()
    answers = [answer for client in clients for answer in client.result()]
    failures = [answer.stderr for answer in answers if answer.returncode != 0]
    print(f"{len(failures)} of {len(answers)} requests failed", flush=True)
    assert answers and not failures, failures


def setup():
    cluster(3, cli=CLI)
    defaults.prepare(BEFORE)
    services = {"db": DATABASE, "web": WEB | REPLICAS | {"environment": {"MODE": "live"}}}
    released("machine", "cordon", "n2", "n3")
    deploy(BEFORE, "laptop", services, "db", volumes={"data": {}})
    released("machine", "uncordon", "n2", "n3")
    compose(BEFORE, "laptop", "up")
    deploy(BEFORE, "other", {"api": REPLICAS | {"x-martlet": {"port": 80, "domains": DOMAINS[1:]}}})
    for domain in DOMAINS:
        acme.until(f"'{domain}' is served", lambda domain=domain: request(domain).returncode == 0)
    defaults.surround()


def test_the_release_is_open():
    assert "a published port" in defaults.reached_from(PUBLIC)
    assert "another project" in defaults.reached_by_container(BEFORE)
    assert not defaults.patches_are_on(BEFORE)


def test_the_rollout_and_the_steps_of_the_changelog_fail_no_request():
    with load():
        martlet("update", "rollout", bundle("2"), "--soak", "5s", "--yes", "--timeout", "15m")
        for project in ("laptop", "other"):
            compose(AFTER, project, "up", "--yes")
        martlet("isolation", "on", "--yes")
        for token in query("cluster", "token", "list"):
            martlet("cluster", "token", "revoke", token["id"])
    assert {row["version"] for row in query("machine", "list")} == {"2"}


def test_it_has_the_defaults_of_a_new_cluster():
    """The store's history keeps what the release wrote in plain text, until it is compacted."""
    sh("n1", f"ip route replace {PUBLIC} via {defaults.PRIVATE}")
    held = [*ANSWERS["a disk in service holds"], "a file"]
    defaults.ask(AFTER, ANSWERS | {"a disk in service holds": held})


main(__doc__, globals(), setup)
