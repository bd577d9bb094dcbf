"""The generic kernel in QEMU with SATA and e1000: a boot from memory, an installation, and a boot from that disk.

QEMU's user network is restricted, so the machine reaches nothing but the mock that serves its cloud-config.
"""

import base64
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tests" / "Python"))
from metadata_mocks import serving  # noqa: E402

FAST = "norandmaps lsm=landlock,yama audit=0 mitigations=off init_on_alloc=0"
STATIC = "ip=10.0.2.77::10.0.2.2:24::eth0:off net.ifnames=0"


def config(script, more=""):
    """Runs the script with its output on the console, and powers off."""
    commands = ["exec >/dev/ttyS0 2>&1", script, "systemctl --no-block poweroff"]
    return f"#cloud-config\nruncmd: {json.dumps(commands)}\n{more}"


def boot(folder, *arguments, network=""):
    machine = ["-M", "q35", "-accel", "tcg", "-cpu", "qemu64,+rdrand", "-m", "1536", "-nodefaults", "-display", "none"]
    disk = ["-drive", f"if=none,id=disk,format=raw,file={folder}/disk", "-device", "ide-hd,drive=disk,bus=ide.0"]
    card = ["-netdev", f"user,id=net,restrict=on{network}", "-device", "e1000,netdev=net,romfile="]
    words = ["qemu-system-x86_64", *machine, *disk, *card, "-no-reboot", "-serial", f"file:{folder}/console"]
    try:
        subprocess.run([*words, *map(str, arguments)], check=True, timeout=600)
    finally:
        console = (folder / "console").read_text(errors="replace")
        print(console[-3000:])
    return console


def boot_from_disk(folder, *arguments):
    shutil.copy("/usr/share/OVMF/OVMF_VARS_4M.fd", folder / "variables")
    firmware = ["-drive", "if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd"]
    return boot(folder, *firmware, "-drive", f"if=pflash,format=raw,file={folder}/variables", *arguments)


def main(folder):
    built = subprocess.check_output(
        [ROOT / "compose/image", "--fast", "--kernel", "generic", "--version", "1"], text=True
    )
    files = {pathlib.Path(line).suffix: line for line in built.split()}
    subprocess.run(["truncate", "--size=4G", folder / "disk"], check=True)
    report = (
        "martlet status --wait --timeout 200s && echo result: $(hostname) $(readlink /run/martlet-boot/root) "
        "$(tail -n 1 /proc/swaps | cut -d ' ' -f 1) $(martlet update status --json | grep -c slots); "
        "rm /var/lib/martlet/provision/user-data"
    )
    install = (
        "martlet install /dev/sda --cloud-config http://10.0.2.100/installed --kernel-arguments no_timer_check "
        "&& echo installed at $private_ipv4; martlet install /dev/sda"
    )
    routes = {"/live": config(install), "/installed": config(report, "hostname: larch\nswap: {size: 16M}\n")}
    with serving(routes) as (url, _):
        relay = f"cmd:bash -c 'exec 3<>/dev/tcp/127.0.0.1/{url.rsplit(':', 1)[1]} 4<&0; cat <&4 >&3 & exec cat <&3'"
        line = f"console=ttyS0 quiet panic=-1 {FAST} {STATIC} cloud-config-url=http://10.0.2.100/live"
        kernel = ["-kernel", files[".vmlinuz"], "-initrd", files[".initrd"], "-append", line]
        console = boot(folder, *kernel, network=f",guestfwd=tcp:10.0.2.100:80-{relay}")
    assert "installed at 10.0.2.77" in console and re.search(r"it has data \(.*gpt", console)
    print("ok a boot from memory with a static address installs on a SATA disk")

    assert "result: larch /dev/sda2 /var/swapfile 1" in boot_from_disk(folder)
    print("ok the installed disk boots")

    script = "test -e /sys/firmware/efi || echo from the credential: $(grep -o 'martlet.added.*' /proc/cmdline)"
    credential = base64.b64encode(config(script).encode()).decode()
    smbios = f"type=11,value=io.systemd.credential.binary:martlet.user-data={credential}"
    assert "from the credential: martlet.added=1 no_timer_check" in boot(folder, "-smbios", smbios)
    print("ok it boots by BIOS too, with its kernel argument and user data in an SMBIOS credential")

    (folder / "user-data").write_text(config("echo from the drive"))
    subprocess.run(["mkfs.vfat", "-C", "-n", "CIDATA", folder / "seed", "2048"], check=True, capture_output=True)
    subprocess.run(["mcopy", "-i", folder / "seed", folder / "user-data", "::"], check=True)
    drive = ["-drive", f"if=none,id=seed,format=raw,file={folder}/seed", "-device", "ide-hd,drive=seed,bus=ide.1"]
    assert "from the drive" in boot_from_disk(folder, *drive)
    print("ok user data on a NoCloud drive")


with tempfile.TemporaryDirectory() as name:
    main(pathlib.Path(name))
