"""A provider's network: two bridges, a router and DHCP, in a new namespace that has no route out.

The bridge `private` is connected to that of the rig. The addresses of the metadata services are on the
namespace's loopback, so a request for them cannot reach a real service.
"""

import contextlib
import ctypes
import os
import pathlib
import select
import socket
import struct
import subprocess
from dataclasses import dataclass

from metadata_mocks import PUBLIC
from nodes import rig, until
from rig_commands import live_process, rig_folder

PRIVATE, ROUTER = "10.99.0.10", "10.99.0.253"
PUBLIC_ROUTER, HETZNER_ROUTER = "198.51.100.1", "172.31.1.1"
PUBLIC_IPV6, IPV6_ROUTER = "2001:db8:1::10", "2001:db8:1::1"
# These are on no subnet of the machine, so only a default route leads to them.
NAME_SERVER, REMOTE_IPV6 = "203.0.113.53", "2001:db8:ffff::1"
# The only name that the name server knows. It stands for the server's own address.
KNOWN_NAME = "remote.example.org"
METADATA, AZURE_WIRE_SERVER = "169.254.169.254", "168.63.129.16"
MACS = ("96:00:00:08:19:01", "96:00:00:08:19:02")
ADDRESSES = {
    "lo": [METADATA, AZURE_WIRE_SERVER, HETZNER_ROUTER, NAME_SERVER, REMOTE_IPV6],
    "private": [f"{ROUTER}/24"],
    "public": [f"{PUBLIC_ROUTER}/24", f"{IPV6_ROUTER}/64 nodad", "fe80::1/64 nodad"],
}
CLONE_NEWNET, ETH_P_ALL = 0x40000000, 3


@dataclass(frozen=True)
class Card:
    bridge: str = "private"
    # These are options in dnsmasq's notation. With None, the card gets no lease.
    dhcp: tuple[str, ...] | None = ()
    routes_link_local: bool = False


def ip(*commands):
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands) + "\n", text=True, check=True)


@contextlib.contextmanager
def new_namespace():
    """Moves this thread, and so the threads and processes that it starts, into an empty network."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net") as previous:
        if libc.unshare(CLONE_NEWNET) != 0:
            raise OSError(f"cannot create a network namespace: {os.strerror(ctypes.get_errno())}")
        try:
            yield
        finally:
            libc.setns(previous.fileno(), CLONE_NEWNET)


@contextlib.contextmanager
def background(*words, **options):
    """The process gets no signals from the terminal, and ends with the block or with this program."""
    command = ["setpriv", "--pdeathsig", "KILL", *words]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True, **options) as process:
        try:
            yield process
        finally:
            process.kill()


def make_router():
    settings = {"ip_forward": "1", "conf/all/send_redirects": "0", "conf/default/send_redirects": "0"}
    for name, value in settings.items():
        pathlib.Path("/proc/sys/net/ipv4", name).write_text(value)
    ip("link add private type bridge", "link add public type bridge")
    for link, addresses in ADDRESSES.items():
        ip(f"link set {link} up", *(f"address add {address} dev {link}" for address in addresses))
    ip(f"link add rig master private up type veth peer name provider netns {live_process(rig_folder() / 'holder')}")
    rig("outside", "ip", "link", "set", "provider", "master", "br0", "up")


def lease_options(card, mac):
    if card.dhcp is None:
        return []
    address = PUBLIC if card.bridge == "public" else PRIVATE
    options = [f"--dhcp-option=tag:{card.bridge},option:{one}" for one in (*card.dhcp, f"dns-server,{NAME_SERVER}")]
    return [f"--dhcp-range={address},static,255.255.255.0,12h", f"--dhcp-host={mac},{address}", *options]


@contextlib.contextmanager
def provider_network(cards, folder):
    """Inside the block, this thread is on the provider's router. The cards' ports are tap0, tap1, and so on."""
    dnsmasq = ["dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--pid-file", "--user=root", "--no-ping"]
    dnsmasq += ["--no-resolv", "--no-hosts", "--local=/#/", f"--host-record={KNOWN_NAME},{NAME_SERVER}"]
    dnsmasq += ["--group=root", "--dhcp-authoritative", "--leasefile-ro", f"--log-facility={folder}/dnsmasq.log"]
    with new_namespace():
        make_router()
        for index, card in enumerate(cards):
            ip(f"tuntap add tap{index} mode tap", f"link set tap{index} master {card.bridge} up")
            if card.routes_link_local:
                ip(f"route add 169.254.0.0/16 dev {card.bridge}")
            dnsmasq += lease_options(card, MACS[index])
        with background(*dnsmasq):
            yield


def await_arp_reply(vlan, address, asking):
    """Asks for an address in tagged frames. They are built here because this host's kernel may have no VLANs."""
    mac, wanted = bytes.fromhex("020000000001"), socket.inet_aton(address)
    header = b"\xff" * 6 + mac + struct.pack("!HHH", 0x8100, vlan, 0x0806)
    request = struct.pack("!HHBBH6s4s6x4s", 1, 0x0800, 6, 4, 1, mac, socket.inet_aton(asking), wanted)
    ip("link set private promisc on")
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as wire:
        wire.bind(("private", ETH_P_ALL))

        def has_replied():
            wire.send(header + request)
            while select.select([wire], [], [], 0)[0]:
                if wanted + mac in wire.recv(64):
                    return True
            return False

        until(f"{address} answers on VLAN {vlan}", has_replied)
