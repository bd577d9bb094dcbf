"""boot_figures.py IMAGE.raw DEBIAN.raw ROUNDS: first boots in QEMU, the download's size and the idle memory."""

import pathlib
import statistics
import sys
import time

from nodes import until
from qemu_figures import is_healthy, member_config
from qemu_machine import powered_on, sh
from qemu_power_cuts import vm

PATIENCE = 900
IDLE_SECONDS = 30
STORE_PORT = 2390
PROFILE = """
systemctl is-system-running --wait || systemctl --failed
systemd-analyze time
systemd-analyze blame | head -n 12
systemd-analyze critical-chain "$0" | tail -n +4
"""


def connect(port, script):
    """Prints what the script does with a connection. The wait is short, because SYN retransmissions back off."""
    words = ["timeout", "1", "bash", "-c", f"exec 2>&- && exec <>/dev/tcp/10.99.0.1/{port} && {script}"]
    return vm("outside", *words, check=False)


def ssh_answers():
    return connect(22, "echo open") and vm("outside", "bash", "-c", "head -c 4 </dev/tcp/10.99.0.1/22", check=False)


def status_answers():
    return connect(STORE_PORT, "echo open") and is_healthy()


def time_boot(answers, unit, disk, *options):
    with powered_on(disk, *options) as start:
        until(f"{unit} answers", answers, PATIENCE, pause=0.25)
        seconds = time.time() - start
        print(f"{unit} answers after {seconds:.1f} s\n{vm('exec', 'n1', 'sh', '-c', PROFILE, unit)}", flush=True)
        return seconds


def idle_memory(disk, config=None):
    """Returns MiB. They include the SSH session that asks. A member's cloud-config turns the network on."""
    with powered_on(disk, "--memory", "256", *(["--config", config] if config else [])):
        if config:
            until("the cluster is healthy", status_answers, PATIENCE)
            until("the network is up", lambda: "martlet0" in sh("ip link"), PATIENCE)
        else:
            sh(f"systemctl is-system-running --wait; martlet status --wait --timeout {PATIENCE}s")
        rows = map(str.split, sh(f"sleep {IDLE_SECONDS}; cat /proc/meminfo").splitlines())
        kibibytes = {row[0]: int(row[1]) for row in rows}
        return (kibibytes["MemTotal:"] - kibibytes["MemAvailable:"]) / 1024


def main(disk, debian, rounds):
    size = disk.with_suffix(".update").stat().st_size
    config = member_config()
    times = [
        (
            time_boot(status_answers, "martlet-store@n1.service", disk, "--config", config),
            time_boot(ssh_answers, "ssh.service", debian),
        )
        for _ in range(rounds)
    ]
    ours, theirs = map(statistics.median, zip(*times, strict=True))
    print(f"power-on until 'martlet status' answers: {ours:.1f} s")
    print(f"power-on until SSH answers on Debian: {theirs:.1f} s; ratio {ours / theirs:.2f} (goal: 0.5)")
    print(f"download: {size / 1e6:.1f} MB (limit: 100)", flush=True)
    print(f"idle RAM: {idle_memory(disk):.1f} MiB (goal: 80)")
    print(f"idle RAM with the network: {idle_memory(disk, config):.1f} MiB (limit: 90)")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), sys.argv[2], int(sys.argv[3]))
