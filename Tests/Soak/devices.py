"""The image's disks, file systems, watchdogs and screen in QEMU, in two boots.

The first machine plays EC2, with a late and damaged NVMe disk and without a watchdog. The second is a plain one
whose provisioning fails. Amazon's addresses are served by this test, in the machines' network namespace.
"""

import contextlib
import ctypes
import os
import socket
import subprocess
import sys

from file_servers import SMB_PASSWORD, nfs_server, smb_server
from image_nodes import image
from nodes import until
from qemu_machine import MACHINES, console, monitor, powered_on, sh
from releases import FOLDER

# isort: split
import harness
from metadata_mocks import ec2, serving

METADATA, TIME_SERVER = "169.254.169.254", "169.254.169.123"
ESP_START = 1 << 20
MOUNTS = f"""#cloud-config
bootcmd: ["echo 10.99.0.254 files.example >>/etc/hosts"]
mounts:
  - [LABEL=data, /mnt/xfs, xfs]
  - ["files.example:/share", /mnt/nfs, nfs]
  - [//files.example/share, /mnt/smb, cifs, "username=root,password={SMB_PASSWORD}"]
  - [LABEL=sata, /mnt/sata, udf, ro]
  - [LABEL=scsi, /mnt/scsi, iso9660, ro]
"""
# The firmware boots from the usual disk, but the kernel cannot see it.
EC2 = f"""
-smbios 'type=1,manufacturer=Amazon EC2'
-smbios 'type=11,value=io.systemd.stub.kernel-cmdline-extra=no_timer_check module_blacklist=virtio_blk,,i6300esb'
-device pcie-root-port,id=bay,chassis=1 -drive if=none,id=late,format=raw,file={FOLDER}/late
-device pvscsi -drive if=none,id=data,format=raw,file={FOLDER}/data -device scsi-hd,drive=data
-drive if=none,id=scsi,media=cdrom,file={FOLDER}/scsi -device scsi-cd,drive=scsi
-drive if=none,id=sata,media=cdrom,file={FOLDER}/sata -device ide-cd,drive=sata
"""
PLAIN = f"-device VGA -drive if=none,id=data,format=raw,file={FOLDER}/data -device nvme,drive=data,serial=data"


def run(*words):
    subprocess.run(words, check=True)


def lose_a_cluster(disk):
    """Marks a free cluster of the ESP as used in the first FAT only, as a power cut can."""
    with disk.open("r+b") as file:
        file.seek(ESP_START + 14)
        reserved_sectors = int.from_bytes(file.read(2), "little")
        file.seek(ESP_START + reserved_sectors * 512 + 200_000 * 4)
        file.write(b"\xff\xff\xff\x0f")


def make_disks(raw):
    (FOLDER / "share").mkdir()
    (FOLDER / "share" / "greeting").write_text("hello\n")
    run("cp", "--sparse=always", raw, FOLDER / "late")
    lose_a_cluster(FOLDER / "late")
    run("mkfs.xfs", "-q", "-L", "data", "-d", f"file,name={FOLDER}/data,size=300m")
    run("genisoimage", "-quiet", "-udf", "-V", "sata", "-o", FOLDER / "sata", FOLDER / "share")
    run("genisoimage", "-quiet", "-rock", "-V", "scsi", "-o", FOLDER / "scsi", FOLDER / "share")


@contextlib.contextmanager
def amazon_and_file_servers():
    """Moves this thread into the machines' network, and yields the time server's socket."""
    with open(f"/proc/{(MACHINES / 'network.pid').read_text().split()[0]}/ns/net") as namespace:
        if ctypes.CDLL(None).setns(namespace.fileno(), 0) != 0:
            sys.exit("cannot enter the machines' network")
    for address in (METADATA, TIME_SERVER):
        run("ip", "address", "add", address, "dev", "br0")
    metadata = serving(ec2(MOUNTS), address=(METADATA, 80))
    with metadata, nfs_server(FOLDER), smb_server(FOLDER), socket.socket(type=socket.SOCK_DGRAM) as clock:
        clock.bind((TIME_SERVER, 123))
        clock.settimeout(120)
        yield clock


def await_provisioning(state):
    question = "systemctl show --value --property SubState martlet-provision@boot"
    until("provisioning ends", lambda: sh(question).strip() in ("exited", "failed"), 600, pause=5)
    assert sh(question).strip() == state, sh("journalctl -b -o cat -u martlet-provision@boot -u 'mnt-*'; dmesg | tail")


def the_initrd_waits_for_a_late_disk(_):
    until("it says that it waits", lambda: "the boot disk has not appeared" in console(), 600, pause=2)
    monitor("device_add nvme,drive=late,serial=late,bus=bay")
    assert sh("readlink /run/martlet-boot/root") == "/dev/nvme0n1p2\n"
    assert "rebooting" not in console()


def the_cloud_config_mounts_disks_and_shares(_):
    await_provisioning("exited")
    types = sh("for name in xfs nfs smb sata scsi; do findmnt -no FSTYPE /mnt/$name; done")
    assert types.split() == ["xfs", "nfs4", "cifs", "udf", "iso9660"], types
    sh("cd /mnt; cat sata/greeting scsi/greeting >xfs/copy; flock nfs/lock cp xfs/copy nfs; cp nfs/copy smb/last; sync")
    assert (FOLDER / "share" / "last").read_text() == "hello\nhello\n"


def the_esp_is_repaired(_):
    assert "Reclaimed 1 unused cluster" in console()
    assert "fsck" not in sh("ls /efi").lower()
    sh("mount -o remount,ro /efi; fsck.fat -n /dev/nvme0n1p1")


def softdog_stands_in_for_a_missing_watchdog(_):
    assert sh("cd /sys/class/watchdog; cat */identity */state") == "Software Watchdog\nactive\n"


def ec2_gets_its_time_server_and_a_long_nvme_timeout(clock):
    assert clock.recvfrom(100)[1][0] == "10.99.0.1"
    assert int(sh("cat /sys/block/nvme0n1/queue/io_timeout")) > 2_000_000_000


def the_drivers_load(_):
    sh("modprobe --all loop overlay bonding 8021q bridge vmxnet3 ena gve idpf mana dm-crypt xts nfsv3")
    assert sh("cat /proc/sys/kernel/tainted") == "0\n"


def the_screen_shows_errors():
    await_provisioning("failed")
    sh(r"printf '%s\n' 'seed: bad \n address' two three four >/run/martlet/platform-errors")
    wanted = ["provisioning failed", "invalid time zone", "seed: bad ?n address", "1 more in"]
    until("the screen has them", lambda: all(map(sh("cat /dev/vcs1").__contains__, wanted)), 120)


def a_hardware_watchdog_is_the_only_one():
    assert sh("cd /sys/class/watchdog; cat */identity */state") == "i6300ESB timer\nactive\n"


def other_platforms_keep_the_defaults():
    assert sh("cat /sys/block/nvme0n1/queue/io_timeout") == "30000\n"
    assert TIME_SERVER not in sh("systemd-analyze cat-config systemd/timesyncd.conf")


def check_ec2(raw):
    tests = [
        the_initrd_waits_for_a_late_disk,
        the_cloud_config_mounts_disks_and_shares,
        the_esp_is_repaired,
        softdog_stands_in_for_a_missing_watchdog,
        ec2_gets_its_time_server_and_a_long_nvme_timeout,
        the_drivers_load,
    ]
    with powered_on(raw, qemu=EC2), amazon_and_file_servers() as clock:
        return harness.run_tests(tests, clock, on_failure=lambda: print(console()[-3000:]))


def check_plain(raw):
    tests = [the_screen_shows_errors, a_hardware_watchdog_is_the_only_one, other_platforms_keep_the_defaults]
    (FOLDER / "broken.yaml").write_text("#cloud-config\ntimezone: no where\n")
    with powered_on(raw, "--config", FOLDER / "broken.yaml", qemu=PLAIN):
        return harness.run_tests(tests, on_failure=lambda: print(console()[-3000:]))


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin"
    disk_image = image("1")
    make_disks(disk_image)
    sys.exit(check_ec2(disk_image) | check_plain(disk_image))
