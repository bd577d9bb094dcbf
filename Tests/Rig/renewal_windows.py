"""renewal_windows.py ADDRESS DIRECTORY PEM WINDOWS: adds renewal windows (RFC 9773) to Debian 12's pebble.

It serves a copy of pebble's DIRECTORY with pebble's own certificate PEM, so all other requests go to pebble.
The JSON file WINDOWS has a start and an end for each certificate's identifier. Any other gets 404.
"""

import http.server
import json
import pathlib
import ssl
import sys
import urllib.request

PORT = 14001


def serve(address: str, directory: str, pem: str, windows: str) -> None:
    trusting = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=pem))
    with urllib.request.build_opener(trusting, urllib.request.ProxyHandler({})).open(directory) as answer:
        entries = json.load(answer) | {"renewalInfo": f"https://{address}:{PORT}/windows"}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            pages = {"/dir": entries}
            for identifier, (start, end) in json.loads(pathlib.Path(windows).read_text() or "{}").items():
                pages[f"/windows/{identifier}"] = {"suggestedWindow": {"start": start, "end": end}}
            body = json.dumps(pages.get(self.path, {})).encode()
            self.send_response(200 if self.path in pages else 404)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    server = http.server.ThreadingHTTPServer((address, PORT), Handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()


if __name__ == "__main__":
    serve(*sys.argv[1:])
