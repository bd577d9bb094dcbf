"""services/examples/web-container@.service with podman and a registry, on nodes that boot the image.

n1 to n3 are members and n4 is a worker. One instance runs on the store's leader, the other on the
worker. Run by `compose/check --all`; alone: `python3 Tests/Rig/containers.py [TEST …]`.
"""

import subprocess
import time

from clusters import FOUR_WITH_REGISTRY
from image_nodes import boot_id, main, node, slow, until, write
from nodes import RIG, ROOT, is_unknown_name
from releases import leadership, martlet

MEMBERS = ["n1", "n2", "n3"]
WORKER = "n4"
EXAMPLE = ROOT / "services" / "examples" / "web-container@.service"
ROUTE = "http://127.1.0.1/"
NAME = "web.service.martlet"

# One line for each request: the machine that served it, or why it failed.
CLIENT = f"while :; do curl --silent --show-error --fail --max-time 10 {ROUTE} 2>&1; done >>/run/answers"
# It is connected when the machine begins to shut down, and asks two seconds after it is told to.
SLOW_CLIENT = """\
exec 3<>"/dev/tcp/$1/8080" && mkfifo /run/go && read -r </run/go && rm /run/go && sleep 2 &&
    printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3 && tail -n 1 <&3
"""

# The member that runs an instance, and one that runs the clients.
roles = {}


def address(name):
    return f"10.99.0.{name[1:]}"


def setup():
    roles["member"], _ = leadership()
    others = [name for name in MEMBERS if name != roles["member"]]
    roles["client"] = others[0]
    for name in others:
        martlet("machine", "cordon", name)
    martlet("unit", "start", str(EXAMPLE), "--timeout", "80s")


def resolved(name):
    """The addresses of the service, as any program of this machine gets them."""
    lines = node(name, "getent", "ahostsv4", NAME, check=False).stdout.splitlines()
    return {line.split()[0] for line in lines}


def fetch(name, url):
    return node(name, "curl", "--silent", "--max-time", "5", url, check=False).stdout.strip()


def wait_for_two_instances():
    hosts = {roles["member"], WORKER}
    wanted = {address(host) for host in hosts}
    until("both instances are in DNS", lambda: resolved(roles["client"]) == wanted, patience=120)
    until("both answer through the route", lambda: {fetch(roles["client"], ROUTE) for _ in range(4)} == hosts)


def answers():
    text = node(roles["client"], "cat", "/run/answers", check=False).stdout
    return text.split("\n")[:-1]


def reboot_under_load(victim):
    client, hosts = roles["client"], {roles["member"], WORKER}
    wait_for_two_instances()
    write(client, "/run/answers", "")
    node(client, "systemd-run", "--unit=client", "bash", "-c", CLIENT)
    try:
        until("the client reaches both", lambda: set(answers()) >= hosts)
        command = [RIG, "exec", client, "timeout", "60", "bash", "-c", SLOW_CLIENT, "bash", address(victim)]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as slow_client:
            until("it is connected", lambda: node(client, "test", "-p", "/run/go", check=False).returncode == 0)
            before = boot_id(victim)
            node(victim, "systemctl", "reboot", check=False)
            others = {address(host) for host in hosts - {victim}}
            until("only the other instance is in DNS", lambda: resolved(client) == others, pause=0.25)
            node(client, "sh", "-c", "echo >/run/go")
            assert slow_client.stdout.read() == f"{victim}\n", "an open connection is served to its end"
        drained = time.monotonic()
        until(f"'{victim}' has rebooted", lambda: boot_id(victim) not in ("", before), patience=120)
        assert time.monotonic() - drained < 30, "the container ignores SIGTERM, and must not hold up the reboot"
        wait_for_two_instances()
        until("the client reaches it again", lambda: victim in answers()[-4:])
    finally:
        node(client, "systemctl", "stop", "client")
    served = answers()
    failed = [answer for answer in served if answer not in hosts]
    assert not failed, f"{len(failed)} of {len(served)} requests failed: {failed[:3]}"
    print(f"{len(served)} requests, none failed", flush=True)


def test_a_container_is_found_by_name_and_through_a_route():
    wait_for_two_instances()
    hosts = {roles["member"], WORKER}
    for name in [*MEMBERS, WORKER]:
        until(f"'{name}' reaches it by name", lambda name=name: fetch(name, f"http://{NAME}:8080/") in hosts)
        until(f"'{name}' has the route", lambda name=name: fetch(name, ROUTE) in hosts)
    container, process = node(WORKER, "podman", "ps", "--format", "{{.Names}} {{.Pid}}").stdout.split()
    assert "/web-container@" in node(WORKER, "cat", f"/proc/{process}/cgroup").stdout
    inside = node(WORKER, "podman", "exec", container, "wget", "-qO-", ROUTE).stdout
    assert inside.strip() in hosts


def test_no_request_fails_while_a_member_reboots():
    reboot_under_load(roles["member"])


@slow
def test_no_request_fails_while_a_worker_reboots():
    reboot_under_load(WORKER)


def test_a_destroyed_unit_leaves_no_container():
    martlet("unit", "destroy", "--yes", EXAMPLE.name, "--timeout", "80s")
    for name in (roles["member"], WORKER):
        until(f"'{name}' has none", lambda name=name: node(name, "podman", "ps", "--all", "--quiet").stdout == "")
    until("the service has left DNS", lambda: resolved(roles["client"]) == set())
    until("DNS denies the name", lambda: is_unknown_name(roles["client"], NAME))


main(__doc__, globals(), setup, cluster=FOUR_WITH_REGISTRY)
