"""The sample application's database moves and comes back from a bucket, under load. The tests run in order."""

import json
import os
import random
import time

import acme
import conda_forge
import disasters
from application import LEDGER, machines
from backup_bucket import BUCKET, KEY_ID, SECRET
from compose_site import SHOP, await_rows, get, serving
from data_faults import NAME, VOLUME, add_standby, certificate, write_off
from image_nodes import main, node, rig, until
from releases import FOLDER, bundle, martlet, problem_kinds, query, sh
from volume_copies import VOLUMES, home, kept_copies, next_standby, prune_diverged, rows, states

NODES = ["n1", "n2", "n3", "n4"]
SEED = int(os.environ.get("MARTLET_SOAK_SEED") or time.time())
PHASES = ["preparing", "copying to", "stopping", "copying the rest", "switching", "waiting for the units"]
CHECK = """
    postgres -c unix_socket_directories=/tmp -c fsync=off >&2 &
    until pg_isready --quiet; do kill -0 $!; usleep 100000; done
    pg_amcheck --install-missing --heapallindexed --parent-check postgres
    pg_dump --data-only postgres
"""


def start_bucket():
    """Starts MinIO on the bridge, and sets the variables that reach it."""
    (FOLDER / "minio" / BUCKET).mkdir(parents=True)
    endpoint = f"{acme.BRIDGE}:9000"
    variables = [f"HOME={FOLDER}", f"MINIO_ROOT_USER={KEY_ID}", f"MINIO_ROOT_PASSWORD={SECRET}", "MINIO_UPDATE=off"]
    minio = str(conda_forge.program("minio", "minio-server"))
    rig("spawn", "env", *variables, minio, "server", str(FOLDER / "minio"), "--quiet", "--address", endpoint)
    until("MinIO is ready", lambda: not acme.outside_curl("--fail", f"{endpoint}/minio/health/cluster").returncode)
    os.environ.update(AWS_ACCESS_KEY_ID=KEY_ID, AWS_SECRET_ACCESS_KEY=SECRET, AWS_ENDPOINT_URL=f"http://{endpoint}")
    os.environ.pop("AWS_CA_BUNDLE", None)


def setup():
    print("seed", SEED)
    SHOP.boot()
    SHOP.deploy()


def has_reached(phase, target):
    """Whether the move is in this phase or beyond."""
    later = tuple(PHASES[PHASES.index(phase) :])
    return any(row["machine"] == target or (row["activity"] or "").startswith(later) for row in rows(VOLUME, "current"))


def move_with_a_crash(target, victim, phase):
    martlet("volume", "move", NAME, target, "--no-block")
    until(f"the move is {phase}", lambda: has_reached(phase, target), pause=0.02)
    rig("crash", victim)
    rig("start", victim)
    until("one copy is left, on the target", lambda: states(VOLUME) == [(target, "current")], patience=300)
    disasters.await_whole(NODES)
    SHOP.await_health()


def test_ten_moves_with_crashes_lose_no_row():
    chance = random.Random(SEED)
    for _ in range(10):
        source = home(VOLUME)
        target = chance.choice([name for name in NODES if name != source])
        victim, phase = chance.choice([source, target, chance.choice(disasters.MEMBERS)]), chance.choice(PHASES)
        with serving(f"{source} to {target}, with a crash of {victim} while {phase}", may_fail=True):
            move_with_a_crash(target, victim, phase)


def check_copy(row, image):
    """Starts PostgreSQL on a clone of the standby copy. It must have the rows from before the copy's time."""
    name, copied = row["machine"], row["copied"] - (time.time() - time.monotonic())
    clone = "rm -rf /var/clone; cp -a $(ls -d copy-*/data | tail -n 1) /var/clone; rm /var/clone/data/postmaster.pid"
    sh(name, f"cd {VOLUMES}/.martlet-copies/{VOLUME}; flock . sh -ec '{clone}'")
    options = ["--rm", "--network=none", "--user=postgres", "--volume=/var/clone:/var/lib/postgresql"]
    dumped = set(node(name, "podman", "run", *options, image, "sh", "-ec", CHECK).stdout.split())
    expected = {entry.row for entry in LEDGER.entries() if entry.error is None and entry.time < copied}
    assert expected and expected <= dumped, f"{len(expected - dumped)} rows are missing"


def test_twenty_standby_copies_start_and_pass_amcheck():
    add_standby("5s")
    with serving("a switch to the standby", may_fail=True):
        # The standby copy is then on a machine that has the image.
        martlet("volume", "move", NAME, next_standby(VOLUME)["machine"])
    image = sh(home(VOLUME), f"podman ps --filter volume={VOLUME} --format '{{{{.ImageID}}}}'")
    pauses = []
    with serving("twenty standby copies", may_fail=True):
        for _ in range(20):
            row = next_standby(VOLUME, after=time.time())
            check_copy(row, image)
            pauses.append(row["pause_ms"])
    print("pauses in ms:", sorted(pauses))
    assert min(pauses) > 0 and len(kept_copies(row["machine"], VOLUME)) <= 2


def test_an_emptied_database_returns_from_the_standby_copy_that_was_set_aside():
    def losses():
        return [row for row in (query("health") or {}).get("problems", []) if row["kind"] == "volume-began-again"]

    saved = set(json.loads(get("/rows")))
    with serving("the volume is emptied, and the old copy promoted", may_fail=True):
        martlet("unit", "stop", "shop:db")
        standby = next_standby(VOLUME, after=time.time() + 1)["machine"]
        emptied = time.monotonic()
        sh(home(VOLUME), f"mkdir /var/emptied; mv {VOLUMES}/{VOLUME}/_data/* /var/emptied; rm -r /var/emptied")
        martlet("unit", "start", "shop:db")
        await_rows(machines().values())
        assert saved and not saved & set(json.loads(get("/rows")))
        # The second copy of the new database would reuse the files of the good one.
        for _ in range(2):
            next_standby(VOLUME, after=time.time())
        (loss,) = until("the loss is reported", losses)
        assert any(path in loss["cause"] for path in kept_copies(standby, VOLUME)), loss
        martlet(*loss["command"].split()[1:], "--yes")
        write_off(emptied, time.monotonic())
    assert home(VOLUME) == standby and not losses()
    martlet("volume", "prune", NAME, "--yes")
    next_standby(VOLUME, after=time.time())
    until("the cluster is healthy", lambda: problem_kinds() == set())


def test_the_database_switches_before_its_machine_reboots():
    def moves():
        return martlet("events", "--unit", "shop:db.service", "--lines", "1000").stdout.count("has moved here")

    before = moves()
    assert "switches to its standby copy" in martlet("update", "plan", bundle("2")).stdout
    SHOP.roll_out()
    assert moves() > before


def test_the_site_returns_from_the_bucket_after_all_machines_are_destroyed():
    start_bucket()
    martlet("backup", "target", "set", f"s3://{BUCKET}")
    martlet("store", "put", "colour", "red")
    saved, served = set(json.loads(get("/rows"))), certificate()
    martlet("volume", "backup")
    rig("crash", "n4")
    disasters.replace(disasters.MEMBERS)
    disasters.await_blank(disasters.MEMBERS)
    disasters.recover("--backup", "latest")
    SHOP.await_health()
    assert saved and saved <= set(json.loads(get("/rows", "10.99.0.1")))
    assert certificate() == served != "" and "red" in martlet("store", "get", "colour").stdout
    martlet("machine", "remove", "n4", "--yes")
    disasters.erase_and_start("n4")
    disasters.await_whole(NODES)
    await_rows(machines().values())
    prune_diverged()
    until("the cluster is healthy", lambda: problem_kinds() == set())


if __name__ == "__main__":
    main(__doc__, globals(), setup)
