"""Provisioning on nodes that boot the image: the boot unit, `apply` by hand, and later boots."""

import base64
import json

from image_nodes import main, needs, node, reboot, slow, until, up, write
from nodes import rig_folder

BOOT = "martlet-provision@boot.service"
USER_DATA = "/var/lib/martlet/provision/user-data"
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKeTe2S4yqWPA3IbtrrPXHjLI1/r4OcLG4TNmVQUYaCO a@example.org"

# Listed before the unit that it must follow; the client needs the daemons and the end of the boot.
UNITS = """\
coreos:
  units:
    - name: second.service
      command: start
      content: |
        [Service]
        Type=oneshot
        ExecStart=sh -c 'echo second >>/run/order'
    - name: first.service
      command: start
      runtime: true
      content: |
        [Unit]
        Before=second.service
        [Service]
        Type=oneshot
        ExecStart=sh -c 'echo first >>/run/order'
    - name: client.service
      command: start
      content: |
        [Unit]
        Requires=martlet-discovery.service
        After=martlet-discovery.service multi-user.target
        [Service]
        Type=oneshot
        RemainAfterExit=yes
        ExecStart=martlet --timeout 20s store put /client/%H here
    - name: idle.service
      enable: true
      command: start
      content: |
        [Service]
        ExecStart=tail -f /dev/null
        [Install]
        WantedBy=multi-user.target
    - name: fstrim.timer
      command: stop
      mask: true
"""

CONFIG = f"""\
#cloud-config
hostname: birch
ssh_authorized_keys: [{KEY}]
packages: []
write_files:
  - {{path: /etc/site, content: one, permissions: 0640, owner: "core:core"}}
  - {{path: /run/address, content: $private_ipv4}}
{UNITS}"""

FAILING = r"""#cloud-config
coreos:
  units:
    - {name: bad.service, command: start, content: "[Service]\nType=oneshot\nExecStart=test -e /run/ok"}
    - {name: needy.service, command: start,
       content: "[Unit]\nRequires=bad.service\nAfter=bad.service\n[Service]\nType=oneshot\nExecStart=true"}
    - {name: missing.service, command: start}
    - {name: 'run-a\x2db.mount', command: start, content: "[Mount]\nWhat=tmpfs\nWhere=/run/a-b\nType=tmpfs"}
"""


def output(*words):
    return node("n1", *words).stdout.strip()


def show(unit, name):
    return output("systemctl", "show", "--value", "--property", name, unit)


def status():
    return json.loads(node("n1", "martlet", "provision", "status", "--json", check=False).stdout)


def await_boot(expected="exited"):
    until("the boot unit has finished", lambda: show(BOOT, "SubState") in ("exited", "failed"))
    assert show(BOOT, "SubState") == expected, status()


def restart(expected="exited"):
    reboot("n1")
    await_boot(expected)


def apply(text, code=0):
    done = node("n1", "martlet", "provision", "apply", "-", "--json", stdin=text, check=False)
    assert done.returncode == code, done
    return json.loads(done.stdout)


def errors(result):
    return [message["message"] for message in result["messages"] if message["kind"] == "error"]


def stores():
    return node("n1", "ls", "/var/lib/martlet/store", check=False).stdout.split()


def test_first_boot_applies_everything():
    up(config=CONFIG)
    await_boot()
    assert output("hostname") == "birch" and stores() == ["birch"]
    assert output("stat", "-c", "%a %U:%G", "/etc/site") == "640 core:core"
    assert output("cat", "/run/address") == "10.99.0.1"
    assert KEY in output("cat", "/home/core/.ssh/authorized_keys")
    assert output("cat", "/run/order") == "first\nsecond"
    assert output("martlet", "store", "get", "/client/birch") == "here"
    assert show("idle.service", "UnitFileState") == "enabled"
    assert (show("fstrim.timer", "LoadState"), show("fstrim.timer", "ActiveState")) == ("masked", "inactive")
    until("it has access control", lambda: (status()["join"] or {}).get("state") == "joined")
    now = status()
    assert (now["source"], now["result"]) == (f"file {USER_DATA}", "applied"), now
    assert [(message["line"], message["kind"]) for message in now["messages"]] == [(4, "warning")]
    assert "applied" in output("runuser", "-u", "core", "martlet", "provision", "status")


def test_second_apply_changes_nothing():
    process = show("idle.service", "MainPID")
    assert apply(CONFIG)["changes"] == []
    assert show("idle.service", "MainPID") == process
    assert output("cat", "/run/order") == "first\nsecond"


def test_changed_unit_is_restarted():
    process = show("idle.service", "MainPID")
    changed = CONFIG.replace("tail -f", "tail -F").replace("content: one", "content: two")
    changes = apply(changed)["changes"]
    assert changes == ["write /etc/site", "write /etc/systemd/system/idle.service", "start idle.service"], changes
    assert show("idle.service", "MainPID") not in ("0", process)


def test_later_boot_keeps_the_apply_and_restores_runtime_state():
    persistent = ("stat", "-c", "%i %y", "/etc/site", "/etc/hostname", "/etc/systemd/system/idle.service")
    before = output(*persistent)
    restart()
    assert output("cat", "/etc/site") == "two" and output(*persistent) == before
    assert output("cat", "/run/address") == "10.99.0.1"
    assert output("cat", "/run/order") == "first\nsecond"
    assert status()["source"] == "martlet provision apply -"


def test_store_data_is_not_abandoned():
    renamed = apply("#cloud-config\nhostname: cedar\nwrite_files: [{path: /etc/site}]\n", code=1)
    assert "'hostname: birch'" in errors(renamed)[0] and renamed["changes"] == []
    joining = apply(cluster_config("worker"), code=1)
    assert "martlet store backup" in errors(joining)[0] and joining["changes"] == []
    assert output("hostname") == "birch" and output("martlet", "store", "get", "/client/birch") == "here"


@slow
@needs(test_first_boot_applies_everything)
def test_changed_source_applies_and_an_invalid_one_keeps_the_last():
    write("n1", USER_DATA, CONFIG.replace("content: one", "content: three"))
    restart()
    assert output("cat", "/etc/site") == "three"
    write("n1", USER_DATA, "#cloud-config\nhostname: [a]\n")
    restart("failed")
    assert status()["result"] == "failed" and "must be a string" in errors(status())[0]
    assert show("client.service", "ActiveState") == "active"


def test_failed_jobs_are_failures_and_are_retried():
    result = apply(FAILING, code=1)
    reasons = ["bad.service: the unit failed", "needy.service: a unit that it requires", "does not exist"]
    assert len(errors(result)) == 3 and all(a in b for a, b in zip(reasons, errors(result), strict=True)), result
    assert output("findmnt", "--noheadings", "--output", "FSTYPE", "/run/a-b") == "tmpfs"
    assert status()["result"] == "failed"
    node("n1", "touch", "/run/ok")
    changes = apply(FAILING.replace("    - {name: missing.service, command: start}\n", ""))["changes"]
    assert changes == ["start bad.service", "start needy.service"], changes
    assert status()["result"] == "applied"


@slow
def test_invalid_first_boot_founds_no_cluster():
    up(config="#cloud-config\nhostname: damson\nwrite_files: [{path: relative}]\n")
    await_boot("failed")
    reason = "line 3: error: the path 'relative' must start with '/'"
    until("the status has it", lambda: reason in node("n1", "systemctl", "status", "--full", BOOT, check=False).stdout)
    until("the console has it", lambda: reason in console())
    node("n1", "systemctl", "enable", "martlet.target")
    restart("failed")
    node("n1", "systemctl", "is-system-running", "--wait", check=False)
    assert stores() == [] and output("hostname") != "damson"
    apply("#cloud-config\nhostname: elder\n")
    until("the store answers", lambda: node("n1", "martlet", "status", check=False).returncode == 0)
    restart()
    assert stores() == ["elder"]


@slow
def test_member_is_named_by_its_address_and_keeps_its_secrets():
    config = cluster_config("member") + UNITS
    up(config=config)
    await_boot()
    assert output("hostname") == "m1" and status()["join"]["state"] == "joined"
    assert output("martlet", "store", "get", "/client/m1") == "here"
    secret = output("sed", "-n", "s/^token = .*[.]//p", "/etc/martlet/provision.conf")
    key = output("sed", "-n", "2p", "/etc/martlet/pki/ca.key")
    assert secret and secret in config and key in config
    # The one readable copy shows that the search has run.
    write("n1", "/run/control", secret)
    search = ("grep", "-rlsF", "-D", "skip", "-e", secret, "-e", key, "/etc", "/var/lib/martlet", "/run")
    assert node("n1", "runuser", "-u", "core", "--", *search, check=False).stdout == "/run/control\n"
    shown = output("journalctl", "--boot") + console() + json.dumps(status())
    assert secret not in shown and key not in shown
    assert apply(config)["changes"] == []


def change_key(kind):
    return base64.b64encode(f"\0provision/{kind}/m1".encode()).decode()


def request(name, action, generation=None, confirmed=False):
    """Writes a request to the machine as a rollout does."""
    fields = {"version": 1, "id": name, "action": action, "generation": generation, "confirmed": confirmed}
    value = json.dumps({**fields, "job_seconds": 60, "confirmation_seconds": 120}).encode()
    output("martlet", "store", "put", "--base64", change_key("requests"), base64.b64encode(value).decode())


def report(name, state):
    def read():
        value = node("n1", "martlet", "store", "get", "--raw", "--base64", change_key("reports"), check=False).stdout
        found = json.loads(value or "{}")
        return found if (found.get("id"), found.get("state")) == (name, state) else None

    return until(f"the request '{name}' is {state}", read)


@slow
def test_a_trial_restarts_the_store_for_its_options_and_always_ends():
    def generation_with(option):
        """An apply by hand, and its rollback, leave the store running."""
        apply(config.replace("    ca-cert:", f"    store-options: {{{option}}}\n    ca-cert:"))
        number = status()["generation"]
        output("martlet", "provision", "rollback")
        return number

    store, settings = "martlet-store@m1.service", "/etc/martlet/store/m1.conf"
    config = node("n1", "cat", "/var/lib/martlet/provision/applied-config").stdout.removesuffix(UNITS)
    apply("#cloud-config\n")
    before, process = status()["generation"], show(store, "MainPID")
    bad, good = generation_with("crl-file: /etc/martlet/pki/ca.clr"), generation_with("quota: 4GiB")
    assert show(store, "MainPID") == process

    request("bad", "rollback", bad)
    assert "ca.clr" in errors(report("bad", "reverted")["outcome"])[0]
    assert "crl-file" not in output("cat", settings, "/etc/martlet/provision.conf")

    request("withdrawn", "rollback", good)
    trial = report("withdrawn", "trial")
    assert trial["previous_generation"] == before and f"restart {store}" in trial["outcome"]["changes"]
    output("martlet", "store", "delete", "--base64", change_key("requests"))
    assert "withdrawn" in errors(report("withdrawn", "reverted")["outcome"])[0]

    request("interrupted", "rollback", good)
    report("interrupted", "trial")
    restart()
    assert "restarted" in errors(report("interrupted", "reverted")["outcome"])[0]
    assert status()["generation"] == before and "quota" not in output("cat", settings)

    request("kept", "rollback", good, confirmed=True)
    assert report("kept", "done")["previous_generation"] == before and "quota" in output("cat", settings)


def cluster_config(role):
    """What `martlet cluster init` writes for a cluster whose only member is n1."""
    script = 'd=$(mktemp -d) && HOME=$d martlet cluster init $d/c --member m1=10.99.0.1 >&2 && cat $d/c/$0.yaml'
    return node("n1", "sh", "-c", script, role).stdout


def console():
    return (rig_folder() / "n1" / "console.log").read_text(errors="replace")


if __name__ == "__main__":
    main(__doc__, globals())
