"""Measures HTTPS requests a second through the ingress and through haproxy configured by hand.

usage: ingress_figures.py ROUNDS

Both run on one rig node, with the same haproxy, certificate and two instances, and both keep an access log. They take
turns. Then it measures how long a new domain takes among 1,000.
"""

import re
import statistics
import sys
import time

import acme
from container_images import save
from image_nodes import rig, until, write
from ingress_sites import FILES, running, unit
from nodes import rig_command
from releases import FOLDER, cluster, martlet, query, sh

HOST, ADDRESS, SECONDS = "shop.test", "10.99.0.1", 3
BY_HAND = """\
defaults
    mode http
    log stdout format raw local0
    option httplog
    timeout connect 5s
    timeout client 1m
    timeout server 1m
frontend site
    bind :8443 ssl crt /opt/site.pem alpn h2,http/1.1
    http-request set-header X-Forwarded-For %[src]
    http-request set-header X-Forwarded-Proto https
    use_backend web if { req.hdr(host) -i shop.test }
backend web
    balance roundrobin
"""
POST = 'wrk.method = "POST"\nwrk.body = "data"\n'


def prepare() -> None:
    cluster(1, settings=["firewall: {open: [8443]}"])
    certificate = acme.self_signed(FOLDER / "site.pem", f"DNS:{HOST}")
    for path, text in (FILES | {"/opt/site.pem": certificate.read_text()}).items():
        write("n1", path, text)
    martlet("ingress", "certificate", "add", certificate)
    martlet("unit", "start", save("web@.service", unit("hello", HOST, "[X-Martlet]\nCount=2")))
    until("both instances are healthy", lambda: len(healthy_ports()) == 2)
    acme.await_domain(HOST)
    servers = "".join(f"    server s{port} {ADDRESS}:{port} check\n" for port in healthy_ports())
    write("n1", "/opt/by-hand.cfg", BY_HAND + servers)
    sh("n1", "systemd-run -p StandardOutput=append:/var/log/by-hand.log haproxy -db -f /opt/by-hand.cfg")
    until("it answers", lambda: acme.curl(f"https://{HOST}:8443/", ADDRESS, "-H", f"Host: {HOST}", ca=None).stdout)


def healthy_ports() -> list[int]:
    instances = (query("service", "show", "web") or {}).get("instances", [])
    return [row["port"] for row in instances if row["condition"] == "well"]


def rate(port: int, *options: str) -> float:
    words = ["wrk", "-t1", "-c32", f"-d{SECONDS}s", "-H", f"Host: {HOST}", *options, f"https://{ADDRESS}:{port}/"]
    report = rig("outside", *words).stdout
    sh("n1", ": >/var/log/by-hand.log")
    found = re.search(r"Requests/sec: +([\d.]+)", report)
    assert found and "Non-2xx" not in report and "Socket errors" not in report, report
    return float(found[1])


def measure(rounds: int) -> None:
    for method, options in (("GET", []), ("POST", ["-s", str(save("post.lua", POST))])):
        pairs = [(rate(443, *options), rate(8443, *options)) for _ in range(rounds)]
        ours, theirs = (statistics.median(column) for column in zip(*pairs, strict=True))
        ratios = sorted(first / second for first, second in pairs)
        spread = f"{statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f})"
        print(f"{method} a second: ingress {ours:,.0f}, by hand {theirs:,.0f}, ratio {spread}")
    for name in ("martlet-discovery@ingress", "martlet-haproxy"):
        processes = f"$(cat /sys/fs/cgroup$(systemctl show -P ControlGroup {name})/cgroup.procs)"
        sizes = sh("n1", f"for pid in {processes}; do grep ^Pss: /proc/$pid/smaps_rollup; done").split()[1::3]
        print(f"{name}: {sum(map(int, sizes)) / 1024:.1f} MiB PSS")


def add_domains(rounds: int) -> None:
    """Each has a certificate of its own. The last is that of a new unit, whose start and first check count too."""
    for service in range(10):
        hosts = [f"d{number}.test" for number in range(service * 100, min(service * 100 + 100, 998))]
        for host in hosts:
            martlet("ingress", "certificate", "add", acme.self_signed(FOLDER / "other.pem", f"DNS:{host}"))
        martlet("unit", "start", save(f"many{service}.service", unit("many", "\nDomain=".join(hosts))))
    acme.await_domain("d997.test")
    seconds = []
    with running(rig_command("outside"), "load", HOST, FOLDER / "site.pem", ADDRESS) as answers:
        for _ in range(rounds):
            began = time.monotonic()
            martlet("unit", "start", "--no-block", save("new.service", unit("new", "new.test")))
            until("it is served", lambda: acme.curl("http://new.test/", ADDRESS, ca=None).stdout == "new", pause=0.05)
            seconds.append(time.monotonic() - began)
            martlet("unit", "destroy", "--yes", "new.service")
            until("it is gone", lambda: "no service" in acme.curl("http://new.test/", ADDRESS, ca=None).stdout)
    answered = answers.pop("200 hello")
    print(f"the 1,000th domain is served after {statistics.median(seconds):.2f} s, at most {max(seconds):.2f} s")
    print(f"meanwhile {answered:,} requests were answered, and {sum(answers.values())} failed {answers or ''}")


if __name__ == "__main__":
    try:
        prepare()
        measure(int(sys.argv[1]))
        add_domains(int(sys.argv[1]))
    finally:
        rig("down")
