"""Reads the commands of the manual's pages, and compares the output that they show with the real one.

The line before each fenced block is a marker; only a `text` block needs none:

    <!-- test: NAME on PLACE -->
    <!-- not tested: REASON -->

An `sh` block is one script. In a `console` block, each line that begins with "$ " is a command, and the lines
below it are a part of its output. Any other block is a file. With MARTLET_REWRITE=1, output that differs is
written into the page, to be shortened by hand.
"""

import dataclasses
import os
import re

from harness import ROOT

# "The manual's commands" in docs/development/testing.md names the test of each.
PLACES = ("m1", "m2", "m3", "w1", "m4", "admin", "all", "host", "up", "cluster", "debian", "docker", "patched", "dns")
# What differs from one run to the next: IDs, months, amounts with their units, placements and elections.
VARYING = [
    (r"\b[0-9a-f]{7,}\b", "0"),
    (r"\b(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) \d", "0 0"),
    (r"\d+(\.\d+)?( ?([kKMG]i?B|B|bytes|ms|s|m|min|h|d|seconds?|minutes?)\b)?", "0"),
    (r"\s+", " "),
    (r"0( 0)+", "0"),
    (r"(n0, ?)+", ""),
    (r"\b(leader|follower)\b", "voter"),
]


@dataclasses.dataclass
class Command:
    line: str
    shown: list[str]


@dataclasses.dataclass
class Block:
    page: str
    name: str
    place: str
    language: str
    text: str

    def commands(self):
        if self.language != "console":
            return [Command(self.text, [])]
        parts = [part.splitlines() for part in re.split(r"^\$ ", self.text, flags=re.MULTILINE)[1:]]
        return [Command(line, shown) for line, *shown in parts]

    def run(self, enter):
        """Returns what each command prints. `enter` gets a command's index and the command."""
        commands, outputs = self.commands(), []
        for index, command in enumerate(commands):
            outputs.append(enter(index, command))
            missing = missing_lines(command.shown, outputs[-1])
            if missing and os.environ.get("MARTLET_REWRITE"):
                command.shown = [line.rstrip() for line in outputs[-1].splitlines()]
                self.rewrite(commands)
            else:
                assert not missing, f"{self.page}: '{command.line}' does not print {missing}, but:\n{outputs[-1]}"
        return outputs

    def rewrite(self, commands):
        start = f"<!-- test: {self.name} on {self.place} -->\n```console\n"
        text = "".join(f"{line}\n" for command in commands for line in [f"$ {command.line}", *command.shown])
        path = ROOT / self.page
        path.write_text(path.read_text().replace(start + self.text, start + text))
        self.text = text


def missing_lines(shown, output):
    """The shown lines that the output lacks. "…" stands for other lines, or for the rest of one."""

    def general(line):
        for pattern, replacement in VARYING:
            line = re.sub(pattern, replacement, line)
        return line.strip()

    real = [general(line) for line in output.splitlines()]

    def is_real(line):
        start, ellipsis, _ = general(line).partition("…")
        return not start or any(one.startswith(start) if ellipsis else one == start for one in real)

    return [line for line in shown if not is_real(line)]


def parse(page, text):
    """The blocks to test, in order."""
    blocks = []
    lines = enumerate(text.splitlines(), 1)
    previous = ""
    for number, line in lines:
        if fence := re.match(r"\s*(```+|~~~+)\s*(\w*)", line):
            body = ""
            for _, inner in lines:
                if inner.strip() == fence[1]:
                    break
                body += inner + "\n"
            if marker := re.fullmatch(r"<!-- test: (\S+) on (\S+) -->", previous):
                assert fence[2] in ("sh", "console", "ini", "yaml"), f"{page}:{number}: cannot test '{fence[2]}'"
                assert marker[2] in PLACES, f"{page}:{number}: unknown place '{marker[2]}'"
                blocks.append(Block(page, marker[1], marker[2], fence[2], body))
            else:
                # Output is shown only where a test compares it.
                is_excused = fence[2] == "text" or re.fullmatch(r"<!-- not tested: .+ -->", previous)
                assert is_excused and not re.search(r"^\$ ", body, re.MULTILINE), f"{page}:{number}: not tested"
        previous = line
    return blocks


class Pending:
    """The blocks for some places that have not been run yet: of the README, the guides and the security model."""

    def __init__(self, *places):
        names = [path.stem for path in sorted(ROOT.glob("docs/*.md"))] + ["reference/security"]
        pages = {name: f"docs/{name}.md" for name in names} | {"README": "README.md"}
        self.blocks = {
            name: [block for block in parse(page, (ROOT / page).read_text()) if block.place in places]
            for name, page in pages.items()
        }

    def peek(self, page, name):
        """The page's next block, which must have this name."""
        assert self.blocks[page] and self.blocks[page][0].name == name, f"the next block of {page} is not '{name}'"
        return self.blocks[page][0]

    def take(self, page, name):
        self.peek(page, name)
        return self.blocks[page].pop(0)

    def names(self):
        return [f"{page}: {block.name}" for page, blocks in self.blocks.items() for block in blocks]
