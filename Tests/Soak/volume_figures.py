"""Times the moves and standby copies of a PostgreSQL database of 1 GB; see docs/reference/benchmarks.md."""

import json
import statistics
import subprocess
import sys
import time

from application import LEDGER, machines
from compose_site import PROJECT, await_rows, compose, get
from image_nodes import rig, until, write
from releases import command, martlet, sh
from volume_copies import VOLUMES, home, next_standby, states
from volume_soak import NAME, SHOP, VOLUME

ROWS = 125_000
# Each row fills a page of 8 KiB.
FILL = f"""CREATE UNLOGGED TABLE big (n int, pad text STORAGE PLAIN) WITH (autovacuum_enabled = off);
    INSERT INTO big SELECT n, repeat(md5(n::text), 250) FROM generate_series(1, {ROWS}) n"""
DAEMON = "[copy]\npath = /var/plain\nread only = no\nuid = 0\ngid = 0\n"


def sql(*statements):
    return compose("exec", "db", "psql", "-tA", *(f"--command={text}" for text in statements)).stdout.strip()


def show(title, values, unit):
    print(
        f"{title}: {statistics.median(values):.2f} {unit} ({', '.join(f'{value:.2f}' for value in values)})", flush=True
    )


def outage(action):
    began = time.monotonic()
    action()
    await_rows(machines().values())
    summary = LEDGER.compare(lambda: json.loads(get("/rows")), began)
    assert not summary.missing
    return summary.outage


def move(target):
    """Returns the seconds of all passes before the units stop."""
    with subprocess.Popen(
        command("volume", "move", NAME, target), stderr=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True
    ) as cli:
        times = {" ".join(line.split()[1:3]): time.monotonic() for line in cli.stderr}
    assert cli.returncode == 0, times
    until("the old copy is deleted", lambda: states(VOLUME) == [(target, "current")])
    return times["stopping the"] - times["copying to"]


def plain_rsync(source, target):
    """To rsync's own daemon without encryption, until the data is on the disk."""
    write(target, "/run/rsyncd.conf", DAEMON)
    sh(target, "mkdir /var/plain; sync; rsync --daemon --config=/run/rsyncd.conf </dev/null")
    began = time.monotonic()
    sh(source, f"rsync -aHAXS --numeric-ids {VOLUMES}/{VOLUME}/_data/ {machines()[target]}::copy || test $? = 24")
    sh(target, "sync -f /var/plain")
    seconds = time.monotonic() - began
    sh(target, "pkill rsync; rm -r /var/plain; sync")
    return seconds


def time_moves(rounds):
    restarts, moves, ours, plain = [], [], [], []
    for _ in range(rounds):
        source = home(VOLUME)
        target = "n3" if source == "n4" else "n4"
        restarts.append(outage(lambda: martlet("unit", "restart", "shop:db")))
        plain.append(plain_rsync(source, target))
        moves.append(outage(lambda target=target: ours.append(move(target))))
    show("outage of a restart", restarts, "s")
    show("outage of a move", moves, "s")
    show("first copy", ours, "s")
    show("plain rsync", plain, "s")


def scatter(pages):
    """A command that overwrites random pages of the large table's file, which is not read again."""
    path = f"{VOLUMES}/{VOLUME}/_data/data/" + sql("SELECT pg_relation_filepath('big')")
    one = f"dd if=/dev/urandom of={path} bs=8k count=1 seek=PAGE conv=notrunc status=none"
    return f"shuf -i 1-{ROWS - 1} -n {pages} | xargs -I PAGE {one}"


def start_steady_writes():
    sh(home(VOLUME), f"systemd-run --unit=writes sh -c 'while :; do {scatter(1)}; sleep 0.5; done'")
    # In the database's cgroup it is frozen with that.
    group = "$(find /sys/fs/cgroup -path '*/shop:db.service/runtime/cgroup.procs')"
    sh(home(VOLUME), f"for file in {group}; do systemctl show --value -p MainPID writes >$file; done")


def time_standby(rounds):
    file = PROJECT / "compose.yaml"
    file.write_text(file.read_text().replace("\n  pgdata:\n", "\n  pgdata: {x-martlet: {standby: 10s pause=1m}}\n"))
    compose("up", "--no-build")
    copies = [next_standby(VOLUME, after=next_standby(VOLUME)["copied"])]
    for _ in range(rounds):
        sh(home(VOLUME), scatter(128))
        copies.append(next_standby(VOLUME, after=copies[-1]["copied"]))
    show("pause", [row["pause_ms"] / 1e3 for row in copies[1:]], "s")
    show("sent after 1 MB of scattered writes", [row["network_bytes"] / 1e6 for row in copies[1:]], "MB")
    start_steady_writes()
    pauses = [next_standby(VOLUME, after=time.time())["pause_ms"] / 1e3 for _ in range(rounds)]
    show("pause while the 1 GB file is being written", pauses, "s")


def main(rounds):
    SHOP.boot()
    SHOP.deploy()
    print(
        "database:",
        sql(FILL, "VACUUM FREEZE big", "CHECKPOINT", "SELECT pg_database_size('postgres')").split()[-1],
        "bytes",
    )
    time_moves(rounds)
    time_standby(rounds)


if __name__ == "__main__":
    try:
        main(int(sys.argv[1]))
    finally:
        rig("down")
