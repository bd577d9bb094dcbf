"""The client's record of its requests: a file with a line of JSON for each."""

import collections
import dataclasses
import itertools
import json
import pathlib
import time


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

    def __str__(self):
        causes = "".join(f"\n    {count} × {error}" for error, count in self.failures.most_common())
        rows = f"{self.acknowledged} rows acknowledged, {len(self.missing)} missing"
        return f"{rows}, {self.failures.total()} requests failed, longest outage {self.outage:.1f} s{causes}"


class Ledger:
    def __init__(self, path):
        self.path = pathlib.Path(path)
        # Acknowledged rows that a promotion or a restore was allowed to lose.
        self.written_off = set()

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
        )
