"""manual.py DEB ROOT: runs the commands of the manual's setup pages on nodes of a Debian tree.

Tests/Python/manual_pages.py describes the pages' markers. A script is run on its node, and a file is saved there
under the block's name. The tests below run each page's blocks in order and check their effects.
"""

import json
import pathlib
import re
import sys

from commands import ROOT, run, run_tests, until
from manual_pages import Pending, missing_lines, parse

RIG = ROOT / "compose" / "rig"
BY_HAND = "cluster-by-hand"
SECURITY = "reference/security"
# In the order of their addresses. The first three get their names from the cloud-config.
NODES = {"m1": "n1", "m2": "n2", "m3": "n3", "w1": "w1", "m4": "m4", "admin": "admin"}
MEMBERS = ["m1", "m2", "m3"]
MACHINES = [*MEMBERS, "w1"]
# All that differs from the pages. The tree has the package's dependencies, but no apt.
REPLACEMENTS = {"10.0.0.": "10.99.0.", "apt-get install": "dpkg --install"}
BLOCK_SECONDS = "120"

pending = Pending(*NODES, "all", "host")


def shell(name, script, **options):
    command = ["timeout", BLOCK_SECONDS, "bash", "-euo", "pipefail", "-c", f"cd /root\n{script}"]
    return run(RIG, "exec", NODES[name], *command, **{"stdin": "", **options})


def succeeds(name, script):
    return shell(name, script, check=False).returncode == 0


def output(name, script):
    return shell(name, script, check=False).stdout


def step(page, name):
    """Runs the page's next block, which must be `name`, and returns its output. A block that fails stays next."""
    block = pending.peek(page, name)

    def enter(_, command):
        text = command.line
        for example, real in REPLACEMENTS.items():
            text = text.replace(example, real)
        if block.place == "host":
            return run("bash", "-euc", f'cd "$0"\n{text}', ROOT).stdout
        if block.language == "ini":
            return shell(block.place, f"cat >{name}", stdin=text).stdout
        runs = [shell(node, text) for node in (NODES if block.place == "all" else [block.place])]
        printed = "".join((done.stderr if command.shown else "") + done.stdout for done in runs)
        return printed.replace("10.99.0.", "10.0.0.")

    printed = "".join(block.run(enter))
    pending.take(page, name)
    return printed


def query(name, command, field=None):
    """The command's JSON, or one field of it; empty if the command fails."""
    done = shell(name, f"martlet {command} --json", check=False)
    if done.returncode != 0:
        return []
    return json.loads(done.stdout)[field] if field else json.loads(done.stdout)


def addresses(name, service):
    """What the C library resolves the service's name to."""
    return {line.split()[0] for line in output(name, f"getent ahostsv4 {service}.service.martlet").splitlines()}


def healthy_instances(name, service):
    return sum(one["condition"] == "well" for one in query(name, f"service show {service}", "instances"))


def greetings():
    return output("w1", "for port in 8001 8002; do cat </dev/tcp/127.0.0.1/$port; done").splitlines()


def await_cluster(members, machines):
    def voters():
        return sorted(one["name"] for one in query("admin", "store member list", "members") if not one["learner"])

    until(f"the voters are {members}", lambda: voters() == members)
    until(f"the machines are {machines}", lambda: registered_machines() == machines)
    until("the cluster is healthy", lambda: succeeds("admin", "martlet status"))


def registered_machines():
    return sorted(one["machine"] for one in query("admin", "machine list") if one["there"])


def await_web(machines):
    def is_served(name):
        found = addresses(name, "web")
        return len(found) == 3 and found <= {address(machine) for machine in machines}

    for name in machines:
        until(f"{name} resolves three instances", lambda: is_served(name))
        until(f"{name} has the route", lambda: "hello from" in output(name, "cat </dev/tcp/127.1.0.1/80"))


def address(name):
    return f"10.99.0.{list(NODES).index(name) + 1}"


def test_a_block_without_a_marker_is_refused(package):
    unmarked = ["```sh\ntrue\n```", "```\ntrue\n```", "<!-- test: a on w1 -->\n\n  ```bash\n  true\n  ```"]
    for text in [*unmarked, "```text\n$ true\n```"]:
        try:
            parse("example", text)
        except AssertionError:
            continue
        raise AssertionError(f"accepted {text!r}")


def test_shown_output_must_be_real(package):
    output = "NAME  SIZE     AGE\ndb    41.2 MiB  1m 5s\nweb   has failed on 'n1'\n"
    assert missing_lines(["NAME SIZE AGE", "db 900 B 7s", "…", "web has failed …"], output) == []
    assert missing_lines(["NAME SIZE", "web has started …", "db"], output) == ["NAME SIZE", "web has started …", "db"]


def test_the_package_is_built_and_installed(package):
    assert pathlib.Path(step("install", "build").strip()).samefile(package)
    for node in NODES.values():
        run("sh", "-c", '"$0" exec "$1" sh -c "cd ~root && cat >$3" <"$2"', RIG, node, package, package.name)
    step("install", "install")
    assert not succeeds("w1", "systemctl is-active martlet.target")


def test_one_machine_stores_a_key_and_runs_a_service(package):
    step("install", "start")
    assert step("store", "key").splitlines()[-1] == "hello"
    until("discovery answers", lambda: succeeds("w1", "curl -fs http://127.0.0.1:4001/v2/keys/"))
    assert step("store", "http").splitlines()[-1] == "blue"
    step("units", "hello@.service")
    step("units", "unit")
    until("both instances are healthy", lambda: healthy_instances("w1", "hello") == 2)
    until("the name resolves", lambda: addresses("w1", "hello") == {address("w1")})
    assert step("units", "connect").splitlines()[-1] == "version 1"
    until("the journal has the port", lambda: "8001" in output("w1", "journalctl -o cat -u hello@1.service"))
    assert "8001" in step("units", "logs")


def test_the_service_is_updated_and_removed(package):
    assert greetings() == ["version 1"] * 2
    step("units", "update")
    until("both instances are new", lambda: greetings() == ["version 2"] * 2)
    step("units", "destroy")
    until("the instances are gone", lambda: not succeeds("w1", "pgrep -f '^/usr/bin/systemd-socket-activate'"))
    shell("w1", "martlet store delete greeting")
    assert output("w1", "martlet store get greeting") == ""
    step("install", "stop")
    assert not succeeds("w1", "pgrep ^martlet")
    assert not succeeds("w1", "grep 127.0.0.1 /etc/resolv.conf")


def test_three_members_and_a_worker_join(package):
    step(BY_HAND, "init")
    step(BY_HAND, "join")
    await_cluster(MEMBERS, MACHINES)
    step(BY_HAND, "resolvers")
    step(BY_HAND, "verify")
    shell("w1", "martlet provision status")
    for name in MACHINES:
        assert output(name, "uname -n") == f"{name}\n"
        assert succeeds(name, "systemctl is-enabled martlet.target")


def test_tls_and_access_control_are_on(package):
    assert query("admin", "store auth status", "enabled") is True
    put = f"martlet store put app/colour blue --timeout 1s --host {address('m1')}:2390"
    root = "--cert cluster/pki/client-root.crt --key cluster/pki/client-root.key"
    until("root may write", lambda: succeeds("admin", f"{put} --ca cluster/pki/ca.crt {root}"))
    assert shell("admin", put, check=False).returncode not in (0, 2), "a client without TLS"
    assert shell("admin", f"{put} --ca cluster/pki/ca.crt", check=False).returncode not in (0, 2), "no certificate"
    assert shell("w1", "martlet store put app/colour red", check=False).returncode == 1, "a worker"
    assert output("admin", "martlet store get app/colour") == "blue\n"
    assert not succeeds("w1", "test -e /etc/martlet/pki/ca.key")


def test_a_service_is_deployed_and_reached_from_every_machine(package):
    step(BY_HAND, "web@.service")
    step(BY_HAND, "deploy")
    await_web(MACHINES)
    assert re.search(r"(hello from (m[123]|w1)\n){2}$", step(BY_HAND, "reach"))


def test_a_route_delivers_a_greeting_that_comes_with_the_handshake(package):
    greetings = shell("m3", "for _ in $(seq 100); do timeout 20 cat </dev/tcp/127.1.0.1/80; done").stdout
    assert greetings.count("hello from") == 100


def test_a_user_has_only_its_role(package):
    step(SECURITY, "user")
    as_app = "--cert cluster/pki/client-app.crt --key cluster/pki/client-app.key"
    assert output("admin", f"martlet store get app/colour {as_app}") == "blue\n"
    assert shell("admin", f"martlet store put app/colour red {as_app}", check=False).returncode == 1
    assert "db-password" in step(SECURITY, "secret")
    step(SECURITY, "save-key")
    assert output("admin", "stat -c %a secrets.key") == "600\n"


def test_machines_are_added_and_removed(package):
    step(BY_HAND, "add")
    await_cluster([*MEMBERS, "m4"], [*MEMBERS, "m4", "w1"])
    assert "from the cloud-config" in step(BY_HAND, "tokens")
    step(BY_HAND, "remove-member")
    await_cluster(MEMBERS, MACHINES)
    step(BY_HAND, "remove-worker")
    await_cluster(MEMBERS, MEMBERS)
    until("the worker's user is gone", lambda: "worker:w1" not in shell("admin", "martlet user list").stdout)
    await_web(MEMBERS)


def test_a_member_that_lost_its_disk_is_replaced(package):
    pending.peek(BY_HAND, "replace")
    shell("m3", "systemctl disable martlet.target")
    run(RIG, "crash", NODES["m3"])
    run(RIG, "start", NODES["m3"])
    shell("m3", "rm -rf /etc/martlet /var/lib/martlet/*; systemd-tmpfiles --create martlet.conf")
    until("the others have a leader", lambda: succeeds("admin", "martlet store put app/colour green"))
    step(BY_HAND, "replace")
    await_cluster(MEMBERS, MEMBERS)
    until("m3 reads the key", lambda: output("m3", "martlet store get app/colour") == "green\n")
    await_web(MEMBERS)


def test_every_block_was_run(package):
    assert pending.names() == []


def start_nodes(root):
    """What the pages assume: Debian machines with a name server, which the workstation reaches by SSH."""
    run(RIG, "up", len(MEMBERS), "--root", root)
    for name in list(NODES)[len(MEMBERS) :]:
        run(RIG, "add", name)
    key = shell(
        "admin",
        "mkdir -p .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cat .ssh/id_ed25519.pub\n"
        "echo StrictHostKeyChecking accept-new >.ssh/config",
    ).stdout
    script = "mkdir -p .ssh; cat >.ssh/authorized_keys; echo nameserver 10.99.0.254 >/etc/resolv.conf"
    for name in NODES:
        shell(name, script, stdin=key)


def main(package, root):
    run(RIG, "down")
    try:
        start_nodes(root)
        passed = run_tests(globals(), "manual", pathlib.Path(package))
        for name in [] if passed else MACHINES:
            print(output(name, "journalctl --no-pager -n 20 -u 'martlet*'"))
        return passed
    finally:
        run(RIG, "down")


if __name__ == "__main__":
    sys.exit(0 if main(*sys.argv[1:]) else 1)
