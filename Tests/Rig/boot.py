"""The rig boots the image as firmware, systemd-boot and the initrd do, and podman works on it."""

import subprocess

from image_nodes import add, main, node, reboot, rig, slot, slow, until, up, write

ENTRIES = "/efi/loader/entries"
LOADER = "/efi/EFI/BOOT/BOOTX64.EFI"
SLOTS = "/dev/disk/by-partlabel/martlet-root-"


def sh(script, name="n1"):
    return node(name, "sh", "-ec", script).stdout.strip()


def setup():
    up(1)
    # These tests change slots and entries themselves.
    sh("systemctl mask --now martlet-update.service")


def entries():
    return sh(f"ls {ENTRIES}").split()


def install_slot_b(entry):
    sh(f"rm -f {ENTRIES}/martlet-b*; cp /efi/EFI/martlet/a.efi /efi/EFI/martlet/b.efi")
    sh(f"dd if={SLOTS}a of={SLOTS}b bs=1M conv=notrunc,sparse status=none")
    text = "title Martlet\nsort-key martlet\nversion 10\nefi /EFI/martlet/b.efi\n"
    write("n1", f"{ENTRIES}/{entry}", text)


def test_state_survives_a_reboot_and_the_root_is_read_only():
    assert node("n1", "touch", "/usr/file", check=False).returncode != 0
    sh("for place in /etc /var /home /opt /efi /run /tmp; do touch $place/marker; done")
    machine = sh("cat /etc/machine-id")
    reboot("n1")
    kept = sh("ls /*/marker").split()
    assert kept == [f"/{place}/marker" for place in ("efi", "etc", "home", "opt", "var")], kept
    assert sh("cat /etc/machine-id") == machine


def test_an_entry_on_trial_boots_until_its_tries_are_used():
    install_slot_b("martlet-b+2.conf")
    for booted, entry in (("b", "+1-1"), ("b", "+0-2"), ("a", "+0-2")):
        reboot("n1")
        assert (slot("n1"), entries()) == (booted, ["martlet-a.conf", f"martlet-b{entry}.conf"])


@slow
def test_a_newer_loader_counts_the_entries_of_this_release():
    install_slot_b("martlet-b+2.conf")
    sh(f"sed 's/a.efi/b.efi/; s/^version 1/version 2/' {ENTRIES}/martlet-a.conf >{ENTRIES}/martlet-b+2.conf")
    sh(f"cp {LOADER} /var/tmp/loader; sed -i 's/LoaderInfo: systemd-boot 2/LoaderInfo: systemd-boot 9/' {LOADER}")
    for booted, entry in (("b", "+1-1"), ("b", "+0-2"), ("a", "+0-2")):
        reboot("n1")
        assert (slot("n1"), entries()) == (booted, ["martlet-a.conf", f"martlet-b{entry}.conf"])
    sh(f"cp /var/tmp/loader {LOADER}")


@slow
def test_a_rewritten_slot_is_read_again():
    install_slot_b("martlet-b.conf")
    reboot("n1")
    assert "IMAGE_ID=martlet" in sh("cat /usr/lib/os-release")
    sh(f"mv {ENTRIES}/martlet-b.conf {ENTRIES}/martlet-b+0-1.conf")
    reboot("n1")
    sh(f"""for offset in $(LC_ALL=C grep -abo IMAGE_ID=martlet {SLOTS}b | cut -d: -f1); do
        printf IMAGE_ID=changed | dd of={SLOTS}b bs=1 seek=$offset conv=notrunc status=none
    done; mv {ENTRIES}/martlet-b+0-1.conf {ENTRIES}/martlet-b+1.conf""")
    reboot("n1")
    assert "IMAGE_ID=changed" in sh("cat /usr/lib/os-release")
    reboot("n1")


def test_a_slot_that_cannot_be_mounted_falls_back():
    install_slot_b("martlet-b+3.conf")
    sh(f"dd if=/dev/zero of={SLOTS}b bs=4096 count=1 conv=notrunc status=none")
    reboot("n1")
    assert (slot("n1"), entries()) == ("a", ["martlet-a.conf", "martlet-b+0-3.conf"])


def serve():
    sh("""podman run --detach --rm --name web --publish 8080:80 --volume /usr:/usr:ro empty \
        systemd-socket-activate --listen 80 --accept --inetd \
        sh -c 'sed -n "/^.$/q"; printf "HTTP/1.0 200 OK\\n\\nhello"'""")
    curl = ("curl", "--silent", "--noproxy", "*", "--max-time", "2")
    until(
        "the port answers on the bridge",
        lambda: rig("outside", *curl, "10.99.0.1:8080", check=False).stdout == "hello",
    )
    assert node("n1", *curl, "127.0.0.1:8080").stdout == "hello"


@slow
def test_podman_publishes_a_port_and_keeps_its_images_over_a_crash():
    sh("tar -C / -c bin lib lib64 | podman import - empty")
    serve()
    rig("crash", "n1")
    rig("start", "n1")
    sh("podman rm --force --ignore web")
    serve()
    sh("podman rm --force --time 0 web")


def test_an_added_node_has_its_own_disk_and_cloud_config():
    config = "#cloud-config\n{}\n"
    add("w1", config)
    assert sh("cat /var/lib/martlet/provision/user-data", "w1") == config.strip()
    assert sh("cat /etc/machine-id", "w1") != sh("cat /etc/machine-id")
    assert sh(f"ls {ENTRIES}", "w1") == "martlet-a.conf"
    assert "w1\t10.99.0.2\ton" in rig("list").stdout


def test_down_leaves_no_loop_device():
    devices = [sh("findmnt -no SOURCE /", name) for name in ("n1", "w1")]

    def backing_files():
        command = ["losetup", "--noheadings", "--output", "NAME,BACK-FILE"]
        lines = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()
        return {words[1] for words in map(str.split, lines) if words[0] in devices}

    slots = backing_files()
    assert len(slots) == 2, slots
    rig("down")
    until("the loop devices are detached", lambda: not backing_files() & slots)


main(__doc__, globals(), setup)
