"""What the tests of the package and of the image share."""

import os
import pathlib
import subprocess
import time
import traceback

ROOT = pathlib.Path(__file__).resolve().parents[2]
PATIENCE = 60


def run(*words, check=True, stdin=None):
    done = subprocess.run([str(word) for word in words], input=stdin, capture_output=True, text=True, check=False)
    assert not check or done.returncode == 0, f"{words}: code {done.returncode}: {done.stderr.strip()}"
    return done


def until(what, question):
    """Asks until the answer is true. Each question runs a program, which paces the loop."""
    end = time.monotonic() + PATIENCE
    while not question():
        assert time.monotonic() < end, f"not within {PATIENCE} s: {what}"


def run_tests(namespace, subject, *arguments):
    """Runs a module's test_ functions in order, counts them for compose/check, and says if all passed."""
    passed = True
    for name, test in namespace.items():
        if not name.startswith("test_"):
            continue
        verdict, title = "passed", f"{subject}: {name.removeprefix('test_').replace('_', ' ')}"
        try:
            test(*arguments)
        except (AssertionError, OSError, KeyError, ValueError):
            traceback.print_exc()
            verdict, passed = "failed", False
        print(f"{verdict}: {title}", flush=True)
        with open(os.environ.get("MARTLET_TALLY", os.devnull), "a") as tally:
            tally.write(f"{verdict} 1 {title}\n")
    return passed
