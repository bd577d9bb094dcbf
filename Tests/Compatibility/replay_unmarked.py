"""Replays the tour of a released README that has no markers, and so no tour.py of its own. See replay.py."""

import contextlib
import os
import re
import signal
import textwrap

from commands import run_tests, until
from tour import Terminal

# What the tours expect their reader to have.
FILES = {
    "backup.sh": '#!/bin/sh\necho "token $MARTLET_LOCK_TOKEN"\n',
    "web.service": '[Service]\nExecStart=/bin/sh -c "echo serving; exec sleep infinity"\n',
}
# By the beginning of a command, a pattern for its output. Every command must succeed.
OUTPUTS = {
    "martlet status": r"m1",
    "martlet store get greeting": r"^hello",
    "martlet store range": r"fruit/apple\sred",
    "martlet store txn": r"comparisons succeeded",
    "martlet store lock": r"token \d+",
    "martlet store member list": r"m3",
    "curl": r'"value":"hello"',
    "martlet service show shop": r"8080",
    "martlet unit why": r"n1",
    "martlet unit journal hello": r"hello$",
    "martlet unit apply": r"nightly\.service",
    "martlet events": r"hello\.service",
    "martlet dashboard": r"http://127\.0\.0\.1:",
}
# The same for the commands that run until they are interrupted.
FOLLOWERS = {
    "martlet store watch": r"fruit/apple\sred\n.*fruit/apple\sgreen",
    "martlet unit journal -f": r"serving",
    "martlet top": r"n1",
    "martlet store top": r"m3",
}


def commands_of(readme):
    """The commands in the first block of the tour, which is fenced or indented. A here-document is one command."""
    section = re.search(r"^## A [^\n]*tour.*?^## ", readme, re.DOTALL | re.MULTILINE)[0]
    fenced, indented = re.search(r"^```sh\n((?s:.*?))^```|^(    .*\n(?:    .*\n|\n)*)", section, re.MULTILINE).groups()
    text = re.sub(r"(^| +)# .*", "", fenced or textwrap.dedent(indented), flags=re.MULTILINE)
    return re.findall(r"^.*<<'END'\n(?s:.*?)^END$|^.+$", text, re.MULTILINE)


def pattern_for(command, patterns):
    return next((pattern for start, pattern in patterns.items() if command.startswith(start)), None)


def interrupt(process):
    with contextlib.suppress(ProcessLookupError):
        os.kill(process, signal.SIGTERM)


@contextlib.contextmanager
def following(terminal, command, log):
    """Runs the command in the background. Its output must match by the end of the block."""
    process = int(terminal.enter(f"{command.removesuffix(' &')} >'{log}' 2>&1 & echo $!"))
    try:
        until(f"'{command}' has started", lambda: log.exists() and log.read_text())
        yield
        until(f"'{command}' has its output", lambda: re.search(pattern_for(command, FOLLOWERS), log.read_text()))
    finally:
        interrupt(process)


def test_every_command_of_the_tour_works(terminal, tree):
    with contextlib.ExitStack() as followers:
        for number, command in enumerate(commands_of((tree / "README.md").read_text())):
            if command.startswith("export "):
                terminal.exports = f"cd '{tree}'\n{command}"
                assert terminal.enter("command -v martlet").startswith(str(tree))
            elif pattern_for(command, FOLLOWERS):
                followers.enter_context(following(terminal, command, tree / f".martlet/{number}.log"))
            else:
                printed = terminal.enter(command)
                assert re.search(pattern_for(command, OUTPUTS) or "", printed, re.MULTILINE), command


def passes(tree, printed):
    """`printed` is the output of the compose/up that runs in `tree`."""
    for name, text in FILES.items():
        (tree / name).write_text(text)
    (tree / "backup.sh").chmod(0o755)
    terminal = Terminal(printed, tree / ".martlet")
    terminal.directory_file.write_text(str(tree))
    return run_tests(globals(), "tour", terminal, tree)
