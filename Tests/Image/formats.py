"""Each platform's file has the form that its import asks for, and holds the disk unchanged."""

import hashlib
import json
import pathlib
import random
import struct
import sys
import tarfile
import tempfile
from xml.etree import ElementTree

from commands import ROOT, run, run_tests

OVF = "{http://schemas.dmtf.org/ovf/envelope/1}"
MAKE_PLATFORM = ROOT / "compose/os/make-platform"


def convert(disk, platform, extension):
    prefix = disk.with_name(f"martlet 1~rc1-{platform}")
    assert run(MAKE_PLATFORM, platform, disk, prefix).stdout == f"{prefix}.{extension}\n"
    (file,) = disk.parent.glob(f"{prefix.name}*")
    return file


def assert_holds(file, form, disk):
    run("qemu-img", "compare", "-f", form, "-F", "raw", file, disk)


def assert_is_streamed_vmdk(file, disk):
    facts = json.loads(run("qemu-img", "info", "--output=json", file).stdout)
    assert facts["format-specific"]["data"]["create-type"] == "streamOptimized"
    assert_holds(file, "vmdk", disk)


def test_aws_gets_a_streamed_vmdk(disk):
    assert_is_streamed_vmdk(convert(disk, "aws", "vmdk"), disk)


def test_gce_gets_whole_gibibytes_in_a_sparse_gnu_archive(disk):
    with tarfile.open(convert(disk, "gce", "tar.gz"), "r:gz") as archive:
        assert [(file.name, file.size, file.type) for file in archive] == [("disk.raw", 1 << 30, b"S")]
        assert archive.extractfile("disk.raw").read(disk.stat().st_size) == disk.read_bytes()


def test_azure_gets_a_fixed_vhd_of_whole_mebibytes(disk):
    content = convert(disk, "azure", "vhd").read_bytes()
    fixed = 2
    assert struct.unpack_from(">8s40xQ4xI", content[-512:]) == (b"conectix", 4 << 20, fixed)
    assert content[:-512] == disk.read_bytes().ljust(4 << 20, b"\0")


def test_hetzner_gets_a_compressed_raw_disk(disk):
    file = convert(disk, "hetzner", "raw.zst")
    run("zstd", "--decompress", file)
    assert_holds(file.with_suffix(""), "raw", disk)


def test_the_platforms_on_kvm_get_qcow2(disk):
    for platform in ("digitalocean", "openstack", "proxmox"):
        assert_holds(convert(disk, platform, "qcow2"), "qcow2", disk)


def test_vmware_gets_an_ova_with_paravirtual_devices(disk):
    with tarfile.open(convert(disk, "vmware", "ova"), "r:") as archive:
        files = {file.name: archive.extractfile(file).read() for file in archive}
    assert list(files) == ["martlet.ovf", "martlet.mf", "martlet.vmdk"]
    manifest = files.pop("martlet.mf").decode().splitlines()
    assert manifest == [f"SHA256({name})= {hashlib.sha256(content).hexdigest()}" for name, content in files.items()]
    envelope = ElementTree.fromstring(files["martlet.ovf"])
    reference = envelope.find(".//{*}File")
    assert int(reference.get(f"{OVF}size")) == len(files[reference.get(f"{OVF}href")])
    assert int(envelope.find(".//{*}Disk").get(f"{OVF}capacity")) == disk.stat().st_size
    assert [kind.text for kind in envelope.findall(".//{*}ResourceSubType")] == ["VirtualSCSI", "VmxNet3"]
    disk.with_name("unpacked").write_bytes(files["martlet.vmdk"])
    assert_is_streamed_vmdk(disk.with_name("unpacked"), disk)


def test_a_failure_leaves_no_file(disk):
    for platform, source in [("ec2", disk), ("hetzner", disk.with_name("missing"))]:
        done = run(MAKE_PLATFORM, platform, source, disk.with_name("failed"), check=False)
        assert done.returncode != 0 and done.stderr and not list(disk.parent.glob("failed*")), done


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        sample = pathlib.Path(scratch, "sample.raw")
        noise = random.Random(1).randbytes
        sample.write_bytes(noise(1 << 16) + bytes(3 << 20) + noise(1 << 16))
        sys.exit(0 if run_tests(globals(), "formats", sample) else 1)
