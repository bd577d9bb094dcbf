"""A user's shell on the rig's bridge, which enters the commands of the guides.

The guides have addresses for documentation in place of the rig's. Output is translated back.
"""

import os
import pty
import re
import select
import subprocess

from nodes import RIG

QUESTION = "[y/N] "
# Seconds without any output.
LONGEST_SILENCE = 1200


def translate(text, pairs):
    for old, new in pairs:
        text = text.replace(old, new)
    return text


def screen(printed):
    """What stays on a terminal: no colours, and no progress bars that were overwritten."""
    lines = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", printed).split("\r\n")
    return "\n".join(line.rpartition("\r")[2] for line in lines)


def converse(words):
    """Runs a command on a terminal, and answers its questions with yes. Returns the exit code and the screen."""
    ours, theirs = pty.openpty()
    printed = b""
    with subprocess.Popen(words, stdin=theirs, stdout=theirs, stderr=theirs) as process:
        os.close(theirs)
        try:
            while select.select([ours], [], [], LONGEST_SILENCE)[0]:
                printed += os.read(ours, 65536)
                if printed.endswith(QUESTION.encode()):
                    os.write(ours, b"y\n")
            process.kill()
        except OSError:
            # That is how a terminal says that the command has ended.
            pass
    os.close(ours)
    return process.returncode, screen(printed.decode())


def enter(words, command, code):
    """Returns both outputs. A command gets a terminal if the page shows that it asks."""
    if any(QUESTION in line for line in command.shown):
        returned, printed = converse(words)
    else:
        options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run(words, text=True, timeout=LONGEST_SILENCE, check=False, **options)
        returned, printed = done.returncode, done.stdout
    print(f"$ {command.line}\n{printed.rstrip()}", flush=True)
    assert returned == code, f"'{command.line}' ended with code {returned}"
    return printed


def run_block(block, home, directory, real_names, failing=None):
    """Returns each command's output. The command with the index `failing` must exit with 1."""
    lines = []

    def one(index, command):
        script = "\n".join([*lines, translate(command.line, real_names.items())])
        variables = [f"HOME={home}", f"CURL_HOME={home}"]
        words = [RIG, "outside", "env", f"--chdir={directory}", *variables, "bash", "-c", script]
        printed = enter(words, command, int(index == failing))
        if command.line.startswith("cd "):
            lines.append(command.line)
        return translate(printed, [(real, example) for example, real in real_names.items()])

    return block.run(one)
