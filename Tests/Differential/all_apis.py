#!/usr/bin/env python3
"""Sends the requests of api_cases.py to etcd 3.4 and to martlet-discovery with '--anonymous etcd', and compares status,
headers and body. A difference fails the test unless KNOWN lists it; so does an entry of KNOWN that nothing needs.

usage: all_apis.py ETCD BINARIES [SUITE ...]
"""

import concurrent.futures
import functools
import json
import re
import sys

from api_cases import SUITES, forms, revision, v2_auth
from servers import Etcd, Martlet, b64, running, until

# The differences that stay: (pattern for "METHOD TARGET BODY", the parts that may differ, why).
# docs/reference/compatibility.md lists them for users.
KNOWN = [
    (r"GET \S*/version ", "body", "Martlet's version is an additional field"),
    (r"BREW ", "status headers body", "a method that llhttp does not know gets 501"),
    (r"GET /v2/stats/store ", "body", "etcd also counts its own records in the v2 tree"),
    (r"PUT /v2/keys/mebibyte value=y", "body", "two values of 1 MiB exceed a frame, so prevNode has no value"),
    (r'POST /v3/kv/range ([{x] |\[\]|{"key": ("!"|1)}|.*"limit": "x")', "body", "not the words of Go's JSON decoder"),
    (r'POST /v2/members ( |{ |\[\]|{"peerURLs": 1})', "body", "not the words of Go's JSON decoder"),
    (r'\w+ /v2/members\S* {"peerURLs": \["(127.0.0.1:1|http://127.0.0.1:x)"', "body", "not Go's URL errors"),
    (r'POST /v3/cluster/member/update .*"localhost"', "status body", "etcd does not check the URLs of an update"),
    (r'POST /v3/cluster/member/add .*"isLearner"', "body", "a new member is named after its address at once"),
    (r"POST /v3/maintenance/snapshot ", "status headers body", "a snapshot would contain the system keys"),
    (r'POST /v3/kv/txn .*"request_txn": {"compare"', "body", "a nested compare sees earlier writes of the transaction"),
    (r'POST /v3/lease/grant .*"ID": -3', "status headers body", "the store's lease IDs are positive"),
    (r'POST /v3/lock/lock {"lease": 9}', "status headers body", "the store's locks and elections have names"),
    (r'POST /v3/election/campaign .*"lease": 9', "body", "etcd's header has the revision before the new value"),
    (r'POST /v3/auth/role/get {"role": "root"}', "body", "the role root always exists, and shows its permission"),
    (r'(PUT /v2/auth/roles/empty|GET /v2/auth/roles) ', "body", "a role without permissions has [], not null"),
    (r"PUT /v2/auth/users/eve ", "status body", "the store grants only roles that exist"),
]

# Headers that give the time or frame the body ('trailer' announces gRPC metadata).
# Martlet refuses web pages, so it sends no CORS headers.
IGNORED_HEADERS = re.compile(r"date|connection|content-length|transfer-encoding|trailer|access-control-.*")
# Headers and JSON fields that must be present, but whose values identify a server or measure it.
VARYING = {"x-etcd-cluster-id", "x-raft-index", "x-raft-term", "cluster_id", "member_id", "raft_term", "id", "token",
           "peerURLs", "clientURLs", "startTime", "uptime", "dbSize", "dbSizeInUse", "raftIndex", "raftTerm",
           "raftAppliedIndex", "hash", "getsSuccess", "getsFail", "watchers", "sendAppendRequestCnt"}
REVISIONS = {"revision", "create_revision", "mod_revision", "compact_revision", "rev"}


def normalize(value, base, name=""):
    """Replaces what varies, and counts revisions from `base`: martlet-discovery has written its machine's record."""
    if name in VARYING or (name in ("ID", "leader") and isinstance(value, str) and len(value) > 9):
        return "*"
    if name in REVISIONS:
        return int(value) - base
    if name == "TTL":
        return round(int(value), -3) or value
    if isinstance(value, dict):
        return {key: normalize(item, base, key) for key, item in value.items()}
    if isinstance(value, list):
        items = [normalize(item, base) for item in value]
        return sorted(items, key=len) if name == "members" else items
    return value


def parse(line, base):
    try:
        return normalize(json.loads(line), base)
    except ValueError:
        return re.sub(r"127\.0\.0\.1:\d{4,}", "ADDRESS", line.decode("latin-1"))


def await_membership_change(server):
    """etcd drops a membership change until Raft has marked the last one as applied, which can be after its response.
    That has happened once a later entry is applied. This one changes nothing, and may be refused."""
    server.request("POST", "/v3/kv/deleterange", {"key": b64("absent")})


def observe(server, request, base):
    if isinstance(server, Etcd) and "/member" in request.target:
        await_membership_change(server)
    with server.open(*request[:4]) as response:
        body = b"".join(response.readline() for _ in range(request.lines)) if request.lines else response.read()
        headers = {name.lower(): value for name, value in response.getheaders()}
    headers = {name: value for name, value in headers.items() if not IGNORED_HEADERS.fullmatch(name)}
    lines = [parse(line, base) for line in body.split(b"\n")]
    return {"status": response.status, "headers": normalize(headers, base), "body": lines}


def without_indexes(value):
    """etcd keeps users and roles in its v2 tree, so changes to them count in its indexes."""
    if isinstance(value, dict):
        return {key: "*" if key.lower().endswith("index") else without_indexes(item) for key, item in value.items()}
    return [without_indexes(item) for item in value] if isinstance(value, list) else value


def record(suite, server):
    base = revision(server)
    adjust = without_indexes if suite is v2_auth else lambda response: response
    return [(request, adjust(observe(server, request, base))) for request in suite(server)]


def record_etcd(suite, program):
    with running(Etcd, program) as server:
        return record(suite, server)


def record_martlet(suite, binaries):
    """Starts again if discovery has rewritten its machine's record, which shifts the revisions.
    The v2 suites have none, and on a busy machine `forms` holds up a debug build for longer than the record's lease."""
    for _ in range(5):
        with running(Martlet, binaries, "--anonymous", "etcd") as server:
            until("discovery has registered its machine", functools.partial(server.system_revisions, b"\0nodes/"))
            before = server.system_revisions()
            responses = record(suite, server)
            if suite in (forms, v2_auth) or server.system_revisions() == before:
                return responses
    raise AssertionError("the system keys changed during every run")


def describe(request):
    body = request.body if isinstance(request.body, str) else json.dumps(request.body)
    return f"{request.method} {request.target} {body[:200]} {request.headers or ''}"


def compare(theirs, ours, used):
    """Prints the differences that KNOWN does not explain, and returns their number."""
    count = 0
    for (request, expected), (_, actual) in zip(theirs, ours, strict=True):
        parts = {part for part in expected if expected[part] != actual[part]}
        for entry in KNOWN:
            if parts & set(entry[1].split()) and re.match(entry[0], describe(request)):
                parts -= set(entry[1].split())
                used.add(entry)
        count += bool(parts)
        if parts:
            print(f"FAILED {describe(request)}")
        for part in sorted(parts):
            print(f"  etcd    {str(expected[part])[:500]}\n  martlet {str(actual[part])[:500]}")
    return count


def main():
    etcd, binaries, *names = sys.argv[1:]
    used, requests, differences = set(), 0, 0
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        for suite in SUITES:
            if names and suite.__name__ not in names:
                continue
            theirs = pool.submit(record_etcd, suite, etcd)
            ours = pool.submit(record_martlet, suite, binaries)
            differences += compare(theirs.result(), ours.result(), used)
            requests += len(ours.result())
    unused = [] if names else [entry for entry in KNOWN if entry not in used]
    for entry in unused:
        print(f"FAILED no longer differs: {entry}")
    print(f"{requests} requests, {differences} unexplained differences")
    sys.exit(1 if differences or unused else 0)


if __name__ == "__main__":
    main()
