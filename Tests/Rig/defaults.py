"""What a Compose file from a laptop exposes in a cluster with default settings: to the internet, and to a viewer."""

import acme
from clusters import TWO_WITH_REGISTRY
from compose_units import SERVE, compose, create
from image_nodes import main, rig, until
from releases import FOLDER, martlet, sh

PUBLIC, PRIVATE = "203.0.113.9", "10.99.0.254"
PROJECT = FOLDER / "laptop"
VIEWER = ("--user", "looker:opensesame")
SECRETS = {"variable": "hunter2-in-a-variable", "file": "hunter2-in-a-file", "word": "hunter2-in-a-command"}


def setup():
    rig("outside", "ip", "address", "add", f"{PUBLIC}/32", "dev", "br0")
    sh("n1", f"ip route add {PUBLIC} via {PRIVATE}")
    common = {"command": SERVE, "deploy": {"update_config": {"monitor": "0s"}}}
    here = {"MachineID": "n1"}
    services = {
        "db": {
            "ports": ["5432:80", "0.0.0.0:2525:80"],
            "environment": {"PASSWORD": SECRETS["variable"]},
            "volumes": ["./db.conf:/etc/db.conf:ro"],
            "x-martlet": here,
        },
        "web": {"x-martlet": here | {"port": 80, "domains": ["admin.localhost"]}},
    }
    create("laptop", {name: common | keys for name, keys in services.items()}, {"db.conf": SECRETS["file"]})
    done = compose(PROJECT, "up")
    (FOLDER / "said").write_text(done.stdout + done.stderr)


def cleanup():
    compose(PROJECT, "down", "--yes")
    rig("outside", "ip", "address", "delete", f"{PUBLIC}/32", "dev", "br0")
    sh("n1", f"ip route delete {PUBLIC}")


def status(url, source):
    """Is "000" if nothing answers."""
    options = ["--interface", source, "--output", "/dev/null", "--write-out", "%{http_code}"]
    return acme.curl(url, "10.99.0.1", *options, ca=None).stdout


def test_the_internet_reaches_only_what_the_file_opens_to_all():
    expected = {
        ("http://n1:5432/", PRIVATE): "200",
        ("http://n1:2525/", PUBLIC): "200",
        ("https://admin.localhost/", PRIVATE): "200",
        ("http://n1:5432/", PUBLIC): "000",
        ("https://admin.localhost/", PUBLIC): "403",
    }
    until("the domain is served", lambda: status("https://admin.localhost/", PRIVATE) == "200")
    assert {question: status(*question) for question in expected} == expected
    said = (FOLDER / "said").read_text()
    assert "5432/tcp" in said and "private addresses" in said and "2525/tcp" in said, said


def test_a_viewer_reads_names_and_no_values():
    script = f"echo $PASSWORD; cat /etc/db.conf # {SECRETS['word']}"
    assert compose(PROJECT, "exec", "-T", "db", "--", "sh", "-c", script).stdout.split() == [
        SECRETS["variable"],
        SECRETS["file"],
    ]
    martlet("role", "add", "looker")
    martlet("role", "grant", "looker", "read", "--cluster-state")
    martlet("user", "add", "looker:opensesame")
    martlet("user", "grant-role", "looker", "looker")
    text = martlet("unit", "cat", "laptop:db", *VIEWER).stdout
    assert "PASSWORD" in text and "/etc/db.conf" in text and "hunter2" not in text, text
    assert "hunter2" not in (FOLDER / "said").read_text()
    assert not sh("n1", "grep -rl hunter2 /var/lib/martlet/store || :")
    assert sh("n1", "grep -rl /etc/db.conf /var/lib/martlet/store"), "the store's files cannot be searched"


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
