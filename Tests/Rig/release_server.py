"""A web server and proxy for release bundles that misbehaves on request. It runs on the rig's bridge.

usage: release_server.py FOLDER

It serves FOLDER on port 8000, and with FOLDER/server.pem on 8443. The first part of a path says how:
/files/NAME with ranges; /vanish/NAME the same, but a request without a range ends halfway; /hang/NAME stays
silent there; /plain/NAME without ranges; /nebraska, /stall, /endless and /entities as an Omaha server.
FOLDER/requests logs each request.
"""

import contextlib
import http.server
import pathlib
import ssl
import sys
import threading
import urllib.parse

from nebraska import Nebraska

ADDRESS = "10.99.0.254"
FOLDER = pathlib.Path(sys.argv[1])
NEBRASKA = Nebraska(FOLDER)


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def begin(self, status, **headers):
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), str(value))
        self.end_headers()

    def do_GET(self):
        with (FOLDER / "requests").open("a") as log:
            print(self.path, self.headers.get("Range", "-"), file=log)
        _, mode, name = urllib.parse.urlparse(self.path).path.split("/")
        if not (FOLDER / name).is_file():
            return self.begin(404)
        content = (FOLDER / name).read_bytes()
        start = 0 if mode == "plain" else int(self.headers.get("Range", "bytes=0-")[6:-1])
        if start:
            self.begin(206, Content_Range=f"bytes {start}-{len(content) - 1}/{len(content)}")
        else:
            self.begin(200, Content_Length=len(content))
        is_cut = mode in ("vanish", "hang") and not start
        with contextlib.suppress(OSError):
            self.wfile.write(content[: len(content) // 2] if is_cut else content[start:])
            if is_cut and mode == "hang":
                self.rfile.read()

    def do_POST(self):
        request = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/stall":
            self.rfile.read()
            return
        self.begin(200)
        if self.path == "/nebraska":
            self.wfile.write(NEBRASKA.answer(request))
        if self.path == "/entities":
            self.wfile.write(b'<!DOCTYPE r [<!ENTITY a SYSTEM "file:///etc/shadow">]><response protocol="3.0"/>')
        with contextlib.suppress(OSError):
            while self.path == "/endless":
                self.wfile.write(b"<a>" * 1000)


plain, secure = (http.server.ThreadingHTTPServer((ADDRESS, port), Handler) for port in (8000, 8443))
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(FOLDER / "server.pem")
secure.socket = context.wrap_socket(secure.socket, server_side=True)
threading.Thread(target=secure.serve_forever, daemon=True).start()
print("ready", flush=True)
plain.serve_forever()
