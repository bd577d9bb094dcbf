"""Reads the public interface: the arguments of a built program, and the definitions in proto/."""

import json
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def run(program, *arguments):
    """Does not resolve `program`: a multi-call binary chooses what to run by the name of its link."""
    return subprocess.run([program, *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)


def dump_help(program, *path):
    """ArgumentParser's description of a command, hidden arguments included; None if the program refuses the path."""
    done = run(program, *path, "--experimental-dump-help")
    return json.loads(done.stdout)["command"] if done.returncode == 0 else None


@dataclass(frozen=True)
class Argument:
    name: str
    # None if it takes no value, or is a positional argument that takes any value.
    values: tuple[str, ...] | None
    repeats: bool
    required: bool

    @classmethod
    def parse(cls, word):
        name, values, repeats, required = re.fullmatch(r"([^=*!]+)(?:=([^*!]*))?(\*?)(!?)", word).groups()
        listed = None if values is None else tuple(filter(None, values.split(",")))
        return cls(name, listed, bool(repeats), bool(required))

    def __str__(self):
        values = "" if self.values is None else "=" + ",".join(self.values)
        return self.name + values + "*" * self.repeats + "!" * self.required

    @property
    def is_positional(self):
        return self.name.startswith("<")


def arguments_of(command):
    """One Argument for each positional argument, and for each name of a flag."""
    found = []
    for entry in command.get("arguments", []):
        values = tuple(entry.get("allValues", []))
        if entry["kind"] == "positional":
            terminator = "--" if entry["parsingStrategy"] == "postTerminator" else ""
            names, values = [f"<{terminator}{entry['valueName']}>"], values or None
        else:
            names = [("--" if name["kind"] == "long" else "-") + name["name"] for name in entry["names"]]
            values = values if entry["kind"] == "option" else None
        found += [Argument(name, values, entry["isRepeating"], not entry["isOptional"]) for name in names]
    return found


def subcommands_of(command):
    return [child for child in command.get("subcommands", []) if child["commandName"] != "help"]


def proto_definitions(sources):
    """Maps "message PACKAGE.NAME" and "enum PACKAGE.NAME" to their members, such as "repeated bytes keys = 2"."""
    definitions = {}
    for source in sources:
        text = re.sub(r"//[^\n]*|/\*.*?\*/", "", source, flags=re.DOTALL)
        package = re.search(r"\bpackage\s+([\w.]+);", text)[1]
        scopes = []
        for statement, end in re.findall(r"([^{};]*)([{};])", text):
            words = statement.replace("=", " = ").split()
            if end == "{":
                scopes.append(words)
            elif end == "}":
                scopes.pop()
            types = [scope for scope in scopes if scope[0] in ("message", "enum")]
            if not types:
                continue
            name = ".".join([package, *(scope[1] for scope in types)])
            members = definitions.setdefault(f"{types[-1][0]} {name}", [])
            if end == ";" and "=" in words and words[0] != "option":
                members.append(" ".join(scopes[-1] + words if scopes[-1][0] == "oneof" else words))
    return definitions
