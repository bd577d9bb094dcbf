"""Boots under difficulties: a store that is not ready, a full disk, and a source that is bad or late."""

import json
import ssl

from image_nodes import main, node, reboot, rig, slow, until, up, write
from nodes import rig_folder
from provision import BOOT, KEY, USER_DATA, apply, await_boot, errors, output, restart, show, status, stores
from provision_system import AUTHORITY, is_trusted

FLANNEL = """#cloud-config
coreos:
  units:
    - name: flanneld.service
      command: start
      drop-ins:
        - name: 50-network.conf
          content: |
            [Service]
            ExecStartPre=/usr/bin/etcdctl set /coreos.com/network/config '{"Network": "10.1.0.0/16"}'
"""
TRUSTING = f"""#cloud-config
mounts: [[tmpfs, /mnt/data, tmpfs, size=1m]]
ca_certs: {{trusted: [{json.dumps(AUTHORITY)}]}}
"""
SEED = "/var/lib/cloud/seed/nocloud"


def bundle_stamp():
    return output("stat", "-c", "%y", "/etc/ssl/certs/ca-certificates.crt")


def await_retry():
    until("the boot waits for its retry", lambda: show(BOOT, "SubState") == "auto-restart")


@slow
def test_a_drop_in_of_flanneld_can_write_to_etcd_at_the_first_boot():
    up(config=FLANNEL)
    await_boot()
    assert "10.1.0.0/16" in output("etcdctl", "get", "/coreos.com/network/config")


@slow
def test_a_full_disk_stops_no_mount_and_the_boot_is_retried():
    up(config=TRUSTING)
    await_boot()
    stamp, certificates = bundle_stamp(), output("ls", "/etc/ssl/certs")
    restart()
    assert bundle_stamp() == stamp
    # The next boot takes itself for the first of another release.
    output("sed", "-i", 's/"certificate_release":"/&0./', "/var/lib/martlet/provision/inventory.json")
    rig("poweroff", "n1")
    fill = 'cd "$0"; mount -t tmpfs -o size=400m full "$0"; cp -a . "$0"; ! cat /dev/zero >"$0/filler"'
    rig("outside", "sh", "-ec", fill, rig_folder() / "n1" / "state")
    rig("start", "n1")
    await_retry()
    assert output("findmnt", "-no", "FSTYPE", "/mnt/data") == "tmpfs" and is_trusted()
    assert len(output("ls", "/etc/ssl/certs").split()) >= len(certificates.split()) - 2
    output("rm", "/var/filler")
    await_boot()
    assert status()["result"] == "applied" and bundle_stamp() != stamp
    assert output("ls", "/etc/ssl/certs") == certificates


@slow
def test_a_certificate_with_a_wrong_byte_stays_out_of_the_bundle():
    up(config=TRUSTING)
    await_boot()
    stamp, der = bundle_stamp(), ssl.PEM_cert_to_DER_cert(AUTHORITY)
    # The lengths still add up when the version's INTEGER becomes an OCTET STRING.
    damaged = ssl.DER_cert_to_PEM_cert(der.replace(b"\xa0\x03\x02", b"\xa0\x03\x04", 1))
    result = apply(TRUSTING.replace(json.dumps(AUTHORITY), json.dumps(damaged)), code=1)
    assert "cloud-config-1.crt' is damaged" in errors(result)[0] and bundle_stamp() == stamp
    result = apply(TRUSTING.replace(json.dumps(AUTHORITY), json.dumps(AUTHORITY * 70 + damaged)), code=1)
    assert ".crt' is damaged" in errors(result)[0] and bundle_stamp() == stamp
    assert not errors(apply(TRUSTING)) and is_trusted()


@slow
def test_the_keys_of_the_metadata_do_not_depend_on_the_user_data():
    up()
    await_boot()
    output("mkdir", "-p", SEED)
    for name, text, end in [("missing", "", "exited"), ("invalid", "#cloud-config\n[", "failed")]:
        write("n1", f"{SEED}/user-data", text)
        write("n1", f"{SEED}/meta-data", f"public-keys: [{KEY}-{name}, {KEY[:60]}]\n")
        restart(end)
        assert output("grep", "^ssh-", "/home/core/.ssh/authorized_keys") == f"{KEY}-{name}"
        assert sum("SSH key" in row["message"] for row in status()["messages"]) == 1, status()


@slow
def test_an_unreadable_source_is_retried_until_an_operator_applies_another():
    up()
    await_boot()
    node("n1", "martlet", "machine", "reset", "--local", "--no-reboot", "--yes")
    output("mkdir", USER_DATA)
    reboot("n1")
    await_retry()
    assert "cannot read" in errors(status())[0] and stores() == []
    apply("#cloud-config\nhostname: elder\n")
    await_boot()
    assert (status()["result"], status()["messages"]) == ("applied", [])
    until("the store runs", lambda: stores() == ["elder"])


main(__doc__, globals())
