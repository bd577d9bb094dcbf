"""A program of Tests/Programs as a Compose project under load, on three members with the rig's registry."""

import contextlib
import dataclasses
import functools
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterable

import acme
import bucket
from application import LEDGER, RECOVERY_LIMIT, SETTINGS, machines
from container_images import IS_CONFINED, REGISTRY, serve_registry
from image_archives import builder_environment
from nodes import ROOT, rig, until
from releases import FOLDER, cluster, command, martlet, query

SOURCE = ROOT / "Tests" / "Programs"
PROJECT = FOLDER / "project"
# Seconds. No command may hang for longer.
COMMAND_LIMIT = 900


@functools.cache
def layers():
    return subprocess.check_output([SOURCE / "layers"], text=True).strip()


def publish(image, reference):
    """Pushes an image of push.py as NAME:TAG, and returns its digest."""
    return rig("outside", sys.executable, SOURCE / "push.py", REGISTRY, layers(), image, reference).stdout.strip()


def replace(name, old, new):
    """Edits a file of the project."""
    text = (PROJECT / name).read_text()
    assert old in text, f"'{name}' has no '{old}'"
    (PROJECT / name).write_text(text.replace(old, new))


def begin(*words, credential=None):
    """Starts `martlet compose` in the project's folder, as a script would."""
    print("$ martlet compose", *words, flush=True)
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    return subprocess.Popen(command("compose", *words, credential=credential), cwd=PROJECT, text=True, **pipes)


def finish(process, code=0):
    """Logs and returns the result. `code` is the expected exit code; None for any."""
    try:
        output, errors = process.communicate(timeout=COMMAND_LIMIT)
    finally:
        process.kill()
    print(*(f"  | {line}" for line in (errors + output).splitlines()), sep="\n", flush=True)
    assert code in (None, process.returncode), f"code {process.returncode}: {errors.splitlines()[-1:]}"
    return subprocess.CompletedProcess(process.args, process.returncode, output, errors)


def compose(*words, code=0, credential=None):
    return finish(begin(*words, credential=credential), code)


def services():
    """The rows of `compose ps` by service."""
    answer = until("the project is listed", lambda: query("compose", "ps", "--project-directory", PROJECT))
    return {row["service"]: row for row in answer["services"]}


def images():
    return {name: row["image"] for name, row in services().items()}


def fail_to_deploy(logged, *words):
    """`up` must exit with 1, show the container's reason, and leave every service with the image that it had."""
    before = images()
    errors = compose("up", "-d", *words, code=1).stderr
    assert logged in errors and "previous version" in errors, errors
    assert images() == before


def await_health():
    def states():
        return {row["state"] for row in services().values()}

    until("the services are healthy", lambda: states() == {"healthy"}, RECOVERY_LIMIT)


def ask(url, *options):
    """The first machine's answer that is a success; None if none has one. Nothing waits for the program."""
    answers = (acme.curl(url, address, "--fail", *options, ca=None) for address in machines().values())
    return next((answer.stdout for answer in answers if answer.returncode == 0), None)


def get(url, *options):
    return until(f"'{url}' is answered", lambda: ask(url, *options))


@dataclasses.dataclass
class Program:
    # Its folder in SOURCE, its project, and its name in client.py.
    name: str
    # Returns all that the program has of what the client has seen acknowledged.
    read_rows: Callable[[], Iterable[str]]

    def boot(self):
        layers()
        shutil.copytree(SOURCE / self.name, PROJECT, ignore=shutil.ignore_patterns("__pycache__"))
        (PROJECT / ".env").write_text(f"COMPOSE_PROJECT_NAME={self.name}\nREGISTRY={REGISTRY}\n")
        cluster(3, settings=SETTINGS)
        os.environ.update(builder_environment())
        serve_registry()

    def start_client(self, *options):
        client = [SOURCE / "client.py", *options, self.name, LEDGER.path]
        rig("spawn", sys.executable, *map(str, client), *machines().values())
        self.await_rows(20)

    def await_rows(self, count=5):
        known = acknowledged()
        until("new rows are acknowledged", lambda: len(acknowledged() - known) >= count, RECOVERY_LIMIT)

    @contextlib.contextmanager
    def keeping_data(self, title, may_fail=True):
        """After the block, the program must work without a further command, and have all that it has acknowledged."""
        assert acknowledged(), "the installation has failed"
        began = time.monotonic()
        yield
        await_health()
        self.await_rows()
        summary = LEDGER.compare(self.read_rows, began)
        print(f"{title}: {summary}", flush=True)
        summary.check()
        assert may_fail or not summary.failures, summary.failures

    def confine(self, *options):
        """Root confines the running project with these options. Returns its deployer's credential."""
        with self.keeping_data("confinement"):
            martlet("compose", "confine", self.name, "--yes", *options)
            credential = martlet("cluster", "credential", "--project", self.name).stdout.strip()
            for service in services():
                words = "compose", "-p", self.name, "exec", "-T", service, "sh", "-ec", IS_CONFINED
                until(
                    f"'{service}' has restarted",
                    lambda words=words: martlet(*words, code=None, credential=credential).returncode == 0,
                    RECOVERY_LIMIT,
                )
        return credential

    def move_and_restore(self, credential):
        """The deployer does it to every volume. Rows after the backups are lost, so no `keeping_data` may follow."""
        martlet("backup", "target", "set", bucket.start(fails_every=10**6))
        deployer = functools.partial(martlet, credential=credential)

        def homes():
            rows = json.loads(deployer("volume", "list", "--json").stdout)
            return {row["name"]: row["machine"] for row in rows if row["state"] == "current"}

        first = homes()
        assert first, "the project has no volume"
        with self.keeping_data(f"moves of {', '.join(first)}"):
            for name, home in first.items():
                # Volumes of one service move together.
                if homes()[name] == home:
                    deployer("volume", "move", name, next(other for other in machines() if other != home))
        assert all(homes()[name] != home for name, home in first.items())
        saved = acknowledged()
        with self.keeping_data("backups"):
            for name in first:
                deployer("volume", "backup", name)
        later = acknowledged()
        self.await_rows()
        later = acknowledged() - later
        for name in first:
            deployer("volume", "restore", name, "latest", "--yes")
        await_health()
        rows = set(self.read_rows())
        assert saved <= rows and not later <= rows, (saved - rows, later & rows)
        self.await_rows()


def acknowledged():
    return {entry.row for entry in LEDGER.entries() if entry.error is None}


def crash(name):
    """The machine stays down until the cluster has noticed."""
    rig("crash", name)
    try:
        until(f"'{name}' is offline", lambda: any(not row["there"] for row in query("machine", "list") or []))
    finally:
        rig("start", name)
    martlet("status", "--wait")
