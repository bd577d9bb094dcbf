"""A small S3 server with one bucket in memory, for Martlet and restic. It verifies each request's signature and body.

It has the habits of real providers: single requests fail, pages are short or empty, a PUT needs a checksum as under
Object Lock, and the DELETE of a missing object gets 404.
"""

import base64
import hashlib
import hmac
import http.server
import io
import re
import threading
import urllib.parse
from xml.sax.saxutils import escape

KEY_ID, SECRET, REGION, BUCKET = "AKIDSTANDIN", "stand/in+secret:key", "test-1", "backups"
AUTHORIZATION = re.compile(r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\S+), ?SignedHeaders=(\S+), ?Signature=(\w+)")
# They take turns. With "cut", the request takes effect, and the connection ends in the middle of the response.
FAULTS = [(503, "SlowDown"), "cut", (500, "InternalError"), (429, "TooManyRequests"), (400, "RequestTimeout")]
STREAMING = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD"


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


def unchunked(body):
    """The content of a body in the encoding aws-chunked, which restic uses without TLS."""
    stream, chunks = io.BytesIO(body), []
    while size := int(stream.readline().split(b";")[0] or b"0", 16):
        chunks.append(stream.read(size))
        stream.readline()
    return b"".join(chunks)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    fault = None

    def log_message(self, *_):
        pass

    def refusal(self, body, query):
        found = AUTHORIZATION.fullmatch(self.headers.get("Authorization", ""))
        if self.server.is_down:
            # The gateway in front of a bucket gives no code.
            return 503, ""
        if self.server.busy_for:
            self.server.busy_for -= 1
            return 503, "SlowDown"
        if self.fault not in (None, "cut"):
            return self.fault
        if not found or found[1] != KEY_ID:
            return 403, "InvalidAccessKeyId"
        if not found[2].endswith(f"/{REGION}/s3/aws4_request") and "location" not in query:
            return 400, "AuthorizationHeaderMalformed"
        if not {"host", "x-amz-content-sha256"} <= set(found[3].split(";")) or self.command in self.server.refused:
            return 403, "AccessDenied"
        if found[4] != signature(self, found[2], found[3]):
            return 403, "SignatureDoesNotMatch"
        digest = self.headers["x-amz-content-sha256"]
        if digest not in (STREAMING, "UNSIGNED-PAYLOAD") and digest != hashlib.sha256(body).hexdigest():
            return 400, "XAmzContentSHA256Mismatch"
        return None if self.path.startswith(f"/{BUCKET}/") else (404, "NoSuchBucket")

    def entries(self, prefix, delimiter):
        """The XML of each key or common prefix."""
        found = {}
        for key, content in self.server.objects.copy().items():
            if not key.startswith(prefix):
                continue
            if delimiter and delimiter in key[len(prefix):]:
                folder = key[:key.index(delimiter, len(prefix))] + delimiter
                found[folder] = f"<CommonPrefixes><Prefix>{escape(folder)}</Prefix></CommonPrefixes>"
            else:
                found[key] = f"<Contents><Key>{escape(key)}</Key><Size>{len(content)}</Size></Contents>"
        return found

    def listing(self, query):
        """The first page is empty. A token has characters that must be encoded in a URL."""
        token, entries = query.get("continuation-token"), self.entries(query.get("prefix", ""), query.get("delimiter"))
        after = bytes.fromhex(token.removeprefix("+/=")).decode() if token else query.get("start-after", "")
        keys = sorted(key for key in entries if key > after)
        page = keys[:self.server.page if token else 0]
        text, has_more = "".join(entries[key] for key in page), len(page) < len(keys)
        if has_more:
            text += f"<NextContinuationToken>+/={[after, *page][-1].encode().hex()}</NextContinuationToken>"
        return f"<ListBucketResult><IsTruncated>{str(has_more).lower()}</IsTruncated>{text}</ListBucketResult>".encode()

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.fault = self.server.count(len(body))
        if self.headers["x-amz-content-sha256"] == STREAMING:
            body = unchunked(body)
        url, objects = urllib.parse.urlsplit(self.path), self.server.objects
        key = urllib.parse.unquote(url.path.removeprefix(f"/{BUCKET}/"))
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        if refusal := self.refusal(body, query):
            self.refuse(*refusal)
        elif "location" in query:
            self.reply(200, f"<LocationConstraint>{REGION}</LocationConstraint>".encode())
        elif not key:
            self.reply(200, self.listing(query))
        elif self.command == "PUT":
            self.put(key, body)
        elif (content := objects.get(key)) is None:
            self.refuse(404, "NoSuchKey")
        elif self.command == "DELETE":
            objects.pop(key, None)
            self.reply(204, b"")
        else:
            self.get(content)

    do_GET = do_HEAD = do_PUT = do_DELETE = serve

    def put(self, key, body):
        digest = hashlib.md5(body)
        if self.headers["Content-MD5"] != base64.b64encode(digest.digest()).decode():
            self.refuse(400, "BadDigest" if "Content-MD5" in self.headers else "InvalidRequest")
            return
        self.server.objects[key] = body
        self.reply(200, b"", {"ETag": f'"{digest.hexdigest()}"'})

    def get(self, content):
        headers = {"Last-Modified": self.date_time_string()}
        wanted = re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", ""))
        if not wanted:
            self.reply(200, content, headers)
            return
        first, last = int(wanted[1]), min(int(wanted[2] or len(content)), len(content) - 1)
        if first > last:
            self.refuse(416, "InvalidRange")
            return
        self.reply(206, content[first:last + 1], headers | {"Content-Range": f"bytes {first}-{last}/{len(content)}"})

    def refuse(self, status, code):
        """Like real servers, it quotes the request's credential."""
        message = escape(self.headers.get("Authorization", ""))
        self.reply(status, f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode())

    def reply(self, status, body, headers=None):
        sent = b"" if self.command == "HEAD" else body
        if self.fault == "cut":
            self.close_connection, sent = True, sent[:len(sent) // 2]
            if not sent or status >= 300:
                return
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **(headers or {})}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(sent)


class Bucket(http.server.ThreadingHTTPServer):
    """The state that `Handler` serves."""

    request_queue_size = 64

    def __init__(self, address, handler, fails_every=20):
        super().__init__(address, handler)
        self.objects, self.is_down, self.page = {}, False, 3
        # One request in so many fails; 0 for none.
        self.fails_every, self.kinds = fails_every, FAULTS
        # So many of the next requests fail.
        self.busy_for = 0
        # The methods that the credentials may not use.
        self.refused = set()
        self.requests = self.faults = self.received = 0
        self.lock = threading.Lock()

    def count(self, size):
        """Returns the fault of the next request, if it has one."""
        with self.lock:
            self.requests += 1
            self.received += size
            if not self.fails_every or self.requests % self.fails_every:
                return None
            self.faults += 1
            return self.kinds[(self.faults - 1) % len(self.kinds)]


class StandIn(Bucket):
    def __init__(self, port=0, address="127.0.0.1", fails_every=20, handler=Handler):
        super().__init__((address, port), handler, fails_every)
        self.variables = {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_REGION": REGION,
                          "AWS_ENDPOINT_URL": f"http://{address}:{self.server_port}"}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *details):
        self.shutdown()
        super().__exit__(*details)
