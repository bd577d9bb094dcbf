"""The platforms, as closely as QEMU can play them.

It has no ENA, gVNIC or Hyper-V devices, so virtio takes their place.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace

import stand_ins
from provider_network import HETZNER_ROUTER, ROUTER, Card

# The last device of each is the disk.
NVME = ("nvme,serial=vol0123456789abcdef0",)
VIRTIO_BLOCK = ("virtio-blk-pci",)
VIRTIO_SCSI = ("virtio-scsi-pci", "scsi-hd")
PVSCSI = ("pvscsi", "scsi-hd")


@dataclass(frozen=True)
class Profile:
    # This is the name that `compose/image --platform` takes.
    platform: str
    sources: Callable
    firmware: str
    disk: tuple[str, ...]
    vendor: str
    product: str
    asset_tag: str = ""
    chipset: str = "pc"
    card_model: str = "virtio-net-pci"
    cards: tuple[Card, ...] = (Card(),)


def routed(router, destination="0.0.0.0/0"):
    """The DHCP options for a /32 address, from which even the neighbours are reached through the router."""
    return ("netmask,255.255.255.255", f"classless-static-route,{router}/32,0.0.0.0,{destination},{router}", "router")


STATIC = Card(dhcp=None)
PROFILES = {
    "aws": Profile("aws", stand_ins.aws, "uefi", NVME, "Amazon EC2", "t3.small", asset_tag="Amazon EC2"),
    "gce": Profile(
        "gce",
        stand_ins.gce,
        "uefi",
        VIRTIO_SCSI,
        "Google",
        "Google Compute Engine",
        cards=(Card(dhcp=(*routed(ROUTER), "mtu,1460")),),
    ),
    "azure": Profile(
        "azure",
        stand_ins.azure,
        "uefi",
        VIRTIO_SCSI,
        "Microsoft Corporation",
        "Virtual Machine",
        asset_tag="7783-7084-3265-9085-8269-3286-77",
    ),
    "hetzner": Profile(
        "hetzner",
        stand_ins.hetzner,
        "bios",
        VIRTIO_SCSI,
        "Hetzner",
        "vServer",
        chipset="q35",
        cards=(Card("public", routed(HETZNER_ROUTER)), Card(dhcp=(*routed(ROUTER, "10.99.0.0/16"), "mtu,1450"))),
    ),
    "digitalocean": Profile(
        "digitalocean",
        stand_ins.digitalocean,
        "bios",
        VIRTIO_BLOCK,
        "DigitalOcean",
        "Droplet",
        cards=(Card("public", dhcp=None, routes_link_local=True), STATIC),
    ),
    "openstack": Profile(
        "openstack",
        stand_ins.openstack_drive,
        "bios",
        VIRTIO_BLOCK,
        "OpenStack Foundation",
        "OpenStack Nova",
        cards=(STATIC, STATIC),
    ),
    "proxmox": Profile(
        "proxmox", stand_ins.proxmox, "bios", VIRTIO_SCSI, "QEMU", "Standard PC (i440FX + PIIX, 1996)", cards=(STATIC,)
    ),
    # OVMF has no driver for PVSCSI.
    "vmware": Profile(
        "vmware", stand_ins.vmware, "bios", PVSCSI, "VMware, Inc.", "VMware7,1", card_model="vmxnet3", cards=(STATIC,)
    ),
}
PROFILES |= {
    "digitalocean-dhcp": replace(PROFILES["digitalocean"], cards=(Card("public", routes_link_local=True), STATIC)),
    "openstack-dhcp": replace(PROFILES["openstack"], sources=stand_ins.openstack_service, cards=(Card(),)),
    "proxmox-dhcp": replace(PROFILES["proxmox"], cards=(Card(),)),
}
