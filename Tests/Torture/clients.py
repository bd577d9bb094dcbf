"""Clients that write down what they ask and what they are told; see Sources/testing/Simulation/RecordedHistory.swift."""

import importlib
import json
import sys
import threading
import time

import martlet_client
from martlet_client import CallError, Client, Closed, ProtocolError, store, wire

sys.path.insert(0, martlet_client._folder.name)
coordination = importlib.import_module("coordination_pb2")
sys.path.pop(0)
martlet_client.RESPONSES.update({wire.SESSION_OPEN: coordination.SessionOpenResponse,
                                 wire.ONCE: coordination.OnceResponse})

PATIENCE = 4.0  # seconds until a client hangs up
DEADLINE = 2_000  # milliseconds that it gives a member
KEYS = 40
BROKEN = (OSError, Closed, ProtocolError)
OPEN = (wire.DEADLINE_EXCEEDED, wire.OUTCOME_UNKNOWN)
WRITES = (wire.PUT, wire.DELETE_RANGE, wire.TXN, wire.COMPACT, wire.LEASE_GRANT, wire.LEASE_REVOKE)


class Book:
    """The history: JSON lines, from any thread."""

    def __init__(self, path):
        self.file = open(path, "w", buffering=1 << 16)
        self.lock = threading.Lock()
        self.operations = self.unknown = 0
        self.written = []  # when writes were acknowledged

    def line(self, **fields):
        with self.lock:
            self.file.write(json.dumps(fields, separators=(",", ":")) + "\n")

    def operation(self, method, outcome, **fields):
        self.line(method=method, outcome=outcome, **fields)
        self.operations += 1
        if method in WRITES:
            if outcome == "ok":
                if fields["client"] > 0:
                    self.written.append(fields["end"])
            elif outcome == "unknown" or fields.get("code") in OPEN:
                self.unknown += 1

    def close(self):
        with self.lock:
            self.file.close()

    def longest_gap(self):
        """Seconds between two acknowledged writes, whoever made them."""
        times = sorted(self.written)
        return max((b - a for a, b in zip(times, times[1:])), default=0) / 1e9


class Worker(threading.Thread):
    """One client: one request at a time, at whichever member answers."""

    def __init__(self, number, book, sockets, chance, board, pause):
        super().__init__(daemon=True)
        self.number, self.book, self.sockets = number, book, sockets
        self.chance, self.board, self.pause = chance, board, pause
        self.stopping = threading.Event()
        self.client, self.written, self.sequence = None, 0, 0
        self.session = 0
        self.failure = None
        self.revisions, self.leases = {}, []

    # Calls

    def connect(self):
        while not self.stopping.is_set():
            try:
                self.client = Client("unix:" + self.chance.choice(self.sockets), timeout=PATIENCE)
                return True
            except (CallError, *BROKEN):
                self.stopping.wait(0.05)
        return False

    def drop(self):
        if self.client:
            self.client.close()
        self.client = None

    def attempt(self, method, request):
        """The answer's bytes, a code, or None when nobody knows."""
        if self.client is None and not self.connect():
            return wire.CANCELLED
        try:
            frame = self.client.next(self.client.open(method, request, DEADLINE))
            return frame.body
        except CallError as error:
            if error.stream == 0:
                self.drop()
                return None
            if error.code in (wire.NO_LEADER, wire.NOT_LEADER, wire.SHUTTING_DOWN):
                self.drop()
                self.stopping.wait(0.03)
            return error.code
        except BROKEN:
            self.drop()
            return None

    def ask(self, method, request):
        """The answer, or None. What was never sent is not written down."""
        if self.client is None and not self.connect():
            return None
        begin = time.monotonic_ns()
        return self.note(method, request, begin, self.attempt(method, request))

    def note(self, method, request, begin, result):
        fields = dict(client=self.number, method=method, begin=begin,
                      request=request.SerializeToString().hex())
        end = time.monotonic_ns()
        if result is None:
            self.book.operation(outcome="unknown", **fields)
        elif isinstance(result, int):
            self.book.operation(outcome="refused", end=end, code=result, **fields)
        else:
            self.book.operation(outcome="ok", end=end, reply=result.hex(), **fields)
            answer = martlet_client.RESPONSES[method].FromString(result)
            self.board.revision = max(self.board.revision, answer.header.revision)
            return answer
        return None

    def ask_once(self, method, request):
        """As often as it takes: the session sees to it that it happens once."""
        if not self.session and not self.open_session():
            return None
        self.sequence += 1
        once = coordination.OnceRequest(session=self.session, sequence=self.sequence,
                                        acknowledged_below=self.sequence, method=method,
                                        body=request.SerializeToString())
        if self.client is None and not self.connect():
            return None
        begin, doubted, result = time.monotonic_ns(), False, None
        while True:
            result = self.attempt(wire.ONCE, once)
            if result is None or result in OPEN:
                doubted = True
            elif result not in (wire.NO_LEADER, wire.NOT_LEADER, wire.SHUTTING_DOWN,
                                wire.OVERLOADED, wire.NO_SPACE, wire.CANCELLED):
                break
            if self.stopping.is_set():
                break
            self.stopping.wait(0.02)
        if isinstance(result, bytes):
            result = coordination.OnceResponse.FromString(result).answer
        elif isinstance(result, int):
            self.session = 0
            if doubted or result == wire.SESSION_NOT_FOUND:
                result = None
        return self.note(method, request, begin, result)

    def open_session(self):
        result = self.attempt(wire.SESSION_OPEN, coordination.SessionOpenRequest(ttl=600))
        if isinstance(result, bytes):
            self.session = coordination.SessionOpenResponse.FromString(result).id
            self.sequence = 0
        return bool(self.session)

    # What to ask

    def key(self):
        return b"k/%02d" % self.chance.randrange(KEYS)

    def value(self):
        self.written += 1
        size = self.chance.choice([0, 0, 10, 10, 10, 100, 100, 1_500])
        return b"%d-%d-" % (self.number, self.written) + b"." * size

    def run(self):
        try:
            deeds = [(35, self.put), (20, self.get), (8, self.local), (5, self.list), (3, self.past),
                     (6, self.delete), (2, self.delete_some), (10, self.swap), (2, self.look),
                     (0.3, self.compact), (3, self.grant), (5, self.hang), (4, self.keep),
                     (1, self.revoke), (2, self.left), (1, self.leased), (8, self.put_once)]
            weights = [weight for weight, _ in deeds]
            while not self.stopping.is_set():
                self.chance.choices(deeds, weights)[0][1]()
                self.stopping.wait(self.chance.random() * 2 * self.pause)
        except Exception as error:  # told by whoever waits for this thread
            self.failure = error
            raise
        finally:
            self.drop()

    def put(self, ask=None):
        key = self.key()
        answer = (ask or self.ask)(wire.PUT, store.PutRequest(
            key=key, value=self.value(), previous=self.chance.random() < 0.2))
        if answer:
            self.revisions[key] = answer.header.revision

    def put_once(self):
        self.put(self.ask_once)

    def get(self):
        key = self.key()
        answer = self.ask(wire.RANGE, store.RangeRequest(key=key))
        if answer:
            self.revisions[key] = answer.kvs[0].mod_revision if answer.kvs else 0

    def local(self):
        self.ask(wire.RANGE, store.RangeRequest(key=self.key(), serializable=True))

    def list(self):
        self.ask(wire.RANGE, store.RangeRequest(key=b"k/1", range_end=b"k/2",
                                                limit=self.chance.choice([0, 0, 3])))

    def past(self):
        revision = max(1, self.board.revision - self.chance.randrange(60))
        self.ask(wire.RANGE, store.RangeRequest(key=self.key(), revision=revision))

    def delete(self):
        self.ask(wire.DELETE_RANGE, store.DeleteRangeRequest(key=self.key(), previous=True))

    def delete_some(self):
        self.ask(wire.DELETE_RANGE, store.DeleteRangeRequest(key=b"k/37", range_end=b"k/4"))

    def swap(self):
        key = self.key()
        compare = store.Compare(result=store.EQUAL, target=store.MOD, key=key,
                                number=self.revisions.get(key, 0))
        put = store.Operation(put=store.PutRequest(key=key, value=self.value()))
        look = store.Operation(range=store.RangeRequest(key=key))
        answer = self.ask(wire.TXN, store.TxnRequest(compare=[compare], success=[put],
                                                     failure=[look]))
        if answer and answer.succeeded:
            self.revisions[key] = answer.header.revision

    def look(self):
        looks = [store.Operation(range=store.RangeRequest(key=self.key())) for _ in range(2)]
        self.ask(wire.TXN, store.TxnRequest(success=looks))

    def compact(self):
        revision = self.board.seen_by_all() - 40
        if revision > 1:
            self.ask(wire.COMPACT, store.CompactRequest(revision=revision))

    def grant(self):
        if not self.board.grants:
            return
        self.written += 1
        lease = self.number * 1_000_000 + self.written
        self.ask(wire.LEASE_GRANT, store.LeaseGrantRequest(id=lease, ttl=self.chance.randint(1, 4)))
        self.leases = self.leases[-3:] + [lease]

    def hang(self):
        if self.leases:
            lease = self.chance.choice(self.leases)
            key = b"lease/%d/%d" % (lease, self.chance.randrange(3))
            self.ask(wire.PUT, store.PutRequest(key=key, value=self.value(), lease=lease))

    def keep(self):
        if self.leases and self.board.grants:
            self.ask(wire.LEASE_KEEP_ALIVE,
                     store.LeaseKeepAliveRequest(id=self.chance.choice(self.leases)))

    def revoke(self):
        if self.leases:
            self.ask(wire.LEASE_REVOKE, store.LeaseRevokeRequest(id=self.chance.choice(self.leases)))

    def left(self):
        if self.leases:
            self.ask(wire.LEASE_TIME_TO_LIVE, store.LeaseTimeToLiveRequest(
                id=self.chance.choice(self.leases), keys=True))

    def leased(self):
        self.ask(wire.LEASE_LIST, store.LeaseListRequest())


class Watcher(threading.Thread):
    """Follows a range, from the first revision on, wherever it finds a member."""

    def __init__(self, number, book, sockets, chance, **fields):
        super().__init__(daemon=True)
        self.number, self.book, self.sockets, self.chance = number, book, sockets, chance
        self.fields, self.next = fields, 2
        self.stopping = threading.Event()
        self.failure = None

    def run(self):
        try:
            while not self.stopping.is_set():
                try:
                    with Client("unix:" + self.chance.choice(self.sockets), timeout=PATIENCE) as client:
                        self.follow(client)
                except (CallError, *BROKEN):
                    self.stopping.wait(0.05)
        except Exception as error:
            self.failure = error
            raise

    def follow(self, client):
        request = store.WatchRequest(start_revision=self.next, previous=True, progress=True,
                                     progress_interval_ms=300, **self.fields)
        self.book.line(watch=self.number, at=time.monotonic_ns(),
                       request=request.SerializeToString().hex())
        stream = client.open(wire.WATCH, request, deadline=martlet_client.FOREVER)
        hop = time.monotonic() + self.chance.uniform(3, 20)
        while not self.stopping.is_set() and (len(self.sockets) == 1 or time.monotonic() < hop):
            frame = client.next(stream)
            client.credit(stream, len(frame.body), wire.WATCH)
            client.credit(0, len(frame.body))
            answer = store.WatchResponse.FromString(frame.body)
            self.book.line(watch=self.number, at=time.monotonic_ns(), reply=frame.body.hex())
            if answer.created:
                continue
            if not answer.events:
                self.next = max(self.next, answer.header.revision + 1)
            else:
                last = answer.events[-1].kv.mod_revision
                self.next = last if answer.fragment else last + 1


class Board:
    """What the clients of one run know together."""

    def __init__(self):
        self.revision, self.watchers = 1, []
        self.grants = True  # whether leases are granted and kept

    def seen_by_all(self):
        return min(watcher.next for watcher in self.watchers)
