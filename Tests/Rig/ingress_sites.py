"""Web servers for tests of the ingress, and clients that run on the rig's bridge."""

import contextlib
import http.client
import itertools
import json
import socket
import ssl
import subprocess
import sys
import threading

# The image's haproxy is also the web server, because it keeps connections open.
SERVER = """\
global
    tune.bufsize 73728
    tune.http.maxhdr 500
defaults
    mode http
    timeout client 1m
frontend site
    bind ":${MARTLET_PORT}"
    http-request return status 200 content-type text/plain lf-string "%[req.hdrs]" if { path /headers }
    http-request return status 200 content-type text/plain lf-string "%[pathq]" if { req.hdr(echo) path }
    http-request return status 200 content-type text/plain lf-string "%[req.ver]" if { req.hdr(echo) version }
    http-request return status 200 hdr set-cookie "%[req.fhdr(cookie)]" if { req.hdr(echo) cookie }
    http-request return status 200 content-type text/plain string "${TEXT}"
"""
# It accepts the key of RFC 6455's example, and then echoes.
WEBSOCKET = r"""
while read -r line && [ ${#line} -gt 1 ]; do :; done
printf 'HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
printf 'Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n'
exec cat
"""
FILES = {"/opt/site.cfg": SERVER, "/opt/websocket.sh": WEBSOCKET}
ECHO = 'ncat -kl ${MARTLET_PORT} --sh-exec "sh /opt/websocket.sh"'


def unit(text, domains, more="", command="haproxy -db -f /opt/site.cfg"):
    service = f"Port=auto\nDomain={domains}\nCheckInterval=500ms\nDrain=5s"
    return f"[Service]\nEnvironment=TEXT={text}\nExecStart={command}\n[X-Service]\n{service}\n{more}\n"


def connect(address, host, ca):
    context = ssl.create_default_context(cafile=ca)
    return context.wrap_socket(socket.create_connection((address, 443), timeout=20), server_hostname=host)


def send_requests(address, host, ca, method, ended, results):
    """No request is repeated. A connection is kept until the server says that it closes it."""
    client = http.client.HTTPConnection(host)
    while not ended.wait(0.02):
        try:
            client.sock = client.sock or connect(address, host, ca)
            client.request(method, "/", body=b"data" if method == "POST" else None)
            answer = client.getresponse()
            results.append(f"{answer.status} {answer.read().decode()}")
        except (OSError, http.client.HTTPException) as error:
            results.append(f"{method} {error!r}")
            client.close()


def load(host, ca, *addresses):
    ended, results = threading.Event(), []
    cases = itertools.product(addresses, ("GET", "POST"))
    threads = [threading.Thread(target=send_requests, args=(a, host, ca, m, ended, results)) for a, m in cases]
    for thread in threads:
        thread.start()
    print(flush=True)
    sys.stdin.read()
    ended.set()
    for thread in threads:
        thread.join()
    return {answer: results.count(answer) for answer in set(results)}


def idle(host, ca, address):
    """Opens a WebSocket and an HTTP connection, and uses both again at the end of its input."""
    tunnel, client = (connect(address, f"ws.{host}", ca), http.client.HTTPConnection(host))
    key = "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13"
    upgrade = f"GET / HTTP/1.1\r\nHost: ws.{host}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n{key}\r\n\r\n"
    tunnel.sendall(upgrade.encode())
    assert tunnel.recv(4096).startswith(b"HTTP/1.1 101")
    client.sock = connect(address, host, ca)
    client.request("GET", "/")
    before = client.getresponse().read().decode()
    print(flush=True)
    sys.stdin.read()
    tunnel.sendall(b"ping")
    client.request("POST", "/", body=b"data")
    return {"echo": tunnel.recv(4096).decode(), "pages": [before, client.getresponse().read().decode()]}


@contextlib.contextmanager
def running(outside, *words):
    """Runs `load` or `idle` with the command `outside`. Yields a dictionary that has the result afterwards."""
    result = {}
    command = [*outside, sys.executable, __file__, *map(str, words)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
        assert client.stdout.readline(), f"the client '{words[0]}' did not start"
        yield result
        result.update(json.loads(client.communicate()[0]))


if __name__ == "__main__":
    print(json.dumps({"load": load, "idle": idle}[sys.argv[1]](*sys.argv[2:])))
