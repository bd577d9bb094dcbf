"""A small S3 server with one bucket in memory, which verifies every signature and payload hash."""

import hashlib
import hmac
import http.server
import re
import threading
import urllib.parse
from xml.sax.saxutils import escape

KEY_ID, SECRET, REGION, BUCKET = "AKIDSTANDIN", "stand/in+secret:key", "test-1", "backups"
# Small, so that listings have several pages.
PAGE = 3
AUTHORIZATION = re.compile(r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\S+), ?SignedHeaders=(\S+), ?Signature=(\w+)")


def signature(request, scope, names):
    url = urllib.parse.urlsplit(request.path)
    query = sorted(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
    canonical = "\n".join([
        request.command, url.path, urllib.parse.urlencode(query, quote_via=urllib.parse.quote),
        "".join(f"{name}:{request.headers[name]}\n" for name in names.split(";")), names,
        request.headers["x-amz-content-sha256"]])
    text = "\n".join(
        ["AWS4-HMAC-SHA256", request.headers["x-amz-date"], scope, hashlib.sha256(canonical.encode()).hexdigest()])
    key = f"AWS4{SECRET}".encode()
    for part in [*scope.split("/"), text]:
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def refusal(self, body):
        found = AUTHORIZATION.fullmatch(self.headers.get("Authorization", ""))
        if self.server.is_down:
            return 503, "ServiceUnavailable"
        if not found or found[1] != KEY_ID:
            return 403, "InvalidAccessKeyId"
        if not found[2].endswith(f"/{REGION}/s3/aws4_request"):
            return 400, "AuthorizationHeaderMalformed"
        if not {"host", "x-amz-content-sha256"} <= set(found[3].split(";")):
            return 403, "AccessDenied"
        if found[4] != signature(self, found[2], found[3]):
            return 403, "SignatureDoesNotMatch"
        if self.headers["x-amz-content-sha256"] != hashlib.sha256(body).hexdigest():
            return 400, "XAmzContentSHA256Mismatch"
        return None if self.path.startswith(f"/{BUCKET}/") else (404, "NoSuchBucket")

    def listing(self, query):
        objects = self.server.objects
        keys = sorted(key for key in objects if key.startswith(query["prefix"]) and key > query.get("start-after", ""))
        entries = "".join(
            f"<Contents><Key>{escape(key)}</Key><Size>{len(objects[key])}</Size></Contents>" for key in keys[:PAGE])
        more = str(len(keys) > PAGE).lower()
        return f"<ListBucketResult><IsTruncated>{more}</IsTruncated>{entries}</ListBucketResult>".encode()

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url, objects = urllib.parse.urlsplit(self.path), self.server.objects
        key = url.path.removeprefix(f"/{BUCKET}/")
        if refusal := self.refusal(body):
            self.refuse(*refusal)
        elif self.command == "PUT":
            objects[key] = body
            self.reply(200, b"")
        elif self.command == "DELETE":
            objects.pop(key, None)
            self.reply(204, b"")
        elif not key:
            self.reply(200, self.listing(dict(urllib.parse.parse_qsl(url.query))))
        elif key in objects:
            self.reply(200, objects[key])
        else:
            self.refuse(404, "NoSuchKey")

    do_GET = do_PUT = do_DELETE = serve

    def refuse(self, status, code):
        """Like real servers, it quotes the request's credential."""
        message = escape(self.headers.get("Authorization", ""))
        self.reply(status, f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode())

    def reply(self, status, body):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class StandIn(http.server.ThreadingHTTPServer):
    def __init__(self, port=0, address="127.0.0.1"):
        super().__init__((address, port), Handler)
        self.objects, self.is_down = {}, False
        self.variables = {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_REGION": REGION,
                          "AWS_ENDPOINT_URL": f"http://{address}:{self.server_port}"}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *details):
        self.shutdown()
        super().__exit__(*details)
