"""The container network and the firewall, on the member n1 and the worker n2. The tests run in order."""

import base64
import hashlib
import shutil
import sys

from clusters import TWO_WITH_REGISTRY
from container_images import PROBE, REGISTRY, fetch, push, save
from image_nodes import destructive, main, needs, node, rig, slow, until
from network_checks import (
    DAEMON,
    await_datagrams,
    await_health,
    await_page,
    capture,
    datagrams,
    failed_step,
    from_outside,
    get,
    listed_ports,
    roll_out,
    rule,
    scan,
    server,
)
from nodes import throughout
from releases import FOLDER, martlet, problem_kinds, query, sh
from volume_copies import follow_export
from web_traffic import conditions

POD = f"""\
apiVersion: apps/v1
kind: Deployment
metadata: {{name: pod, namespace: staging}}
spec:
  selector: {{matchLabels: {{app: pod}}}}
  template:
    metadata: {{labels: {{app: pod}}}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: pod
          image: {PROBE}
          command: [sh, -c, "echo $IP >/app/index.html; httpd -p 8081 -h /app; httpd -f -p 8080 -h /app"]
          env: [{{name: IP, valueFrom: {{fieldRef: {{fieldPath: status.podIP}}}}}}]
---
apiVersion: v1
kind: Service
metadata: {{name: api, namespace: staging}}
spec:
  selector: {{app: pod}}
  ports: [{{name: a, port: 90, targetPort: 8080}}, {{name: b, port: 91, targetPort: 8081}}]
"""
CARRIER = f"""\
[Container]
Image={PROBE}
User=1234
Exec=httpd -f -p 8000 -h /srv
StopTimeout=0
Volume=./site:/edit
[X-Service]
Name=my_carrier
Port=none
Drain=0
[X-Martlet]
MachineID=n2
Update=healthy=0s
File=site:/srv
File=logo:/etc/it's 100% $A:mode=0400
Secret=db_password.3:db_password key.new key:/etc/key
"""
# The check passes only with the container's user, variables and working directory.
CHECKED = """\
[Container]
User=1234
WorkingDir=/www
Tmpfs=/www:mode=1777
Environment=NAME=ready
Exec=sh -c "echo yes >ready.html; exec httpd -f -p 8000"
StopTimeout=0
[X-Service]
Port=none
Check=container
Drain=0
[X-Service alias]
Name=second_name
Port=none
Check=container
Drain=0
[X-Fleet]
MachineID=n2
"""


def setup():
    martlet("isolation", "off")
    database = server("db", "production", "n2", "Meta.Route=127.1.0.2:8080")
    martlet("unit", "start", "--no-block", database, server("app", "app", "n1", "[X-Martlet]\nPublic=80"))
    martlet("unit", "start", "--namespace=staging", server("db", "staging", "n2"))
    await_page("n1", "app", "db", "production")


def instance(service):
    return until(f"'{service}' has an instance", lambda: query("service", "show", service)["instances"])[0]


def test_containers_reach_each_other_by_name_on_any_port_and_encrypted():
    with capture("host 10.99.0.1 and host 10.99.0.2") as packets:
        for url in ("db", "db:81", "db.service.martlet", "db.route.martlet:8080", "n2.db.default.svc.martlet"):
            assert get("n1", "app", url) == "production", url
        assert fetch("n1", "db.svc.martlet") == "production"
    assert packets.stat().st_size > 5000 and b"production" not in packets.read_bytes()
    assert get("n1", "app", "db/cgi-bin/peer") == instance("app")["container_address"]


def test_namespaces_share_no_service():
    await_page("n2", "staging_db", "db", "staging")
    assert [get("n2", "db", name) for name in ("db", "db", "db.staging")] == ["production", "production", "staging"]
    assert get("n2", "staging_db", "app") == "" and get("n2", "staging_db", "app.default") == "app"
    twin = server("db", "test", more="Meta.Route=127.1.0.2:8080")
    assert "belongs to 'db.service'" in martlet("unit", "start", "--namespace=test", twin, code=1).stderr


def test_a_service_without_an_instance_has_its_name_and_refuses_connections():
    martlet("unit", "submit", server("notes", "notes", more="Meta.Route=127.1.0.3:8080"))
    service = until("it is listed", lambda: query("service", "show", "notes"))
    assert service["instances"] == [] and failed_step("notes") == "instance"
    assert service["address"] in sh("n2", "martlet dns resolve notes.svc.martlet")
    assert "127.1.0.3" in sh("n2", "martlet dns resolve notes.route.martlet")
    assert "refused" in node("n2", "podman", "exec", "db", "wget", "notes", check=False).stderr


def test_only_the_listed_ports_are_open():
    published = instance("db")["port"]
    for name, expected in (("n1", [22, 80, 2380, 2385, 2386, 2387, 2390]), ("n2", [22])):
        found = scan(f"10.99.0.{name[1]}", f"1-5000,{published}")
        assert found == listed_ports(name) == {f"{port}/tcp" for port in expected}, found
    assert from_outside("10.99.0.1") == "app" and fetch("n1", f"10.99.0.2:{published}") == "production"
    rig("outside", "ip", "route", "add", "10.24.0.0/13", "via", "10.99.0.1")
    for address in (query("service", "show", "db")["address"], instance("app")["container_address"]):
        assert from_outside(address) == ""


@destructive
def test_only_root_reaches_the_metadata_service():
    """The stand-in is on the rig's own bridge, beyond which nothing is routed."""
    address, url = "169.254.169.254", "169.254.169.254/user-data"
    save("user-data", "key")
    rig("outside", "ip", "address", "add", address, "dev", "br0")
    rig("spawn", sys.executable, "-m", "http.server", "--bind", address, "--directory", FOLDER, "80")
    until("root reads it", lambda: fetch("n1", url) == "key")
    assert node("n1", "runuser", "-u", "core", "--", "curl", "-s", url, check=False).returncode == 7
    assert get("n1", "app", url) == ""


def test_a_trace_names_the_step_that_fails():
    assert failed_step("db.staging", "--from", "app") is None
    assert failed_step("db") is None and failed_step("db", "--from=app") is None
    assert "reachable" in sh("n2", "martlet trace app")
    assert failed_step("app", "--from=staging:db") == "dns"
    with rule("n2", "forward", "tcp dport 80 reject with tcp reset"):
        assert failed_step("db", "--from=app") == "firewall"


@slow
def test_names_resolve_on_a_network_of_ones_own():
    sh("n1", f"docker network create back; docker run -d --name till --network back {PROBE} httpd -f -h /app")
    script = "wget -qO- till/version && wget -qO- db && wget -qO- db.service.martlet"
    assert sh("n1", f"docker run --rm --network back {PROBE} sh -c '{script}'").split() == ["production"] * 2
    sh("n1", "docker rm -f till")


def test_an_imported_service_has_all_its_ports_at_one_address():
    martlet("unit", "import", "-f", save("pod.yaml", POD))
    for url in ("api:90", "api.staging.svc.cluster.local:91", "pod-1.api:8080"):
        await_page("n2", "staging_db", url, instance("staging_api")["container_address"])
    martlet("unit", "destroy", "--yes", "--no-block", "staging:pod@")


@slow
def test_udp_flows_and_unanswered_connections_follow_their_service():
    """One flow goes to a port that is not declared. The other begins before its port is published."""
    martlet("unit", "start", server("sink", "old", "n2"))
    await_page("n1", "app", "sink", "old")
    with datagrams("n2", "10.99.0.1", 1514):
        await_datagrams("n1")
        with datagrams("n1", query("service", "show", "sink")["address"], 8125):
            await_datagrams("n2", "sink")
            with rule("n2", "prerouting", 'iifname "martlet0" tcp dport { 80, 8080 } drop'):
                sh("n1", "podman exec --detach app sh -c 'wget -qO /waited http://sink'")
                until("it waits for an answer", lambda: "SYN_SENT" in sh("n1", "podman exec app netstat -tn"))
                martlet("unit", "destroy", "--yes", "sink")
                until("it is refused", lambda: "SYN_SENT" not in sh("n1", "podman exec app netstat -tn"))
            martlet("unit", "start", server("sink", "new", "n1"))
            await_datagrams("n1", "sink")
        martlet("unit", "start", server("intake", "intake", "n1", "[X-Martlet]\nPublic=1514/udp"))
        await_datagrams("n1", "intake")
    martlet("unit", "destroy", "--yes", "sink", "intake")


@slow
def test_a_connection_is_reset_when_its_instance_is_lost_with_its_machine():
    """The client has no timeout, and sends a part of its request every second."""

    def is_connected():
        return "ESTABLISHED" in sh("n1", f"podman exec app netstat -tn | grep -F {address}: || :")

    martlet("unit", "start", server("lost", "lost", "n2"))
    await_page("n1", "app", "lost", "lost")
    address = query("service", "show", "lost")["address"]
    client = "(echo GET / HTTP/1.0; while usleep 999999; do echo A: b; done) | nc lost 80"
    sh("n1", f"podman exec --detach app sh -c '{client}'")
    until("it is connected", is_connected)
    with rule("n1", "prerouting", 'iifname "martlet0" drop'):
        martlet("unit", "destroy", "--yes", "lost")
        until("it is reset", lambda: not is_connected())
    await_page("n1", "app", "db", "production")


def test_a_connection_survives_the_restart_of_every_daemon():
    client = "(echo GET / HTTP/1.0; until [ -e /go ]; do usleep 99999; done; echo; usleep 999999) | nc db 80 >/page"
    sh("n1", f"podman exec --detach app sh -c '{client}'")
    until("it is connected", lambda: "ESTABLISHED" in sh("n1", "podman exec app netstat -tn"))
    with rule("n1", "input", "counter"):
        for name in ("n2", "n1"):
            sh(name, f"systemctl restart martlet.target; systemctl start {DAEMON}")
    assert "nameserver" in sh("n1", "cat /etc/resolv.conf")
    until("it is answered", lambda: "production" in sh("n1", "podman exec app sh -c 'touch /go; cat /page'"))


def inside(script):
    return node("n2", "podman", "exec", "carrier", "sh", "-c", script, check=False).stdout


def test_files_and_secrets_reach_a_workers_container():
    (FOLDER / "site" / "empty").mkdir(parents=True)
    save("site/index.html", "one").chmod(0o600)
    save("site/it's 100%.sh", "#!/bin/sh\necho ran\n").chmod(0o700)
    (FOLDER / "logo").write_bytes(bytes(range(256)))
    for name in ("db_password.3", "key", "key.new"):
        martlet("secret", "put", name, save("value", f"<{name}>"))
    assert "invalid secret name" in martlet("secret", "put", ".webhook", FOLDER / "value", code=2).stderr
    assert "Text=|one|" in martlet("run", PROBE, "--file", f"{FOLDER}/site:/srv", "--dry-run").stdout
    unit = save("carrier.container", CARRIER)
    assert "'/edit' becomes the volume" in martlet("unit", "apply", "-f", unit).stderr
    await_page("n1", "app", "my_carrier:8000", "one")
    assert inside("/srv/*.sh; ls -d /srv/empty; touch /srv/new || echo refused") == "ran\n/srv/empty\nrefused\n"
    assert inside("md5sum <\"/etc/it's 100% \\$A\"").split()[0] == hashlib.md5(bytes(range(256))).hexdigest()
    assert inside("ls /run/secrets") == "db_password\nkey.new\n"
    assert inside("cat /run/secrets/* /etc/key") == "<db_password.3><key.new><key>"
    assert inside("echo changed >>/edit/index.html; cat /edit/index.html") == "onechanged\n"


@slow
@needs(test_files_and_secrets_reach_a_workers_container)
def test_files_roll_out_with_their_container():
    def conflicts():
        return [row for row in query("health")["problems"] if row["kind"] == "volume-diverged"]

    unit = FOLDER / "carrier.container"
    save("site/index.html", "two")
    assert "+Text=|two|" in martlet("unit", "diff", unit, code=None).stdout
    # The old container runs on while the new image cannot be pulled.
    save("carrier.container", CARRIER.replace(PROBE, f"{PROBE}-missing"))
    martlet("unit", "apply", "--no-block", "-f", unit)
    until("the agent has it", lambda: "|two|" in sh("n2", "cat /run/systemd/martlet/quadlets/carrier.service"))
    assert inside("cat /srv/index.html /edit/index.html") == "oneonechanged\n"
    save("carrier.container", CARRIER)
    martlet("unit", "verify", unit)
    martlet("unit", "apply", "-f", unit)
    assert inside("cat /srv/index.html /edit/index.html") == "twoonechanged\n"
    (conflict,) = until("the edit is reported", conflicts)
    assert sh("n2", f"cat {conflict['cause'].split(' in ')[1].split('. ')[0]}/index.html") == "two"
    with follow_export(conflict) as tar:
        assert tar.extractfile("./index.html").read().strip() == b"two"
    martlet(*conflict["cause"].split("'")[-2].split()[1:], "--yes")
    assert not conflicts()
    inside("printf two >/edit/index.html")
    martlet("unit", "revert", "carrier")
    assert inside("cat /srv/index.html /edit/index.html") == "oneone"
    shutil.rmtree(FOLDER / "site")
    stored = save("carrier.container", martlet("unit", "cat", "carrier").stdout)
    assert "nothing to change" in martlet("unit", "apply", "-f", stored).stdout
    martlet("unit", "destroy", "--yes", "carrier")
    martlet("volume", "remove", conflict["subject"], "--yes")


@slow
def test_a_container_without_a_port_is_healthy_while_its_own_check_passes():
    def is_reported_healthy():
        return [place["health"] for place in query("unit", "list", "checked")[0]["machines"]] == ["healthy"]

    def begin(*settings):
        text = CHECKED + "\n".join(["[Container]", *settings, ""])
        martlet("unit", "apply", "--no-block", "-f", save("checked.container", text))
        until("it is starting", lambda: conditions("checked") == ["starting"] and not is_reported_healthy())

    def await_condition(command, condition):
        sh("n2", f"podman exec checked {command} /www/ready")
        until(f"it is {condition}", lambda: conditions("checked") == conditions("second_name") == [condition])
        until("the scheduler agrees", lambda: is_reported_healthy() == (condition == "well"))

    # The image's interval, an hour, does not delay the first verdict.
    push("checked:1", Healthcheck={"Test": ["CMD-SHELL", 'test -O "$NAME"'], "Interval": 3600 * 10**9})
    begin(f"Image={REGISTRY}/checked:1")
    until("it is logged", lambda: "does not pass: exit code 1" in martlet("unit", "journal", "checked").stdout)
    await_condition("touch", "well")
    for name in ("checked:8000", "second_name:8000"):
        await_page("n1", "app", f"{name}/ready.html", "yes")
    assert failed_step("checked", "--from", "app") is None
    own = ('HealthCmd=test -O "$$NAME"', "HealthInterval=1s", "HealthRetries=2", "HealthOnFailure=none")
    begin(f"Image={PROBE}", *own)
    await_condition("touch", "well")
    await_condition("rm", "failing")
    await_condition("touch", "well")
    martlet("unit", "destroy", "--yes", "checked")


@slow
def test_port_53_can_be_published():
    martlet("run", PROBE, "--name=dns", "--port=53", "--public=53", "--", "httpd", "-f", "-p", "53", "-h", "/bin")
    until("it is public", lambda: "eval" in from_outside(f"{instance('dns')['address']}:53/printenv"))
    martlet("unit", "destroy", "--yes", "dns@")


@slow
def test_units_without_an_address_of_their_own_are_reached_through_the_tunnel():
    place = "Drain=0\nCheckInterval=1s\n[X-Fleet]\nMachineID=n2\n"
    docker = f"ExecStart=/usr/bin/docker run --init --rm -p 7001:80 {PROBE} httpd -f -h /bin\n[X-Service]\nPort=7001"
    plain = "ExecStart=ncat -kl 10.99.0.2 7002 -c 'echo HTTP/1.0 200 OK; echo; echo eval'\n[X-Service]\nPort=7002"
    for name, text, port in (("legacy", docker, 80), ("plain", plain, 7002)):
        martlet("unit", "start", save(f"{name}.service", f"[Service]\n{text}\n{place}"))
        with capture("host 10.99.0.1 and host 10.99.0.2") as packets:
            for client in (("n1", "app"), ("n2", "db")):
                until(f"{client} reaches it", lambda c=client, url=f"{name}:{port}/printenv": "eval" in get(*c, url))
        assert b"printenv" not in packets.read_bytes()
        martlet("unit", "destroy", "--yes", name)


@slow
def test_broken_paths_are_problems():
    for hook, text, kind, step in (
        ("input", "udp dport 2384 drop", "tunnel-down", "tunnel"),
        ("input", "udp dport 2384 meta length > 1300 drop", "large-packets-dropped", "tunnel"),
        ("forward", "tcp dport 80 reject with tcp reset", "service-unreachable", "firewall"),
    ):
        await_health()
        with rule("n2", hook, text):
            until(f"'{kind}' is a problem", lambda k=kind: get("n1", "app", "db") is not None and k in problem_kinds())
            assert failed_step("db") == step
    await_health()


@slow
def test_the_mtu_follows_the_uplink_and_flushed_rules_come_back():
    sh("n2", "ip link set eth0 mtu 1400; nft delete table ip martlet-network; nft delete table inet martlet-firewall")
    until("the other machine follows", lambda: sh("n1", "cat /sys/class/net/martlet0/mtu") == "1320")
    await_page("n2", "db", "app", "app")
    assert scan("10.99.0.2", "22,2385") == {"22/tcp"}


@slow
def test_it_works_while_a_machines_daemons_are_down():
    sh("n2", f"systemctl stop martlet-discovery.socket martlet-discovery {DAEMON}")
    until("its instances have expired", lambda: conditions("db") == [])
    throughout("the database answers", lambda: get("n1", "app", "db") == "production", 8)
    sh("n2", "systemctl start martlet.target")
    await_health()


@slow
def test_it_works_after_a_reboot_without_the_store():
    sh("n1", "systemctl stop martlet-provision martlet-store.socket martlet-store@n1")
    rig("crash", "n2")
    rig("start", "n2")
    await_page("n1", "app", "db", "production")
    await_page("n2", "db", "app", "app")
    await_page("n2", "staging_db", "db", "staging")
    assert scan("10.99.0.2", "22,2385") == {"22/tcp"}
    sh("n1", "systemctl start martlet.target")
    await_health()


@slow
def test_containers_move_to_the_subnet_that_a_restored_plan_gives_their_machine():
    subnet = b"10.24.99.0/24"
    # A NetworkPeer with only its subnet. The leader fills in the rest.
    pair = (b"\0network/plan/peers/n2", bytes([0x12, len(subnet)]) + subnet)
    martlet("store", "put", "--base64", *(base64.b64encode(part).decode() for part in pair))
    until("'db' has a new address", lambda: instance("db")["container_address"].startswith("10.24.99."))
    until("no container is left in the old one", lambda: sh("n2", "ip route | grep -c 'dev podman-'") == "1")
    await_page("n1", "app", "db", "production")
    await_health()


@slow
def test_a_worker_cannot_write_the_plan():
    for key in ("plan/peers/n2", "machines/n1"):
        encoded = base64.b64encode(f"\0network/{key}".encode()).decode()
        done = node("n2", "martlet", "store", "put", "--base64", encoded, "AA==", check=False)
        assert done.returncode == 1 and "permi" in done.stderr, done.stderr


@slow
@destructive
def test_the_cloud_config_opens_ports_and_limits_sources():
    roll_out("firewall: {open: [2387 from 10.99.0.254, 22 from 192.0.2.0/24, 80 from 2001:db8::/32]}")
    assert scan("10.99.0.1", "22,80,2387,2390") == {"2387/tcp", "2390/tcp"}
    assert "192.0.2.0/24" in martlet("firewall").stdout and get("n1", "app", "db") == "production"


@slow
def test_the_loss_of_podmans_rules_is_a_problem():
    sh("n2", "nft flush ruleset")
    until("it is reported", lambda: "deleted podman's nftables rules" in martlet("health", code=None).stdout)
    units = sh("n2", """podman ps --format '{{index .Labels "PODMAN_SYSTEMD_UNIT"}}'""").split()
    node("n2", "systemctl", "restart", *units)
    await_health()
    await_page("n2", "db", "app", "app")


@slow
def test_the_range_stays_while_services_run():
    assert "addresses of running services" in roll_out("network: {range: 172.24.0.0/14}", code=1).stderr
    assert get("n1", "app", "db") == "production"
    await_health()


@slow
def test_the_network_stays_on_while_bare_names_are_in_use():
    martlet("unit", "destroy", "--yes", "staging:db")
    sh("n2", "podman exec --detach db sh -c 'until [ -e /done ]; do timeout 1 wget -qO- app; sleep 0.5; done'")
    assert "service 'app'" in roll_out("network: false", code=1, soak="30s").stderr
    sh("n2", "podman exec db touch /done")
    await_page("n2", "db", "app", "app")
    await_health()


@slow
def test_turning_both_off_and_on_keeps_routes_working():
    roll_out("{network: false, firewall: false}")
    assert "martlet-net" not in sh("n2", "nft list tables") and scan("10.99.0.2", "2385") == {"2385/tcp"}
    await_page("n1", "app", "db.route.martlet:8080", "production")
    await_health()
    assert "overlaps 10.99.0.0/24 on 'eth0'" in roll_out("network: {range: 10.99.0.0/16}", code=1).stderr
    sh("n2", "systemctl mask --now rig-wireguard")
    if node("n2", "ip", "link", "add", "trial", "type", "wireguard", check=False).returncode != 0:
        assert "the kernel has no WireGuard" in roll_out("network: true", code=1).stderr
    sh("n2", "systemctl unmask rig-wireguard; [ ! -e /etc/martlet/network.conf ]")
    await_health()
    roll_out("{network: true, firewall: true}")
    await_page("n1", "app", "db", "production")
    await_health()


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=TWO_WITH_REGISTRY)
