"""A year of a project on three members with default settings. The tests run in order.

The soak has 200 deployments of 30 services with three rollouts and a staging copy, and a run by hand the first few.
After each step the replicas are spread, no protection is less than before, no request for the front page has failed,
and no row is missing.
"""

import collections
import contextlib
import json
import os
import re
import sys
import time

import acme
import footprint
import year_project
from application import SOURCE, Ledger, machines
from image_archives import builder_environment
from image_nodes import main, needs, rig, until
from nodes import IS_SOAK, rig_folder
from releases import FOLDER, bundle, cluster, martlet, query, sh
from volume_copies import rows
from year_project import NAMED, REPLICAS, Protections

SERVICES, DEPLOYMENTS, FIRST = (30, 200, 20) if IS_SOAK else (6, 5, 4)
# The release that follows a deployment. The last is early, because a reboot hides what the daemons' memory has gained.
ROLLOUTS = {25: "2", 35: "2.2", 45: "2.3"}
STAGING = 30
DOMAIN, VOLUME = "year.test", "year:year_rows"
PAGES, ROWS = Ledger(rig_folder() / "pages.jsonl"), Ledger(rig_folder() / "rows.jsonl")
MIB = 1 << 20

# What may grow, by how much at most, and where the manual says so.
# A member's newest six backups, and one for each of six hours and of the day before: backups.md.
RETAINED_BACKUPS = 6 + 6 + 1
RETAINED_KEYS = {
    # The last 10,000 events: dashboard.md.
    "events": 10_000 * 400,
    # The hashes of replaced secrets: compose.md. The keys of the staging copy's certificates: certificates.md.
    "secrets": 64 * 1024 + 3 * 2560,
    # Each member's list of its backups, and each machine's recent outages: backups.md, health.md.
    "health": 3 * (RETAINED_BACKUPS * 100 + 512),
    # Images, for an hour after their version has left the history: images.md.
    "pushed": DEPLOYMENTS * 1024,
}
if not IS_SOAK:
    # The history has six of its ten versions at first, and seven at the end.
    RETAINED_KEYS |= {"history": 1536, "history-units": 7168}
RETAINED_FILES = {
    # The client's rows, in the volume and its copies.
    "var/lib/containers/storage/volumes": 8 * MIB,
    # podman's images, until the disk is 85 % full: containers.md. A release adds a layer of a few bytes.
    "var/lib/containers": DEPLOYMENTS * 32 * 1024 + 3 * MIB,
    "var/lib/martlet/scheduler/.blobs": DEPLOYMENTS * 16 * 1024 + 3 * MIB,
    # The bundles of two releases: updates.md.
    "var/lib/martlet/update/bundles": 2 * 140 * MIB,
    # A day of points: logs.md.
    "var/lib/martlet/scheduler/.usage": 4 * MIB,
    # The access log and the journal: requests.md, resources.md.
    "var/lib/martlet/requests": 128 * MIB,
    "var/log": (SERVICES * 64 + 3 * 32) * MIB,
    # 48 hours of revisions, whose pages are used again, and a second segment of the WAL: store.md.
    "var/lib/martlet/store": 128 * MIB,
}
# Images, the services' addresses and the results of moves stay for up to an hour, and certificates until they expire.
OUTLASTS_DOWN = re.compile(
    r"pushed/|network/plan/services/|volumes/\w+:\+operation\."
    r"|secrets/\.ingress/|network/ingress/(certificates|orders|renewals)/"
)
# A member's buffers fill up to a level that does not depend on the size of the store: store.md.
RETAINED_BY_A_MEMBER = 64 * MIB


class Year:
    """What has been deployed so far."""

    def __init__(self):
        self.checkouts, self.protections = year_project.checkouts(), Protections()
        self.editions = [0] * (SERVICES - len(NAMED))
        self.count = self.release = self.epoch = 0
        self.first_footprint = None

    def variables(self):
        return {"DOMAIN": DOMAIN, "PORT": 1883, "EPOCH": self.epoch, "PAYMENT_KEY": f"key-{self.protections.key}"}

    def commit(self):
        """The checkouts take turns. Returns the one with the new commit."""
        self.count += 1
        self.checkouts.reverse()
        own, other = self.checkouts
        own.pull(other)
        # Each release changes three workers; some also the front page's image and its key, and a few all services.
        for number in range(3):
            self.editions[(3 * self.count + number) % len(self.editions)] = self.count
        if self.count % 4 == 0:
            self.release, self.protections.key = self.count, self.count
        if self.count % 20 == 0:
            self.epoch = self.count
        if self.count == 2:
            self.protections.has_standby = self.protections.is_admin_closed = True
        if self.count % 50 == 2:
            self.protections.kept_backups += 5
        files = {"compose.yaml": year_project.compose_file(self.protections, self.editions)}
        own.commit(files | {"release": str(self.release)}, self.variables())
        return own


year = None


def compose(*words, code=0):
    return martlet("compose", "-p", "year", *words, code=code)


def get(host, path="/", *options):
    return acme.curl(f"https://{host}{path}", "10.99.0.2", *options).stdout


def read_rows(host=f"book.{DOMAIN}"):
    return json.loads(until("the rows are served", lambda: get(host, "/rows", "--fail")))


def places():
    answer = query("compose", "ps", "-p", "year") or {"services": []}
    return {row["service"]: (row["state"], len(set(row["machines"]))) for row in answer["services"]}


def assert_spread(eligible):
    wanted = {name: ("healthy", min(count, eligible)) for name, count in REPLICAS.items()}
    until("the replicas are spread", lambda: places().items() >= wanted.items(), patience=300)


def assert_protected():
    wanted = year.protections
    key = compose("exec", "-T", "web", "/bin/busybox", "sh", "-c", "echo $PAYMENT_KEY").stdout
    assert key == f"key-{wanted.key}\n", key
    unit = martlet("unit", "cat", "year:book").stdout
    assert re.search(rf"^Backup=.*\bkeep={wanted.kept_backups}\b", unit, re.MULTILINE), unit
    if wanted.is_admin_closed:
        assert get(f"admin.{DOMAIN}", "/", "--output", "/dev/null", "--write-out", "%{http_code}") == "403"
    if wanted.has_standby:
        assert "\nStandby=" in unit, unit
        until("the volume has its standby copy", lambda: rows("year_rows", "standby"))


@contextlib.contextmanager
def step(title, eligible=3):
    began = time.monotonic()
    yield
    took = time.monotonic() - began
    assert_spread(eligible)
    assert_protected()
    failures = collections.Counter(entry.error for entry in PAGES.entries(began) if entry.error)
    print(f"{title}: {took:.1f} s, {failures.total()} requests for the front page failed", flush=True)
    assert not failures, failures
    ROWS.compare(read_rows, began).check()


def deploy():
    with step(f"deployment {year.count + 1}"):
        year.commit().compose("up")


def roll_back():
    with step("a rollback"):
        compose("rollback")


def deploy_from_the_old_checkout():
    before = query("compose", "ps", "-p", "year")["version"]
    with step("an old checkout"):
        refusal = year.checkouts[1].compose("up", code=None)
    assert refusal.returncode != 0 and "--yes" in refusal.stderr, refusal
    assert query("compose", "ps", "-p", "year")["version"] == before


def roll_out(version):
    with step(f"the rollout of {version}"):
        martlet("update", "rollout", bundle(version), "--yes", "--timeout", "20m")
    assert {row["version"] for row in query("machine", "list")} == {version}


def try_a_staging_copy():
    """It gets the data of production, but not its public port."""
    checkout, archive = year.checkouts[0], FOLDER / "rows.tar"
    staging = ("-p", "staging", "--env-file", checkout.folder / "staging.env")
    variables = year.variables() | {"DOMAIN": "staging.test"}
    with step("a staging copy"):
        checkout.write_variables(variables, "staging.env")
        refusal = checkout.compose(*staging, "up", code=1).stderr
        assert "1883" in refusal and "'year'" in refusal, refusal
        acknowledged = {entry.row for entry in ROWS.entries() if entry.error is None}
        martlet("volume", "export", VOLUME, "-o", archive)
        martlet("volume", "import", "staging:staging_rows", archive, "--yes")
        checkout.write_variables(variables | {"PORT": 1884}, "staging.env")
        checkout.compose(*staging, "up")
        assert set(read_rows("book.staging.test")) >= acknowledged
    deploy()
    with step("the end of the staging copy"):
        checkout.compose(*staging, "down", "--volumes", "--yes")


def live_until(count):
    """The deployments that add a protection or replace the key are followed by the mistakes that would undo them."""
    while year.count < count:
        deploy()
        if year.count % 50 == 2 or year.count % 12 == 4:
            deploy_from_the_old_checkout()
            roll_back()
        if year.count in ROLLOUTS:
            roll_out(ROLLOUTS[year.count])
        if year.count == STAGING:
            try_a_staging_copy()


def measure():
    """Sizes by what they are of."""
    martlet("health", "--wait", "--timeout", "3m")
    footprint.compact()
    sizes = collections.Counter()
    for key, size in footprint.system_keys().items():
        sizes["keys", key.partition("/")[0]] += size
    for name in machines():
        for unit, size in footprint.memory(name).items():
            sizes["memory", f"{name} {unit}"] = size
        for path, size in footprint.files(name).items():
            if path.startswith("var/lib/martlet/backups/") and path.endswith(".backup"):
                sizes["backups", name] += 1
            elif folder := next((each for each in RETAINED_FILES if path.startswith(each)), None):
                sizes["files", f"{name} {folder}"] += size
            else:
                # A unit takes its files along when it moves.
                sizes["files", "the rest of all machines"] += size
    return sizes


def allowance(kind, name, before):
    """What may be added to a size. Beyond retention, that is what differs between two readings."""
    if kind == "backups":
        return RETAINED_BACKUPS - before
    if kind == "keys":
        return RETAINED_KEYS.get(name, before // 10 + 2048)
    if kind == "files":
        return RETAINED_FILES.get(name.partition(" ")[2], 2 * MIB)
    return RETAINED_BY_A_MEMBER if "martlet-store" in name else before // 10 + 2 * MIB


def setup():
    global year
    os.environ.update(builder_environment())
    cluster(3)
    acme.start()
    year_project.push_image()
    year = Year()
    year.commit().compose("up")
    for ledger, options in ((PAGES, ["--front-page", "--domain", DOMAIN]), (ROWS, ["--domain", f"book.{DOMAIN}"])):
        ledger.path.with_suffix(".jsonl.light").touch()
        words = [SOURCE / "client.py", *options, "--ca", acme.ROOT, ledger.path, *machines().values()]
        rig("spawn", sys.executable, *map(str, words))
        until("it is answered", lambda: any(entry.error is None for entry in ledger.entries()))


def test_deployments_and_rollbacks_keep_every_protection():
    live_until(FIRST)
    year.first_footprint = measure()


@needs(test_deployments_and_rollbacks_keep_every_protection)
def test_replicas_return_to_a_drained_machine():
    (web,) = [row for row in query("compose", "ps", "-p", "year")["services"] if row["service"] == "web"]
    name = web["machines"][0]
    with step("a drain", eligible=2):
        martlet("machine", "drain", name, "--move-volumes", "--timeout", "5m")
    with step("the machine's return"):
        martlet("machine", "uncordon", name)


@needs(test_deployments_and_rollbacks_keep_every_protection)
def test_in_the_rest_of_the_year_nothing_grows_beyond_its_retention():
    live_until(DEPLOYMENTS)
    grown, sizes = [], measure()
    # Deployments have reloaded systemd all the time since the last reboots.
    assert not IS_SOAK or all(sizes["backups", name] for name in machines()), sizes
    for (kind, name), size in sorted(sizes.items()):
        before = year.first_footprint[kind, name]
        print(f"{kind} of {name}: {before:,} after {FIRST} deployments, {size:,} after {year.count}")
        if size > before + allowance(kind, name, before):
            grown.append((kind, name, before, size))
    assert not grown, grown


@needs(test_deployments_and_rollbacks_keep_every_protection)
def test_reloads_of_systemd_do_not_put_off_the_first_backup():
    def timer(key):
        path = "/org/freedesktop/systemd1/unit/martlet_2dbackup_2etimer"
        words = f"org.freedesktop.systemd1 {path} org.freedesktop.systemd1.Timer {key}"
        return json.loads(sh("n1", f"busctl --json=short get-property {words}"))["data"]

    def deadlines():
        sh("n1", "systemctl daemon-reload")
        return {due for _, _, due in timer("TimersMonotonic") if due}

    assert deadlines() & deadlines() or timer("LastTriggerUSecMonotonic")


@needs(test_deployments_and_rollbacks_keep_every_protection)
def test_down_ends_and_leaves_nothing():
    # Whether the timer has run a backup of the volume yet depends on the host's speed. It fails for lack of a target.
    for name in machines():
        sh(name, "systemctl start martlet-backup-volumes")
    until("the attempt is recorded", lambda: any("+backup." in key for key in footprint.system_keys()))
    compose("down", "--volumes", "--yes", "--timeout", "5m")

    def leftovers():
        keys = footprint.system_keys()
        return [key for key in keys if re.search("year|staging", key) and not OUTLASTS_DOWN.match(key)]

    until("nothing else is left", lambda: not leftovers())
    martlet("health", "--wait", "--timeout", "2m")
    year.checkouts[0].compose("up", "book")


if __name__ == "__main__":
    main(__doc__, globals(), setup)
