"""content.py RAW VERSION PRIVATE-KEY: what a disk image holds, and what it must not. Needs root."""

import json
import os
import pathlib
import re
import socket
import stat
import sys
import tarfile
import tempfile
import uuid

from commands import ROOT, run, run_tests

EROFS_UUID = slice(1024 + 48, 1024 + 64)


class Image:
    """The partitions of a disk, with the ESP and slot a unpacked."""

    def __init__(self, disk, version, key, folder):
        self.disk, self.version, self.key = disk, version, key
        self.esp, self.slot, self.tree = folder / "esp", folder / "slot", folder / "tree"
        table = json.loads(run("sfdisk", "--json", disk).stdout)["partitiontable"]["partitions"]
        self.partitions = {entry["name"]: (entry["start"] * 512, entry["size"] * 512) for entry in table}
        self.esp.mkdir()
        run("mcopy", "-s", "-i", f"{disk}@@{self.partitions['martlet-esp'][0]}", "::*", self.esp)
        start, size = self.partitions["martlet-root-a"]
        run("dd", f"if={disk}", f"of={self.slot}", "bs=1M", f"skip={start >> 20}", f"count={size >> 20}", "conv=sparse")
        with self.slot.open("rb") as slot:
            self.uuid = uuid.UUID(bytes=slot.read(2048)[EROFS_UUID])
        run("fsck.erofs", f"--extract={self.tree}", self.slot)
        self.paths = [pathlib.Path(top, name) for top, folders, files in os.walk(self.tree) for name in folders + files]
        self.files = [path for path in self.paths if stat.S_ISREG(path.lstat().st_mode)]

    def text(self, path):
        return (self.tree / path).read_text()


def test_has_two_slots_and_the_state_last(image):
    assert list(image.partitions) == ["martlet-esp", "martlet-root-a", "martlet-root-b", "martlet-state"]
    assert image.partitions["martlet-root-a"][1] == image.partitions["martlet-root-b"][1] == 512 << 20


def test_boots_slot_a(image):
    assert os.listdir(image.esp / "loader/entries") == ["martlet-a.conf"]
    entry = (image.esp / "loader/entries/martlet-a.conf").read_text()
    kernel = "/EFI/martlet/a.efi"
    keys = f"linux {kernel}\nefi\f {kernel}\n# For earlier releases:\fefi {kernel}\n"
    for_grub = "# GRUB Environment Block\nsequence=1\n"
    assert entry == f"{for_grub}title Martlet {image.version}\nsort-key martlet\nversion 1\n{keys}"
    assert f"IMAGE_ID=martlet\nIMAGE_VERSION={image.version}\n" in image.text("usr/lib/os-release")


def test_has_grub_where_no_partition_can_be(image):
    boot, core = ((image.tree / "usr/lib/martlet/bios" / name).read_bytes() for name in ("boot.img", "core.img"))
    first_usable = json.loads(run("sfdisk", "--json", image.disk).stdout)["partitiontable"]["firstlba"]
    with open(image.disk, "rb") as disk:
        gap = disk.read(first_usable * 512)
    assert gap.startswith(boot) and gap[boot[0x5C] * 512 :].startswith(core)
    assert (image.esp / "grub/grub.cfg").exists()


def test_the_kernel_command_line_has_the_slots_root_hash(image):
    uki = (image.esp / "EFI/martlet/a.efi").read_bytes()
    words = rb"panic=-1 slab_nomerge page_alloc\.shuffle=1 martlet\.verity=(\d+),(\w{64}),"
    size, root_hash = re.search(words, uki).groups()
    run("veritysetup", "verify", "--hash-offset", size.decode(), image.slot, image.slot, root_hash.decode())


def test_the_root_has_the_null_uuid(image):
    assert image.uuid == uuid.UUID(int=0)


def test_each_file_of_etc_keeps_its_content_in_an_update(image):
    released = "6d617274-6c65-4000-8000-726f6f740000"
    for before, after in [(image.uuid, image.uuid), (released, image.uuid), (image.uuid, released)]:
        shown = run("unshare", "--mount", ROOT / "Tests/Image/etc-after-update", before, after).stdout
        assert shown == "machine-id: changed\nhosts: hosts\nhosts: hosts\nmachine-id: changed\n", (before, after, shown)


def test_trusts_only_the_release_key(image):
    keys = [path.read_text() for path in (image.tree / "usr/lib/martlet/release-keys").iterdir()]
    assert keys == [run("openssl", "pkey", "-pubout", "-in", image.key).stdout]


def test_has_no_private_key(image):
    # GnuTLS holds keys for its self-tests, so programs are searched only for the release key.
    release_key = pathlib.Path(image.key).read_bytes().splitlines()[1]
    for path in image.files:
        content = path.read_bytes()
        assert release_key not in content, path
        assert content.startswith(b"\x7fELF") or b"PRIVATE KEY-----" not in content, path
    assert [path for path in image.paths if path.name.startswith(("ssh_host_", "authorized_keys"))] == []


def test_lists_every_package_with_its_source(image):
    first, *lines = image.text("usr/share/martlet/debian-packages").splitlines()
    rows = [line.split("\t") for line in lines]
    assert rows == sorted(rows) and {len(row) for row in rows} == {4}
    sources = {name: source for name, _, source, _ in rows}
    (kernel,) = os.listdir(image.tree / "usr/lib/modules")
    wanted = {f"linux-image-{kernel}": "linux", "systemd-boot-efi": "systemd", "grub-pc-bin": "grub2"}
    assert (wanted | {"libc6": "glibc", "nfs-common": "nfs-utils"}).items() <= sources.items()
    assert 1735689600 < int(first.removeprefix("# newest ")) <= (image.tree / "usr").stat().st_mtime


def test_the_state_partition_has_the_builder(image):
    builder = pathlib.Path(image.disk).with_suffix(".builder.tar")
    state, copy = f"{image.disk}?offset={image.partitions['martlet-state'][0]}", image.esp.parent / "builder"
    run("debugfs", "-R", f"dump /lib/martlet-builder/{builder.name} {copy}", state)
    run("cmp", builder, copy)


def test_the_builder_has_the_public_key_and_not_the_private(image):
    with tarfile.open(pathlib.Path(image.disk).with_suffix(".builder.tar")) as archive:

        def blob(descriptor):
            return archive.extractfile("blobs/" + descriptor["digest"].replace(":", "/"))

        manifest = json.load(blob(json.load(archive.extractfile("index.json"))["manifests"][0]))
        layer = blob(manifest["layers"][-1]).read()
    assert image.text("usr/lib/martlet/release-keys/release.pub").encode() in layer
    assert pathlib.Path(image.key).read_bytes().splitlines()[1] not in layer and b"PRIVATE KEY-----" not in layer


def test_has_no_password_and_no_machine_id(image):
    passwords = dict(line.split(":")[:2] for line in image.text("etc/shadow").splitlines())
    assert {"root", "core"} <= set(passwords)
    assert set(passwords.values()) <= {"*", "!", "!*"}
    assert image.text("etc/machine-id") == ""
    assert [name for name in ("var", "home", "root", "tmp", "run") if os.listdir(image.tree / name)] == []


def test_has_no_package_manager(image):
    programs = [path.name for path in image.paths if path.parent.name in ("bin", "sbin")]
    assert {"bash", "curl", "podman", "crun", "sshd", "sudo", "martlet-update"} <= set(programs)
    assert [name for name in programs if name.startswith(("apt", "dpkg", "debconf"))] == []


def test_keeps_what_scripts_and_vendors_programs_had_in_a_release(image):
    programs = {"ldconfig", "iconvconfig", "lslogins", "setterm", "zramctl", "isosize", "mii-tool", "mkfs.minix"}
    libraries = {"libnsl.so.1", "libanl.so.1", "libhistory.so.8", "libthread_db.so.1", "pam_pwhistory.so"}
    assert (programs | libraries | {"moduli"}) - {path.name for path in image.paths} == set()
    assert "libc.so.6" in run("chroot", image.tree, "ldconfig", "--print-cache").stdout


def test_no_needed_library_was_trimmed(image):
    binaries = [path for path in image.files if path.suffix != ".ko" and path.read_bytes().startswith(b"\x7fELF")]
    needed = set(re.findall(r"\(NEEDED\).*\[(.+)\]", run("readelf", "--dynamic", *binaries).stdout))
    assert "libc.so.6" in needed
    assert needed - {path.name for path in image.paths} == set()


def test_has_the_drivers_of_the_platforms(image):
    (kernel,) = os.listdir(image.tree / "usr/lib/modules")
    cards = "bonding 8021q bridge vmxnet3 ena gve idpf mana hv_netvsc"
    disks = "vmw_pvscsi virtio_scsi ahci ata_piix sd_mod sr_mod loop dm-crypt fs-iso9660 fs-udf fs-xfs fs-nfs4 fs-cifs"
    query = ["modprobe", "--set-version", kernel, "--show-depends", "--all"]
    run("chroot", image.tree, *query, *cards.split(), *disks.split())
    initrd = image.slot.with_name("initrd")
    run("objcopy", "-O", "binary", "--only-section=.initrd", image.esp / "EFI/martlet/a.efi", initrd)
    names = run("sh", "-c", 'zstd -dc "$0" | cpio --list', initrd).stdout
    assert {"pci-hyperv", "hv_storvsc", "vmw_pvscsi", "virtio_scsi"} <= set(re.findall(r"storage/\d+-(.+)\.ko", names))


def test_has_the_single_programs_without_setuid(image):
    for program in ("sbin/mount.nfs", "sbin/mount.nfs4", "sbin/mount.cifs", "bin/vmware-rpctool"):
        assert stat.S_IMODE((image.tree / "usr" / program).stat().st_mode) == 0o755, program


def test_only_code_that_unwinds_has_unwind_tables(image):
    def has_tables(path):
        return " FDE " in run("readelf", "--debug-dump=frames,no-follow-links", image.tree / "usr" / path).stdout

    libraries = [f"lib/x86_64-linux-gnu/{name}" for name in ("libc.so.6", "libgcc_s.so.1", "libstdc++.so.6")]
    assert all(map(has_tables, [*libraries, "lib/podman/aardvark-dns"]))
    assert not has_tables("bin/ls")


def test_has_nothing_of_the_build_machine(image):
    assert not os.path.lexists(image.tree / "etc/hostname")
    assert not os.path.lexists(image.tree / "etc/apt")
    assert os.readlink(image.tree / "etc/resolv.conf").startswith("../run/")
    assert socket.gethostname() not in set(image.text("etc/hosts").split()) - {"localhost"}
    settings = [path for path in image.files if path.is_relative_to(image.tree / "etc")]
    assert [path for path in settings if bytes(ROOT) in path.read_bytes()] == []


def test_ids_are_fixed_and_core_may_use_martlet(image):
    assert run("chroot", image.tree, "id", "martlet").stdout.startswith("uid=900(martlet) gid=900(martlet)")
    core = run("chroot", image.tree, "id", "core").stdout
    assert core.startswith("uid=1000(core) gid=1000(core)") and "900(martlet)" in core


def test_bad_arguments_are_refused(image):
    for words, code, message in [
        (["image", "--version", "1/2"], 2, "invalid version"),
        (["image", "--version"], 2, "needs a value"),
        (["image", "--version", "~1"], 2, "invalid version"),
        (["image", "--version", "1.10~rc1", "--kernel", "none"], 2, "invalid kernel"),
        (["image", "--platform", "ec2"], 2, "use one of aws, gce"),
        (["image", "--platform"], 2, "invalid platform"),
        (["image", "--overlay", image.disk], 2, "is not a folder"),
        (["package", "--fast"], 2, "unknown argument"),
        (["vm", "up", "0"], 2, "invalid number"),
        (["vm", "up", "1"], 2, "which image"),
        (["vm", "up", "1", "--image", image.slot], 1, "is not a disk image"),
    ]:
        done = run(ROOT / "compose" / words[0], *words[1:], check=False)
        assert (done.returncode, len(done.stderr.splitlines())) == (code, 1) and message in done.stderr, done


def test_vm_down_keeps_a_folder_that_is_not_its_own(image):
    done = run("env", f"MARTLET_VM={image.esp}", ROOT / "compose/vm", "down", check=False)
    assert done.returncode == 1 and "holds other files" in done.stderr
    assert (image.esp / "loader").exists()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        sys.exit(0 if run_tests(globals(), "image", Image(*sys.argv[1:4], pathlib.Path(scratch))) else 1)
