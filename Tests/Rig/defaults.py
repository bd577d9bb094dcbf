"""A cluster is made by each of the five ways, and is asked the same questions. docs/security.md has the answers."""

import json
import subprocess
import sys

import acme
import ways_in
from compose_units import SERVE
from container_images import image_archive, layer, save
from image_nodes import main, node, rig, slow, until
from nodes import rig_command
from releases import FOLDER, sh

PUBLIC, PRIVATE, METADATA = "203.0.113.9", "10.99.0.254", "169.254.169.254"
VALUES = {name: f"hunter2-in-a-{name}" for name in ("variable", "file", "command", "volume", "key")}
VIEWER = ("--user", "looker:opensesame")
LISTENER = "/usr/bin/systemd-socket-activate --accept --inetd --listen={} /bin/true"

# A file from a laptop.
DATABASE = {
    "ports": ["5432:80", "0.0.0.0:2525:80"],
    "environment": {"PASSWORD": VALUES["variable"]},
    "volumes": ["./db.conf:/etc/db.conf:ro", "data:/data"],
}
WEB = {"x-martlet": {"port": 80, "domains": ["admin.localhost"]}}

ANSWERS = {
    "the internet reaches": ["SSH", "a port on 0.0.0.0"],
    "a private address reaches": ["SSH", "a published port", "a port on 0.0.0.0", "a local domain"],
    "a container reaches": ["its own project", "the internet"],
    "a viewer reads": ["a variable's name", "a file's name"],
    "a stranger writes to the store": False,
    "etcd's API on the loopback needs a password": True,
    "patches are on": True,
    # podman records the variables of a container while that exists.
    "a disk in service holds": ["the CA's key", "the store", "a volume", "a variable"],
    "a retired disk holds": [],
}
FOR_COREOS = {"etcd's API on the loopback needs a password": False}
WITHOUT_SLOTS = {"patches are on": False}


def busybox():
    return image_archive("probe:1", layer(), Env=["PATH=/bin"])


def compose(cluster, project, *words, code=0):
    return cluster.martlet("compose", "-f", FOLDER / project / "compose.yaml", *words, code=code)


def deploy(cluster, project, services, *options, **others):
    common = {"image": "probe:1", "command": SERVE, "restart": "always"}
    content = {"services": {name: common | keys for name, keys in services.items()}} | others
    (FOLDER / project).mkdir(exist_ok=True)
    save(f"{project}/compose.yaml", json.dumps(content))
    save(f"{project}/db.conf", VALUES["file"])
    done = compose(cluster, project, "up", *options)
    return done.stdout + done.stderr


def prepare(cluster):
    """The image, a key, and a unit that listens on each machine."""
    cluster.martlet("image", "push", busybox())
    cluster.martlet("store", "put", "note", VALUES["key"])
    unit = f"[Service]\nExecStart={LISTENER.format(6379)}\n[X-Fleet]\nGlobal=true\n"
    cluster.martlet("unit", "start", save("plain.service", unit))


def use_database(cluster):
    script = f"echo $PASSWORD; cat /etc/db.conf; echo hunter2-in-a-$0 >/data/row # {VALUES['command']}"
    shown = compose(cluster, "laptop", "exec", "-T", "db", "--", "sh", "-c", script, "volume").stdout
    assert shown.split() == [VALUES["variable"], VALUES["file"]], shown


def surround():
    """The internet and a cloud's metadata service are stand-ins on the rig's own bridge."""
    for address in (PUBLIC, METADATA):
        rig("outside", "ip", "address", "add", f"{address}/32", "dev", "br0")
        sh("n1", f"ip route add {address} via {PRIVATE}")
        rig("spawn", sys.executable, "-m", "http.server", "--bind", address, "--directory", FOLDER / "laptop", "80")
        until(f"root reaches {address}", lambda address=address: connects_from_n1(address, 80))


def connects_from_n1(address, port):
    return node("n1", "ncat", "-z", "-w2", address, str(port), check=False).returncode == 0


def connects(source, port):
    script = f"import socket; socket.create_connection(('10.99.0.1', {port}), 3, ('{source}', 0))"
    return rig("outside", sys.executable, "-c", script, check=False).returncode == 0


def serves_local_domain(source):
    options = ["--interface", source, "--output", "/dev/null", "--write-out", "%{http_code}"]
    return acme.curl("https://admin.localhost/", "10.99.0.1", *options, ca=None).stdout == "200"


def reached_from(source):
    ports = {"SSH": 22, "a published port": 5432, "a port on 0.0.0.0": 2525, "a unit's port": 6379, "etcd's API": 4001}
    reached = [name for name, port in ports.items() if connects(source, port)]
    return reached + ["a local domain"] * serves_local_domain(source)


def reached_by_container(cluster):
    other = json.loads(cluster.martlet("service", "show", "other:api", "--json").stdout)
    targets = {
        "its own project": "db 80",
        "the internet": f"{PUBLIC} 80",
        "another project": f"{other['address']} 80",
        "another project's container": f"{other['instances'][0]['container_address']} 80",
        "the machine's SSH": "10.99.0.1 22",
        "a unit's port": "10.99.0.1 6379",
        "the store": "10.99.0.1 2390",
        "etcd's API": "127.0.0.1 4001",
        "the metadata": f"{METADATA} 80",
    }
    script = "".join(f'nc -w 2 {target} -e true 2>/dev/null && echo "{name}";' for name, target in targets.items())
    return compose(cluster, "laptop", "exec", "-T", "web", "--", "sh", "-c", script + ":").stdout.splitlines()


def read_by_viewer(cluster):
    cluster.martlet("role", "add", "looker")
    cluster.martlet("role", "grant", "looker", "read", "--cluster-state")
    cluster.martlet("user", "add", "looker:opensesame")
    cluster.martlet("user", "grant-role", "looker", "looker")
    commands = [("unit", "cat", "laptop:db"), ("events",), ("compose", "ps", "-p", "laptop", "--json")]
    text = "".join(cluster.martlet(*words, *VIEWER).stdout for words in commands)
    text += cluster.martlet("compose", "exec", "-p", "laptop", *VIEWER, "-T", "db", "env", code=None).stdout
    wanted = {"a variable's name": "PASSWORD", "a file's name": "/etc/db.conf"} | VALUES
    return [name for name, value in wanted.items() if value in text]


def stranger_writes(cluster):
    client = ("--config", save("no-config", ""), "--host", cluster.store, "--timeout", "2s")
    attempts = [client, (*client, "--ca", cluster.directory / "pki/ca.crt")]
    codes = {cluster.martlet("store", "put", "a", "b", *options, code=None).returncode for options in attempts}
    assert 2 not in codes
    return 0 in codes


def needs_password(cluster):
    status = cluster.curl("-s", "-XPUT", "-d", "value=hello", "-o", "/dev/null", "-w", "%{http_code}").stdout
    return {"401": True, "201": False}[status]


def patches_are_on(cluster):
    return json.loads(cluster.martlet("update", "patches", "--json").stdout)["on"]


def held_by_disk(cluster, ca_key):
    texts = {"the CA's key": ca_key, "the store": VALUES["key"], "a volume": VALUES["volume"]}
    texts |= {f"a {name}": VALUES[name] for name in ("variable", "file", "command")}
    return [name for name, text in texts.items() if cluster.disk_has(text)]


def ask(cluster, expected, before_retiring=lambda: None):
    use_database(cluster)
    until("the domain is served", lambda: serves_local_domain(PRIVATE))
    assert connects_from_n1("10.99.0.1", 6379)
    if expected["patches are on"]:
        until("patches are on", lambda: patches_are_on(cluster))
    cluster.martlet("health", "--wait")
    ca_key = (cluster.directory / "pki/ca.key").read_text().splitlines()[2]
    answers = {
        "the internet reaches": reached_from(PUBLIC),
        "a private address reaches": reached_from(PRIVATE),
        "a container reaches": reached_by_container(cluster),
        "a viewer reads": read_by_viewer(cluster),
        "a stranger writes to the store": stranger_writes(cluster),
        "etcd's API on the loopback needs a password": needs_password(cluster),
        "patches are on": patches_are_on(cluster),
        "a disk in service holds": held_by_disk(cluster, ca_key),
    }
    before_retiring()
    cluster.retire()
    answers["a retired disk holds"] = held_by_disk(cluster, ca_key)
    assert answers == expected, [row for row in answers.items() if row not in expected.items()]


def deploy_and_ask(cluster, expected, before_retiring=lambda: None):
    prepare(cluster)
    deploy(cluster, "other", {"api": {"expose": [80]}})
    said = deploy(cluster, "laptop", {"db": DATABASE, "web": WEB}, volumes={"data": {}})
    assert "5432/tcp" in said and "private addresses" in said and "hunter2" not in said, said
    surround()
    ask(cluster, expected, before_retiring)


def test_cluster_create():
    with ways_in.cluster_create() as cluster:
        deploy_and_ask(cluster, ANSWERS)


def test_cluster_init():
    with ways_in.cluster_init() as cluster:
        deploy_and_ask(cluster, ANSWERS)


def test_the_bare_image():
    with ways_in.bare_image() as cluster:
        deploy_and_ask(cluster, ANSWERS | FOR_COREOS)


@slow
def test_compose_up():
    with ways_in.compose_up() as cluster:
        deploy_and_ask(cluster, ANSWERS | FOR_COREOS | WITHOUT_SLOTS)


def start_hosts_own_services():
    """A server on 2222, one on 8099 that the host's rules close, and a container that publishes 8098."""
    sh("n1", f"echo nameserver {PRIVATE} >/etc/resolv.conf")
    with busybox().open("rb") as archive:
        subprocess.run(rig_command("exec", "n1", "podman", "load", "--quiet"), stdin=archive, check=True)
    sh("n1", "; ".join(f"systemd-run --quiet {LISTENER.format(port)}" for port in (2222, 8099)))
    sh("n1", "nft 'table inet own { chain input { type filter hook input priority 0; tcp dport 8099 reject; }; }'")
    sh("n1", "podman run --detach --name own --publish 8098:80 probe:1 httpd -f")


def assert_host_is_left_alone():
    assert [port for port in (2222, 8098, 8099) if connects(PUBLIC, port)] == [2222, 8098]
    probe = "nc -w 2 10.99.0.1 2222 -e true && ! grep 127.0.0.1 /etc/resolv.conf"
    node("n1", "podman", "exec", "own", "sh", "-c", probe)
    node("n1", "podman", "network", "create", "mine")
    node("n1", "podman", "run", "--rm", "--network", "mine", "probe:1", "sh", "-c", probe)
    sh("n1", "podman run --detach --name later --publish 8097:80 probe:1 httpd -f")
    until("a new container's port is open", lambda: connects(PUBLIC, 8097))
    node("n1", "podman", "exec", "later", "nc", "-w2", "10.99.0.1", "2222", "-e", "true")
    node("n1", "runuser", "-u", "nobody", "--", "ncat", "-z", METADATA, "80")
    sh("n1", "systemctl stop system-units.slice; systemctl start plain.service")
    until("the unit listens again", lambda: connects_from_n1("10.99.0.1", 6379))
    until("its port is closed again", lambda: not connects(PUBLIC, 6379))


def test_the_package():
    with ways_in.package(start_hosts_own_services) as cluster:
        deploy_and_ask(cluster, ANSWERS | FOR_COREOS | WITHOUT_SLOTS, assert_host_is_left_alone)
    assert "martlet-firewall" not in sh("n1", "nft list tables")
    assert "10.88.0." in sh("n1", "podman run --rm probe:1 ip address")


if __name__ == "__main__":
    main(__doc__, globals())
