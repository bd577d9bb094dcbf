"""What the tests of the package and of the image share."""

import pathlib
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "Python"))
import harness
from harness import ROOT, until

__all__ = ["ROOT", "run", "run_tests", "until"]


def run(*words, check=True, stdin=None):
    done = subprocess.run([str(word) for word in words], input=stdin, capture_output=True, text=True, check=False)
    assert not check or done.returncode == 0, f"{words}: code {done.returncode}: {done.stderr.strip()}"
    return done


def run_tests(namespace, subject, *arguments):
    """Runs a module's test_ functions in order, and says if all passed."""
    print(f"== {subject}", flush=True)
    return harness.run_tests(harness.collect(namespace), *arguments) == 0
