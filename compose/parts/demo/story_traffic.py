"""A client that requests the web service through a machine's route until it is stopped."""

import collections
import contextlib
import subprocess
import tempfile
from collections.abc import Iterator

from story_machines import Machines, expect

# Prints the machine that served each request, or the failure; no request is repeated. Ends when its
# input does. Only bash builtins: starting a program for each request is too slow on an emulated CPU.
CLIENT = r"""
while read -r -t "$1"; (($? > 128)); do
    page=""
    { printf 'GET / HTTP/1.0\r\n\r\n' >&3 && read -r -d '' -t 30 page <&3; } 3<>/dev/tcp/127.1.0.1/80
    if [[ $page == HTTP/1.?\ 200* ]]; then
        echo "${page##*$'\n'}"
    else
        printf 'failed at %(%T)T: %q\n' -1 "$page"
    fi
done
"""


@contextlib.contextmanager
def requests_from(
    machines: Machines, name: str, served: collections.Counter[str]
) -> Iterator[None]:
    """Sends requests during a `with` block, adds them to `served`, and fails if any failed."""
    interval = "0.2" if machines.is_virtual else "0.01"
    command = [*machines.tool, "exec", name, "bash", "-c", CLIENT, "client", interval]
    with tempfile.TemporaryFile("a+") as output:
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output) as client:
            machines.wait_for(f"the client on '{name}' runs", lambda: output.seek(0, 2))
            yield
            expect(client.poll() is None, f"the client on '{name}' ended early")
        output.seek(0)
        lines = output.read().splitlines()
    failures = [line for line in lines if line.startswith("failed")]
    expect(
        not failures, f"{len(failures)} of {len(lines)} requests from '{name}' failed: {failures[:5]}"
    )
    served.update(lines)
