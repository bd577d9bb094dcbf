"""The web tier, on port 8080. Its answers are JSON.

GET /           a greeting
POST /rows/ID   201 once the row is committed, with the cache's count of visits (null without the cache)
POST /payment   200 after a query of four seconds
GET /rows       the IDs of all rows
GET /reports    the number of rows that each run of the nightly job counted
GET /runs       the runs of the services `invoices` and `seed`
GET /client     the client's address, as the ingress tells it
GET /healthz    200, also without the database
"""

import http.server
import json
import os
import signal
import socket
import sys

import database
import psycopg2

GREETING = "Hello from the shop"
QUERIES = {
    "/rows": "SELECT id FROM rows",
    "/reports": "SELECT rows FROM reports ORDER BY number",
    "/runs": "SELECT to_json(runs) FROM runs",
}


def count_visit():
    try:
        with socket.create_connection((os.environ["CACHE_HOST"], 6379), timeout=0.5) as cache:
            cache.sendall(b"INCR visits\r\n")
            return int(cache.recv(64).removeprefix(b":"))
    except (OSError, ValueError):
        return None


class Handler(http.server.BaseHTTPRequestHandler):
    def log_request(self, *_):
        pass

    def answer(self, status, make_value):
        try:
            value = make_value()
        except psycopg2.Error as error:
            status, value = 503, str(error).strip()
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def add_row(self):
        database.execute("INSERT INTO rows VALUES (%s) RETURNING id", self.path.removeprefix("/rows/"))
        return {"visits": count_visit()}

    def do_POST(self):
        if self.path.startswith("/rows/"):
            self.answer(201, self.add_row)
        elif self.path == "/payment":
            self.answer(200, lambda: database.execute("SELECT 'paid', pg_sleep(4)")[0])
        else:
            self.send_error(404)

    def do_GET(self):
        if self.path in QUERIES:
            self.answer(200, lambda: database.execute(QUERIES[self.path]))
        elif self.path == "/":
            self.answer(200, lambda: GREETING)
        elif self.path == "/client":
            self.answer(200, lambda: self.headers["X-Forwarded-For"])
        elif self.path == "/healthz":
            self.answer(200, lambda: "ok")
        else:
            self.send_error(404)


# Process 1 of a container ignores a signal for which it has no handler.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
