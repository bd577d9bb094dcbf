"""guarded_registry.py PORT REGISTRY PASSWORD-FILE: what hosted registries do, in front of the tests' registry.

It wants the user AWS, with the password that the file holds at that moment. The repository 'limited' is over its rate
limit.
"""

import base64
import contextlib
import http.client
import http.server
import json
import pathlib
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, status, headers, body):
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def refuse(self, status, code, headers):
        body = json.dumps({"errors": [{"code": code, "message": code.lower()}]}).encode()
        self.answer(status, {"Content-Type": "application/json", **headers}, body)

    def do_GET(self):
        login = base64.b64encode(b"AWS:" + pathlib.Path(sys.argv[3]).read_bytes()).decode()
        if self.headers["Authorization"] != f"Basic {login}":
            return self.refuse(401, "UNAUTHORIZED", {"WWW-Authenticate": 'Basic realm="test"'})
        if self.path.startswith("/v2/limited/"):
            return self.refuse(429, "TOOMANYREQUESTS", {})
        with contextlib.closing(http.client.HTTPConnection(sys.argv[2])) as registry:
            registry.request("GET", self.path, headers={"Accept": ", ".join(self.headers.get_all("Accept", []))})
            found = registry.getresponse()
            self.answer(found.status, {"Content-Type": found.headers["Content-Type"]}, found.read())


if __name__ == "__main__":
    http.server.ThreadingHTTPServer((sys.argv[2].split(":")[0], int(sys.argv[1])), Handler).serve_forever()
