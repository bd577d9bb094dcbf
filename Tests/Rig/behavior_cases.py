"""Reads the cases of Tests/Cases/docker, whose README describes them."""

import dataclasses
import pathlib
import re

CASES = pathlib.Path(__file__).resolve().parents[1] / "Cases" / "docker"
PLACES = ("machine", "outside", "stopped", "containers", "exit", "health")


@dataclasses.dataclass
class Case:
    service: str
    keys: list[str]
    title: str
    place: str = "inside"
    script: str = ""
    # For a known difference: Martlet's answer, and a part of the warning of `up`.
    differs: str | None = None
    warning: str | None = None

    @property
    def name(self):
        return f"{self.service}: {self.title}"


def projects():
    return sorted(path.parent.name for path in CASES.glob("*/cases.txt"))


def cases(project):
    found, service = [], None
    for line in filter(None, (CASES / project / "cases.txt").read_text().splitlines()):
        word, _, rest = line.strip().partition(":")
        if line.startswith("["):
            service = line.strip("[]")
        elif not line.startswith(" "):
            found.append(Case(service, word.split(), rest.strip()))
        elif word in ("differs", "warning"):
            setattr(found[-1], word, rest.strip())
        elif word in PLACES:
            found[-1].place, found[-1].script = word, rest.strip()
        else:
            found[-1].script = line.strip()
    return found


def recorded(project, file="docker.txt"):
    """The answers by the names of the cases."""
    return dict(re.findall(r"^(.*?) = ?(.*)$", (CASES / project / file).read_text(), re.MULTILINE))


def record(project, answers):
    lines = [f"{case.name} = {answers[case.name]}".strip() + "\n" for case in cases(project)]
    (CASES / project / "docker.txt").write_text("".join(lines))


def printed(log):
    """The first answer to each case in the output of the probes."""
    found = re.findall(r"\bcase (\S+: .*?) =(.*)$", log, re.MULTILINE)
    return {name: " ".join(answer.split()) for name, answer in reversed(found)}


def compare(answers, expected):
    names = sorted(name for name in answers.keys() | expected.keys() if answers.get(name) != expected.get(name))
    lines = [f"{name}: {answers.get(name)!r}, expected {expected.get(name)!r}" for name in names]
    assert not lines, "\n" + "\n".join(lines)
