"""Everything that a recorded release offered still exists: commands, flags, units, scripts and protocol.

    python3 Tests/Compatibility/test_compatibility.py BINARIES

Each subdirectory is the fixture of one release; record.py writes them. Never edit one to make this test pass:
a name goes only with a step in the changelog, and an entry in ANNOUNCED.

No daemon starts and nothing connects. Every run of a program includes --experimental-dump-help, --help or an
option that does not exist, so it ends in the argument parser.
"""

import functools
import itertools
import os
import sys
from pathlib import Path

from interface import ROOT, Argument, arguments_of, dump_help, proto_definitions, run, subcommands_of

UNKNOWN = "--zzzz-no-such-option"
# The package does not contain these.
DEVELOPMENT_TOOLS = {"martlet-simulate"}
# Each has a step for upgrading in the changelog.
ANNOUNCED = {"martlet cluster init: --isolate is not accepted"}


@functools.cache
def find_command(program, path):
    """The description of the command that `path` runs, or None."""
    if not path:
        return dump_help(program)
    parent = find_command(program, path[:-1])
    if parent is None:
        return None
    for child in subcommands_of(parent):
        if path[-1] in [child["commandName"], *child.get("aliases", [])]:
            return child
    # The program may translate the name before it parses. If it ignores the name, it describes the parent.
    command = dump_help(program, *path)
    return command if command and command["commandName"] != parent["commandName"] else None


def placeholders(arguments):
    """Enough arguments to satisfy the required ones."""
    words = []
    for argument in arguments:
        if argument.required:
            value = argument.values[0] if argument.values else "1"
            words.append(value if argument.is_positional else f"{argument.name}={value}")
    return words


def accepts_flag(program, path, flag, current):
    """The parser reports the first unknown option, so it reaches UNKNOWN only if it knows `flag`."""
    word = flag.name if flag.values is None else f"{flag.name}=1"
    error = run(program, *path, *placeholders(current), word, UNKNOWN).stderr
    return f"'{UNKNOWN}'" in error or "'1' is invalid for '--" in error


def accepts_value(program, path, words):
    """The parser rejects an invalid value before it looks at --help."""
    return run(program, *path, *words, "--help").returncode == 0


def flag_problems(program, path, old, current):
    for flag in (argument for argument in old if not argument.is_positional):
        # A command with its own option --version also lists the parser's switch of that name.
        named = [argument for argument in current if argument.name == flag.name]
        found = min(named, key=lambda now: (now.values is None) != (flag.values is None), default=None)
        if found is None and not accepts_flag(program, path, flag, current):
            yield f"{flag} is not accepted"
            continue
        if found and ((found.values is None) != (flag.values is None) or flag.repeats > found.repeats):
            yield f"{flag} is now {found}"
            continue
        for value in flag.values or ():
            if not (found and value in found.values or accepts_value(program, path, [f"{flag.name}={value}"])):
                yield f"{flag.name}={value} is not accepted"


def positional_problems(program, path, old, current):
    """Positional arguments are compared by position: their names are only help text."""
    old, current = ([argument for argument in both if argument.is_positional] for both in (old, current))
    for index, (before, now) in enumerate(itertools.zip_longest(old, current)):
        if before is None:
            if now.required:
                yield f"{now.name} is new and required"
        elif now is None:
            yield f"{before.name} is not accepted"
        elif (
            now.required > before.required
            or before.repeats > now.repeats
            or before.name.startswith("<--") != now.name.startswith("<--")
        ):
            yield f"{before} is now {now}"
        else:
            for value in set(before.values or ()) - set(now.values or ()):
                if not accepts_value(program, path, ["1"] * index + [value]):
                    yield f"{before.name}={value} is not accepted"


def required_flag_problems(old, command):
    required = {argument.name for argument in old if argument.required}
    for entry in command["arguments"]:
        names = [argument.name for argument in arguments_of({"arguments": [entry]})]
        if entry["kind"] != "positional" and not entry["isOptional"] and required.isdisjoint(names):
            yield f"{names[0]} is now required"


def command_problems(program, lines):
    common = []
    for line in lines:
        head, _, words = line.partition(":")
        old = [Argument.parse(word) for word in words.split()]
        if head.endswith(" *"):
            common = old
            continue
        for path in itertools.product(*(word.split("|") for word in head.split()[1:])):
            name = " ".join([program.name, *path])
            command = find_command(program, path)
            if command is None:
                yield f"{name}: no such command"
                continue
            current = arguments_of(command)
            for problem in itertools.chain(
                flag_problems(program, path, common + old, current),
                positional_problems(program, path, old, current),
                required_flag_problems(common + old, command),
            ):
                if (line := f"{name}: {problem}") not in ANNOUNCED:
                    yield line


def file_problems(lines):
    for path in lines:
        if not (ROOT / path).is_file():
            yield f"{path} is missing"
        elif path.startswith("compose/") and not os.access(ROOT / path, os.X_OK):
            yield f"{path} is not executable"


def proto_problems(lines):
    current = proto_definitions(path.read_text() for path in (ROOT / "proto").glob("*.proto"))
    for line in lines:
        name, _, members = line.partition(":")
        if name not in current:
            yield f"{name} is missing"
            continue
        for member in filter(None, members.strip().split(", ")):
            if member not in current[name]:
                yield f"{name} has no '{member}'"


def self_test_problems(martlet):
    """Each line describes an interface that never existed, so the checks must report it."""
    commands = functools.partial(command_problems, martlet)
    for check, line in [
        (commands, "martlet store frobnicate:"),
        (commands, "martlet store get|fetch: <key>!"),
        (commands, "martlet store get: <key>! --frobnicate"),
        (commands, "martlet store get: <key>! -z"),
        (commands, "martlet store get: <key>! --json="),
        (commands, "martlet store get: <key>! --host"),
        (commands, "martlet store get: <key>! <second>"),
        (commands, "martlet store get: <key>"),
        (commands, "martlet store get:"),
        (commands, "martlet store range: --sort-by=colour"),
        (commands, "martlet store role grant: <name>! <mode>=execute"),
        (commands, "martlet store force-new-cluster:"),
        (file_problems, "services/martlet-frobnicate.service"),
        (proto_problems, "message martlet.wire.Frobnicate:"),
        (proto_problems, "message martlet.store.PutRequest: string key = 1"),
        (proto_problems, "message martlet.store.PutRequest: bytes key = 99"),
        (proto_problems, "enum martlet.wire.Method: PUT = 2"),
    ]:
        if not list(check([line])):
            yield f"not reported: {line}"
    # These ask the parser about what a dump does not list. They must also be able to say yes.
    path = ("store", "get")
    current = arguments_of(find_command(martlet, path))
    for word in ("--json", "--host=", "--timeout="):
        if not accepts_flag(martlet, path, Argument.parse(word), current):
            yield f"the probe refuses {word}"
    if not accepts_value(martlet, ("store", "range"), ["--sort-by=key"]):
        yield "the probe refuses --sort-by=key"


def read(path):
    lines = [line for line in path.read_text().splitlines() if not line.startswith("#")]
    assert lines, f"{path} is empty"
    return lines


def report(name, problems):
    problems = list(problems)
    print("FAILED" if problems else "ok", name, flush=True)
    for problem in problems:
        print(f"    {problem}")
    return not problems


def check_release(folder, binaries):
    for name, lines in itertools.groupby(read(folder / "commands.txt"), lambda line: line.split()[0].rstrip(":")):
        title = f"{name} accepts the commands and flags of {folder.name}"
        if (binaries / name).is_file():
            yield report(title, command_problems(binaries / name, lines))
        elif name in DEVELOPMENT_TOOLS:
            print(f"skipped {title}: it is not in '{binaries}'")
        else:
            yield report(title, [f"it is not in '{binaries}'"])
    yield report(f"the units and scripts of {folder.name} exist", file_problems(read(folder / "files.txt")))
    yield report(f"the protocol of {folder.name} is unchanged", proto_problems(read(folder / "proto.txt")))


def main(binaries):
    releases = sorted(path.parent for path in Path(__file__).parent.glob("*/commands.txt"))
    assert releases, "no fixture"
    results = [result for folder in releases for result in check_release(folder, binaries)]
    results.append(report("incompatible changes are detected", self_test_problems(binaries / "martlet")))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).absolute()) if len(sys.argv) == 2 else __doc__)
