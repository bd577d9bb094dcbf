#!/usr/bin/env python3
"""A confd directory under the templates unit, on a worker whose role gets access to the keys step by step."""

from nodes import node, until, write
from secure_cluster import WORKER, journal, main, martlet, operator

ROOT = "/etc/martlet/templates"
UNIT = "martlet-discovery@templates.service"
V2_GRANT = "martlet role grant ROLE read --tree --prefix /app"


def logged(text):
    return [line for line in journal(WORKER, UNIT).splitlines() if text in line]


def render():
    return martlet(WORKER, "template", "render", f"{ROOT}/conf.d/app.toml", check=False)


def await_render_error(text):
    done = until(f"render says {text!r}", lambda: text in (done := render()).stderr and done)
    assert done.returncode == 1 and V2_GRANT in done.stderr, done


def test_a_worker_without_a_grant_names_the_command():
    operator("keys", "set", "/app/name", "shop")
    node(WORKER, "mkdir", "-p", f"{ROOT}/conf.d", f"{ROOT}/templates")
    write(WORKER, f"{ROOT}/conf.d/app.toml", '[template]\nsrc = "app.tmpl"\ndest = "/run/app.conf"\nkeys = ["/app"]\n')
    write(WORKER, f"{ROOT}/templates/app.tmpl", '{{printf "%q" (getv "/app/name")}} {{len (service "none")}}')
    node(WORKER, "systemctl", "restart", UNIT)
    line = until("the denial is logged", lambda: logged("not updating '/run/app.conf': "))[0]
    assert "permission denied" in line and V2_GRANT in line, line
    assert not logged("until the store is available: permission denied")
    await_render_error("cannot read the v3 keys under '/app'")


def test_a_v3_grant_does_not_report_a_v2_key_as_missing():
    operator("store", "role", "grant", "worker", "read", "--prefix", "/app")
    error = "key '/app/name' is not among the readable keys: cannot read the v2 keys under '/app'"
    until("the error is logged", lambda: logged(error))
    await_render_error(error)
    assert len(logged(error)) == 1 and len(logged("does not follow all of its data")) == 1
    assert not logged("not found")


def test_a_later_grant_needs_no_restart():
    operator("store", "role", "grant", "worker", "read", "--tree", "--prefix", "/app")
    until("it is rendered", lambda: node(WORKER, "cat", "/run/app.conf", check=False).stdout == '"shop" 0')
    operator("keys", "set", "/app/name", "mill")
    until("it follows the key", lambda: node(WORKER, "cat", "/run/app.conf").stdout == '"mill" 0')


def test_v2_access_is_enough_after_a_revocation():
    operator("store", "role", "revoke", "worker", "read", "--prefix", "/app")
    until("it is logged", lambda: logged("does not follow all of its data: cannot read the v3 keys"))
    operator("keys", "set", "/app/name", "inn")
    until("it follows the key", lambda: node(WORKER, "cat", "/run/app.conf").stdout == '"inn" 0')
    until("render notes it", lambda: (done := render()).stdout == '"inn" 0' and "the v3 keys" in done.stderr)


def cleanup():
    node(WORKER, "systemctl", "stop", UNIT)
    node(WORKER, "rm", "-r", ROOT)
    operator("store", "role", "revoke", "worker", "read", "--tree", "--prefix", "/app")
    operator("keys", "rm", "--recursive", "--yes", "/app")


if __name__ == "__main__":
    main(__doc__, globals(), cleanup)
