"""swift_testing.py XUNIT OPTION …: runs the built Swift tests, and prints a line for each, as lanes.sh counts them.

It starts their program itself, because `swift test` locks the build folder and takes seconds to plan a build.
"""

import pathlib
import re
import subprocess
import sys
from xml.etree import ElementTree

PROGRAM = pathlib.Path(__file__).resolve().parents[3] / ".build/debug/martletPackageTests.xctest"


def verdict(case: ElementTree.Element) -> str:
    if case.find("failure") is not None or case.find("error") is not None:
        return "FAILED"
    return "ok" if case.find("skipped") is None else "skipped"


def main(xunit: str, *options: str) -> int:
    command = [str(PROGRAM), "--testing-library", "swift-testing", "--xunit-output", xunit, *options]
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    code, output = done.returncode, done.stdout.decode(errors="replace")
    print(output)
    # The summary of a stage shows the lines before a failure.
    if code:
        print(*re.findall(r"^(?:✘|↳|.*[Ff]atal error).*", output, re.MULTILINE)[:24], sep="\n")
    try:
        cases = list(ElementTree.parse(xunit).getroot().iter("testcase"))
    except (OSError, ElementTree.ParseError):
        cases = []
    for case in sorted(cases, key=verdict):
        print(verdict(case), f"{case.get('classname')}.{case.get('name')}")
    if not cases:
        print(f"FAILED no test has reported; the program ended with code {code}")
    return 1 if code or not cases else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
