"""A proxy with a password, and every HTTPS server behind it: proxy_server.py ADDRESS PORT PEM LOG

It connects nowhere. Each request that arrives through a tunnel is appended to LOG as `HOST PATH`.
"""

import base64
import http.server
import pathlib
import ssl
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Python"))
import metadata_mocks
import s3_stand_in

LOGIN = "ops:s3cret#$x"
PAGES = {"/keys": metadata_mocks.KEY, "/user-data": "#cloud-config\n", "/hook": ""}


class Origin(s3_stand_in.Handler):
    def answer(self):
        with open(self.server.log, "a") as log:
            log.write(f"{self.headers['Host']} {self.path}\n")
        if self.headers["Host"].startswith("s3."):
            self.serve()
            return
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.reply(200 if self.path in PAGES else 404, PAGES.get(self.path, "").encode())

    do_GET = do_POST = do_PUT = do_DELETE = answer


class Proxy(http.server.BaseHTTPRequestHandler):
    def do_CONNECT(self):
        if self.headers["Proxy-Authorization"] != "Basic " + base64.b64encode(LOGIN.encode()).decode():
            self.send_error(407)
            return
        self.send_response(200)
        self.end_headers()
        with self.server.tls.wrap_socket(self.connection, server_side=True) as tunnel:
            Origin(tunnel, self.client_address, self.server)


if __name__ == "__main__":
    address, port, pem, path = sys.argv[1:]
    server = s3_stand_in.Bucket((address, int(port)), Proxy)
    server.log = path
    server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.tls.load_cert_chain(pem)
    # A metadata service on the next port, which the proxy does not serve.
    with metadata_mocks.serving(metadata_mocks.ec2(b"#cloud-config\n"), address=(address, int(port) + 1)):
        pathlib.Path(path).touch()
        server.serve_forever()
