"""A machine's disk, imported from its platform's file as the provider would, and its CD."""

import os
import pathlib
import subprocess

from image_nodes import image
from nodes import ROOT

# It adds a root shell on the second serial port, replaces vmware-rpctool, and gives units more time to start.
OVERLAY = pathlib.Path(__file__).with_name("overlay")
# For each platform: the command that unpacks its file, and the disk that results, with QEMU's name for its format.
IMPORTS = {
    "aws": (None, "upload.vmdk", "vmdk"),
    "gce": ("tar -xzf upload.tar.gz", "disk.raw", "raw"),
    "azure": (None, "upload.vhd", "vpc"),
    "hetzner": ("zstd -qd upload.raw.zst", "upload.raw", "raw"),
    "digitalocean": (None, "upload.qcow2", "qcow2"),
    "openstack": (None, "upload.qcow2", "qcow2"),
    "proxmox": (None, "upload.qcow2", "qcow2"),
    "vmware": ("tar -xf upload.ova", "martlet.vmdk", "vmdk"),
}


def make_disk(platform, folder):
    """Writes the file `volume`, which is larger than the image."""
    raw = image("1.0.1", "--overlay", OVERLAY)
    subprocess.check_output([ROOT / "compose/os/make-platform", platform, raw, folder / "upload"])
    unpack, disk, kind = IMPORTS[platform]
    if unpack:
        subprocess.check_call(unpack.split(), cwd=folder)
    subprocess.check_call(["qemu-img", "convert", "-f", kind, "-O", "raw", disk, "volume"], cwd=folder)
    os.truncate(folder / "volume", 8 << 30)


def make_cd(sources, folder):
    """Writes cd.iso."""
    for name, content in sources.cd.items():
        file = folder / "cd" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content if isinstance(content, bytes) else content.encode())
    command = ["genisoimage", "-quiet", "-input-charset", "utf-8", *sources.cd_format, "-o", "cd.iso", "cd"]
    subprocess.check_call(command, cwd=folder)
