#!/usr/bin/env python3
"""What martlet-discovery's HTTP APIs refuse: revoked access, oversized requests, and gRPC.

usage: access.py ETCDCTL BINARIES
"""

import contextlib
import http.client
import json
import os
import socket
import ssl
import subprocess
import sys

from servers import PATIENCE, Martlet, MartletOverTCP, b64, basic, running, until

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
KEY = {"key": b64("k")}
ROOT = basic("root", "r")


def expect(server, status, method, target, body=None, headers=None):
    response = server.request(method, target, body, headers)
    assert response[0] == status, f"{method} {target[:80]}: expected {status}, got {str(response)[:400]}"
    return response


def read_to_end(response):
    with response:
        try:
            return response.read()
        except http.client.IncompleteRead as error:
            return error.partial
        except ConnectionResetError:
            return b""


def oversized_requests_get_4xx(server):
    for method, target, body in [("PUT", "/v2/keys/" + "p" * 5000, "value=1"), ("GET", "/v2/keys/" + "p" * 5000, None),
                                 ("GET", f"/v2/keys/{'p' * 5000}?wait=true", None),
                                 ("PUT", "/v2/keys" + "/d" * 129, "value=1"),
                                 ("PUT", "/v2/keys/k", "value=" + "x" * ((1 << 20) + 1)),
                                 ("PUT", "/v2/keys/k", "value=" + "x" * (3 << 20)),
                                 ("POST", "/v3/kv/put", {"key": b64("k" * 5000)}),
                                 ("POST", "/v3/kv/put", {**KEY, "value": b64("x" * 2_200_000)})]:
        assert "retry-after" not in expect(server, 400, method, target, body, FORM)[1]


def watches_survive_the_largest_values(server):
    value = "x" * (1 << 20)
    expect(server, 201, "PUT", "/v2/keys/large", f"value={value}", FORM)
    watch = server.open("GET", "/v2/keys/large?wait=true")
    expect(server, 200, "PUT", "/v2/keys/large", f"value={value}", FORM)
    assert json.loads(read_to_end(watch))["node"]["value"] == value


def unknown_methods_are_refused(server):
    for method in ["QUERY", "BREW"]:
        assert server.request(method, "/version")[0] in (405, 501)


def grpc_and_tls_clients_are_told_why(server):
    environment = {**os.environ, "ETCDCTL_API": "3"}
    for words in [["get", "foo"], ["member", "list"]]:
        done = subprocess.run([sys.argv[1], f"--endpoints=127.0.0.1:{server.port}", f"--command-timeout={PATIENCE}s",
                               f"--dial-timeout={PATIENCE}s", *words],
                              env=environment, capture_output=True, text=True, check=False)
        assert done.returncode != 0, done
        assert "does not serve gRPC; use 'martlet store'" in done.stderr.splitlines()[-1], done
    for _ in range(2):
        with socket.create_connection(("127.0.0.1", server.port), PATIENCE) as plain, contextlib.suppress(ssl.SSLError):
            ssl.create_default_context().wrap_socket(plain, server_hostname="localhost")
            raise AssertionError("the TLS handshake succeeded")
    until("both are logged", lambda: "refused a TLS client" in server.log.read_text())
    log = server.log.read_text()
    assert (log.count("refused a gRPC"), log.count("refused a TLS client")) == (1, 1), log


def enabling_authentication_ends_anonymous_access(server):
    server.cli("store", "user", "add", "root:r")
    server.cli("store", "user", "grant-role", "root", "root")
    expect(server, 201, "PUT", "/v2/keys/k?value=public")
    expect(server, 200, "GET", "/v2/keys/k")
    v2_watch = server.open("GET", "/v2/keys/k?wait=true&stream=true")
    v3_watch = server.open("POST", "/v3/watch", {"create_request": KEY})
    assert b'"created":true' in v3_watch.readline()
    server.cli("store", "auth", "enable")
    expect(server, 401, "PUT", "/v2/keys/k?value=anonymous")
    expect(server, 401, "GET", "/v2/keys/k?quorum=true")
    assert b"user name is empty" in expect(server, 400, "POST", "/v3/kv/put", KEY)[2]
    expect(server, 200, "PUT", "/v2/keys/k?value=private", None, ROOT)
    server.call("kv/put", KEY, ROOT)
    assert b"private" not in read_to_end(v2_watch)
    assert b"events" not in read_to_end(v3_watch)
    expect(server, 401, "GET", "/v2/keys/k")
    expect(server, 401, "GET", "/v2/members")
    expect(server, 400, "POST", "/v3/auth/authenticate", {})


def changed_users_apply_at_once(server):
    def add(password):
        server.call("auth/user/add", {"name": "ann", "password": password}, ROOT)
        server.call("auth/user/grant", {"user": "ann", "role": "root"}, ROOT)

    add("old")
    token = server.token("ann", "old")
    server.call("auth/user/delete", {"name": "ann"}, ROOT)
    add("old")
    expect(server, 200, "GET", "/v2/keys/k", None, basic("ann", "old"))
    server.call("auth/user/changepw", {"name": "ann", "password": "new"}, ROOT)
    expect(server, 400, "POST", "/v3/auth/authenticate", {"name": "ann", "password": "old"})
    expect(server, 401, "POST", "/v3/kv/range", KEY, token)
    expect(server, 401, "GET", "/v2/machines", None, basic("ann", "old"))
    server.call("kv/range", KEY, server.token("ann", "new"))


def the_guest_role_applies_at_once(server):
    expect(server, 201, "PUT", "/v2/auth/users/root", {"user": "root", "password": "r"})
    expect(server, 200, "PUT", "/v2/auth/enable")
    expect(server, 201, "PUT", "/v2/keys/k?value=public")
    assert json.loads(expect(server, 200, "GET", "/v2/members")[2])["members"][0]["clientURLs"]
    watch = server.open("GET", "/v2/keys/k?wait=true&stream=true")
    expect(server, 200, "PUT", "/v2/auth/roles/guest", {"role": "guest", "revoke": {"kv": {"read": ["/*"]}}}, ROOT)
    expect(server, 401, "GET", "/v2/keys/k")
    expect(server, 200, "PUT", "/v2/keys/k?value=private", None, ROOT)
    assert b"private" not in read_to_end(watch)


def a_new_guest_role_applies(server):
    expect(server, 200, "DELETE", "/v2/auth/roles/guest", None, ROOT)
    expect(server, 401, "GET", "/v2/keys/k")
    expect(server, 201, "PUT", "/v2/auth/roles/guest", {"role": "guest", "permissions": {"kv": {"read": ["/k"]}}}, ROOT)
    expect(server, 200, "GET", "/v2/keys/k")


def authentication_is_disabled_again(server):
    server.call("auth/disable", {}, server.token("root", "r"))
    server.call("kv/put", KEY)


SETUPS = [
    (Martlet, [], [oversized_requests_get_4xx, watches_survive_the_largest_values, unknown_methods_are_refused,
                   grpc_and_tls_clients_are_told_why, enabling_authentication_ends_anonymous_access,
                   changed_users_apply_at_once, authentication_is_disabled_again]),
    (Martlet, ["--anonymous", "etcd"], [the_guest_role_applies_at_once, a_new_guest_role_applies]),
    (MartletOverTCP, ["--anonymous", "etcd"], [the_guest_role_applies_at_once, authentication_is_disabled_again]),
]


def main():
    for kind, flags, tests in SETUPS:
        with running(kind, sys.argv[2], *flags) as server:
            for test in tests:
                test(server)
                print(f"ok {test.__name__.replace('_', ' ')} ({' '.join([kind.__name__, *flags])})", flush=True)


if __name__ == "__main__":
    main()
