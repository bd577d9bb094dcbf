#!/usr/bin/env python3
"""What the daemon scaffold gives discovery and the scheduler: config files, TLS, health, signals.

usage: test_daemons.py BINARIES   BINARIES is the folder of the programs
"""

import contextlib
import json
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request

from harness import run_tests, until
from names_house import free_port

BINARIES = pathlib.Path(sys.argv[1]).resolve()
LIMIT = 30
DAEMONS = ["store", "discovery", "scheduler", "update", "provision", "update-server"]


def run(program, *arguments):
    return subprocess.run(
        [BINARIES / program, *arguments], capture_output=True, text=True, timeout=LIMIT, check=False
    )


@contextlib.contextmanager
def started(folder, program, *arguments):
    """Yields the process, and a function that waits for a notification with the given text."""
    path = folder / f"{program}-{free_port()}.notify"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notify:
        notify.bind(str(path))
        notify.settimeout(LIMIT)

        def wait_for(text):
            while text not in notify.recv(4096).decode():
                pass

        environment = {"NOTIFY_SOCKET": str(path), "WATCHDOG_USEC": "60000000"}
        with subprocess.Popen([BINARIES / program, *arguments], env=environment) as process:
            try:
                wait_for("READY=1")
                yield process, wait_for
            finally:
                process.kill()


def get(port, path):
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=LIMIT) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def version_usage_and_man_page(folder):
    for name in DAEMONS:
        program = f"martlet-{name}"
        assert run(program, "--version").stdout.strip() in run("martlet", "--version").stdout
        assert run(program, "--no-such-flag").returncode == 2
        assert run(program, "--generate-man-pages", folder).returncode == 0
        assert "\\-\\-metrics\\-address" in (folder / f"{program}.8").read_text()
        (folder / "wrong.conf").write_text("\nlog-levl = info\n")
        refused = run(program, "--config", folder / "wrong.conf")
        assert refused.returncode == 2 and "wrong.conf:2: unknown key 'log-levl'" in refused.stderr, refused


def health_follows_the_store_over_tls(folder):
    pki = folder / "pki"
    assert run("martlet", "cert", "ca", pki).returncode == 0
    made = run("martlet", "cert", "member", "m1", "--dir", pki, "--address", "127.0.0.1")
    assert made.returncode == 0, made
    address = f"127.0.0.1:{free_port()}"
    tls = f"cert-file = {pki}/member-m1.crt\nkey-file = {pki}/member-m1.key\nca-file = {pki}/ca.crt\n"
    (folder / "store.conf").write_text(
        f"{tls}name = m1\ndata = {folder}/data\nlisten = {address}\n"
        f"peer-listen = 127.0.0.1:{free_port()}\nmetrics-address = none\n"
    )
    settings = {
        "discovery": f"listen = 127.0.0.1:{free_port()}\ndns-listen = none\n"
        f"socket = {folder}/discovery.sock\nattach-socket = {folder}/attach.sock\n",
        "scheduler": "no-units = yes\nlisten = 127.0.0.1:0\n",
    }
    with contextlib.ExitStack() as stack:
        daemons = []
        for name, own in settings.items():
            port, config = free_port(), folder / f"{name}.conf"
            config.write_text(
                f"{tls}{own}store = {address}\nmachine = m1\nmetrics-address = 127.0.0.1:{port}\n"
            )
            running = stack.enter_context(started(folder, f"martlet-{name}", "--config", config))
            daemons.append((port, *running))
        for port, _, wait_for in daemons:
            wait_for("WATCHDOG=1")
            wait_for("STATUS=cannot reach the store")
            status, body = get(port, "/health")
            assert status == 503 and "store" in json.loads(body)["reason"], body
        stack.enter_context(started(folder, "martlet-store", "--config", folder / "store.conf"))
        for port, process, wait_for in daemons:
            process.send_signal(signal.SIGHUP)
            until("it is healthy", lambda: get(port, "/health")[0] == 200)
            assert "\nmartlet_healthy 1\n" in get(port, "/metrics")[1]
            process.terminate()
            wait_for("STOPPING=1")
            assert process.wait(LIMIT) == 0


@contextlib.contextmanager
def new_folder():
    with tempfile.TemporaryDirectory() as folder:
        yield pathlib.Path(folder)


if __name__ == "__main__":
    sys.exit(run_tests([version_usage_and_man_page, health_follows_the_store_over_tls], fixture=new_folder))
