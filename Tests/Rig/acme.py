"""Debian's pebble on the rig's bridge, as the CA of a cluster from `releases.cluster`.

    acme.start()
    acme.curl("https://shop.test/", "10.99.0.2")
"""

import json
import subprocess

from nodes import rig, until
from releases import FOLDER, martlet, query

BRIDGE = "10.99.0.254"
DIRECTORY = f"https://{BRIDGE}:14000/dir"
# pebble's own certificate, and the root of those that it issues.
SERVER, ROOT = FOLDER / "pebble.pem", FOLDER / "pebble-root.pem"


def self_signed(path, names, days=30):
    """Writes a key and a certificate into one file. `names` is such as "DNS:a.test,IP:10.0.0.1"."""
    words = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    words += ["-subj", f"/CN={path.stem}", "-addext", f"subjectAltName={names}", "-days", str(days), "-keyout", "-"]
    path.write_bytes(subprocess.run(words, check=True, capture_output=True).stdout)
    return path


def outside_curl(*words):
    return rig("outside", "curl", "-sS", "--noproxy", "*", "--max-time", "10", *map(str, words), check=False)


def start(address="10.99.0.1", seconds=90 * 86400, dns_server=f"{BRIDGE}:8053"):
    """Starts the CA until the rig goes down, and makes the cluster order from it.

    The CA finds every name at `address`, unless it asks another `dns_server`.
    Its certificates are valid for `seconds`.
    """
    self_signed(SERVER, f"IP:{BRIDGE}")
    settings = {"listenAddress": f"{BRIDGE}:14000", "managementListenAddress": f"{BRIDGE}:15000"}
    settings |= {"certificate": str(SERVER), "privateKey": str(SERVER), "httpPort": 80, "tlsPort": 443}
    config = FOLDER / "pebble.json"
    config.write_text(json.dumps({"pebble": settings | {"certificateValidityPeriod": seconds}}))
    unused = ["-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="]
    dns = [f"-dns01={BRIDGE}:8053", f"-management={BRIDGE}:8055", f"-defaultIPv4={address}"]
    rig("spawn", "pebble-challtestsrv", *unused, *dns)
    steady = ["PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0"]
    rig("spawn", "env", *steady, "pebble", "-config", str(config), "-dnsserver", dns_server)
    root = ("--fail", "--cacert", SERVER, f"https://{BRIDGE}:15000/roots/0")
    ROOT.write_text(until("pebble answers", lambda: outside_curl(*root).stdout))
    until("its DNS server answers", lambda: resolve("ready.test", address))
    martlet("ingress", "configure", "--acme-directory", DIRECTORY, "--acme-ca", SERVER)


def resolve(host, address):
    """Makes the CA find the host at this address."""
    outside_curl("--data", json.dumps({"host": host}), f"http://{BRIDGE}:8055/clear-a")
    record = json.dumps({"host": host, "addresses": [address]})
    return outside_curl("--fail", "--data", record, f"http://{BRIDGE}:8055/add-a").returncode == 0


def curl(url, address="10.99.0.1", *options, ca=ROOT):
    """Asks the ingress at `address`, and trusts only `ca`. With None it trusts any certificate."""
    trust = ["--cacert", ca] if ca else ["--insecure"]
    return outside_curl(*trust, "--connect-to", f"::{address}:", *options, url)


def domain(name):
    """The row of `martlet ingress list` for HOST or HOST/PATH; empty if there is none."""
    return next((row for row in query("ingress", "list") or [] if row["host"] + row["path"] == name), {})


def await_domain(name, certificate="valid"):
    """Waits until all ingress machines serve it with a certificate in this state, and returns its row."""

    def question():
        row = domain(name)
        return (row.get("state"), row.get("certificate_state")) == ("served", certificate) and row

    return until(f"'{name}' is served, and its certificate is {certificate}", question)
