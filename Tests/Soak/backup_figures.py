"""Measures backups and restores of volumes to MinIO, beside plain restic on their directories."""

import argparse
import contextlib
import os
import re
import subprocess
import time
from pathlib import Path

from backup_bucket import BUCKET
from compose_site import PROJECT, SHOP, compose
from container_images import save
from image_nodes import rig
from nodes import RIG
from releases import FOLDER, martlet, sh
from volume_copies import VOLUMES, home
from volume_figures import sql
from volume_soak import NAME, VOLUME, start_bucket

# With its entry in the index. A row has 512 hex digits, which compress to half.
ROW_BYTES = 608
PAD = " || ".join(f"sha512(int8send(4 * n + {part}))" for part in range(4))
POLICY = "keep=100 pause=10m"
FILES = f"[Service]\nStateDirectory=files\nExecStart=sleep infinity\n[X-Martlet]\nBackup={POLICY}\n"
# The command lines of the processes whose memory is added up.
GROUPS = {
    "restic and its caller": re.compile(r"restic |martlet (backup run|volume restore) "),
    "the volume's machine": re.compile(r"rsync |tar |\S*martlet-scheduler volume "),
}


def memory():
    """The MiB of each group's running processes, each at its own peak."""
    sums = dict.fromkeys(GROUPS, 0)
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, IndexError):
            line = (process / "cmdline").read_text(errors="replace").replace("\0", " ")
            for group in (group for group, pattern in GROUPS.items() if pattern.match(line)):
                sums[group] += int(re.findall(r"VmHWM:\s*(\d+)", (process / "status").read_text())[0]) / 1024
    return sums


def measure(title, machine, *words):
    began, peaks = time.monotonic(), dict.fromkeys(GROUPS, 0)
    with subprocess.Popen([RIG, "exec", machine, *words], stdout=subprocess.DEVNULL) as process:
        while process.returncode is None:
            peaks = {group: max(size, peaks[group]) for group, size in memory().items()}
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(0.5)
    assert process.returncode == 0, title
    sizes = "".join(f", {size:.0f} MiB for {group}" for group, size in peaks.items() if size)
    print(f"  {title}: {time.monotonic() - began:.1f} s{sizes}", flush=True)


class Trial:
    """The backups of one volume to new repositories."""

    def __init__(self, prefix, name, machine, path):
        self.prefix, self.name, self.machine, self.path = prefix, name, machine, path
        keys = [f"{key}={os.environ[key]}" for key in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")]
        repository = f"s3:{os.environ['AWS_ENDPOINT_URL']}/{BUCKET}/{prefix}/plain"
        self.restic = ["env", *keys, "RESTIC_PASSWORD=plain", "restic", "--quiet", "--no-cache", "--repo", repository]
        martlet("backup", "target", "set", f"s3://{BUCKET}/{prefix}")
        sh(machine, " ".join([*self.restic, "init"]))

    def stored(self, pattern):
        files = (FOLDER / "minio" / BUCKET / self.prefix).glob(f"{pattern}/**/*")
        return sum(file.stat().st_size for file in files if file.is_file())

    def back_up(self, title):
        """Returns the bytes in both repositories. Nothing expires, so their growth is what was sent."""
        measure(title, "n1", "martlet", "volume", "backup", self.name)
        measure(f"{title} by plain restic", self.machine, *self.restic, "backup", self.path)
        return self.stored("restic-*"), self.stored("plain")

    def restore(self):
        measure("restore", "n1", "martlet", "volume", "restore", self.name, "latest", "--yes")
        martlet("volume", "prune", self.name, "--yes")
        measure("restore by plain restic", self.machine, *self.restic, "restore", "latest", "--target", "/var/plain")
        sh(self.machine, "rm -r /var/plain")


def grow(rows):
    numbers = f"generate_series((SELECT coalesce(max(n), 0) + 1 FROM big), {rows}) n"
    sql(f"INSERT INTO big SELECT n, encode({PAD}, 'hex') FROM {numbers}", "VACUUM big", "CHECKPOINT")


def measure_database(megabytes, count):
    rows = megabytes * 1_000_000 // ROW_BYTES
    grow(rows)
    machine, path = home(VOLUME), f"{VOLUMES}/{VOLUME}/_data"
    print(f"a table of {megabytes} MB, in a volume of {sh(machine, f'du -sBMB {path}').split()[0]}:", flush=True)
    trial = Trial(f"table-{megabytes}", NAME, machine, path)
    sizes = [trial.back_up("backup 1")]
    for number in range(1, count):
        grow(rows + number * rows // 100)
        sizes.append(trial.back_up(f"backup {number + 1}"))
    for who, full, second, last in zip(("Martlet", "plain restic"), sizes[0], sizes[1], sizes[-1], strict=True):
        thirty = 1 + 29 * (last / full - 1) / (count - 1)
        print(f"  {who}: the first sent {full / 1e6:.1f} MB, and the second {second / full - 1:.1%} of that")
        print(f"  {who}: 30 take {thirty:.2f} full ones" + f", extrapolated from {count}" * (count != 30), flush=True)
    trial.restore()


def measure_files(count):
    machine, path = home("files"), "/var/lib/files"
    sh(machine, f"cd {path}; touch kept; head -c {count * 2000} /dev/urandom | split -a 5 -b 2000")
    print(f"{count} files of 2 kB:", flush=True)
    trial = Trial(f"files-{count}", "files", machine, path)
    trial.back_up("backup")
    trial.restore()


def setup():
    SHOP.boot(members=1)
    # The data then crosses the network on its way to the member.
    martlet("machine", "cordon", "n1")
    file = PROJECT / "compose.yaml"
    volume = f"\n  pgdata: {{x-martlet: {{backup: {POLICY}}}}}\n"
    file.write_text(file.read_text().replace("\n  pgdata:\n", volume))
    compose("up", "db")
    # Otherwise the log of the first load would be a third of the volume.
    sql("ALTER SYSTEM SET max_wal_size = '80MB'", "SELECT pg_reload_conf()")
    sql("CREATE TABLE big (n bigint PRIMARY KEY, pad text)")
    martlet("unit", "start", save("files.service", FILES))
    sh("n1", "systemctl stop martlet-backup.timer")
    start_bucket()


def main():
    parser = argparse.ArgumentParser(prog="compose/bench backups", description=__doc__)
    parser.add_argument("--megabytes", type=int, nargs="*", default=[200, 2000], metavar="N", help="default: 200 2000")
    parser.add_argument("--files", type=int, nargs="*", default=[10_000, 100_000], metavar="N",
                        help="default: 10000 100000")
    parser.add_argument("--backups", type=int, choices=range(2, 31), default=3, metavar="N",
                        help="of each table, with 1 %% more rows each time: 2 to 30 (default: 3)")
    options = parser.parse_args()
    try:
        setup()
        for megabytes in sorted(options.megabytes):
            measure_database(megabytes, options.backups)
        for count in sorted(options.files):
            measure_files(count)
    finally:
        rig("down")


if __name__ == "__main__":
    main()
