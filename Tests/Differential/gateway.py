#!/usr/bin/env python3
"""Says the same to the JSON gateways of etcd 3.4 and of martlet-discovery, one call after the other, and
prints every difference that no rule below explains. Then it tries to reach keys that are not its own.

usage: gateway.py ETCD MARTLET_STORE MARTLET_DISCOVERY
"""

import base64
import json
import os
import pathlib
import sys
import tempfile

from keys_api import Line, Servers, send

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Python"))
from harness import until  # noqa: E402
from martlet_client import Client  # noqa: E402


def key(text):
    return base64.b64encode(text.encode("latin-1")).decode()


FOO, BAR, ALL = key("foo"), key("bar"), key("\0")
PUT = {"key": FOO, "value": BAR}
CALLS = [
    ("kv/put", PUT), ("kv/put", {**PUT, "prevKv": True}), ("kv/put", {}), ("kv/put", None),
    ("kv/put", {"key": FOO, "lease": "77"}), ("kv/put", {"key": key("new"), "ignore_value": True}),
    ("kv/range", {"key": ALL, "range_end": ALL}), ("kv/range", {"key": FOO, "range_end": key("f")}),
    ("kv/range", {"key": ALL, "range_end": ALL, "sort_order": "DESCEND", "sort_target": 3}),
    ("kv/range", {"key": ALL, "range_end": ALL, "countOnly": True}),
    ("kv/range", {"key": FOO, "keys_only": True}), ("kv/range", {"key": FOO, "revision": "99"}),
    ("kv/range", {"key": key("none")}),
    ("kv/txn", {"compare": [{"key": FOO, "target": "VERSION", "version": "2"}],
                "success": [{"requestPut": PUT}, {"request_range": {"key": FOO}}]}),
    ("kv/txn", {"compare": [{"key": FOO, "target": "VALUE", "value": FOO, "result": "NOT_EQUAL"}],
                "success": [{"request_delete_range": {"key": FOO, "prev_kv": True}}]}),
    ("kv/txn", {"success": [{"requestPut": PUT}, {"requestPut": PUT}]}), ("kv/txn", {}),
    ("kv/put", PUT), ("kv/deleterange", {"key": FOO, "prev_kv": True}), ("kv/deleterange", {"key": FOO}),
    ("kv/compaction", {"revision": "3"}), ("kv/compaction", {"revision": "3"}),
    ("kv/compaction", {"revision": "99"}), ("kv/range", {"key": FOO, "revision": "2"}),
    ("lease/grant", {"TTL": "600", "ID": "77"}), ("lease/grant", {"TTL": 600, "ID": 77}),
    ("kv/put", {"key": key("leased"), "lease": 77}), ("lease/timetolive", {"ID": 78}),
    ("lease/keepalive", {"ID": 77}), ("lease/keepalive", {"ID": 78}), ("kv/lease/leases", {}),
    ("lock/lock", {"name": key("lock"), "lease": "77"}), ("lock/unlock", {"key": key("lock/4d")}),
    ("election/campaign", {"name": key("vote"), "value": BAR, "lease": "77"}),
    ("election/leader", {"name": key("vote")}), ("election/leader", {"name": key("nobody")}),
    ("lease/revoke", {"ID": 78}), ("lease/revoke", {"ID": 77}), ("kv/range", {"key": ALL, "range_end": ALL}),
    ("cluster/member/remove", {"ID": "1"}), ("cluster/member/add", {"peerURLs": ["foo"]}),
    ("auth/user/add", {"name": "ann", "password": "b"}), ("auth/user/add", {"name": "ann", "password": "b"}),
    ("auth/user/get", {"name": "bob"}), ("auth/role/add", {"name": "r"}),
    ("auth/user/grant", {"user": "ann", "role": "r"}), ("auth/user/get", {"name": "ann"}),
    ("auth/user/list", {}), ("nosuch", {}),
]
SECRET = b"\0services/web/m1/u/80"


def call(port, path, message):
    body = "" if message is None else json.dumps(message)
    line = Line(port)
    [(status, _, answer)] = send([line], ("POST", f"/v3/{path}", {}, body))
    line.close()
    return status, answer


def plain(answer):
    """Without who answered, in which term, and the lease on which our daemon's machine hangs."""
    status, body = answer
    if not body.startswith(b"{"):
        return status, body
    message = json.loads(body)
    for part in [message, message.get("result", {})]:
        for name in ("cluster_id", "member_id", "raft_term"):
            part.get("header", {}).pop(name, None)
    if "leases" in message:
        message["leases"] = [lease for lease in message["leases"] if lease["ID"] == "77"]
    return status, message


def reach(port, store):
    """Tries every call with every range that begins or ends at a zero byte."""
    store.put(SECRET, b"x")
    words = ["", "\0", "\0\0", "\0s", SECRET.decode(), "\0t", "\1", "a", "\xff"]
    wrong = 0
    for first in words:
        for end in words:
            span = {"key": key(first), "range_end": key(end), "prev_kv": True}
            asked = [("kv/range", span), ("kv/deleterange", span), ("kv/put", {"key": key(first), "prev_kv": True}),
                     ("kv/txn", {"success": [{"request_range": span}, {"request_delete_range": span}]}),
                     ("kv/txn", {"success": [{"request_txn": {"success": [{"request_range": span}]}}]})]
            for path, message in asked:
                answer = call(port, path, message)[1]
                if key("\0se").encode() in answer:
                    wrong += 1
                    print(f"reached: {path} {message}\n  {answer}")
    if not store.range(SECRET).kvs:
        wrong += 1
        print("a key that is not the users' is gone")
    return wrong


def meet(theirs, store):
    """Brings both to the same revision: our daemon has written down its machine."""
    until("the machine is recorded", lambda: store.range(b"\0nodes/", b"\0nodes0").kvs)
    call(theirs, "kv/put", PUT)
    call(theirs, "kv/deleterange", {"key": FOO})
    answer = json.loads(call(theirs, "kv/range", {"key": FOO})[1])
    while store.range(FOO.encode()).header.revision < int(answer["header"]["revision"]):
        store.put(b"\0met", b"")


def main():
    wrong = 0
    with tempfile.TemporaryDirectory(prefix="martlet-gateway-") as folder:
        os.chmod(folder, 0o700)
        servers = Servers(*sys.argv[1:4], folder, "--anonymous", "full")
        try:
            meet(servers.ports[0], Client(servers.store))
            for path, message in CALLS:
                theirs, ours = (plain(call(port, path, message)) for port in servers.ports)
                if theirs != ours:
                    wrong += 1
                    print(f"{path} {message}\n  etcd    {theirs}\n  martlet {ours}")
            wrong += reach(servers.ports[1], Client(servers.store))
        finally:
            servers.stop()
    print(f"{len(CALLS)} calls, {wrong} differences")
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    main()
