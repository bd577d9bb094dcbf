"""Changes to running machines, and membership over time, on three members and a worker with TLS."""

import json
import re
import subprocess

from clusters import FOUR
from image_nodes import add, boot_id, destructive, main, needs, node, reboot, rig, slow, until, write
from nodes import rig_folder
from releases import FOLDER, command, leadership, martlet, problem_kinds, query, sh, signal_cli
from web_traffic import conditions

NETWORK = "[Match]\nName=eth0\n[Network]\nAddress=%s/24\n"
# The rules of an input chain that ends by dropping all from the network.
SSH_ONLY = "ct state established,related accept; tcp dport 22 accept;"


def config(text, name="site.yaml"):
    (FOLDER / name).write_text("#cloud-config\n" + text)
    return FOLDER / name


def site(content, more=""):
    return config(f"write_files: [{{path: /etc/site, content: {content}}}]\n{more}")


def firewall(rules, is_removable=True):
    chain = f"type filter hook input priority 0; {rules} iifname eth0 drop;"
    stop = "\nExecStop=nft delete table inet wall" if is_removable else ""
    unit = f"[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=nft 'table inet wall {{ chain i {{ {chain} }}; }}'"
    content = json.dumps(unit + stop)
    return site("wall", f"coreos: {{units: [{{name: wall.service, command: start, content: {content}}}]}}")


def apply(file, machines, *options, code=0):
    return martlet("provision", "apply", file, "--machines", machines, "--soak", "1s", *options, code=code)


def rollout():
    return query("provision", "rollout", "--no-block") or {}


def await_healthy():
    until("the cluster is healthy", lambda: martlet("health", code=None).returncode == 0 and len(online()) == 4)


def sites():
    return [sh(f"n{number}", "cat /etc/site") for number in range(1, 5)]


def generations(name):
    return query("provision", "history", "--machines", name)


def online():
    return sorted(row["machine"] for row in query("machine", "list") or [] if row["there"])


def is_registered(name):
    """The record of the previous boot outlives a crash, so `online` does not show that a machine is back."""
    return node(name, "curl", "-fsS", "http://127.0.0.1:4405/health", check=False).returncode == 0


def voters():
    rows = (query("status") or {}).get("members", [])
    return {row["name"]: row["id"] for row in rows if row.get("role") in ("leader", "follower")}


def join_state(name):
    return json.loads(node(name, "martlet", "provision", "status", "--json", check=False).stdout or "{}").get("join")


def test_a_change_goes_to_one_machine_at_a_time():
    planned = martlet("provision", "plan", site("one"), "--machines", "n4").stdout
    assert "+one" in planned and "n4: write /etc/site" in planned and "1 wave, about" in planned
    leader, term = leadership()
    rows = [json.loads(line) for line in apply(site("one"), "all", "--json").stdout.splitlines()]
    first, *members = (row["machine"] for row in rows)
    assert (first, sorted(members), {row["state"] for row in rows}) == ("n4", ["n1", "n2", "n3"], {"done"}), rows
    # A busy host can cause an election, and the rollout then leaves the new leader for the end.
    if leadership() == (leader, term):
        assert members == [*sorted(set(members) - {leader}), leader], (leader, rows)
    assert sites() == ["one"] * 4 and query("secret", "list") == []
    assert martlet("provision", "apply", site("one"), "--machines", "n*,!n2").stdout.count("nothing to change") == 3
    until(
        "all have reported",
        lambda: {row["generation"] for row in query("provision", "status", "--machines", "all")} == {2},
    )


def test_mistakes_are_refused_before_any_machine_changes():
    assert "line 2: error" in martlet("provision", "apply", config("hostname: _"), "--machines", "all", code=4).stderr
    member = FOLDER / "cluster" / "member.yaml"
    assert "'n4' is not one" in martlet("provision", "apply", member, "--machines", "all", code=1).stderr
    assert "no machine matches 'n9'" in martlet("provision", "apply", member, "--machines", "n1,n9", code=1).stderr
    assert "no machine matches '!n9'" in martlet("provision", "status", "--machines", "!n9", code=1).stderr
    typo = config("write_file: []")
    assert "did you mean 'write_files'" in martlet("provision", "apply", typo, "--machines", "n4", code=1).stderr
    forged = node("n4", "martlet", "store", "put", "--base64", "AHByb3Zpc2lvbi9yZXF1ZXN0cy9uMQ==", "e30=", check=False)
    assert "permission" in forged.stderr, forged


def test_a_failed_unit_is_reverted_and_ends_the_rollout():
    failing = (
        'coreos: {units: [{name: bad.service, command: start, content: "[Service]\\nType=oneshot\\nExecStart=false"}]}'
    )
    done = martlet("provision", "apply", site("two", failing), "--machines", "all", code=1)
    assert "rolled back: 'n4' has reverted the change: start bad.service" in done.stderr, done.stderr
    assert sites() == ["one"] * 4 and [len(generations(name)) for name in ("n1", "n2", "n3")] == [2] * 3


@slow
@needs(test_a_change_goes_to_one_machine_at_a_time)
def test_a_firewall_that_keeps_peers_out_touches_no_member():
    done = apply(firewall(SSH_ONLY), "all", "--revert-after", "10s", code=1)
    assert "'n4' has reverted the change: its peers cannot connect to 10.99.0.4:2385" in done.stderr, done.stderr
    assert sites() == ["one"] * 4 and [len(generations(name)) for name in ("n1", "n2", "n3")] == [2] * 3


@slow
def test_a_firewall_that_closes_a_service_is_reverted():
    service = "[Service]\nExecStart=systemd-socket-activate --accept --listen 8100 true\n"
    (FOLDER / "shop.service").write_text(service + "[X-Service]\nPort=8100\nCheck=tcp\n[X-Martlet]\nGlobal=yes\n")
    martlet("unit", "start", FOLDER / "shop.service")
    until("it is healthy", lambda: conditions("shop") == ["well"] * 4)
    done = apply(firewall("tcp dport 8100 drop; accept;"), "all", "--revert-after", "10s", code=1)
    assert "'n4' has reverted the change: its peers cannot connect to the service 'shop'" in done.stderr, done.stderr
    martlet("unit", "destroy", "--yes", "shop.service")


@slow
def test_a_machine_that_its_revert_does_not_bring_back_reboots_once():
    for rules in ("", SSH_ONLY):
        boots = boot_id("n4")
        done = apply(firewall(rules, is_removable=False), "n4", "--revert-after", "5s", code=1)
        assert "rolled back" in done.stderr and "waiting for 'n4'" in done.stdout, done
        await_healthy()
        assert boot_id("n4") != boots and "wall" not in sh("n4", "nft list tables").split()


@slow
@needs(test_a_change_goes_to_one_machine_at_a_time)
def test_a_failure_on_a_member_undoes_the_change_on_the_worker():
    content = "[Service]\\nType=oneshot\\nExecStart=test -e /etc/martlet/worker"
    picky = f'coreos: {{units: [{{name: picky.service, command: start, content: "{content}"}}]}}'
    rows = list(map(json.loads, apply(site("two", picky), "all", "--json", code=1).stdout.splitlines()))
    assert [row["state"] for row in rows] == ["done", "reverted", "reverted"] and rows[2]["machine"] == "n4", rows
    assert sites() == ["one"] * 4


@slow
def test_a_member_does_not_change_while_another_is_down():
    sh("n3", "systemctl stop martlet-store.socket martlet-store@n3")
    assert "'n2' cannot change: the store would lose its quorum" in apply(site("two"), "n2", code=1).stdout
    sh("n3", "systemctl start martlet-store.socket martlet-store@n3")
    await_healthy()


@slow
@needs(test_a_change_goes_to_one_machine_at_a_time)
def test_a_rollout_can_be_paused_and_survives_the_leading_scheduler():
    apply(site("two"), "all", "--no-block")
    until("the worker has changed", lambda: sh("n4", "cat /etc/site") == "two", pause=0.25)
    martlet("rollout", "pause")
    until("its wave has ended", lambda: not any(row["in_wave"] for row in rollout()["machines"]))
    assert "paused" in martlet("provision", "rollout", code=1).stderr and "one" in sites()
    assert "'cloud-config' is paused" in martlet("rollout", "status").stdout
    martlet("rollout", "resume")
    for name in ("n1", "n2", "n3"):
        sh(name, "systemctl restart martlet-scheduler")
    assert "complete" in martlet("rollout", "follow", "cloud-config", "--timeout", "5m").stdout
    assert sites() == ["two"] * 4
    martlet("provision", "rollback", "--machines", "all", "--soak", "1s")
    assert sites() == ["one"] * 4


@slow
@needs(test_a_change_goes_to_one_machine_at_a_time)
def test_a_machine_with_a_wrong_network_unit_reverts_by_itself():
    write("n2", "/etc/systemd/network/50-rig.network", NETWORK % "10.99.0.2")
    sh("n2", "rm /run/systemd/system/systemd-networkd.s*; systemctl daemon-reload; systemctl start systemd-networkd")
    wrong = f"coreos: {{units: [{{name: 10-wrong.network, content: {json.dumps(NETWORK % '10.98.0.2')}}}]}}"
    done = martlet("provision", "apply", site("three", wrong), "--machines", "n2", "--revert-after", "3s", code=1)
    assert "rolled back: 'n2' has reverted the change" in done.stderr, done.stderr
    assert sites() == ["one"] * 4 and "10.99.0.2/24" in sh("n2", "ip -brief address show eth0")
    reason = until("the history says why", lambda: generations("n2")[-1]["reverted"])
    assert "no confirmation" in reason, reason
    until("all are online", lambda: len(online()) == 4 and len(voters()) == 3)
    until("its tunnels work again", lambda: problem_kinds() == set())


@slow
@needs(test_a_change_goes_to_one_machine_at_a_time)
def test_a_power_cut_during_a_trial_reverts():
    content = "[Service]\\nType=oneshot\\nExecStart=tail -f /dev/null"
    endless = f'coreos: {{units: [{{name: slow.service, command: start, content: "{content}"}}]}}'
    with subprocess.Popen(command("provision", "apply", site("four", endless), "--machines", "n4")) as cli:
        until("the unit runs", lambda: node("n4", "pgrep", "-x", "tail", check=False).returncode == 0)
        assert "has not ended" in martlet("provision", "rollback", "--machines", "n1", code=1).stdout
        signal_cli(cli, "TERM")
        assert cli.wait() != 0
    rig("crash", "n4")
    rig("start", "n4")
    until("it is registered", lambda: is_registered("n4"))
    until("it is back at the first text", lambda: sites()[3] == "one" and "n4" in online())
    assert node("n4", "systemctl", "cat", "slow.service", check=False).returncode == 1
    assert "rolled back" in martlet("provision", "rollout", "--timeout", "2m", code=1).stderr


@slow
@needs(test_a_change_goes_to_one_machine_at_a_time)
def test_a_rollback_skips_reverted_generations():
    martlet("provision", "apply", site("five"), "--machines", "n4")
    martlet("provision", "rollback", "--machines", "n4")
    assert sites()[3] == "one"


@slow
@destructive
def test_tokens_expire_and_can_be_revoked():
    made = query("cluster", "token", "create", "--ttl", "1s", "--worker-config", FOLDER / "late.yaml")
    martlet("cluster", "token", "create", "--worker-config", FOLDER / "late.yaml", code=1)
    first, second = query("cluster", "token", "list")
    assert second["id"] == made["id"] and first["expires"] is None
    martlet("cluster", "token", "revoke", first["id"])
    until("it has expired", lambda: query("cluster", "token", "list")[1]["state"] == "expired")
    add("n5", (FOLDER / "late.yaml").read_text())
    until("it is refused", lambda: "expired" in ((join_state("n5") or {}).get("message") or ""))
    node("n5", "martlet", "provision", "apply", "-", stdin=(FOLDER / "cluster" / "worker.yaml").read_text())
    until("it is refused again", lambda: "revoked" in join_state("n5")["message"])
    martlet("cluster", "token", "create", "--worker-config", FOLDER / "new.yaml")
    node("n5", "martlet", "provision", "apply", "-", stdin=(FOLDER / "new.yaml").read_text())
    until("it has joined", lambda: "n5" in online())
    # A machine that has joined needs no valid token, even when its certificate is lost.
    sh("n4", "rm /etc/martlet/pki/machine.crt; systemctl restart martlet-provision")
    until(
        "it has a certificate",
        lambda: node("n4", "test", "-s", "/etc/martlet/pki/machine.crt", check=False).returncode == 0,
    )


@slow
def test_a_removed_worker_loses_its_access():
    assert "it is online" in martlet("machine", "remove", "n5", "--yes", code=1).stderr
    node("n5", "systemctl", "stop", "martlet-scheduler")
    until("it is removed", lambda: martlet("machine", "remove", "n5", "--yes", code=None).returncode == 0)
    until("its user is gone", lambda: "worker:n5" not in martlet("store", "user", "list").stdout)
    until("it knows", lambda: join_state("n5")["state"] == "removed")
    rig("crash", "n5")


def member_config():
    old = (FOLDER / "cluster" / "member.yaml").read_text()
    token = next(word for word in old.split() if word.startswith("martlet1."))
    return old.replace(token, martlet("cluster", "token", "create").stdout.strip())


@slow
@destructive
def test_a_blank_machine_replaces_a_dead_member():
    before, text = voters(), member_config()
    martlet("store", "put", "kept", "yes")
    rig("crash", "n1")
    state = rig_folder() / "n1" / "state"
    subprocess.run(["find", state, "-mindepth", "1", "-delete"], check=True)
    (state / "lib/martlet/provision").mkdir(parents=True)
    (state / "lib/martlet/provision/user-data").write_text(text)
    rig("start", "n1")
    until("it is a new voter", lambda: len(now := voters()) == 3 and now["n1"] != before["n1"])
    until("it runs units", lambda: is_registered("n1") and "n1" in online())
    assert sh("n1", "martlet store get kept") == "yes"


@slow
@destructive
def test_a_reset_member_leaves_and_joins_again():
    before, boot, own = voters(), boot_id("n3"), FOLDER / "cluster" / "config"
    own.write_text(re.sub(r"(?m)^store = .*", "store = 10.99.0.3:2390", own.read_text()))
    write("n3", "/var/lib/martlet/provision/user-data", "#cloud-config\n")
    sh("n3", "echo data >/srv/application")
    martlet("machine", "reset", "n3", "--yes")
    assert sorted(re.findall(r"([\d.]+):2390", own.read_text())) == ["10.99.0.1", "10.99.0.2"]
    until("it has rebooted", lambda: boot_id("n3") not in ("", boot))
    until("it is not listed", lambda: "n3" not in martlet("machine", "list").stdout)
    assert "n3" not in martlet("health", code=None).stdout
    write("n3", "/var/lib/martlet/provision/user-data", member_config())
    reboot("n3", "martlet", "machine", "reset", "--local", "--yes")
    until("it is a new voter", lambda: len(now := voters()) == 3 and now["n3"] != before["n3"])
    assert sh("n3", "cat /srv/application; test ! -e /etc/site") == "data"


@slow
@destructive
def test_a_removed_member_that_boots_again_starts_no_unit():
    text = "[Service]\nExecStart=touch /run/old\nRemainAfterExit=yes\n[X-Fleet]\nGlobal=yes\n"
    (FOLDER / "old.service").write_text(text)
    martlet("unit", "start", FOLDER / "old.service")
    until("n2 runs it", lambda: sh("n2", "find /run -maxdepth 1 -name old"))
    rig("crash", "n2")
    until("it is removed", lambda: martlet("machine", "remove", "n2", "--yes", code=None).returncode == 0)
    rig("start", "n2")
    until("it knows", lambda: (join_state("n2") or {}).get("state") == "removed")
    assert node("n2", "systemctl", "is-active", "martlet-scheduler", "martlet-store@n2", check=False).returncode != 0
    sh("n2", "test -e /var/lib/martlet/scheduler/old.service; test ! -e /run/old")
    until("health warns", lambda: "machine-removed" in (problem_kinds() or ()))


if __name__ == "__main__":
    main(__doc__, globals(), cluster=FOUR)
