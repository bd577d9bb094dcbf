"""The machines of the end-to-end story, and the operator's CLI beside them."""

import contextlib
import json
import pathlib
import re
import shlex
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT / "Tests" / "Python"))
from harness import Timeout, built_programs, until  # noqa: E402

Result = TypeVar("Result")
Word = str | pathlib.Path
# Seconds until a wait is first mentioned, and between further mentions.
FIRST_MENTION, NEXT_MENTION = 10, 60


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
        self.is_waiting = False
        # Why the condition that is waited for could last not be checked.
        self.obstacle = ""

    @contextlib.contextmanager
    def waiting(self, what: str) -> Iterator[None]:
        """Says what a long wait is for. The commands within a wait are not mentioned."""
        if self.is_waiting:
            yield
            return
        over, began = threading.Event(), time.monotonic()

        def mention() -> None:
            pause = FIRST_MENTION
            while not over.wait(pause):
                print(f"    waiting ({time.monotonic() - began:.0f} s) {what}{self.obstacle}", flush=True)
                pause = NEXT_MENTION

        self.is_waiting, self.obstacle = True, ""
        threading.Thread(target=mention, daemon=True).start()
        try:
            yield
        finally:
            over.set()
            self.is_waiting = False

    def control(self, *words: Word) -> None:
        """Runs a verb of the tool, with its progress on stderr."""
        code = subprocess.run([*self.tool, *words], stdin=subprocess.DEVNULL, check=False).returncode
        expect(code == 0, f"'{words[0]}' of the machines exited with {code}")

    def on(self, name: str, *command: Word) -> str:
        with self.waiting(f"for '{command[0]}' on {name}"):
            return run(*self.tool, "exec", name, *command).stdout

    def martlet(self, *words: Word, check: bool = True) -> subprocess.CompletedProcess[str]:
        """The operator's CLI, on the machines' network."""
        timeout = [] if "--timeout" in words else ["--timeout", f"{self.timeout}s"]
        with self.waiting(f"for 'martlet {shlex.join(str(word) for word in words)}'"):
            return run(*self.tool, "outside", *self.cli, *words, *timeout, check=check)

    def query(self, *words: Word) -> Any:
        return json.loads(self.martlet(*words, "--json", "--timeout", "30s").stdout)

    def wait_for(self, what: str, probe: Callable[[], Result]) -> Result:
        """A probe that fails is repeated. Questions are costly for emulated machines, so they get few."""

        def question() -> Result:
            try:
                answer = probe()
            except StepFailed as error:
                self.obstacle = f"; last: {str(error).strip().splitlines()[-1][:120]}"
                raise
            self.obstacle = ""
            return answer

        try:
            with self.waiting(f"until {what}"):
                return until(what, question, self.timeout, retry_on=(StepFailed,), pause=2 if self.is_virtual else None)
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
