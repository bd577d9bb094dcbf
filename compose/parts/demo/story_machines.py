"""The machines of the end-to-end story, and the operator's CLI beside them."""

import json
import pathlib
import re
import shlex
import subprocess
import sys
from collections.abc import Callable
from typing import Any, TypeVar

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT / "Tests" / "Python"))
from harness import Timeout, built_programs, until  # noqa: E402

Result = TypeVar("Result")
Word = str | pathlib.Path


class StepFailed(Exception):
    """A step did not have the expected result."""


def expect(condition: object, message: str) -> None:
    if not condition:
        raise StepFailed(message)


def run(*command: Word, check: bool = True) -> subprocess.CompletedProcess[str]:
    done = subprocess.run(
        command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    if check and done.returncode != 0:
        line = shlex.join(str(word) for word in command)
        raise StepFailed(f"'{line}' exited with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done


class Machines:
    """Drives compose/rig or compose/vm, which have the same verbs."""

    def __init__(self, backend: str, folder: pathlib.Path) -> None:
        self.is_virtual = backend == "vm"
        self.folder = folder
        self.tool: list[Word] = [
            "env",
            f"MARTLET_{backend.upper()}={folder / 'machines'}",
            ROOT / "compose" / backend,
        ]
        # A home folder of its own keeps the user's configuration out of it.
        self.cli: list[Word] = ["env", "-i", f"HOME={folder}", built_programs() / "martlet"]
        # Seconds to wait for a condition.
        self.timeout = 1200 if self.is_virtual else 90

    def control(self, *words: Word) -> None:
        """Runs a verb of the tool, with its progress on stderr."""
        code = subprocess.run([*self.tool, *words], stdin=subprocess.DEVNULL, check=False).returncode
        expect(code == 0, f"'{words[0]}' of the machines exited with {code}")

    def on(self, name: str, *command: Word) -> str:
        return run(*self.tool, "exec", name, *command).stdout

    def martlet(self, *words: Word, check: bool = True) -> subprocess.CompletedProcess[str]:
        """The operator's CLI, on the machines' network."""
        timeout = [] if "--timeout" in words else ["--timeout", f"{self.timeout}s"]
        command = [*self.tool, "outside", *self.cli, *words, *timeout]
        # A busy emulated machine can miss the handshake's limit. Nothing was sent then.
        for _ in range(3 if self.is_virtual and words[0] == "update" else 0):
            done = run(*command, check=False)
            if "no endpoint is reachable" not in done.stderr:
                expect(done.returncode == 0 or not check, done.stdout + done.stderr)
                return done
        return run(*command, check=check)

    def query(self, *words: Word) -> Any:
        return json.loads(self.martlet(*words, "--json", "--timeout", "30s").stdout)

    def wait_for(self, what: str, probe: Callable[[], Result]) -> Result:
        """A probe that fails is repeated. Questions are costly for emulated machines, so they get few."""
        try:
            return until(what, probe, self.timeout, retry_on=(StepFailed,), pause=2 if self.is_virtual else None)
        except Timeout as error:
            raise StepFailed(str(error)) from None

    def logs(self) -> str:
        """The end of each machine's journal, for a failed step."""
        listed = [line.split() for line in run(*self.tool, "list", check=False).stdout.splitlines()]
        return "".join(f"--- {' '.join(row)}\n{self.log(row[0])}" for row in listed)

    def log(self, name: str) -> str:
        """For a QEMU machine that does not answer, the end of its serial console instead."""
        journal = run("timeout", "60", *self.tool, "exec", name, "journalctl", "--no-pager", "--lines=60", check=False)
        if journal.stdout or not self.is_virtual:
            return journal.stdout + journal.stderr
        console = subprocess.run([*self.tool, "console", name], capture_output=True, check=False).stdout
        text = re.sub(r"\x1b\[[0-?]*[ -/]*[@-~]|[^ -~\n]", "", console.decode(errors="replace"))
        lines = [line for line in text.splitlines(keepends=True) if line.strip()]
        return f"{''.join(lines[-60:])}\n{journal.stderr}"
