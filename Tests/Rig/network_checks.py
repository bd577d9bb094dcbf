"""Helpers for tests of the container network and the firewall."""

import contextlib
import json
import re
import subprocess

from container_images import PROBE, save
from nodes import node, rig, rig_command, until
from releases import FOLDER, martlet, problem_kinds, query, sh

DAEMON = "martlet-discovery@network"
# It answers with its text on the ports 80 and 81, and on /cgi-bin/peer with the client's address.
SERVER = """\
[Container]
Image={image}
Exec=sh -c "trap exit TERM; mkdir -p /www/cgi-bin; cd /www; echo {text} >index.html; \
printf '#!/bin/sh\\\\necho; printenv REMOTE_ADDR' >cgi-bin/peer; chmod +x cgi-bin/peer; \
httpd -p 0.0.0.0:81; httpd -f -p 0.0.0.0:80 & wait"
[X-Service]
Port=80
CheckInterval=1s
Drain=0
{more}
"""


def server(name, text, machine=None, more=""):
    placed = f"{more}\n[X-Fleet]\nMachineID={machine}" if machine else more
    return save(f"{name}.container", SERVER.format(image=PROBE, text=text, more=placed))


def get(machine, container, url):
    """What a container gets; empty if it fails."""
    words = ["podman", "exec", container, "timeout", "3", "wget", "-qO-", f"http://{url}"]
    return node(machine, *words, check=False).stdout.strip()


def await_page(machine, container, url, text):
    until(f"'{container}' gets '{text}' from {url}", lambda: get(machine, container, url) == text)


def from_outside(url):
    return rig("outside", "curl", "-sm", "1", "--noproxy", "*", f"http://{url}", check=False).stdout.strip()


def scan(address, ports="-"):
    words = ["nmap", "-n", "-Pn", "-sS", "-T4", f"-p{ports}", "--open", address]
    return set(re.findall(r"^(\d+/tcp) +open", rig("outside", *words).stdout, re.MULTILINE))


def listed_ports(machine):
    (row,) = query("firewall", "--machine", machine)
    return {port["ports"] for port in row["open"] if port["ports"].endswith("/tcp") and not port["sources"]}


def await_health():
    until("the cluster has no problem", lambda: problem_kinds() == set(), 120)


def failed_step(*words):
    done = martlet("trace", *words, "--json", code=None)
    assert done.stdout, done.stderr
    step = json.loads(done.stdout)["failed_step"]
    assert (done.returncode == 0) == (step is None), done.stdout
    return step


def roll_out(settings, code=0, soak="1s"):
    file = save("network.yaml", f"#cloud-config\nmartlet:\n  {settings}\n")
    return martlet("provision", "apply", file, "--machines", "all", "--soak", soak, code=code)


@contextlib.contextmanager
def rule(machine, hook, text):
    """Adds a rule of another program."""
    sh(machine, f"nft 'table inet other {{ chain c {{ type filter hook {hook} priority 0; {text}; }}; }}'")
    try:
        yield
    finally:
        sh(machine, "nft delete table inet other")


@contextlib.contextmanager
def datagrams(machine, address, port):
    """The machine keeps sending from one socket, as a StatsD client does."""
    script = f"exec 3>/dev/udp/{address}/{port}; while sleep 0.1; do echo >&3; done 2>/dev/null"
    node(machine, "systemd-run", "--collect", "--unit=datagrams", "bash", "-c", script)
    try:
        yield
    finally:
        node(machine, "systemctl", "stop", "datagrams")


def await_datagrams(machine, container=None):
    """Nothing listens for them, so the kernel counts them as NoPorts: in the container, or else on the machine."""

    def count():
        inside = ["podman", "exec", container] if container else []
        text = node(machine, *inside, "cat", "/proc/net/snmp").stdout
        return int(re.search(r"^Udp: \d+ (\d+)", text, re.MULTILINE)[1])

    before = count()
    until(f"datagrams reach {container or 'the host'} on {machine}", lambda: count() >= before + 5, 30)


@contextlib.contextmanager
def capture(expression):
    """Yields a file that has the matching packets of the rig's bridges afterwards."""
    path = FOLDER / "capture.pcap"
    words = rig_command("outside", "tcpdump", "--immediate-mode", "-i", "any", "-w", "-", expression)
    with path.open("wb") as file, subprocess.Popen(words, stdout=file, stderr=subprocess.PIPE, text=True) as tcpdump:
        assert any("listening" in line for line in tcpdump.stderr)
        try:
            yield path
        finally:
            tcpdump.terminate()
