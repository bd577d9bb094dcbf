"""The cases of Tests/Cases/docker cover every service key, and their known differences are those of the manual.

usage: behavior_table.py MARTLET
"""

import os
import re
import subprocess
import sys

import yaml
from behavior_cases import CASES, cases, projects, recorded
from harness import ROOT, collect, run_tests

ALL = [case for project in projects() for case in cases(project)]
SOURCE = (ROOT / "Sources" / "scheduler" / "Compose" / "ServiceKeys.swift").read_text()
CONVERTED = set(SOURCE.split('"""')[1].split())
IGNORED = set(re.findall(r'"(\w+)"', " ".join(re.findall(r'\(\s*\[("[^]]*)\]', SOURCE))))


def bare(key):
    return key.rpartition(".")[2].removeprefix("!")


def test_every_accepted_key_has_a_case():
    assert {"image", "x-martlet"} <= CONVERTED and {"attach", "oom_kill_disable"} <= IGNORED
    covered = {bare(key) for case in ALL for key in case.keys if not key.startswith("!")}
    assert covered - {"default"} == CONVERTED | IGNORED, covered ^ (CONVERTED | IGNORED)


def test_a_case_is_about_keys_that_its_service_has():
    for project in projects():
        services = yaml.safe_load((CASES / project / "compose.yaml").read_text())["services"]
        for case in cases(project):
            for key in set(case.keys) - {"default"}:
                owner = services[key.rpartition(".")[0] or case.service]
                assert (bare(key) in owner) != key.startswith("!"), (case.name, key)


def test_every_case_has_one_answer():
    assert len({case.name for case in ALL}) == len(ALL)
    for project in projects():
        answers = recorded(project, "expected.txt" if project == "limits" else "docker.txt")
        assert list(answers) == [case.name for case in cases(project)], project
        for case in cases(project):
            assert answers[case.name] not in ("", case.differs), case.name
            assert (case.differs is None) == (case.warning is None), case.name


def test_the_manual_lists_the_known_differences():
    page = (ROOT / "docs/reference/compose.md").read_text()
    section = page.split("\n## Differences from Docker\n")[1].split("\n#")[0]
    listed = set(re.findall(r"`(\w+)`", " ".join(re.findall(r"^\|([^|]*)\|", section, re.MULTILINE))))
    known = {bare(key) for case in ALL if case.differs is not None for key in case.keys}
    assert listed == known | IGNORED, listed ^ (known | IGNORED)


def test_a_key_without_an_effect_gets_a_warning():
    messages = ""
    for project in ("differences", "limits"):
        command = [sys.argv[1], "compose", "convert", "-f", CASES / project / "compose.yaml"]
        environment = os.environ | {"REGISTRY": "localhost"}
        messages += subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stderr
    assert not (silent := [key for key in IGNORED if f"'{key}' has no effect" not in messages]), silent


sys.exit(run_tests(collect(globals())))
