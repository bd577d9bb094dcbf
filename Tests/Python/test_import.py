#!/usr/bin/env python3
"""`martlet store import` against a real etcd: its dumps, and --from-etcd.

usage: test_import.py BINARIES ETCD   the folders of Martlet's programs and of etcd's
"""

import base64
import http.server
import json
import pathlib
import sys
import threading
import urllib.error
import urllib.parse
import urllib.request

from harness import PATIENCE, until
from processes import BINARIES, STORE, main, martlet, run

ETCD = pathlib.Path(sys.argv[2]).resolve()
SOURCE, OURS = "http://127.0.0.1:12379", "http://127.0.0.1:22379"
EVERYTHING = {"key": "AA==", "range_end": "AA=="}


def request(url, body=None, method=None):
    try:
        with urllib.request.urlopen(urllib.request.Request(url, body, method=method), timeout=PATIENCE) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()
    except OSError:
        return None, b""


def call(url, body=None, method=None):
    status, text = request(url, body, method)
    assert status in (200, 201), (url, status, text)
    return json.loads(text)


def v2(base, path, method="GET", **form):
    return call(f"{base}/v2/keys{urllib.parse.quote(path)}?{urllib.parse.urlencode(form)}", method=method)["node"]


def v3(base, path, **body):
    return call(f"{base}/v3/{path}", json.dumps(body).encode())


def encode(data):
    return base64.b64encode(data).decode()


def put(key, value, **more):
    v3(SOURCE, "kv/put", key=encode(key), value=encode(value), **more)


def keys(base):
    return [(pair["key"], pair.get("value"), pair.get("lease")) for pair in v3(base, "kv/range", **EVERYTHING)["kvs"]]


def tree(base, path="/"):
    def shape(node):
        return node.get("key"), node.get("value"), "ttl" in node, [shape(child) for child in node.get("nodes", [])]

    return shape(v2(base, path, recursive="true", sorted="true", quorum="true"))


def etcdctl(*words, url=SOURCE, **options):
    return run(ETCD / "etcdctl", "--endpoints", url, "--command-timeout", "60s", "--dial-timeout", "60s",
               *words, **options)


def start(processes, *flags, url=SOURCE, discovery=False):
    processes.start("etcd", ETCD / "etcd", "--listen-client-urls", url, "--advertise-client-urls", url,
                    "--heartbeat-interval", "10", "--election-timeout", "100", *flags)
    processes.store()
    processes.await_log("etcd", "ready to serve client requests")
    if discovery:
        processes.start("discovery", BINARIES / "martlet-discovery", "--store", STORE, "--dns-listen", "none",
                        "--listen", OURS.removeprefix("http://"), "--metrics-address", "none",
                        "--socket", processes.folder / "discovery.sock",
                        "--attach-socket", processes.folder / "attach.sock")
        until("discovery serves", lambda: request(f"{OURS}/v2/keys/")[0] == 200)


def copy(*flags, url=SOURCE, code=0):
    return martlet("store", "import", "--from-etcd", url, "--json", *flags, code=code)


def exported():
    return [json.loads(line) for line in martlet("store", "export", "--all").out.splitlines()]


def test_both_apis_show_the_keys_as_they_were(processes):
    start(processes, "--enable-v2", discovery=True)
    for number in range(3):
        puts = [{"request_put": {"key": encode(b"many/%d/%d" % (number, index)), "value": "eA=="}}
                for index in range(100)]
        v3(SOURCE, "kv/txn", success=puts)
    put(b"\xff\x00binary", bytes(range(256)))
    put(b"empty", b"")
    lease = v3(SOURCE, "lease/grant", TTL=5000)["ID"]
    put(b"leased", b"x", lease=lease)
    for path in ["/app/a b?%", "/app/größe", "/_hidden/inner/key", "/deep" * 40]:
        v2(SOURCE, path, "PUT", value="one\ntwo")
    v2(SOURCE, "/app/empty", "PUT", value="")
    v2(SOURCE, "/app/brief", "PUT", value="x", ttl=4000)
    v2(SOURCE, "/bare", "PUT", dir="true")
    v2(SOURCE, "/session", "PUT", dir="true", ttl=3000)
    v2(SOURCE, "/session/key", "PUT", value="x")
    for _ in range(80):
        v2(SOURCE, "/busy", "PUT", value="x")
    queued = [v2(SOURCE, "/queue", "POST", value=job)["key"] for job in "ab"]

    for _ in range(2):
        result = json.loads(copy("--etcd-hidden", "/_hidden/").out)
        assert (result["v3_keys"], result["leases"], result["differing"], result["only_in_store"]) == (303, 1, 0, 0)
        assert result["matching"] == result["imported"]
        assert keys(OURS) == keys(SOURCE)
        assert tree(OURS) == tree(SOURCE)
    assert tree(OURS, "/_hidden") == tree(SOURCE, "/_hidden")
    assert 4000 < int(v3(OURS, "lease/timetolive", ID=lease)["TTL"]) <= 5000
    assert 3000 < v2(OURS, "/app/brief")["ttl"] <= 4000
    assert 2000 < v2(OURS, "/session")["ttl"] <= 3000
    assert v2(OURS, "/queue", "POST", value="c")["key"] > queued[-1]
    assert "no v2 node '/_typo'" in copy("--etcd-hidden", "/_typo", code=1).err


def test_dumps_in_every_form(processes):
    start(processes)
    assert "imported 0 keys" in martlet("store", "import", stdin=etcdctl("get", "a", "-w", "json").stdout).out
    put(b"/shop/sign", b"open")
    put(b"test", b"")
    put(b"\xff", b"\x00\xfe", lease=v3(SOURCE, "lease/grant", TTL=5000)["ID"])
    dump = etcdctl("get", "", "--prefix", "-w", "json").out
    rows = json.loads(dump)["kvs"]
    pretty = json.dumps(json.loads(dump), indent=2, sort_keys=True)
    forms = [dump, pretty, "\n".join(map(json.dumps, rows)), "\n".join(json.dumps(row, indent=1) for row in rows),
             json.dumps(rows), json.dumps(v3(SOURCE, "kv/range", **EVERYTHING))]
    for data in [*(form.encode() for form in forms), pretty.replace("\n", "\r\n").encode("utf-16")]:
        assert "1 key had a lease" in martlet("store", "import", stdin=data).err
        assert exported() == [{"key": "/shop/sign", "value": "open"}, {"key": "test", "value": ""},
                              {"key64": "/w==", "value64": "AP4="}], data
        martlet("store", "delete", "--all", "--yes")
    assert "truncated" in martlet("store", "import", stdin=dump[:-40].encode(), code=1).err
    for flag, warning in [("--limit=1", "--limit"), ("--keys-only", "--keys-only")]:
        partial = etcdctl("get", "", "--prefix", flag, "-w", "json").stdout
        assert warning in martlet("store", "import", stdin=partial).err


def test_what_cannot_be_copied_or_has_changed_fails_the_comparison(processes):
    start(processes)
    for key in [b"changed", b"deleted", b"kept", b"\x00units/x.service"]:
        put(key, b"1")
    put(b"large", b"x" * 1_200_000)
    first_pages = []

    class Proxy(http.server.BaseHTTPRequestHandler):
        """Changes etcd between the copy and the comparison."""

        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            if json.loads(body).get("revision") == 0:
                first_pages.append(body)
                if len(first_pages) == 2:
                    put(b"changed", b"2")
                    put(b"added", b"1")
                    v3(SOURCE, "kv/deleterange", key=encode(b"deleted"))
            status, text = request(SOURCE + self.path, body)
            self.send_response(status)
            self.end_headers()
            self.wfile.write(text)

        def log_message(self, *_):
            pass

    proxy = processes.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Proxy))
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    processes.callback(proxy.shutdown)
    done = copy("--etcd-api", "v3", url=f"127.0.0.1:{proxy.server_port}", code=1)
    assert json.loads(done.out)["differing"] == 5, done.err
    for text in ["'changed' has another value", "'added' was added", "'deleted' was deleted",
                 "'large' was not copied", "reserved for Martlet"]:
        assert text in done.err, done.err
    assert [row["key"] for row in exported()] == ["changed", "deleted", "kept"]
    assert "the v2 API is off" in copy("--etcd-api", "v2", code=1).err
    assert "cannot read from etcd at http://127.0.0.1:1" in copy(url="127.0.0.1:1", code=1).err


def test_an_etcd_with_only_the_v2_api_and_its_users(processes):
    start(processes, "--enable-v2", "--enable-grpc-gateway=false")
    v2(SOURCE, "/key", "PUT", value="value")
    until("etcd has v2 users", lambda: request(f"{SOURCE}/v2/auth/enable")[0] == 200)
    call(f"{SOURCE}/v2/auth/users/root", b'{"user": "root", "password": "pw"}', "PUT")
    assert request(f"{SOURCE}/v2/auth/enable", method="PUT")[0] == 200
    run("env", "ETCDCTL_API=2", ETCD / "etcdctl", "--endpoints", SOURCE, "--timeout", "60s", "--total-timeout", "60s",
        "-u", "root:pw", "role", "remove", "guest")
    assert "--etcd-user" in copy(code=1).err
    assert "no v3 keys are copied" in copy("--etcd-user", "root:pw").err
    assert martlet("keys", "get", "/key").out == "value\n"


def test_an_etcd_with_only_the_v3_api_tls_and_users(processes):
    pki, other, url = processes.folder / "pki", processes.folder / "other", "https://127.0.0.1:12379"
    martlet("cert", "ca", pki)
    martlet("cert", "ca", other)
    martlet("cert", "member", "etcd", "--dir", pki, "--address", "127.0.0.1")
    martlet("cert", "client", "root", "--dir", pki)
    start(processes, "--cert-file", pki / "member-etcd.crt", "--key-file", pki / "member-etcd.key",
          "--trusted-ca-file", pki / "ca.crt", url=url)
    client = ["--cacert", pki / "ca.crt", "--cert", pki / "client-root.crt", "--key", pki / "client-root.key"]
    for words in ["put key value", "user add root:pw", "user grant-role root root", "auth enable"]:
        etcdctl(*client, *words.split(), url=url)
    certificate = ["--etcd-cert", pki / "client-root.crt", "--etcd-key", pki / "client-root.key"]
    trusting = [*certificate, "--etcd-cacert", pki / "ca.crt"]
    password = processes.folder / "password"
    password.write_bytes(b"\xef\xbb\xbfpw\r\n")
    user = ["--etcd-user", "root", "--etcd-password-file", password]
    assert "--etcd-cacert" in copy(*user, *certificate, url=url, code=1).err
    assert "--etcd-cacert" in copy(*user, *certificate, "--etcd-cacert", other / "ca.crt", url=url, code=1).err
    assert "host name" in copy(*user, *trusting, url="https://localhost:12379", code=1).err
    assert "--etcd-user" in copy(*trusting, url=url, code=1).err
    assert "authentication failed" in copy(*trusting, "--etcd-user", "root:wrong", url=url, code=1).err
    assert exported() == []
    assert "no v2 keys are copied" in copy(*user, *trusting, url=url).err
    assert exported() == [{"key": "key", "value": "value"}]


main(globals())
