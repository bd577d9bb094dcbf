"""One QEMU machine of a platform, beside a rig node that is the only member of a cluster with TLS."""

import base64
import contextlib
import os
import shutil
import socket
import subprocess

import media
from metadata_mocks import serving
from nodes import until
from profiles import PROFILES
from provider_network import AZURE_WIRE_SERVER, MACS, METADATA, PRIVATE, background, provider_network
from releases import FOLDER, cluster

PATIENCE = 900
SSH_CONFIG = """\
HostName {address}
User core
IdentityFile {folder}/key
IdentitiesOnly yes
BatchMode yes
LogLevel ERROR
UserKnownHostsFile {folder}/known-hosts
StrictHostKeyChecking accept-new
KexAlgorithms curve25519-sha256
ConnectTimeout 60
ServerAliveInterval 10
ControlMaster auto
ControlPath {folder}/control
ControlPersist 60
"""


def new_cluster():
    """Returns a worker's cloud-config."""
    shutil.rmtree(FOLDER / "cluster", ignore_errors=True)
    cluster(1)
    return (FOLDER / "cluster" / "worker.yaml").read_text()


def board_options(profile):
    is_emulated = os.environ.get("MARTLET_VM_ACCEL") != "kvm"
    yield from ("-accel", "tcg,tb-size=256", "-cpu", "qemu64,+rdrand") if is_emulated else ("-accel", "kvm")
    yield from ("-M", profile.chipset, "-m", "768", "-nodefaults", "-display", "none", "-device", "VGA")
    yield from ("-chardev", "file,id=console,path=console.log,append=on", "-serial", "chardev:console")
    yield from ("-serial", "unix:shell,server=on,wait=off", "-monitor", "unix:monitor,server=on,wait=off")
    if profile.firmware == "uefi":
        yield from ("-drive", "if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd")
        yield from ("-drive", "if=pflash,format=raw,snapshot=on,file=/usr/share/OVMF/OVMF_VARS_4M.fd")


def device_options(profile, sources):
    yield from ("-drive", "if=none,id=disk,format=raw,cache=unsafe,file=volume")
    for device in (*profile.disk[:-1], f"{profile.disk[-1]},drive=disk,bootindex=0"):
        yield from ("-device", device)
    if sources.cd:
        # Under OVMF the kernel finds no drive on the IDE controller.
        bus = "scsi" if profile.firmware == "uefi" else "ide"
        yield from ("-drive", "if=none,id=cd,media=cdrom,format=raw,file=cd.iso", "-device", f"{bus}-cd,drive=cd")
    for index in range(len(profile.cards)):
        yield from ("-netdev", f"tap,id=card{index},ifname=tap{index},script=no,downscript=no")
        yield from ("-device", f"{profile.card_model},netdev=card{index},romfile=,mac={MACS[index]}")


def dmi_options(profile, sources):
    vendor, product = profile.vendor.replace(",", ",,"), profile.product.replace(",", ",,")
    yield from ("-smbios", f"type=1,manufacturer={vendor},product={product}")
    yield from ("-smbios", f"type=3,asset={profile.asset_tag}")
    for name, text in sources.guestinfo.items():
        encoded = base64.b64encode(text.encode()).decode()
        yield from ("-smbios", f"type=11,value=io.systemd.credential.binary:{name}={encoded}")


class Machine(contextlib.ExitStack):
    """It is on inside a `with` block, and this thread is then on its provider's network."""

    def __init__(self, profile, user_data, network=None):
        super().__init__()
        self.profile, self.folder = PROFILES[profile], FOLDER / "machine"
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir()
        subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-C", "admin", "-f", self.folder / "key"], check=True)
        (self.folder / "ssh-config").write_text(SSH_CONFIG.format(address=PRIVATE, folder=self.folder))
        (self.folder / "console.log").touch()
        self.sources = self.profile.sources(user_data, (self.folder / "key.pub").read_text().strip(), network)
        self.metadata_service, self.requests = contextlib.ExitStack(), {}
        media.make_disk(self.profile.platform, self.folder)
        if self.sources.cd:
            media.make_cd(self.sources, self.folder)

    def __enter__(self):
        self.enter_context(provider_network(self.profile.cards, self.folder))
        self.enter_context(self.metadata_service)
        for address in (METADATA, AZURE_WIRE_SERVER) if self.sources.routes else ():
            server = serving(self.sources.routes, address=(address, 80))
            _, self.requests[address] = self.metadata_service.enter_context(server)
        options = [*board_options(self.profile), *device_options(self.profile, self.sources)]
        options += dmi_options(self.profile, self.sources)
        self.qemu = self.enter_context(background("qemu-system-x86_64", *options, cwd=self.folder))
        self.callback(self.disconnect)
        return self

    def ssh(self, *words, stdin=""):
        command = ["ssh", "-F", self.folder / "ssh-config", "machine", *words]
        return subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=PATIENCE)

    def disconnect(self):
        self.ssh("-O", "exit")

    def run(self, script, stdin=""):
        """Runs a script as `core`, who can log in only with the platform's key."""
        done = self.ssh(script, stdin=stdin)
        assert done.returncode == 0, f"{script}: code {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout.strip()

    def await_login(self, other_than=""):
        """Returns the ID of the boot."""

        def boot_id():
            assert self.qemu.poll() is None, "QEMU has ended"
            answer = self.ssh("cat /proc/sys/kernel/random/boot_id").stdout
            return answer != other_than and answer

        return until("'core' logs in with the platform's key", boot_id, PATIENCE, pause=10)

    def reboot(self):
        before = self.await_login()
        self.ssh("sudo systemctl reboot")
        self.disconnect()
        self.await_login(other_than=before)

    def console(self):
        return (self.folder / "console.log").read_text(errors="replace")

    def converse(self, port, line, is_complete):
        """Sends a line to one of QEMU's sockets, and returns the answer, or as much of it as arrives."""
        answer = ""
        with socket.socket(socket.AF_UNIX) as connection, contextlib.suppress(OSError):
            connection.settimeout(30)
            connection.connect(str(self.folder / port))
            connection.sendall(f"{line}\n".encode())
            while not is_complete(answer) and (more := connection.recv(65536)):
                answer += more.decode(errors="replace")
        return answer

    def monitor(self, command):
        """Runs a command of QEMU's monitor that prints nothing when it succeeds."""
        answer = self.converse("monitor", command, lambda text: text.count("(qemu)") == 2)
        assert answer.count("(qemu)") == 2 and "Error" not in answer, answer

    def diagnosis(self):
        script = (
            "(ip -brief address; ip route; tail -n 40 /etc/systemd/network/*; systemctl --failed; dmesg | tail; "
            "journalctl -b -n 120 -o short-monotonic -u 'martlet-provision*' -u systemd-networkd) | cat; echo END"
        )
        inside = self.converse("shell", script, lambda text: "\nEND" in text)
        return f"{self.console()[-3000:]}\n{inside}\nrequests: {self.requests}"
