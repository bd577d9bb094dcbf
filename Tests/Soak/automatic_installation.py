"""Measures automatic installations from a local source on n1, the one member of the cluster in FOLDER."""

import json
import os
import pathlib
import signal
import statistics
import subprocess
import time

from releases import FOLDER, MARTLET

SOURCE = "/var/lib/releases/martlet.update"
RESET = """
systemctl stop martlet-update
rm -rf /var/lib/martlet/update/* /efi/loader/entries/martlet-b*.conf
echo 'strategy = off' >/etc/martlet/update.conf
sync
systemctl start martlet-update
"""
CONFIGURE = f"echo 'source = {SOURCE}' >>/etc/martlet/update.conf; systemctl restart martlet-update"
AWAIT_ENTRY = "timeout 1800 sh -c 'until test -e /efi/loader/entries/martlet-b+3.conf; do sleep 0.25; done'"


class Machine:
    """`tool` is compose/rig or compose/vm, and `rate` the store's puts a second."""

    def __init__(self, tool, rate):
        self.tool, self.rate = tool, rate

    def sh(self, script, stdin=subprocess.DEVNULL):
        command = [self.tool, "exec", "n1", "sh", "-ec", script]
        return subprocess.run(command, stdin=stdin, stdout=subprocess.PIPE, text=True, check=True).stdout

    def offer(self, path, suffix=""):
        with open(path, "rb") as file:
            self.sh(f"mkdir -p /var/lib/releases; cat >{SOURCE}{suffix}; chmod -R a+rX /var/lib/releases", file)

    def peak_memory(self):
        """In MiB, since the daemon started."""
        status = self.sh("cat /proc/$(systemctl show -P MainPID martlet-update)/status")
        return next(int(line.split()[1]) for line in status.splitlines() if line.startswith("VmHWM")) / 1024

    def start_load(self, seconds):
        pki = FOLDER / "cluster" / "pki"
        tls = ["--ca", pki / "ca.crt", "--cert", pki / "client-root.crt", "--key", pki / "client-root.key"]
        load = [pathlib.Path(MARTLET).with_name("martlet-load"), "put", "--host", "10.99.0.1:2390", *tls]
        plan = ["--rate", str(self.rate), "--seconds", str(seconds), "--json"]
        return subprocess.Popen([self.tool, "outside", *load, *plan], stdout=subprocess.PIPE, start_new_session=True)

    def time_installation(self):
        """From the check to the boot entry, so the copy into the cache counts too."""
        self.sh(RESET + CONFIGURE)
        began = time.monotonic()
        self.sh(f"martlet update check; {AWAIT_ENTRY}")
        return time.monotonic() - began

    def report_time(self, name):
        seconds = self.time_installation()
        print(f"automatic, {name}: {seconds:.1f} s, peak resident memory {self.peak_memory():.1f} MiB", flush=True)

    def measure_round(self, seconds):
        self.sh(RESET)
        idle = p99(self.start_load(min(seconds, 5000 // self.rate)))
        self.sh(CONFIGURE)
        load = self.start_load(seconds)
        self.sh("martlet update check")
        busy = p99(load)
        self.sh(AWAIT_ENTRY)
        print(f"  p99: {idle} ms idle, {busy} ms installing; {self.peak_memory():.1f} MiB", flush=True)
        return idle, busy

    def report_latency(self, rounds):
        """A first installation under load shows how long the load of each round must last."""
        load = self.start_load(3600)
        try:
            seconds = self.time_installation()
        finally:
            os.killpg(load.pid, signal.SIGKILL)
            load.wait()
        print(f"automatic, under {self.rate} puts a second: {seconds:.1f} s", flush=True)
        # The load's first second is its warm-up.
        results = [self.measure_round(max(1, int(seconds) - 1)) for _ in range(rounds)]
        idle, busy = (statistics.median(column) for column in zip(*results, strict=True))
        print(f"median p99 of {rounds}: {idle} ms idle, {busy} ms installing ({busy / idle - 1:+.0%})")


def p99(load):
    result = json.loads(load.communicate()[0].splitlines()[-1])
    assert result["ops"] > 0 and result["errors"] == 0, result
    return result["p99_ms"]
