"""The one way in which tests of processes wait, run and report. See "Writing a test" in docs/testing.md."""

import contextlib
import itertools
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from types import FrameType
from typing import Any, TypeVar

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Seconds until a wait fails. It is generous, for busy machines.
PATIENCE = 120
PAUSES = (0.02, 0.04, 0.08, 0.16, 0.25)
IS_SOAK = bool(os.environ.get("MARTLET_SOAK"))
# The file in which compose/parts/stages/lanes.sh collects the figures of a test file.
COUNTS = os.environ.get("MARTLET_COUNTS")
# The CLI as a word of a command line, or as a command of a shell script.
CLI = re.compile(r"^(/\S*/)?martlet$|(^|[;|&] *|exec )martlet [-a-z\"]")

Answer = TypeVar("Answer")
Test = Callable[..., object]
Errors = tuple[type[Exception], ...]


def built_programs() -> pathlib.Path:
    """The folder that MARTLET_BINARIES names, or else that of the newest build."""
    return pathlib.Path(subprocess.check_output([ROOT / "compose/parts/shell/find-binaries"], text=True).rstrip("\n"))


def count(what: str, number: int = 1) -> None:
    if COUNTS:
        with contextlib.suppress(OSError), open(COUNTS, "a") as file:
            print(what, number, file=file)


def count_cli_calls(event: str, arguments: tuple[Any, ...]) -> None:
    """An audit hook, which sees every process that a test starts."""
    if event == "subprocess.Popen" and any(CLI.search(str(word)) for word in arguments[1]):
        count("calls")


if COUNTS:
    sys.addaudithook(count_cli_calls)


class Timeout(AssertionError):
    """A condition did not come true in time."""


class Skip(Exception):
    """This machine cannot run the test."""


def until(
    what: str,
    question: Callable[[], Answer | None],
    patience: float | None = None,
    *,
    retry_on: Errors = (),
    pause: float | None = None,
) -> Answer:
    """Asks until the answer is true, and returns it.

    An error in `retry_on` counts as a false answer. A fixed `pause` is for benchmarks, which time the wait, and for
    states that last only a moment.
    """
    patience = patience or PATIENCE
    deadline = time.monotonic() + patience
    pauses = itertools.chain(PAUSES, itertools.repeat(PAUSES[-1])) if pause is None else itertools.repeat(pause)
    while time.monotonic() < deadline:
        with contextlib.suppress(*retry_on):
            if answer := question():
                return answer
        time.sleep(next(pauses))
    answer, seen = observe(question, retry_on)
    if not answer:
        raise Timeout(f"not within {patience} s: {what}; last seen:" + "".join(f"\n    {line}" for line in seen))
    return answer


def observe(question: Callable[[], Answer | None], retry_on: Errors) -> tuple[Answer | None, list[str]]:
    """Asks once, and describes the last values that the test's functions returned meanwhile.

    Most questions answer only False. The values that they compared explain the failure.
    """
    seen: dict[str, str] = {}
    # The question, what it calls, and what those call. Deeper functions only build and run commands.
    deepest = len(traceback.extract_stack()) + 3

    def record(frame: FrameType, event: str, value: object) -> None:
        is_ours = event == "return" and frame.f_code.co_filename.startswith(str(ROOT))
        if is_ours and value is not None and len(list(traceback.walk_stack(frame))) <= deepest:
            text = repr(value)
            seen.setdefault(text if len(text) < 1200 else f"{text[:400]} ... {text[-800:]}", frame.f_code.co_name)

    answer, errors = None, []
    sys.setprofile(record)
    try:
        answer = question()
    except retry_on as error:
        errors.append(f"raised {error!r}")
    finally:
        sys.setprofile(None)
    return answer, [f"{name} returned {text}" for text, name in seen.items()][-6:] + errors


def throughout(what: str, question: Callable[[], object], seconds: float) -> None:
    """Fails unless every answer is true for this long."""
    end = time.monotonic() + seconds

    def has_lasted() -> bool:
        is_over = time.monotonic() > end
        assert question(), f"not for {seconds} s: {what}"
        return is_over

    until(what, has_lasted, seconds + PATIENCE)


@contextlib.contextmanager
def scratch_folder(processes: list[subprocess.Popen[Any]]) -> Iterator[str]:
    """A fixture: yields a temporary folder, and kills the processes that are in the list at its end."""
    with tempfile.TemporaryDirectory(prefix="martlet-", ignore_cleanup_errors=True) as folder:
        try:
            yield folder
        finally:
            while processes:
                process = processes.pop()
                process.kill()
                process.wait()


def slow(test: Test) -> Test:
    """Marks a test that runs only in the soak, or when it is named. Only slow tests may depend on it."""
    vars(test)["is_slow"] = True
    return test


def collect(namespace: Mapping[str, Any]) -> list[Test]:
    """The functions named test_*, in the order of their file."""
    return [test for name, test in namespace.items() if name.startswith("test_") and callable(test)]


def select(tests: Sequence[Test], names: Sequence[str] = ()) -> list[Test]:
    """The tests whose names contain one of `names`. Without names, the slow ones are left to the soak."""
    if not names:
        left_out = [] if IS_SOAK else [test for test in tests if "is_slow" in vars(test)]
        for test in left_out:
            print("soak", test.__name__.removeprefix("test_"), flush=True)
        return [test for test in tests if test not in left_out]
    named = [test for test in tests if any(name in test.__name__ for name in names)]
    return named or sys.exit("no test has such a name")


def run_tests(
    tests: Iterable[Test],
    *arguments: object,
    fixture: Callable[[], contextlib.AbstractContextManager[object]] | None = None,
    on_failure: Callable[[], object] = lambda: None,
) -> int:
    """Runs the tests, prints a line for each, and returns the exit code.

    A test gets `arguments`, and then the value of a new `fixture`.
    """
    code = 0
    for test in tests:
        began, verdict, detail = time.monotonic(), "ok", ""
        try:
            with contextlib.ExitStack() as stack:
                test(*arguments, *([stack.enter_context(fixture())] if fixture else []))
        except Skip as reason:
            verdict, detail = "skipped", f": {reason}"
        except Exception as error:
            print(traceback.format_exc())
            verdict, detail, code = "FAILED", f": {error!r}"[:300], 1
        title = f"{test.__name__.removeprefix('test_')} ({time.monotonic() - began:.1f} s){detail}"
        print(verdict, title, flush=True)
        if verdict == "FAILED":
            on_failure()
    return code
