"""Follows the guides' blocks `on dns`: certificates by dynamic updates of Debian 13's BIND, which pebble asks."""

import os
import subprocess

import acme
import terminal
from container_images import PROBE, save, start_plain
from image_archives import builder_environment
from image_nodes import main, rig, until
from manual_pages import Pending
from nodes import ROOT
from releases import FOLDER, MARTLET, martlet

PAGE = "certificates"
PROJECT, SERVER = FOLDER / "dns", FOLDER / "bind"
TREE = SERVER / "tree"
REAL_NAMES = {"ns1.example.org": acme.BRIDGE, "ns2.example.org": acme.BRIDGE}
REAL_NAMES |= {"/etc/bind": str(PROJECT), "/var/lib/bind": str(SERVER)}
OPTIONS = f"""
options {{
    directory "{SERVER}"; pid-file none; session-keyfile none; recursion no; notify no; dnssec-validation no;
    listen-on {{ {acme.BRIDGE}; }}; listen-on-v6 {{ none; }};
}};
controls {{ }};
"""
ZONE = f"$TTL 60\n@ SOA ns1 admin 1 60 60 60 60\n@ NS ns1\nns1 A {acme.BRIDGE}\n"
SHOP = f"""
name: shop
services:
  web:
    image: {PROBE}
    command: httpd -f -h /app
    init: true
    x-martlet: {{domains: ["*.example.org", example.org]}}
"""
pending = Pending("dns")


def step(name: str) -> None:
    terminal.run_block(pending.take(PAGE, name), FOLDER, PROJECT, {})


def write(name: str, more: str = "") -> None:
    (PROJECT / name).write_text(terminal.translate(pending.take(PAGE, name).text, REAL_NAMES.items()) + more)


def records() -> str:
    return rig("outside", "dig", "+short", "TXT", "_acme-challenge.example.org", f"@{acme.BRIDGE}").stdout


def setup() -> None:
    for folder in (PROJECT, SERVER / "bin"):
        folder.mkdir(parents=True)
    subprocess.run([ROOT / "Tests/Soak/make-dns-layers", SERVER], check=True, stdout=subprocess.DEVNULL)
    libraries = TREE / "usr/lib/x86_64-linux-gnu"
    for program in ("sbin/named", "sbin/tsig-keygen", "bin/dig"):
        wrapper = SERVER / "bin" / os.path.basename(program)
        loader = f"{libraries}/ld-linux-x86-64.so.2 --library-path {libraries}"
        wrapper.write_text(f'#!/bin/sh\nexec {loader} {TREE}/usr/{program} "$@"\n')
        wrapper.chmod(0o755)
    start_plain(2)
    os.environ.update(builder_environment(), MARTLET_CONFIG=f"{FOLDER}/cluster/config", BUILDAH_ISOLATION="chroot")
    os.environ["PATH"] = f"{SERVER}/bin:{os.path.dirname(MARTLET)}:{os.environ['PATH']}"
    acme.start(dns_server=f"{acme.BRIDGE}:53")


def test_a_wildcard_and_a_name_without_an_address_get_certificates() -> None:
    write("hook.sh")
    step("key")
    write("named.conf", OPTIONS)
    (SERVER / "example.org").write_text(ZONE)
    rig("spawn", str(SERVER / "bin/named"), "-g", "-c", str(PROJECT / "named.conf"))
    (SERVER / "base.tar.gz").rename(PROJECT / "base.tar.gz")
    (PROJECT / "Dockerfile").write_text("FROM scratch\nADD base.tar.gz /\n")
    write("compose.yaml")
    step("configure")
    martlet("compose", "-f", save("compose.yaml", SHOP), "up")
    for host in ("*.example.org", "example.org"):
        acme.await_domain(host)
    step("list")
    assert acme.curl("https://any.example.org/version", "10.99.0.2", "--fail").returncode == 0
    step("try")
    assert records() == "" and pending.names() == []


def test_a_key_that_the_server_does_not_know_is_the_reason() -> None:
    (PROJECT / "tsig.key").write_text(rig("outside", "tsig-keygen", "martlet").stdout)
    martlet("compose", "-f", PROJECT / "compose.yaml", "up")
    reason = martlet("ingress", "renew", "example.org", code=1).stderr
    assert "the DNS hook in 'dns:hook' failed" in reason and "BADSIG" in reason, reason
    until("health has it", lambda: "BADSIG" in martlet("health", code=None).stdout)


main(__doc__, globals(), setup)
