"""The sample application's client. It adds rows until SIGTERM, and writes each outcome to a ledger.

usage: client.py [--domain NAME [--ca FILE]] [--front-page] LEDGER ADDRESS …

With --domain it speaks HTTPS, and with --ca it requires a certificate for that name from this CA. With --front-page
it only asks for that page, which needs no database.

The requests go to the addresses in turn. As a browser does with a name that has several addresses, the client tries
the next if it cannot connect. A request that has been sent is never repeated.

While the file LEDGER.light exists, it sends a quarter of the requests.
"""

import argparse
import contextlib
import http.client
import json
import os
import signal
import ssl
import threading
import time
import uuid

from ledger import Entry, Ledger

# Each thread sends a request this often, in seconds, unless it still waits for an answer.
INTERVAL = 0.4
THREADS = 4
CONNECT_TIMEOUT, ANSWER_TIMEOUT = 0.5, 3


def connect(addresses, port):
    for address in addresses:
        connection = http.client.HTTPConnection(address, port, timeout=CONNECT_TIMEOUT)
        with contextlib.suppress(OSError):
            connection.connect()
            connection.sock.settimeout(ANSWER_TIMEOUT)
            return connection
    raise ConnectionError("no machine accepts a connection")


def request(addresses, domain, tls, front_page):
    row, address, began = uuid.uuid4().hex, None, time.monotonic()
    method, path, status = ("GET", "/", 200) if front_page else ("POST", f"/rows/{row}", 201)
    try:
        with contextlib.closing(connect(addresses, 443 if domain else 80)) as connection:
            address = connection.host
            if domain:
                connection.sock = tls.wrap_socket(connection.sock, server_hostname=domain)
            connection.request(method, path, headers={"Host": domain or address})
            answer = connection.getresponse()
            body = answer.read()
    except (OSError, http.client.HTTPException) as error:
        return Entry(time.monotonic(), row, address, error=repr(error))
    if answer.status != status:
        return Entry(time.monotonic(), row, connection.host, error=f"status {answer.status}")
    now, used_cache = time.monotonic(), not front_page and json.loads(body)["visits"] is not None
    return Entry(now, row, connection.host, used_cache=used_cache, seconds=now - began)


def send(ledger, addresses, site, thread, ended):
    turn, due = thread, time.monotonic() + INTERVAL * thread / THREADS
    while not ended.wait(due - time.monotonic()):
        turn, due = (turn + 1) % len(addresses), time.monotonic() + INTERVAL
        if thread > 0 and os.path.exists(f"{ledger.path}.light"):
            continue
        ledger.append(request(addresses[turn:] + addresses[:turn], *site))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--domain")
    parser.add_argument("--ca")
    parser.add_argument("--front-page", action="store_true")
    parser.add_argument("ledger", type=Ledger)
    parser.add_argument("addresses", nargs="+")
    options = parser.parse_args()
    tls = options.domain and ssl.create_default_context(cafile=options.ca)
    if tls and not options.ca:
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    site = options.domain, tls, options.front_page
    ended = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: ended.set())
    for thread in range(THREADS):
        threading.Thread(target=send, args=(options.ledger, options.addresses, site, thread, ended)).start()
    ended.wait()


if __name__ == "__main__":
    main()
