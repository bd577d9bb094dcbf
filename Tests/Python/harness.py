"""The one way in which tests of processes wait, run and report. See "Writing a test" in docs/development/testing.md."""

import contextlib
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
SHORTEST_PAUSE, LONGEST_PAUSE = 0.02, 1.0
IS_SOAK = bool(os.environ.get("MARTLET_SOAK"))
# For the soak's stages that would otherwise repeat the check's tests.
ONLY_SLOW = bool(os.environ.get("MARTLET_ONLY_SLOW"))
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

    An error in `retry_on` counts as a false answer. A pause is half as long as the wait so far, up to a second.
    A fixed `pause` is for benchmarks, which time the wait, and for states that last only a moment.
    """
    patience = patience or PATIENCE
    began = time.monotonic()
    deadline = began + patience
    while time.monotonic() < deadline:
        with contextlib.suppress(*retry_on):
            if answer := question():
                return answer
        now = time.monotonic()
        growing = min(max((now - began) / 2, SHORTEST_PAUSE), LONGEST_PAUSE)
        time.sleep(max(0, min(growing if pause is None else pause, deadline - now)))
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

    until(what, has_lasted, seconds + PATIENCE, pause=min(seconds / 10, 0.25))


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


def needs(*earlier: Test) -> Callable[[Test], Test]:
    """Names the earlier tests whose results a test builds on. They run whenever it does.

    A slow test must name the quick ones, because the soak runs no others.
    """

    def mark(test: Test) -> Test:
        vars(test)["needs"] = earlier
        return test

    return mark


def with_needs(tests: Iterable[Test]) -> Iterator[Test]:
    for test in tests:
        yield test
        yield from with_needs(vars(test).get("needs", ()))


def collect(namespace: Mapping[str, Any]) -> list[Test]:
    """The functions named test_*, in the order of their file."""
    return [test for name, test in namespace.items() if name.startswith("test_") and callable(test)]


def select(tests: Sequence[Test], names: Sequence[str] = ()) -> list[Test]:
    """The tests whose names contain one of `names`, and those that they need.

    Without names, the slow ones are left to the soak.
    """
    slow_ones = [test for test in tests if "is_slow" in vars(test)]
    if names:
        chosen = [test for test in tests if any(name in test.__name__ for name in names)]
        if not chosen:
            sys.exit("no test has such a name")
    elif ONLY_SLOW:
        chosen = slow_ones
    elif IS_SOAK:
        chosen = list(tests)
    else:
        chosen = [test for test in tests if test not in slow_ones]
        for test in slow_ones:
            print("soak", test.__name__.removeprefix("test_"), flush=True)
    wanted = list(with_needs(chosen))
    return [test for test in tests if test in wanted]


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
