"""The client's requests, in a file with a line of JSON for each, and the runs of the singleton and the one-off."""

import collections
import dataclasses
import itertools
import json
import pathlib
import time

SINGLETON, ONE_OFF = "invoices", "seed"


@dataclasses.dataclass(frozen=True)
class Entry:
    # When the request ended, by time.monotonic, which all processes of a host share.
    time: float
    row: str
    # The address that answered.
    address: str | None = None
    # None if the row was acknowledged. The row of a failed request may exist or not.
    error: str | None = None
    used_cache: bool = False
    # How long an answer took.
    seconds: float = 0


@dataclasses.dataclass(frozen=True)
class Run:
    id: str
    service: str
    # When the database first and last heard from it, in seconds since 1970.
    began: float
    seen: float


class Runs:
    """It keeps each run that it has read, because a promotion or a restore may take one out of the database."""

    def __init__(self, read):
        self.read, self.known = read, {}
        # How often an operator has asked for the one-off.
        self.orders = 1
        # The IDs of runs whose machine was cut off. Only Exclusive= would have stopped them.
        self.cut_off = set()

    def of(self, service):
        """Oldest first."""
        for run in (Run(**row) for row in self.read()):
            self.known[run.id] = max(run, self.known.get(run.id, run), key=lambda each: each.seen)
        return sorted((run for run in self.known.values() if run.service == service), key=lambda run: run.began)

    def repeats(self):
        found = [
            f"two copies ran at once: {earlier} and {later}"
            for earlier, later in itertools.combinations(self.of(SINGLETON), 2)
            if later.began < earlier.seen and earlier.id not in self.cut_off
        ]
        return found + [f"it ran again: {run}" for run in self.of(ONE_OFF)[self.orders :]]


@dataclasses.dataclass(frozen=True)
class Summary:
    """What the client saw in a span of time."""

    acknowledged: int
    # The acknowledged rows that the database lacks, also those from before the span.
    missing: list[str]
    # The number of failed requests for each error.
    failures: collections.Counter
    # The longest time without an acknowledged row, in seconds.
    outage: float
    # What has run twice, at any time.
    repeats: list[str]

    def check(self):
        assert not self.missing, f"{len(self.missing)} acknowledged rows are missing, such as {self.missing[0]}"
        assert not self.repeats, self.repeats

    def __str__(self):
        causes = "".join(f"\n    {count} × {error}" for error, count in self.failures.most_common())
        rows = f"{self.acknowledged} rows acknowledged, {len(self.missing)} missing"
        return f"{rows}, {self.failures.total()} requests failed, longest outage {self.outage:.1f} s{causes}"


class Ledger:
    def __init__(self, path):
        self.path = pathlib.Path(path)
        # Acknowledged rows that a promotion or a restore was allowed to lose.
        self.written_off = set()
        # Only the shop's Compose project has such services.
        self.runs = Runs(list)

    def append(self, entry):
        """One write for each line, so that the lines of threads do not mix."""
        with self.path.open("ab", buffering=0) as file:
            file.write(json.dumps(dataclasses.asdict(entry)).encode() + b"\n")

    def entries(self, since=0):
        # What follows the last line end is still being written.
        lines = self.path.read_text().split("\n")[:-1] if self.path.exists() else []
        return [entry for line in lines if (entry := Entry(**json.loads(line))).time >= since]

    def write_off(self, read_rows, copied, stopped):
        """Accepts the loss of the rows that were acknowledged between these times, and returns them."""
        entries, stored = self.entries(copied), set(read_rows())
        lost = {entry.row for entry in entries if entry.error is None and entry.time < stopped} - stored
        self.written_off |= lost
        return lost

    def compare(self, read_rows, since=None):
        """Sums up the time since `since`, or since the first request. `read_rows` returns the database's rows."""
        # The ledger is read first, so each of its acknowledged rows was committed before the database is asked.
        entries, now = self.entries(), time.monotonic()
        stored = set(read_rows()) | self.written_off
        since = since or entries[0].time
        acknowledged = [entry for entry in entries if entry.error is None]
        times = sorted(entry.time for entry in acknowledged if entry.time >= since)
        return Summary(
            acknowledged=len(times),
            missing=[entry.row for entry in acknowledged if entry.row not in stored],
            failures=collections.Counter(entry.error for entry in entries if entry.error and entry.time >= since),
            outage=max(later - earlier for earlier, later in itertools.pairwise([since, *times, now])),
            repeats=self.runs.repeats(),
        )
