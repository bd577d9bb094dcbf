"""The requests of all_apis.py. Each suite is a generator that runs against a fresh server."""

import json
import typing

from servers import b64, basic

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
JSON = {"Content-Type": "application/json"}
METHODS = ["GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PATCH", "TRACE", "PROPFIND"]
A, B, C, Z, ALL = (b64(text) for text in ("a", "b", "c", "z", "\0"))


class Request(typing.NamedTuple):
    method: str
    target: str
    body: object = None
    headers: dict | None = None
    # For a response that does not end: how many lines to read.
    lines: int = 0


def v3(path, message=None, headers=None, lines=0):
    return Request("POST", f"/v3/{path}", {} if message is None else message, headers, lines)


def paths(_):
    """Targets in absolute form, and every method on every kind of path."""
    host = {"Host": "127.0.0.1"}
    for target in ["/version", "/v2/keys/none?recursive=true", "/", "/v2//keys"]:
        yield Request("GET", f"http://127.0.0.1:1{target}", None, host)
    yield Request("POST", "HTTP://localhost/v3/kv/range", {"key": A}, host)
    for target in ["/", "/version", "/version/", "/health", "/health/", "/v2", "/v2/", "/v2/keys/none/",
                   "/v2/machines", "/v2/machines/", "/v2/members", "/v2/members/", "/v2/members/leader",
                   "/v2/members/1", "/v2/members/xyz", "/v2/members/1/2", "/v2/membersx", "/v2/stats", "/v2/stats/self",
                   "/v2/stats/leader", "/v2/stats/store", "/v2/stats/none", "/v2/auth", "/v2/auth/", "/v2/auth/none",
                   "/v2/auth/enable", "/v2/auth/enable/", "/v2/auth/users", "/v2/auth/users/", "/v2/auth/users/a",
                   "/v2/auth/users/a/", "/v2/auth/users/a/b", "/v2/auth/roles", "/v2/auth/roles/", "/v2/auth/roles/a",
                   "/v2/auth/roles/a/b", "/v2//members", "/v3", "/v3/", "/v3/none", "/v3/kv/range", "/v3/kv/range/",
                   "/v3//kv/range", "/v3/kv/../kv/range", "/v3/kv/r%61nge", "/v3beta/kv/range"]:
        for method in METHODS:
            yield Request(method, target)
    yield Request("BREW", "/version")
    yield Request("OPTIONS", "*")
    yield Request("OPTIONS", "/metrics")
    yield Request("GET", "/health?serializable=true")


def forms(_):
    """Media types and sizes of the v2 API."""
    form = FORM["Content-Type"]
    for kind in ["a/b; =", "a/b", "a", "a/", "/b", "a/b/c", "a b", "", ";", "a/b;", "a/b; c", "a/b; c=", "a/b; c=d;",
                 'a/b; c="d;e"', 'a/b; c="d', "a/b; c=d e", "a/b; c=d; C=e", "a/b;; c=d", form.upper(), f"{form}; =",
                 f"{form} ; charset = utf-8", "multipart/form-data; boundary=x"]:
        yield Request("PUT", "/v2/keys/form", "value=1", {"Content-Type": kind})
    for method in ["GET", "DELETE", "POST", "PUT"]:
        yield Request(method, "/v2/keys/none", None, {"Content-Type": "a/b; ="})
    yield Request("PUT", "/v2/keys/mebibyte", "value=" + "x" * (1 << 20), FORM)
    yield Request("GET", "/v2/keys/mebibyte")
    yield Request("PUT", "/v2/keys/escaped", "value=" + "%00" * 700_000, FORM)
    yield Request("PUT", "/v2/keys/mebibyte", "value=" + "y" * (1 << 20), FORM)


def large_values(_):
    for size in [1 << 20, 1_600_000]:
        yield v3("kv/put", {"key": A, "value": b64("x" * size)})


def members(server):
    own = json.loads(server.request("GET", "/v2/members")[2])["members"][0]
    urls = ["http://127.0.0.1", "127.0.0.1:1", "ftp://127.0.0.1:1", "http://127.0.0.1:1/path", "http://127.0.0.1:1/",
            "http://", "", "http://[::1]", "http://::1:1", "localhost", "http://127.0.0.1:x", own["peerURLs"][0]]
    bodies = [{"peerURLs": [url]} for url in urls] + [{"peerURLs": ["http://127.0.0.1:1", "http://127.0.0.1"]}]
    for body in [*bodies, {}, {"peerURLs": []}]:
        yield Request("POST", "/v2/members", body, JSON)
        yield Request("PUT", "/v2/members/1", body, JSON)
        yield v3("cluster/member/add", body)
    for url in ["http://127.0.0.1:1", "localhost"]:
        yield v3("cluster/member/update", {"ID": "1", "peerURLs": [url]})
    for body in ["", "{", "[]", {"peerURLs": 1}]:
        yield Request("POST", "/v2/members", body, JSON)
    yield Request("POST", "/v2/members", {}, FORM)
    yield Request("PUT", f"/v2/members/{own['id']}", {"peerURLs": own["peerURLs"]}, JSON)
    for path in ["remove", "promote"]:
        yield v3(f"cluster/member/{path}", {"ID": "1"})
    yield v3("cluster/member/promote", {"ID": str(int(own["id"], 16))})
    yield v3("cluster/member/list")
    yield v3("cluster/member/add", {"peerURLs": ["http://127.0.0.1:1"], "isLearner": True})
    [learner] = [member["ID"] for member in server.call("cluster/member/list", {})["members"] if "isLearner" in member]
    yield v3("cluster/member/promote", {"ID": learner})
    yield v3("cluster/member/update", {"ID": learner, "peerURLs": own["peerURLs"]})
    yield v3("maintenance/transfer-leadership", {"targetID": learner})
    yield v3("cluster/member/remove", {"ID": learner})
    for path in ["status", "hash", "defragment", "alarm"]:
        yield v3(f"maintenance/{path}")
    yield v3("maintenance/snapshot", lines=1)
    yield v3("maintenance/alarm", {"action": "DEACTIVATE", "alarm": "NOSPACE"})
    yield v3("maintenance/transfer-leadership", {"targetID": "1"})
    yield v3("maintenance/transfer-leadership", {"targetID": str(int(own["id"], 16))})


def revision(server):
    return int(server.call("kv/range", {"key": A})["header"]["revision"])


def keys(server):
    put, get, delete = ({f"request_{name}": {"key": A}} for name in ("put", "range", "delete_range"))
    delete_span = {"request_delete_range": {"key": A, "range_end": C}}
    put_b = {"request_put": {"key": B, "value": C}}
    everything = {"key": ALL, "range_end": ALL}

    def nested(*success, failure=()):
        return {"request_txn": {"success": success, "failure": failure}}

    for fields in [{"value": B}, {"value": B, "ignore_value": True}, {"lease": 5, "ignore_lease": True},
                   {"ignore_value": True, "prev_kv": True}, {"ignore_lease": True}, {"lease": -1},
                   {"key": Z, "ignore_lease": True}, {"key": C, "value": A}]:
        yield v3("kv/put", {"key": A, **fields})
    for body in ["{", "[]", "null", "x", {"key": "!"}, {"key": 1}, {"key": A, "limit": "x"}]:
        yield v3("kv/range", body)
    for fields in [{"limit": 1}, {"limit": -1}, {"revision": -1}, {"limit": 1, "count_only": True},
                   {"keys_only": True}, {"sort_target": "MOD"}, {"sort_target": "VALUE", "sort_order": "DESCEND"},
                   {"min_mod_revision": revision(server)}, {"max_create_revision": 1}, {"max_mod_revision": -1},
                   {"min_mod_revision": -1},
                   {"key": ""}, {"key": Z, "range_end": A}, {"key": A, "range_end": A}, {"serializable": True}]:
        yield v3("kv/range", {**everything, **fields})
    for operations in [[put, delete], [delete, put], [put_b, delete_span], [delete, delete_span], [get, put, get],
                       [put_b, {"request_delete_range": {"key": A, "range_end": ALL}}], [put, nested(delete)],
                       [nested(put), delete], [nested(put), nested(put)], [nested(put, failure=[put])],
                       [nested(put, failure=[delete])], [nested(put, delete)], [get, nested(get, put), get],
                       [{"request_delete_range": {"key": Z}}, get, put_b], [get, delete, get], [{}], [get] * 129,
                       [{"request_put": {"key": A, "value": A, "ignore_value": True}}],
                       [{"request_put": {"key": A, "lease": 9}}], [{"request_put": {}}],
                       [{"request_range": {"key": A, "revision": 9999}}],
                       [put, nested({"request_range": {"key": B}})]]:
        yield v3("kv/txn", {"success": operations})
    yield v3("kv/txn", {"failure": [put, delete]})
    yield v3("kv/txn", {"success": [put], "failure": [delete]})
    absent = {"request_txn": {"compare": [{"key": b64("new"), "target": "CREATE"}]}}
    yield v3("kv/txn", {"success": [{"request_put": {"key": b64("new")}}, absent]})
    for compare in [{}, {"key": Z}, {"key": Z, "target": "VALUE"}, {"key": A, "target": "LEASE"},
                    {**everything, "result": "GREATER"}, {"key": A, "target": "MOD", "version": 1}]:
        yield v3("kv/txn", {"compare": [compare]})
    for fields in [{}, {"key": Z, "range_end": A}, {"key": B, "range_end": ALL, "prev_kv": True}]:
        yield v3("kv/deleterange", fields)
    yield from watches(server)


def watches(server):
    first = int(server.call("kv/put", {"key": A, "value": A})["header"]["revision"])
    server.call("kv/deleterange", {"key": A})

    def create(**fields):
        return json.dumps({"create_request": fields})

    for body, lines in [(create(range_end=ALL, start_revision=first), 2), (create(), 1),
                        (create(key=Z, range_end=A), 1), (create(key=A, range_end=A), 1),
                        (create(key=A, start_revision=first, prev_kv=True), 2),
                        (create(key=A, start_revision=first, filters=["NOPUT"]), 2),
                        (create(key=A, start_revision=9999), 1), (create(key=A) + create(key=B), 2),
                        (create(key=A, watch_id=7) * 2, 2), (create(key=A) + '{"progress_request":{}}', 2),
                        (create(key=A) + '{"cancel_request":{}}' + create(key=B), 3),
                        ('{"cancel_request":{"watch_id":5}}' + create(key=A), 1), ("{}" + create(key=A), 1),
                        ('{"progress_request":{}}', 1)]:
        yield v3("watch", body, lines=lines)
    for number in [first + 1, first + 1, first, 0, -1, 9999]:
        yield v3("kv/compaction", {"revision": number, "physical": True})
    yield v3("watch", create(key=A, start_revision=first), lines=2)
    yield v3("kv/range", {"key": A, "revision": first})


def leases(server):
    for fields in [{"TTL": 9000, "ID": 7}, {"TTL": 9000, "ID": 7}, {"TTL": 9_000_000_001, "ID": 8},
                   {"TTL": 9000, "ID": 9}, {"TTL": 9000, "ID": -3}]:
        yield v3("lease/grant", fields)
    yield v3("kv/put", {"key": A, "lease": 7})
    for path in ["lease/timetolive", "kv/lease/timetolive", "lease/keepalive"]:
        for number in [7, 8, 0, -1]:
            yield v3(path, {"ID": number, "keys": True})
    yield v3("lease/keepalive", '{"ID":7}{"ID":8}{"ID":9}')
    for number in [8, 0, -1]:
        yield v3("lease/revoke", {"ID": number})
    for kind, verb in [("lock", "lock"), ("election", "campaign")]:
        for fields in [{"name": b64(kind), "lease": 8}, {"name": b64(kind), "lease": 7, "value": A},
                       {"name": b64(kind), "lease": 7, "value": A}]:
            yield v3(f"{kind}/{verb}", fields)
    for fields in [{"key": b64("lock/7")}, {"key": b64("lock/7")}, {}]:
        yield v3("lock/unlock", fields)
    name = {"name": b64("election")}
    leader = server.call("election/campaign", {**name, "lease": 7, "value": A})["leader"]
    yield v3("election/observe", name, lines=1)
    for path in ["proclaim", "resign"]:
        for fields in [{}, {"leader": {}}, {"leader": {**leader, "rev": 1}}, {"leader": {**leader, "key": Z}},
                       {"leader": leader}, {"leader": leader}]:
            yield v3(f"election/{path}", {**fields, "value": C})
        yield v3("election/leader", name)
    yield v3("lease/revoke", {"ID": 7})
    yield v3("kv/range", {"key": ALL, "range_end": ALL})
    server.call("election/campaign", {**name, "lease": 9, "value": A})
    yield v3("election/campaign", {**name, "lease": 9, "value": B})
    yield v3("lock/lock", {"lease": 9})


def v3_auth(server):
    span = {"key": A, "range_end": C}
    for path, fields in [
            ("enable", {}), ("disable", {}), ("authenticate", {"name": "root", "password": "r"}), ("user/list", {}),
            ("user/add", {}), ("user/add", {"name": "root", "password": "r"}), ("enable", {}),
            ("user/add", {"name": "ann", "password": "a"}), ("user/add", {"name": "ann", "password": "a"}),
            ("user/add", {"name": "cert", "options": {"no_password": True}}), ("user/add", {"name": "empty"}),
            ("user/get", {}), ("user/delete", {"name": "bob"}), ("user/changepw", {"name": "bob", "password": "b"}),
            ("role/add", {}), ("role/add", {"name": "root"}), ("role/add", {"name": "r"}), ("role/add", {"name": "r"}),
            ("role/list", {}), ("role/get", {"role": "none"}), ("role/get", {"role": "r"}),
            ("role/get", {"role": "root"}), ("role/delete", {"role": "none"}),
            ("user/grant", {"user": "bob", "role": "r"}), ("user/grant", {"user": "ann", "role": "none"}),
            ("user/revoke", {"name": "ann", "role": "r"}), ("user/revoke", {"name": "bob", "role": "r"}),
            ("user/grant", {"user": "ann", "role": "r"}), ("user/grant", {"user": "ann", "role": "r"}),
            ("role/grant", {"name": "none", "perm": span}), ("role/revoke", {"role": "r", **span}),
            ("role/grant", {"name": "r", "perm": {"permType": "READWRITE", **span}}),
            ("role/grant", {"name": "r", "perm": {"key": Z}}), ("role/get", {"role": "r"}),
            ("role/add", {"name": "all"}), ("role/grant", {"name": "all", "perm": {"key": ALL, "range_end": ALL}}),
            ("role/get", {"role": "all"}), ("role/revoke", {"role": "all", "key": ALL, "range_end": ALL}),
            ("role/grant", {"name": "all", "perm": {"range_end": ALL}}),
            ("user/grant", {"user": "root", "role": "root"}), ("enable", {}),
            ("authenticate", {"name": "ann", "password": "wrong"}), ("authenticate", {"name": "bob", "password": "b"}),
            ("authenticate", {}), ("authenticate", {"name": "ann", "password": "a"})]:
        yield v3(f"auth/{path}", fields)
    root, ann = server.token("root", "r"), server.token("ann", "a")
    for caller in [None, {"Authorization": "unknown.1"}, ann]:
        for path, fields in [
                ("kv/put", {"key": A}), ("kv/put", {"key": Z}), ("kv/range", {"key": Z}), ("kv/range", {"key": C}),
                ("kv/deleterange", {"key": Z}), ("kv/txn", {"compare": [{"key": C}]}), ("cluster/member/list", {}),
                ("cluster/member/remove", {"ID": 1}), ("auth/user/list", {}), ("auth/user/get", {"name": "ann"}),
                ("auth/role/get", {"role": "r"}), ("auth/role/add", {"name": "x"}), ("auth/disable", {})]:
            yield v3(path, fields, caller)
    yield v3("watch", {"create_request": {"key": C}}, ann, lines=1)
    for path, fields in [("enable", {}), ("user/delete", {"name": "root"}), ("role/delete", {"role": "root"}),
                         ("user/revoke", {"name": "root", "role": "root"}),
                         ("user/changepw", {"name": "ann", "password": "new"})]:
        yield v3(f"auth/{path}", fields, root)
    yield v3("kv/range", {"key": A}, ann)
    yield v3("auth/authenticate", {"name": "ann", "password": "a"})
    yield v3("kv/range", {"key": A}, server.token("ann", "new"))
    yield v3("auth/disable", {}, server.token("root", "r"))
    yield v3("kv/range", {"key": A})


def v2_auth(server):
    def put(path, body, headers=None):
        return Request("PUT", f"/v2/auth/{path}", body, headers)

    def paths_of(read=(), write=()):
        return {"kv": {"read": read, "write": write}}

    yield put("enable", None)
    for body in [{"user": "ann", "grant": ["r"]}, {"user": "ann", "revoke": ["r"]}, {"user": "ann"}, {"password": "a"},
                 {"user": "bob", "password": "a"}, "[]", {"user": 1}, {"user": "ann", "password": "a", "roles": "r"}]:
        yield put("users/ann", body)
    for body in [{"role": "r", "grant": paths_of(["/a"])}, {}, {"role": "s"},
                 {"role": "r", "permissions": paths_of(["/a/*", "/b"], ["/a/*"])},
                 {"role": "r", "permissions": paths_of(["/c"])}, {"role": "r"},
                 {"role": "r", "grant": paths_of(["/b"])}, {"role": "r", "grant": paths_of(["/0"], ["/b"])},
                 {"role": "r", "revoke": paths_of(["/none"])}, {"role": "r", "revoke": paths_of(["/0"], ["/b"])},
                 {"role": "r", "permissions": paths_of(["/c"]), "grant": paths_of(["/d"])}]:
        yield put("roles/r", body)
    yield put("roles/empty", {"role": "empty"})
    yield put("roles/root", {"role": "root"})
    for body in [{"password": "a", "roles": ["r"]}, {"grant": ["r"]}, {"revoke": ["empty"]}, {"grant": ["empty"]},
                 {"revoke": ["empty"]}, {"password": "a"}, {"password": "a", "roles": ["empty"]}, {},
                 {"roles": ["r"], "grant": ["empty"]}]:
        yield put("users/ann", {"user": "ann", **body})
    yield put("users/bob", {"user": "bob", "password": "b"})
    yield put("users/eve", {"user": "eve", "password": "e", "roles": ["none"]})
    server.request("DELETE", "/v2/auth/users/eve")
    yield put("users/root", {"user": "root", "password": "r"})
    for path in ["users", "users/ann", "users/bob", "users/root", "roles", "roles/r", "roles/root"]:
        yield Request("GET", f"/v2/auth/{path}")
    yield Request("DELETE", "/v2/auth/roles/root")
    yield put("enable", None)
    root, ann = basic("root", "r"), basic("ann", "a")
    yield Request("GET", "/v2/auth/roles/guest", None, root)
    yield Request("PUT", "/v2/keys/open?value=1")
    yield put("roles/guest", {"role": "guest", "revoke": paths_of(["/*"], ["/*"])}, root)
    yield Request("GET", "/v2/keys/open")
    yield put("roles/guest", {"role": "guest", "grant": paths_of(["/open"])}, root)
    for caller in [None, ann, basic("ann", "wrong")]:
        for method, target in [("GET", "keys/open"), ("PUT", "keys/open?value=2"), ("PUT", "keys/a/k?value=1"),
                               ("GET", "keys/b"), ("GET", "keys/?recursive=true"), ("GET", "keys/c?wait=true"),
                               ("GET", "members"), ("GET", "machines"), ("GET", "stats/leader"),
                               ("DELETE", "members/1"), ("GET", "auth/enable"), ("DELETE", "auth/enable"),
                               ("GET", "auth/users"), ("GET", "auth/users/ann"), ("DELETE", "auth/roles/r")]:
            yield Request(method, f"/v2/{target}", None, caller)
    yield Request("GET", "/health")
    for method, path in [("PUT", "enable"), ("DELETE", "users/root"), ("DELETE", "users/bob"), ("DELETE", "users/bob"),
                         ("DELETE", "roles/empty"), ("DELETE", "roles/guest")]:
        yield Request(method, f"/v2/auth/{path}", None, root)
    yield Request("GET", "/v2/keys/open")
    yield Request("DELETE", "/v2/auth/enable", None, root)
    yield Request("GET", "/v2/keys/open")


SUITES = [paths, forms, large_values, members, keys, leases, v3_auth, v2_auth]
