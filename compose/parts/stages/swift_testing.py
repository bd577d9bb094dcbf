"""swift_testing.py XUNIT OPTION …: runs the built Swift tests, and prints a line for each, as lanes.sh counts them.

It starts their program itself, because `swift test` locks the build folder and takes seconds to plan a build.
"""

import pathlib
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
    code = subprocess.run(command, check=False).returncode
    try:
        cases = list(ElementTree.parse(xunit).getroot().iter("testcase"))
    except (OSError, ElementTree.ParseError):
        cases = []
    for case in cases:
        print(verdict(case), f"{case.get('classname')}.{case.get('name')}")
    if not cases:
        print(f"FAILED no test has reported; the program ended with code {code}")
    return 1 if code or not cases else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
