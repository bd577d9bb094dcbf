"""A Compose project as an HTTPS site under load, on three members and a worker without a registry.

The sample application and WordPress both go through these steps. Their service `web` answers as
Tests/Application/images/web/server.py does, so they share its client.
"""

import contextlib
import dataclasses
import json
import os
import pathlib
import shutil
import subprocess
import sys
import time

import acme
from application import LEDGER, RECOVERY_LIMIT, SOURCE, Deployment, await_runs, machines
from image_archives import builder_environment
from nodes import rig, until
from releases import FOLDER, bundle, cluster, martlet, query

DOMAIN = "shop.test"
PROJECT = FOLDER / "project"
FILE = PROJECT / "compose.yaml"


def compose(*words, code=0):
    return martlet("compose", "-f", FILE, *words, code=code)


def services():
    """The rows of `compose ps` by service."""
    answer = until("the project is listed", lambda: query("compose", "ps", "--file", FILE))
    return {row["service"]: row for row in answer["services"]}


def get(path, address=None):
    """The site's answer through one machine or any. The certificate must be valid."""

    def answer(address):
        return acme.curl(f"https://{DOMAIN}{path}", address, "--fail").stdout

    addresses = [address] if address else machines().values()
    return until(f"'{path}' is answered", lambda: next(filter(None, map(answer, addresses)), None))


def await_rows(addresses):
    since, addresses = time.monotonic(), set(addresses)

    def working():
        return {entry.address for entry in LEDGER.entries(since) if entry.error is None}

    until("rows are acknowledged through every machine", lambda: working() >= addresses)


@contextlib.contextmanager
def serving(title, may_fail=False, without=None):
    """The ledger's check must pass after the block, and no request may fail unless that is allowed."""
    began = time.monotonic()
    yield
    await_rows(address for name, address in machines().items() if name != without)
    summary = LEDGER.compare(lambda: json.loads(get("/rows")), began)
    print(f"{title}: {summary}", flush=True)
    summary.check()
    assert may_fail or not summary.failures, summary.failures


@contextlib.contextmanager
def edited(path, old, new):
    text = path.read_text()
    assert old in text, f"'{path}' has no '{old}'"
    path.write_text(text.replace(old, new))
    try:
        yield
    finally:
        path.write_text(text)


@dataclasses.dataclass
class Site:
    # It has compose.yaml, and a script `prepare` that completes a copy.
    source: pathlib.Path
    # A file of the web tier's image, with the greeting that the front page shows.
    code: str
    greeting: str
    # Whether it answers /runs.
    has_runs: bool = False

    def prepare(self):
        shutil.copytree(self.source, PROJECT, ignore=shutil.ignore_patterns("base", "__pycache__"))
        subprocess.run([self.source / "prepare", PROJECT], check=True)
        (PROJECT / ".env").write_text(f"DOMAIN={DOMAIN}\n")
        os.environ.update(builder_environment())

    def boot(self, settings=(), members=3, workers=1):
        self.prepare()
        cluster(members, workers, settings)
        acme.start()

    def deploy(self):
        done = compose("up")
        assert f"https://{DOMAIN}/" in done.stdout, done.stdout
        for address in machines().values():
            answer = acme.curl(f"https://{DOMAIN}/", address, "--fail")
            assert self.greeting in answer.stdout, f"'up' has returned, but {address} answers: {answer.stderr}"
        client = [SOURCE / "client.py", "--domain", DOMAIN, "--ca", acme.ROOT, LEDGER.path]
        rig("spawn", sys.executable, *map(str, client), *machines().values())
        await_rows(machines().values())
        if self.has_runs:
            LEDGER.runs.read = lambda: json.loads(get("/runs"))
            await_runs()
        return done

    def deploy_new_version(self):
        """Returns the changes."""
        code, old = PROJECT / self.code, self.greeting
        self.greeting = old.replace("Hello", "Welcome")
        code.write_text(code.read_text().replace(old, self.greeting))
        with serving("a new version"):
            changes = json.loads(compose("up", "--json").stdout)["changes"]
            assert all(self.greeting in get("/", address) for address in machines().values())
        return {change["service"]: change["changes"] for change in changes}

    def deploy_broken_version(self, fault, logged):
        """`fault` is put before the greeting's quote, and makes the web tier log `logged`."""
        before = {name: row["image"] for name, row in services().items()}
        with serving("a broken version"), edited(PROJECT / self.code, f'"{self.greeting}', fault + '"Broken'):
            done = compose("up", code=1)
        assert logged in done.stderr and "back at its previous version, and healthy" in done.stderr, done.stderr
        assert {name: row["image"] for name, row in services().items()} == before
        assert self.greeting in get("/")

    def renew_certificate(self):
        def served(address):
            answer = acme.curl(f"https://{DOMAIN}/", address, "--output", "/dev/null", "--write-out", "%{certs}")
            return answer.stdout

        before = served("10.99.0.1")
        with serving("a certificate renewal"):
            martlet("ingress", "renew", DOMAIN)
            after = {served(address) for address in machines().values()}
        assert len(after) == 1 and after.isdisjoint({before, ""})

    def crash_ingress_machine(self):
        """The machine has an instance of the web tier, and not the database."""
        rows = services()
        name = max(set(rows["web"]["machines"]) - set(rows["db"]["machines"]))
        with serving(f"a crash of {name}", may_fail=True, without=name):
            rig("crash", name)
            try:
                until(f"the web tier has left '{name}'", lambda: name not in services()["web"]["machines"])
                self.await_health()
            except AssertionError:
                rig("start", name)
                raise
        with serving(f"the return of {name}"):
            rig("start", name)

    def roll_out(self):
        with serving("an OS rollout", may_fail=True):
            martlet("update", "rollout", bundle("2"), "--soak", "10s", "--yes", "--timeout", "15m")
        assert {row["version"] for row in query("machine", "list")} == {"2"}
        self.await_health()

    def await_health(self):
        good = {"healthy", "scheduled", "succeeded", "exited"}
        until("the services are healthy", lambda: {row["state"] for row in services().values()} <= good)


def await_shop():
    def is_complete():
        healthy = {name: row["healthy"] for name, row in services().items() if name not in ("report", "seed")}
        return healthy == {"db": 1, "cache": 1, "web": 3, "invoices": 1}

    until("every replica is healthy", is_complete, RECOVERY_LIMIT)
    await_runs()


# The sample application, for the steps above and for those of application_faults.py.
SHOP = Site(SOURCE, "images/web/server.py", "Hello from the shop", has_runs=True)
WEB_IMAGE = "localhost/shop-web:latest"
DEPLOYED = Deployment("shop:", "shop_pgdata", WEB_IMAGE, [], lambda path: json.loads(get(path)), await_shop)
