#!/usr/bin/env python3
"""Encrypted secrets on a cluster with TLS and access control, under the packaged units."""

from nodes import node, until, write
from secure_cluster import MEMBERS, WORKER, main, martlet, operator

PLAIN = "swordfish-at-rest"
SAVED = "/var/lib/martlet/operator/secrets.key"
UNIT = f"""[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/cp %d/password /run/password
[X-Martlet]
Secret=password
[X-Fleet]
MachineID={WORKER}
"""


def key_file(name):
    return f"/var/lib/martlet/keys/{name}/secrets.key"


def test_a_worker_gets_the_secret_and_no_member_stores_it_in_plain_text():
    operator("secret", "put", "password", "--timeout", "60s", stdin=PLAIN)
    write("n3", "/run/reader.service", UNIT)
    operator("unit", "start", "/run/reader.service")
    until("the unit has the secret", lambda: node(WORKER, "cat", "/run/password", check=False).stdout == PLAIN)
    for name in MEMBERS:
        found = node(name, "grep", "-rl", PLAIN, "/var/lib/martlet/store", check=False)
        assert found.returncode == 1, found.stdout + found.stderr


def test_members_and_the_operator_get_the_key_and_workers_do_not():
    operator("secret", "save-key", SAVED)
    saved = node("n3", "cat", SAVED).stdout
    for name in MEMBERS:
        until(f"{name} has the key", lambda name=name: node(name, "cat", key_file(name), check=False).stdout == saved)
        assert node(name, "stat", "-c", "%a %U", key_file(name)).stdout == "600 martlet\n"
    refused = martlet(WORKER, "secret", "save-key", "/run/stolen.key", check=False)
    assert refused.returncode == 1 and "root" in refused.stderr, refused.stderr
    assert node(WORKER, "test", "-e", key_file(WORKER), check=False).returncode == 1


def test_a_restore_as_root_leaves_a_key_that_the_member_can_read():
    operator("store", "backup", "/run/secrets.backup")
    # As on a machine whose member has run before.
    node("n3", "install", "-d", "-m", "700", "-o", "martlet", "-g", "martlet", "/var/lib/martlet/keys/other")
    operator("store", "restore", "/run/secrets.backup", "--data-dir", "/var/lib/martlet/store/other",
             "--secrets-key", SAVED)
    assert node("n3", "stat", "-c", "%a %U", key_file("other")).stdout == "600 martlet\n"


if __name__ == "__main__":
    main(__doc__, globals(), worker=True)
