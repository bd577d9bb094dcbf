"""Records a member and a worker with a Compose project, as the fixture that Tests/Rig/released_cluster.py opens.

    MARTLET_BINARIES=FOLDER MARTLET_TEST_IMAGE=RAW PYTHONPATH=Tests/Rig \\
        python3 Tests/Compatibility/record_cluster.py COMMIT

FOLDER holds the programs of COMMIT, and RAW is its image, as version 1. The fixture goes to
Tests/Compatibility/COMMIT/cluster.tar.xz. Its keys and tokens belong to no other cluster.

The programs run with a clock that is two years behind. So the machines' certificates have expired and all backups and
copies are overdue from the first day, and the test sees the same in every year, until the CA ends after eight.
"""

import subprocess
import sys

import acme
import released_project as project
from image_nodes import add, image, rig, until, up, write
from nodes import rig_folder
from released_disks import DIRECTORY, TARGET, RecordedCluster, provision_in_the_past, set_own_clock_back
from releases import FOLDER, MARTLET, martlet, query, sh, small_bundle

MACHINES = {"n1": "member", "n2": "worker"}
TWENTY_YEARS = 20 * 365


def boot_in_the_past():
    up(1)
    add("n2")
    set_own_clock_back()
    subprocess.run([MARTLET, "cluster", "init", DIRECTORY, "--member=n1=10.99.0.1", "--no-install"], check=True)
    for name, role in MACHINES.items():
        provision_in_the_past(name, (DIRECTORY / f"{role}.yaml").read_text())
    until("both take units", lambda: sum(row["there"] for row in query("machine", "list") or []) == 2)


def get_certificates():
    own = acme.self_signed(FOLDER / "own.pem", "DNS:own.test", TWENTY_YEARS)
    martlet("ingress", "certificate", "add", own, own)
    acme.start(seconds=TWENTY_YEARS * 86400)
    acme.await_domain("ordered.test")


def back_up():
    project.write_notes("exported")
    martlet("volume", "export", project.volume("web"), "-o", FOLDER / "web.tar")
    project.write_notes("backed up")
    sh("n1", f"mkdir {TARGET}")
    martlet("backup", "target", "set", TARGET)
    martlet("volume", "backup")
    project.write_notes("current")


def begin_a_rotation():
    """Of two users, one has a revoked certificate."""
    for user in ("kept", "revoked"):
        martlet("store", "user", "add", user, "--no-password")
        martlet("store", "user", "grant-role", user, "root")
        martlet("cert", "client", user, "--dir", DIRECTORY / "pki", "--days", "3600")
    martlet("cert", "revoke", DIRECTORY / "pki" / "client-revoked.crt", "--dir", DIRECTORY / "pki", "--yes")
    martlet("cluster", "rotate-ca", DIRECTORY, "--yes", "--prepare", "--wait", "2m")


def change_boot_entries():
    """n1 gets a release that cannot boot, and n2 kernel arguments."""
    martlet("update", "install", small_bundle("3", mebibytes=0), "--machine", "n1")
    write("n2", "/etc/martlet/kernel-arguments", "nosmt\n")
    sh("n2", "systemctl restart martlet-update")
    until("n2 has an entry for them", lambda: "martlet-a+1.conf" in sh("n2", "ls /efi/loader/entries"))


def let_grub_count_the_tries():
    """The release's GRUB boots n1's entries in QEMU, until it has given up slot b."""
    efi, disk, console = rig_folder() / "n1" / "efi", FOLDER / "disk.raw", FOLDER / "console"
    subprocess.run(["cp", "--sparse=always", image(), disk], check=True)
    mcopy = ["env", "MTOOLS_SKIP_CHECK=1", "mcopy", "-o", "-n", "-i", f"{disk}@@1M"]
    subprocess.run([*mcopy, *efi.glob("loader/entries/*"), "::loader/entries/"], check=True)
    subprocess.run([*mcopy, *efi.glob("grub/tries-?"), "::grub/"], check=True)
    machine = ["-M", "q35", "-accel", "tcg", "-nodefaults", "-display", "none", "-serial", f"file:{console}"]
    with subprocess.Popen(["qemu-system-x86_64", *machine, "-drive", f"if=virtio,format=raw,file={disk}"]) as qemu:
        try:
            until("GRUB starts slot a", lambda: b"Starting martlet-a" in console.read_bytes(), retry_on=(OSError,))
        finally:
            qemu.terminate()
    subprocess.run([*mcopy, "::grub/tries-b", efi / "grub"], check=True)


def record(commit):
    boot_in_the_past()
    martlet("cluster", "rotate-ca", DIRECTORY, "--yes", "--wait", "2m")
    project.deploy(martlet, MACHINES)
    project.push(martlet, "unused")
    get_certificates()
    back_up()
    certificates = {domain: project.certificate(domain) for domain in project.DOMAINS}
    seen = {"addresses": project.addresses(), "certificates": certificates}
    begin_a_rotation()
    change_boot_entries()
    for name in MACHINES:
        rig("crash", name)
    let_grub_count_the_tries()
    RecordedCluster(commit, "web.tar").pack(MACHINES, ["state/lib/containers", "efi/loader/entries", "efi/grub"], seen)


if __name__ == "__main__":
    try:
        record(sys.argv[1])
    finally:
        rig("down")
