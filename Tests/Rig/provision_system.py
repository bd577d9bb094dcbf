"""What a cloud-config does through the real tools of the image: users, commands, mounts, CAs and daemons."""

import json
import subprocess
import sys
import tempfile

from image_nodes import main, needs, node, slow, until, up, write
from nodes import ROOT, rig_folder
from provision import USER_DATA, apply, await_boot, errors, output, restart, show, status

CASES = ROOT / "Tests" / "CloudConfigTests" / "Cases"
with tempfile.NamedTemporaryFile() as private_key:
    REQUEST = ["req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=Test", "-keyout", private_key.name]
    AUTHORITY = subprocess.check_output(["openssl", *REQUEST], text=True, stderr=subprocess.DEVNULL)
CONFIG = f"""#cloud-config
hostname: birch
manage_etc_hosts: localhost
timezone: Asia/Tokyo
ntp: {{servers: [192.0.2.123]}}
ca_certs: {{trusted: [{json.dumps(AUTHORITY)}]}}
users:
  - {{name: deploy, groups: "ops, docker", passwd: $6$salt$s3cret, sudo: "ALL=(ALL) NOPASSWD:ALL"}}
write_files: [{{path: /home/deploy/a/b/note, owner: "deploy:ops"}}, {{path: /srv/a/note, owner: deploy}}]
mounts: [[tmpfs, /media/a-b, tmpfs, size=1m]]
bootcmd: ["findmnt /media/a-b || echo boot >>/var/log/commands"]
runcmd:
  - [sh, -c, 'echo "$0 $(findmnt -n -o FSTYPE /media/a-b)" >>/var/log/commands', "it's run"]
  - ": s3cret"
martlet:
  scheduler: {{labels: {{disk: ssd}}}}
  proxy: {{https: "http://user:s3cret@192.0.2.80:3128"}}
  registries: [{{host: "registry.example.org", username: deploy, password: s3cret}}]
"""
# A metadata service that ends with its standard input.
MOCK = """
import sys
sys.path.insert(0, sys.argv[1])
import metadata_mocks
with metadata_mocks.serving(metadata_mocks.ec2(sys.argv[2].encode()), address=("127.0.0.1", 8169)):
    print("serving", flush=True)
    sys.stdin.read()
"""


def labels():
    listed = node("n1", "martlet", "machine", "list", "--json", check=False).stdout
    return [label for row in json.loads(listed or "[]") for label in row["labels"]]


def is_trusted():
    return AUTHORITY in output("cat", "/etc/ssl/certs/ca-certificates.crt") + "\n"


def test_the_keys_of_cloud_init_take_effect():
    up(config=CONFIG)
    await_boot()
    assert status()["messages"] == []
    assert output("cat", "/var/log/commands") == "boot\nit's run tmpfs"
    paths = ("/home/deploy", "/home/deploy/a", "/home/deploy/a/b", "/home/deploy/a/b/note", "/srv/a")
    assert output("stat", "-c", "%U:%G", *paths).split() == ["deploy:deploy", *["deploy:ops"] * 3, "root:root"]
    assert output("runuser", "-u", "deploy", "--", "sudo", "-n", "id", "-u") == "0"
    assert ":$6$salt$s3cret:" in output("getent", "shadow", "deploy")
    assert output("date", "+%Z") == "JST" and is_trusted()
    assert "NTP=192.0.2.123" in output("systemd-analyze", "cat-config", "systemd/timesyncd.conf")
    assert output("podman", "login", "--get-login", "registry.example.org") == "deploy"
    process = show("martlet-update.service", "MainPID")
    assert "https_proxy=http://user:" in output("cat", f"/proc/{process}/environ")
    until("the label is set", lambda: labels() == ["disk=ssd"])
    assert apply(CONFIG)["changes"] == []


def test_no_secret_is_readable_or_logged():
    search = ("grep", "-rlsF", "-D", "skip", "s3cret", "/etc", "/var", "/run")
    # The one readable copy shows that the search has run.
    write("n1", "/run/control", "s3cret")
    found = node("n1", "setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", *search, check=False)
    assert found.stdout == "/run/control\n", found
    assert "s3cret" not in output("journalctl", "--boot", "--output=verbose") + output("systemctl", "show", "*")


def test_rkt_refuses_a_large_manifest():
    output("sh", "-ec", "cd /var/tmp; truncate -s 20M manifest; tar -cSf large.aci manifest")
    assert "larger than 1 MiB" in node("n1", "rkt", "fetch", "/var/tmp/large.aci", check=False).stderr


@slow
@needs(test_the_keys_of_cloud_init_take_effect)
def test_bootcmd_runs_at_every_boot_and_runcmd_when_it_changes():
    restart()
    assert output("cat", "/var/log/commands") == "boot\nit's run tmpfs\nboot"
    apply(CONFIG.replace("it's run", "again"))
    assert output("tail", "-n", "2", "/var/log/commands") == "boot\nagain tmpfs"


@slow
@needs(test_the_keys_of_cloud_init_take_effect)
def test_a_daemon_restarts_for_its_settings_and_a_bad_one_is_a_failure():
    assert "restart martlet-scheduler.service" in apply(CONFIG.replace("ssd", "hdd"))["changes"]
    until("the label has changed", lambda: labels() == ["disk=hdd"])
    refused = apply(CONFIG.replace("labels: {disk: ssd}", "memory: plenty"), code=4)
    assert "plenty" in errors(refused)[0] and refused["changes"] == []
    # Only the machine can tell that it lacks this address.
    failed = apply(CONFIG.replace("labels: {disk: ssd}", 'listen: "10.99.0.77:2385"'), code=1)
    assert "martlet-scheduler.service does not start" in errors(failed)[0]
    assert "10.99.0.77:2385" in errors(failed)[0], failed
    node("n1", "martlet", "provision", "rollback")
    until("the scheduler is back", lambda: labels() == ["disk=hdd"])


@slow
@needs(test_the_keys_of_cloud_init_take_effect)
def test_a_boot_applies_the_rest_and_reports_the_daemon_that_cannot_start():
    def failures():
        return [row for row in status()["failed_daemons"] if not row["restarting"]]

    assert failures() == []
    write("n1", USER_DATA, CONFIG.replace("disk: ssd", "disk: nvme") + "  update: {window: [Sat,Sun 02:00 3h]}\n")
    restart()
    (failure,) = until("the daemon has failed", failures)
    assert failure["unit"] == "martlet-update.service" and "exit status 2" in failure["message"], failure
    assert "--window 'Sat'" in failure["message"], failure
    shown = node("n1", "martlet", "provision", "status", check=False)
    assert shown.returncode == 1 and "martlet-update.service has failed" in shown.stdout, shown
    until("the label has changed", lambda: labels() == ["disk=nvme"])
    apply(CONFIG)
    assert failures() == []


@slow
@needs(test_the_keys_of_cloud_init_take_effect)
def test_what_is_no_longer_listed_is_undone():
    apply("#cloud-config\n")
    assert node("n1", "findmnt", "/media/a-b", check=False).returncode == 1
    assert node("n1", "runuser", "-u", "deploy", "--", "sudo", "-n", "true", check=False).returncode == 1
    assert output("id", "-nG", "deploy") == "deploy" and "s3cret" not in output("getent", "shadow", "deploy")
    assert output("date", "+%Z") == "UTC" and not is_trusted()


@slow
@needs(test_the_keys_of_cloud_init_take_effect)
def test_the_old_units_exist_and_the_docker_api_answers():
    text = (CASES / "03-built-in-units.yaml").read_text()
    apply(text)
    assert "SubnetLen" in output("martlet", "keys", "get", "/coreos.com/network/config")
    assert output("curl", "-sS", "http://127.0.0.1:2375/_ping") == "OK"
    assert '"Insecure":true' in output("podman", "info", "--format", "{{json .Registries}}")
    units = ["etcd", "etcd2", "fleet", "locksmithd", "update-engine", "flanneld", "docker"]
    node("n1", "systemd-run", "--wait", *[f"--property=Requires={unit}.service" for unit in units], "true")


@slow
def test_a_boot_from_a_metadata_service():
    up()
    await_boot()
    node("n1", "martlet", "machine", "reset", "--local", "--no-reboot", "--yes")
    write(
        "n1",
        USER_DATA.replace("user-data", "source"),
        "martlet.platform=ec2 martlet.metadata-url=http://127.0.0.1:8169",
    )
    pid = (rig_folder() / "n1" / "pid").read_text().split()[0]
    words = [sys.executable, "-c", MOCK, ROOT / "Tests" / "Python", "#!/bin/sh\necho $public_ipv4 >>/var/log/script\n"]
    with subprocess.Popen(
        ["nsenter", "--net", "-t", pid, *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as mock:
        assert mock.stdout.readline() == b"serving\n"
        for _ in range(2):
            restart()
    assert status()["source"] == "platform ec2" and output("cat", "/var/log/script") == "198.51.100.20"
    assert "platform@example.org" in output("cat", "/home/core/.ssh/authorized_keys")


if __name__ == "__main__":
    main(__doc__, globals())
