"""Follows the guides' blocks `on cluster`, with the sample application on machines that run the image.

The tests run in order. Each checks the effects of one guide; manual_pages.py compares the output that it shows.
"""

import json
import os
import subprocess
import sys

import acme
import bucket
import ssh_hosts
import terminal
from compose_site import FILE, PROJECT, SHOP, compose
from image_archives import archive
from image_nodes import add, main, rig, until
from manual_pages import Pending
from nodes import ROOT
from releases import FOLDER, MARTLET, bundle, martlet, problem_kinds, query, sh
from volume_copies import home, next_standby, states

VOLUME = "shop_pgdata"
HOOKS = FOLDER / "hooks.jsonl"
REAL_NAMES = {
    "https://chat.example.org": f"http://{acme.BRIDGE}:8101",
    "https://monitor.example.org": f"http://{acme.BRIDGE}:8102",
    "https://s3.example.org": bucket.ENDPOINT,
    "192.0.2.": "10.99.0.",
    "/home/you": str(FOLDER),
}
DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: hello}
spec:
  replicas: 2
  selector: {matchLabels: {app: hello}}
  template:
    metadata: {labels: {app: hello}}
    spec: {containers: [{name: hello, image: "hello:1"}]}
"""
LOG_SERVER = """
import http.server, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open(sys.argv[2], "ab") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(204)
        self.end_headers()
http.server.HTTPServer((sys.argv[1], 8103), Handler).serve_forever()
"""
pending = Pending("cluster")


def step(page, name, failing=None):
    return terminal.run_block(pending.take(page, name), FOLDER, PROJECT, REAL_NAMES, failing)


def save(page, name):
    (PROJECT / name).write_text(pending.take(page, name).text)
    return PROJECT / name


def add_to_project(page, name):
    """Merges a part of a Compose file into the project, as the reader would by hand."""
    os.environ["COMPOSE_FILE"] += f":{save(page, name).rename(PROJECT / f'{page}-{name}')}"


def validate(page, name):
    assert query("provision", "validate", save(page, name)) == {"valid": True, "messages": []}


def up():
    martlet("compose", "up")


def site(path, *options, at="10.99.0.2", host="shop.example.org"):
    return acme.curl(f"https://{host}{path}", at, "--fail", *options).stdout


def rows(at="10.99.0.2"):
    return json.loads(until("the rows are read", lambda: site("/rows", at=at)))


def add_row(name):
    until("the row is added", lambda: site(f"/rows/{name}", "-X", "POST") or name in rows())


def replicas():
    return next(row for row in query("compose", "ps")["services"] if row["service"] == "web")


def await_health():
    martlet("health", "--wait", "--timeout", "10m")


def machines():
    return sorted(row["machine"] for row in query("machine", "list"))


def setup():
    SHOP.prepare()
    # The guide adds the domain.
    FILE.write_text(FILE.read_text().replace('    x-martlet:\n      domains: ["${DOMAIN:-shop.localhost}"]\n', ""))
    os.environ.update(COMPOSE_FILE=str(FILE), PATH=f"{os.path.dirname(MARTLET)}:{os.environ['PATH']}")
    ssh_hosts.boot(3)
    ssh_hosts.operator("cluster", "create", *(f"core@10.99.0.{number}" for number in (1, 2, 3)), "--yes")
    (FOLDER / "cluster").symlink_to("martlet-cluster")
    acme.start("10.99.0.2")
    (FOLDER / ".curlrc").write_text(f'connect-to = "::10.99.0.2:"\ncacert = {acme.ROOT}\nno-progress-meter\n')


def test_cluster():
    add_to_project("cluster", "domain.yaml")
    assert SHOP.greeting in step("cluster", "deploy")[-1]
    add_row("first")


def test_compose():
    step("compose", "change")
    assert "Welcome to" in site("/")
    assert "No module named 'jsno'" in step("compose", "break", failing=1)[-1]
    assert "Welcome to" in site("/")
    subprocess.run(["sed", "-i", "s/^import jsno/import json/", PROJECT / SHOP.code], check=True)
    step("compose", "history")
    assert SHOP.greeting in site("/")
    up()
    add_to_project("compose", "replicas.yaml")
    step("compose", "scale")
    assert replicas()["healthy"] == 4
    step("compose", "run")
    add_to_project("compose", "schedule.yaml")
    up()
    step("compose", "job")
    until("the job has run", lambda: "the shop has 1 rows" in compose("logs", "report", code=None).stdout)
    add_to_project("compose", "secrets.yaml")
    step("compose", "down")
    assert not site("/")
    up()
    assert rows() == ["first"]


def test_logs():
    step("logs", "ps")
    assert "ready to accept connections" in step("logs", "logs")[0]
    assert "jsno" in step("logs", "crashed")[0]
    step("logs", "stats")
    step("logs", "exec")
    assert (PROJECT / "PG_VERSION").read_text() == "17\n"
    step("logs", "events")
    ship_logs()


def ship_logs():
    """The server is down at first, and a machine's unit is restarted meanwhile."""
    received, path = FOLDER / "journal.jsonl", save("logs", "ship-logs.service")
    path.write_text(path.read_text().replace("https://logs.example.org", f"http://{acme.BRIDGE}:8103"))
    step("logs", "ship")
    until("it has tried", lambda: "curl:" in martlet("logs", "ship-logs", "--machine", "n1").stdout)
    sh("n1", "systemctl restart ship-logs")
    received.touch()
    rig("spawn", sys.executable, "-c", LOG_SERVER, acme.BRIDGE, received)
    wanted = {json.loads(line)["__CURSOR"] for line in compose("logs", "--tail", "all", "--json").stdout.splitlines()}

    def cursors():
        return {json.loads(line)["__CURSOR"] for line in received.read_text().split("\n")[:-1]}

    until("all of the project's lines have arrived", lambda: wanted and wanted <= cursors())
    martlet("unit", "destroy", "ship-logs", "--yes")


def test_ingress():
    add_to_project("ingress", "domains.yaml")
    step("ingress", "list")
    assert "Welcome to" in site("/", host="www.example.org")
    own = acme.self_signed(PROJECT / "own.pem", "DNS:*.example.org", days=365).read_text()
    key, start, certificate = own.partition("-----BEGIN CERTIFICATE-----")
    (PROJECT / "privkey.pem").write_text(key)
    (PROJECT / "fullchain.pem").write_text(start + certificate)
    step("certificates", "certificate")
    until("it is served", lambda: not acme.curl("https://www.example.org/", ca=PROJECT / "fullchain.pem").returncode)
    martlet("ingress", "certificate", "remove", "*.example.org", "--yes")
    until("the CA's certificate is back", lambda: site("/"))


def test_options_ports_and_balancers():
    files = os.environ["COMPOSE_FILE"]
    (PROJECT / "staff.txt").write_text("me:opensesame\n")
    add_to_project("ingress", "options.yaml")
    block = pending.take("ingress", "ports.yaml")
    (PROJECT / "cache-port.yaml").write_text(block.text.replace("192.0.2.", REAL_NAMES["192.0.2."]))
    os.environ["COMPOSE_FILE"] += f":{PROJECT / 'cache-port.yaml'}"
    up()
    assert site("/", "--write-out", "%{redirect_url}", host="www.example.org") == "https://shop.example.org/"
    logins = [], ["--user", "me:opensesame"]
    assert [site("/admin", "--write-out", "%{http_code}", *login) for login in logins] == ["401", "404"]
    ping = "exec 3<>/dev/tcp/10.99.0.1/6380; echo PING >&3; head -1 <&3"
    assert rig("outside", "bash", "-c", ping).stdout.strip() == "+PONG"
    step("load-balancers", "trust")
    os.environ["COMPOSE_FILE"] = files
    add_to_project("load-balancers", "external.yaml")
    assert "'shop.example.org/admin' to clients without the password" in martlet("compose", "up", code=2).stderr
    martlet("compose", "up", "--yes")
    assert "Welcome to" in acme.curl("http://shop.example.org/", "10.99.0.2").stdout
    os.environ["COMPOSE_FILE"] = files
    martlet("ingress", "configure", "--trusted-proxies", "default")
    up()


def test_data_and_health():
    add_to_project("data", "volume.yaml")
    if home(VOLUME) == "n3":
        martlet("volume", "move", f"shop:{VOLUME}", "n2")
    until("its size is known", lambda: "not found" not in martlet("volume", "list").stdout)
    step("data", "list")
    step("data", "move")
    assert home(VOLUME) == "n3" and rows() == ["first"]
    add_to_project("data", "standby.yaml")
    up()
    next_standby(VOLUME)
    step("data", "standby")
    await_health()
    step("monitoring", "healthy")
    rig("crash", "n3")
    until("the loss is noticed", lambda: {"machine-offline", "volume-lost"} <= (problem_kinds() or set()))
    until("all of its leases have ended", lambda: "still registered" not in martlet("health", code=1).stdout)
    step("monitoring", "crashed", failing=0)
    step("data", "promote")
    assert home(VOLUME) != "n3" and rows() == ["first"]
    rig("start", "n3")
    until("the old copy is set aside", lambda: "diverged" in str(states(VOLUME)))
    step("data", "prune")
    until("the warning has ended", lambda: problem_kinds() == set(), 300)


def test_network():
    step("network", "services")
    add_to_project("network", "ports.yaml")
    assert "6379" in step("network", "firewall")[-1]
    ping = "exec 3<>/dev/tcp/10.99.0.$0/6379 && echo PING >&3 && head -n 1 <&3"
    assert any("PONG" in rig("outside", "timeout", "5", "bash", "-c", ping, at, check=False).stdout for at in "123")
    validate("network", "firewall-config.yaml")
    step("network", "trace")


def test_images_and_containers():
    base, _ = archive("base", "1")
    (PROJECT / "hello").mkdir()
    (PROJECT / "hello/Containerfile").write_text(f'FROM oci-archive:{base}\nCMD ["httpd", "-f", "-h", "/app"]\n')
    subprocess.run(["buildah", "build", "--quiet", "--tag", "hello:1", PROJECT / "hello"], check=True)
    assert "hello:1" in step("images", "push")[-1]
    validate("images", "registry-config.yaml")
    step("containers", "run")
    fetch = ("wget", "-qO-", "http://hello.default:80/version")
    until("a container reaches it", lambda: martlet("unit", "exec", "hello@2", "--", *fetch, code=None).stdout == "1")
    assert "refused" in compose("exec", "-T", "db", *fetch, code=1).stderr
    assert "inside" in step("containers", "manage")[0]
    (PROJECT / "hello@.container").write_text(step("containers", "file")[0])
    martlet("unit", "start", PROJECT / "hello@.container")
    martlet("unit", "remove", "hello", "--yes")


def test_migrating():
    (PROJECT / "deployment.yaml").write_text(DEPLOYMENT)
    step("migrating", "kubernetes")
    assert [row["healthy"] for row in query("ps") if row["name"].startswith("hello")] == [2]
    martlet("unit", "remove", "hello", "--yes")


def test_backup():
    bucket.start()
    step("backup", "target")
    step("backup", "now")
    add_to_project("backup", "schedule.yaml")
    up()
    martlet("volume", "backup", f"shop:{VOLUME}")


def test_restore():
    add_row("after-the-backup")
    compose("exec", "-T", "db", "rm", "/var/lib/postgresql/dump.sql")
    step("restore", "list")
    step("restore", "file")
    assert "first" in compose("exec", "-T", "db", "cat", "/var/lib/postgresql/dump.sql").stdout
    assert "after-the-backup" in rows()
    step("restore", "volume")
    assert rows() == ["first"]
    until("the old copy is set aside", lambda: "diverged" in str(states(VOLUME)))
    step("restore", "prune")


def test_monitoring():
    for port in (8101, 8102):
        rig("spawn", sys.executable, str(ROOT / "Tests/Rig/webhook_receiver.py"), acme.BRIDGE, str(port), str(HOOKS))
        until("it listens", lambda url=f"http://{acme.BRIDGE}:{port}": not acme.outside_curl("-I", url).returncode)
    await_health()
    step("monitoring", "webhook")
    step("monitoring", "heartbeat")
    assert HOOKS.exists() and HOOKS.with_suffix(".jsonl.heartbeat").exists()


def test_users():
    def run_as(user, *words, code=0):
        credential = (FOLDER / f"{user}.credential").read_text().strip()
        return ssh_hosts.operator(*words, code=code, variables=[f"MARTLET_CREDENTIAL={credential}"])

    file = FOLDER / "blog" / "compose.yaml"
    file.parent.mkdir()
    file.write_text('services:\n  web:\n    image: none\n    ports: ["2222:22"]\n')
    step("users", "user")
    step("users", "limits")
    files = os.environ.pop("COMPOSE_FILE")
    step("users", "refusal", failing=1)
    os.environ["COMPOSE_FILE"] = files
    run_as("ci", "health")
    run_as("ci", "compose", "restart", "web", code=1)
    run_as("ci", "user", "list", code=1)
    step("users", "viewer")
    run_as("support", "health")
    assert "ready to accept connections" in run_as("support", "compose", "logs", "db").stdout
    run_as("support", "compose", "restart", "web", code=1)
    step("users", "remove")
    run_as("ci", "health", code=1)


def test_provisioning():
    def has_key():
        return ["laptop" in sh(name, "cat ~core/.ssh/authorized_keys") for name in machines()]

    save("provisioning", "site.yaml")
    step("provisioning", "apply")
    assert has_key() == [True] * 3
    step("provisioning", "undo")
    assert has_key() == [False] * 3


def test_updates():
    (PROJECT / "martlet-2.update").symlink_to(bundle("2"))
    next_standby(VOLUME)
    step("updates", "rollout")
    assert query("status")["versions"] == {"2": 3} and rows() == ["first"]
    martlet("update", "rollout", bundle("1"), "--allow-downgrade", "--no-block", "--yes")
    assert "paused" in step("updates", "control")[1]
    martlet("rollout", "abort", "--roll-back")
    until("it has ended", lambda: "nothing is rolling out" in martlet("rollout", code=None).stdout, 600)
    assert query("status")["versions"] == {"2": 3}
    validate("updates", "source-config.yaml")


def test_machines():
    for name in ("n4", "n5"):
        add(name, ssh_hosts.own_config())
    step("machines", "add")
    if home(VOLUME) == "n1":
        martlet("volume", "move", f"shop:{VOLUME}", "n2")
    step("machines", "drain")
    step("machines", "replace")
    step("machines", "retire")
    assert machines() == ["n2", "n3", "n5"] and rows() == ["first"]


def test_keys():
    old = (FOLDER / "cluster/pki/ca.crt").read_text()
    step("keys", "rotate")
    assert old not in sh("n2", "cat /etc/martlet/pki/ca.crt") + "\n"
    await_health()


def test_troubleshooting():
    step("troubleshooting", "bundle")
    assert "machines/n2/logs/" in subprocess.check_output(["tar", "-tf", PROJECT / "bundle.tar"], text=True)


def test_recovery():
    if home(VOLUME) != "n2":
        martlet("volume", "move", f"shop:{VOLUME}", "n2")
    next_standby(VOLUME)
    martlet("volume", "backup")
    for name in ("n3", "n5"):
        rig("crash", name)
    until("the leader has stepped down", lambda: "store-unavailable" in (problem_kinds() or ()))
    step("recovery", "quorum")
    until("both are offline", lambda: sum(row["there"] for row in query("machine", "list") or []) == 1)
    for name in ("n3", "n5"):
        martlet("machine", "retire", name, "--yes")
    until("the volume is in doubt", lambda: "abandon shop:shop_pgdata --use n2" in martlet("health", code=None).stdout)
    step("recovery", "doubt")
    await_health()
    assert machines() == ["n2"] and rows() == ["first"]
    add_row("second")
    martlet("volume", "backup")
    rig("crash", "n2")
    add("n6", ssh_hosts.own_config())
    step("recovery", "restore")
    martlet("machine", "retire", "n2", "--yes")
    await_health()
    assert sorted(rows("10.99.0.6")) == ["first", "second"]


def test_every_block_was_run():
    assert pending.names() == []


if __name__ == "__main__":
    main(__doc__, globals(), setup)
