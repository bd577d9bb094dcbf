"""Data of every kind that a store holds, written with the commands of c6cba22 and checked with any later release.

The fixtures in Tests/Compatibility were made by `fill`: what it writes must not change.
"""

import json

from nodes import node, until, write

SECRET = "correct-horse-battery-staple"
LEASE = "abc123"
TWENTY_YEARS = str(20 * 365 * 86400)
BULK = {f"bulk/{number:04}": f"value {number} " * 20 for number in range(500)}

READER = """\
[Service]
ExecStart=/bin/sh -c 'cat "$CREDENTIALS_DIRECTORY/password" >/run/%N.secret; exec sleep infinity'
[X-Martlet]
Secret=password
[X-Fleet]
MachineID={machine}
"""

POOL = """\
[Service]
ExecStart=/usr/bin/sleep infinity
[X-Martlet]
Count=2
"""

IDLE = """\
[Service]
ExecStart=/usr/bin/sleep infinity
"""

# c6cba22 refuses StateDirectory=, so only later releases get this unit.
LEDGER = """\
[Service]
StateDirectory=ledger
ExecStart=/usr/bin/sleep infinity
"""

RUNNING = ["reader.service", "pool@1.service", "pool@2.service"]


def martlet(name, *words, check=True, stdin=None):
    return node(name, "timeout", "60", "martlet", *words, check=check, stdin=stdin)


def fill(name):
    def run(*words, stdin=None):
        return martlet(name, *words, stdin=stdin).stdout

    run("store", "put", "history", "first")
    run("store", "put", "history", "second")
    run("store", "put", "--base64", "YmluYXJ5/w==", "AAH+/w==")
    run("store", "put", "deleted", "soon")
    run("store", "delete", "deleted")
    run("store", "import", stdin="".join(json.dumps({"key": k, "value": v}) + "\n" for k, v in BULK.items()))
    run("store", "lease", "grant", TWENTY_YEARS, "--id", LEASE)
    run("store", "put", "leased", "kept", "--lease", LEASE)
    run("keys", "set", "/shop/sign", "open")
    run("keys", "mkdir", "/shop/empty")
    run("store", "quota", "set", "--prefix", "limited/", "--keys", "1")
    run("store", "put", "limited/1", "one")
    run("store", "user", "add", "root:root-password")
    run("store", "user", "grant-role", "root", "root")
    run("store", "role", "add", "bulk-reader")
    run("store", "role", "grant", "bulk-reader", "read", "--prefix", "bulk/")
    run("store", "user", "add", "app:app-password")
    run("store", "user", "grant-role", "app", "bulk-reader")
    run("store", "auth", "enable")
    run("secret", "put", "password", stdin=SECRET)
    for unit, text in [("reader", READER.format(machine=name)), ("pool@", POOL), ("idle", IDLE)]:
        write(name, f"/run/sample/{unit}.service", text)
    run("unit", "submit", "/run/sample/idle.service")
    run("unit", "start", "/run/sample/reader.service", "/run/sample/pool@.service")


def start_ledger(name):
    write(name, "/run/sample/ledger.service", LEDGER)
    martlet(name, "unit", "start", "/run/sample/ledger.service")


def ledger_machines(name):
    """The machines on which the ledger's volume is recorded."""
    rows = json.loads(martlet(name, "volume", "list", "--json").stdout)
    return [row["machine"] for row in rows if row["units"] == ["ledger.service"] and row["state"] == "current"]


def check_store(name):
    def run(*words):
        return martlet(name, *words).stdout

    latest = json.loads(run("store", "get", "history", "--json"))
    assert run("store", "get", "history") == "second\n"
    assert run("store", "get", "history", "--revision", str(find(latest, "create_revision"))) == "first\n"
    raw = node(name, "sh", "-c", "martlet store get --raw --base64 YmluYXJ5/w== | base64").stdout
    assert raw == "AAH+/w==\n", raw
    assert martlet(name, "store", "get", "deleted", check=False).returncode != 0
    rows = [json.loads(line) for line in run("store", "export", "--prefix", "bulk/").splitlines()]
    assert {row["key"]: row["value"] for row in rows} == BULK
    assert run("store", "get", "leased") == "kept\n"
    assert LEASE in run("store", "lease", "list")
    assert run("keys", "get", "/shop/sign") == "open\n"
    assert "/shop/empty" in run("keys", "ls", "/shop")
    assert martlet(name, "store", "put", "limited/2", "two", check=False).returncode == 1
    as_app = ["--user", "app:app-password"]
    assert run("store", "get", "bulk/0001", *as_app) == BULK["bulk/0001"] + "\n"
    assert martlet(name, "store", "get", "history", *as_app, check=False).returncode == 1
    assert run("unit", "cat", "idle.service") == IDLE
    assert run("unit", "cat", "pool@.service") == POOL


def find(value, field):
    """The first field of that name, at any depth."""
    if isinstance(value, dict) and field in value:
        return value[field]
    children = value.values() if isinstance(value, dict) else value if isinstance(value, list) else []
    return next((found for child in children if (found := find(child, field)) is not None), None)


def is_active(name, unit):
    return node(name, "systemctl", "is-active", unit, check=False).stdout == "active\n"


def await_secret(name, unit="reader"):
    until(f"{unit} has its secret", lambda: node(name, "cat", f"/run/{unit}.secret", check=False).stdout == SECRET)
