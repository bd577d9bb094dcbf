"""Records a release's public interface as the fixture that test_compatibility.py checks.

    python3 Tests/Compatibility/record.py COMMIT BINARIES

BINARIES holds the programs built from COMMIT. The fixture goes to Tests/Compatibility/COMMIT/.
"""

import subprocess
import sys
from pathlib import Path

from interface import ROOT, arguments_of, dump_help, proto_definitions, subcommands_of

COMMANDS_HEADER = """\
# PROGRAM SUBCOMMAND|ALIAS…: ARGUMENT…; the flags of "PROGRAM *" belong to all of its commands.
# <name> is a positional argument, and <--name> one after "--".
# --flag is a switch, and --flag= takes a value; =a,b lists the values.
# A trailing * marks an argument that may be repeated, and ! one that is required.
"""


def git(*arguments):
    return subprocess.run(["git", "-C", ROOT, *arguments], check=True, capture_output=True, text=True).stdout


def commands(command, parent=()):
    path = (*parent, "|".join([command["commandName"], *command.get("aliases", [])]))
    yield " ".join(path), [str(argument) for argument in arguments_of(command)]
    for child in subcommands_of(command):
        yield from commands(child, path)


def command_lines(program):
    table = dict(commands(dump_help(program)))
    flags = [word for word in table[program.name] if word.startswith("-") and len(table) > 1]
    common = [flag for flag in flags if all(flag in words for words in table.values())]
    if common:
        yield f"{program.name} *: {' '.join(common)}"
    for path, words in table.items():
        yield " ".join([f"{path}:", *(word for word in words if word not in common)])


def file_lines(commit):
    for line in git("ls-tree", commit, "services/", "compose/").splitlines():
        mode, kind, _, path = line.split()
        if kind == "blob" and (path.startswith("services/") or mode == "100755"):
            yield path


def proto_lines(commit):
    paths = [path for path in git("ls-tree", "--name-only", commit, "proto/").split() if path.endswith(".proto")]
    for name, members in proto_definitions(git("show", f"{commit}:{path}") for path in paths).items():
        yield f"{name}: {', '.join(members)}".rstrip()


def main(commit, binaries):
    folder = Path(__file__).parent / commit
    folder.mkdir(exist_ok=True)
    programs = sorted(path for path in Path(binaries).absolute().glob("martlet*") if not path.suffix and path.is_file())
    # It takes the command lines of Docker and rkt, and has no table of its own.
    programs = [program for program in programs if program.name != "martlet-container"]
    files = {
        "commands.txt": (COMMANDS_HEADER, [line for program in programs for line in command_lines(program)]),
        "files.txt": ("# systemd units, and the executable commands of compose/.\n", file_lines(commit)),
        "proto.txt": ("# The messages and enums of proto/.\n", proto_lines(commit)),
    }
    for name, (header, lines) in files.items():
        (folder / name).write_text(header + "".join(f"{line}\n" for line in lines))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
