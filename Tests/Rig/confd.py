#!/usr/bin/env python3
"""A confd directory under the templates unit, on a worker whose role may read only the v2 keys."""

from nodes import node, until, write
from secure_cluster import WORKER, main, operator

ROOT = "/etc/martlet/templates"


def test_a_worker_renders_a_confd_resource():
    operator("keys", "set", "/app/name", "shop")
    operator("store", "role", "grant", "worker", "read", "/app", "--prefix", "--tree")
    node(WORKER, "mkdir", "-p", f"{ROOT}/conf.d", f"{ROOT}/templates")
    write(WORKER, f"{ROOT}/conf.d/app.toml", '[template]\nsrc = "app.tmpl"\ndest = "/run/app.conf"\nkeys = ["/app"]\n')
    write(WORKER, f"{ROOT}/templates/app.tmpl", '{{printf "%q" (getv "/app/name")}} {{len (service "none")}}')
    node(WORKER, "systemctl", "restart", "martlet-discovery@templates.service")
    until("it is rendered", lambda: node(WORKER, "cat", "/run/app.conf", check=False).stdout == '"shop" 0')
    operator("keys", "set", "/app/name", "mill")
    until("it follows the key", lambda: node(WORKER, "cat", "/run/app.conf").stdout == '"mill" 0')


if __name__ == "__main__":
    main(__doc__, globals(), worker=True)
