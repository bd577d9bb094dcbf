"""Gives one of the programs work for an hour at most, and writes each outcome to a ledger.

usage: client.py django|gitea|prometheus LEDGER [--token TOKEN] ADDRESS …

The requests go to the addresses in turn, and to the next if one takes no connection. None is repeated.
"""

import argparse
import contextlib
import http.client
import json
import pathlib
import signal
import sys
import threading
import time
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Application"))
from ledger import Entry, Ledger  # noqa: E402

# All in seconds. Each thread pauses after a request.
PAUSE, CONNECT_TIMEOUT, ANSWER_TIMEOUT, LIFETIME = 0.5, 1, 30, 3600
THREADS = 2


class Refused(Exception):
    """The program has answered, but has acknowledged nothing."""


def ask(connection, method, path, body=None, status=200, **headers):
    connection.request(method, path, body, headers)
    answer = connection.getresponse()
    text = answer.read()
    if answer.status != status:
        raise Refused(f"status {answer.status}")
    return text


def upload(connection, _):
    """The file is its name, a thousand times."""
    name = uuid.uuid4().hex
    part = f'--part\r\nContent-Disposition: form-data; name="file"; filename="{name}"\r\n\r\n{name * 1000}\r\n--part--'
    headers = {"Host": "photos.test", "Content-Type": "multipart/form-data; boundary=part"}
    ask(connection, "POST", "/uploads", part, 201, **headers)
    return name


def open_issue(connection, token):
    title = uuid.uuid4().hex
    headers = {"Host": "git.test", "Content-Type": "application/json", "Authorization": f"token {token}"}
    ask(connection, "POST", "/api/v1/repos/soak/notes/issues", json.dumps({"title": title}), 201, **headers)
    return title


def read_sample(connection, _):
    """Prometheus has acknowledged a sample once a query has returned it."""
    for series in json.loads(ask(connection, "GET", "/api/v1/query?query=node_time_seconds[5s]"))["data"]["result"]:
        return json.dumps(series["values"][-1])
    raise Refused("no new sample")


PROGRAMS = {"django": (80, upload), "gitea": (80, open_issue), "prometheus": (9090, read_sample)}


def attempt(program, addresses, token):
    port, act = PROGRAMS[program]
    for address in addresses:
        with contextlib.closing(http.client.HTTPConnection(address, port, timeout=CONNECT_TIMEOUT)) as connection:
            try:
                connection.connect()
            except OSError:
                continue
            connection.sock.settimeout(ANSWER_TIMEOUT)
            try:
                row = act(connection, token)
            except (OSError, http.client.HTTPException, Refused) as error:
                return Entry(time.monotonic(), "", address, error=repr(error))
            return Entry(time.monotonic(), row, address)
    return Entry(time.monotonic(), "", error="no machine accepts a connection")


def send(options, ended):
    addresses = options.addresses
    while not ended.wait(PAUSE):
        addresses = addresses[1:] + addresses[:1]
        options.ledger.append(attempt(options.program, addresses, options.token))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--token")
    parser.add_argument("program", choices=PROGRAMS)
    parser.add_argument("ledger", type=Ledger)
    parser.add_argument("addresses", nargs="+")
    options, ended = parser.parse_args(), threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: ended.set())
    for _ in range(THREADS):
        threading.Thread(target=send, args=(options, ended)).start()
    ended.wait(LIFETIME)
    ended.set()


if __name__ == "__main__":
    main()
