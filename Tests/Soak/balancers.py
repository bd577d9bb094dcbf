"""The sample application behind three load balancers at once, which are haproxy on the bridge. The tests run in order.

One passes TCP on, one adds the PROXY protocol, and one ends TLS and redirects port 80, as a CDN does. None of them
repeats a request, or tries another machine after a refused connection. The second checks as seldom as a cloud's does.
"""

import collections
import contextlib
import json
import sys
import time

import acme
from application import SOURCE, machines
from compose_site import DOMAIN, SHOP
from image_nodes import main, rig, until
from ledger import Ledger
from releases import FOLDER, martlet

Balancer = collections.namedtuple("Balancer", "front source ca client")
CERTIFICATE, CLIENT = FOLDER / "balancer.pem", "127.0.0.1"
BALANCERS = {
    "tcp": Balancer("127.0.0.11", "10.99.0.251", acme.ROOT, "10.99.0.251"),
    "proxy": Balancer("127.0.0.12", "10.99.0.252", acme.ROOT, CLIENT),
    "tls": Balancer("127.0.0.13", "10.99.0.253", CERTIFICATE, CLIENT),
}
DEFAULTS = """\
defaults
    retries 0
    timeout connect 2s
    timeout client 1m
    timeout server 1m
    option httpchk GET /.martlet/ready
    default-server check port 80 inter 2s fall 3 rise 2
"""


def section(name, lines, port, options=""):
    servers = [f"server {machine} {address}:{port} {options}" for machine, address in machines().items()]
    return f"listen {name}\n" + "".join(f"    {line}\n" for line in [*lines, *servers])


def configuration(mode, balancer):
    source = f"source {balancer.source}"
    if mode == "tls":
        lines = ["mode http", source, f"bind {balancer.front}:80", f"bind {balancer.front}:443 ssl crt {CERTIFICATE}"]
        lines += ["option forwardfor", "http-request redirect prefix https://%[hdr(host),field(1,:)] unless { ssl_fc }"]
        return section("web", [*lines, "http-request set-header X-Forwarded-Proto https"], 80)
    options = "send-proxy-v2 check-send-proxy inter 15s downinter 2s rise 1" if mode == "proxy" else ""
    return "".join(
        section(port, ["mode tcp", source, f"bind {balancer.front}:{port}"], port, options) for port in (80, 443)
    )


def ledger(mode):
    return Ledger(FOLDER / f"{mode}.ledger")


def await_answers():
    since = time.monotonic()
    for mode, balancer in BALANCERS.items():
        until(f"'{mode}' is served", lambda mode=mode: any(not entry.error for entry in ledger(mode).entries(since)))
        forged = ("--header", "X-Forwarded-For: 203.0.113.7")
        answer = acme.curl(f"https://{DOMAIN}/client", balancer.front, *forged, ca=balancer.ca)
        assert json.loads(answer.stdout) == balancer.client, (mode, answer)


@contextlib.contextmanager
def balanced(title, may_fail=False):
    """These clients ask for the front page, which needs no database. Another one writes rows meanwhile."""
    began = time.monotonic()
    yield
    await_answers()
    for mode in BALANCERS:
        outcomes = collections.Counter(entry.error for entry in ledger(mode).entries(began))
        print(f"{title}, {mode}: {outcomes.pop(None)} answered, failed: {dict(outcomes)}", flush=True)
        assert may_fail or not outcomes, (mode, outcomes)


def setup():
    SHOP.boot()
    acme.self_signed(CERTIFICATE, f"DNS:{DOMAIN}")
    martlet("ingress", "configure", "--trusted-proxies", "10.99.0.252/31")
    link = rig("outside", "ip", "-o", "address", "show", "to", acme.BRIDGE).stdout.split()[1]
    SHOP.deploy()
    for mode, balancer in BALANCERS.items():
        rig("outside", "ip", "address", "add", f"{balancer.source}/24", "dev", link)
        (FOLDER / f"{mode}.cfg").write_text(DEFAULTS + configuration(mode, balancer))
        rig("spawn", "haproxy", "-db", "-f", str(FOLDER / f"{mode}.cfg"))
        options = ["--domain", DOMAIN, "--ca", balancer.ca, "--front-page", ledger(mode).path, balancer.front]
        rig("spawn", sys.executable, *map(str, [SOURCE / "client.py", *options]))
    await_answers()


def test_a_deployment():
    with balanced("a deployment"):
        SHOP.deploy_new_version()


def test_a_renewal_through_each_balancer():
    for mode, balancer in BALANCERS.items():
        acme.resolve(DOMAIN, balancer.front)
        with balanced(f"a renewal through '{mode}'"):
            SHOP.renew_certificate()


def test_a_crashed_machine():
    with balanced("a crash", may_fail=True):
        SHOP.crash_ingress_machine()


def test_an_os_rollout():
    with balanced("an OS rollout"):
        SHOP.roll_out()


main(__doc__, globals(), setup)
