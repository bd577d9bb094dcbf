"""A webhook: webhook_receiver.py ADDRESS PORT FILE

It appends each request's body to FILE as one line, and answers 503 instead while FILE.down exists.
A GET request, which is a heartbeat, creates FILE.heartbeat.
"""

import http.server
import json
import pathlib
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        is_accepted = self.headers["Content-Type"] == "application/json" and not pathlib.Path(f"{path}.down").exists()
        if is_accepted:
            with open(path, "a") as file:
                file.write(json.dumps(body) + "\n")
        self.send_response(204 if is_accepted else 503)
        self.end_headers()

    def do_GET(self):
        pathlib.Path(f"{path}.heartbeat").touch()
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


address, port, path = sys.argv[1:]
http.server.HTTPServer((address, int(port)), Handler).serve_forever()
