"""A web service on image nodes, and a client that uses it through a node's route at a fixed rate."""

import contextlib
import json
import shutil
import socket
import subprocess
import sys
import threading
import time

from nodes import RIG, node, until
from releases import FOLDER, martlet, query

UNIT = """\
[Service]
ExecStart=/opt/busybox httpd -f -p 808%i -h /usr/lib
[X-Service]
Name=web
Port=808%i
Check=tcp
Meta.Route=127.1.0.1:80
[X-Martlet]
Count=2
Conflicts=web@*.service
"""


def conditions(service):
    return [row["condition"] for row in (query("service", "show", service) or {}).get("instances", [])]


def start_service(names):
    for name in names:
        with open(shutil.which("busybox"), "rb") as file:
            script = "cat >/opt/busybox; chmod 755 /opt/busybox"
            subprocess.run([RIG, "exec", name, "sh", "-ec", script], stdin=file, check=True)
    (FOLDER / "web@.service").write_text(UNIT)
    martlet("unit", "start", FOLDER / "web@.service")
    until("web is healthy", lambda: conditions("web") == ["well"] * 2)


@contextlib.contextmanager
def requests_from(name, rate, host="127.1.0.1"):
    """Yields a dictionary that has the results afterwards. The node must not reboot."""
    until("the route is open", lambda: node(name, "curl", "-fsS", f"{host}/os-release", check=False).returncode == 0)
    result = {}
    enter = ["nsenter", f"--net=/proc/{network_holder(name)}/ns/net", sys.executable, __file__, str(rate), host]
    with subprocess.Popen(enter, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
        yield result
        result.update(json.loads(client.communicate()[0]))


def network_holder(name):
    """A process of this host in the node's network namespace."""
    wanted = node(name, "readlink", "/proc/self/ns/net").stdout.strip()
    return subprocess.check_output(["lsns", "--noheadings", "--output=PID", wanted[5:-1]], text=True).split()[0]


def request(host):
    """Why it failed; None if it did not. It is never repeated."""
    try:
        with socket.create_connection((host, 80), timeout=20) as connection:
            connection.sendall(b"GET /os-release HTTP/1.0\r\n\r\n")
            page = b"".join(iter(lambda: connection.recv(4096), b""))
        return None if b"ID=martlet" in page else f"incomplete: {page[:40]}"
    except OSError as error:
        return repr(error)


def send(rate, host, threads=16):
    results, ended, began = [], threading.Event(), time.monotonic()

    def run(number):
        while not ended.wait(began + number / rate - time.monotonic()):
            results.append(request(host))
            number += threads

    workers = [threading.Thread(target=run, args=(number,)) for number in range(threads)]
    for worker in workers:
        worker.start()
    sys.stdin.read()
    ended.set()
    for worker in workers:
        worker.join()
    failures = [each for each in results if each]
    return {"requests": len(results), "seconds": time.monotonic() - began, "failures": failures}


if __name__ == "__main__":
    print(json.dumps(send(int(sys.argv[1]), sys.argv[2])))
