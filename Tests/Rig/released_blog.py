"""A confined Compose project on n1, deployed with the commands of 66f1161e and checked with any later release.

`web` has a port of the ingress, secret variables and three relative mounts. `setup` ends, and counts its runs in a
volume. `idle` is a template without instances. The fixture was made from these files, so they must not change.
"""

import json

from released_project import await_file
from releases import FOLDER, martlet

HOME = FOLDER / "blog"
PORT = 2222
TOKEN = "the token of edition {}"

PROJECT = """\
name: blog
services:
  web:
    image: files:{edition}
    stop_grace_period: 0s
    env_file: variables
    networks: [back]
    volumes: [./site:/site, ./motd:/motd, ./large:/large]
    logging: {{options: {{max-size: 1m, max-file: "3"}}}}
    x-martlet: {{port: 8080, ports: ["2222:8080"], MachineID: n1}}
  setup:
    image: append:1
    command: /serve /line /runs/log
    restart: on-failure
    volumes: [runs:/runs]
    x-martlet: {{MachineID: n1}}
  idle:
    image: files:1
    stop_grace_period: 0s
    deploy: {{replicas: 0}}
    x-martlet: {{MachineID: n1}}
networks:
  back: {{internal: true}}
volumes:
  runs: {{}}
"""
# `large` is too large for a unit, so it is a volume from the start.
FILES = {"site/index": "index", "motd": "motd"}
FILES |= {"large/padding": "x" * 150_000, "large/ours": "sent", "large/theirs": "sent"}


def write_files(edition):
    texts = {"compose.yaml": PROJECT.format(edition=edition), "variables": f"TOKEN={TOKEN.format(edition)}\n"}
    for name, text in (FILES | texts).items():
        (HOME / name).parent.mkdir(parents=True, exist_ok=True)
        (HOME / name).write_text(text)


def as_deployer(*words, code=0):
    return martlet(*words, code=code, credential=(FOLDER / "credential").read_text())


def compose(*words, code=0):
    return as_deployer("compose", "-f", HOME / "compose.yaml", *words, code=code)


def history():
    return json.loads(compose("history", "--json").stdout)["deployments"]


def await_web(path, text):
    await_file("web", path, text, project="blog")


def deploy_idle_services(name, count, edition):
    """Another project, each of whose services has a secret variable and no instance."""
    service = {"image": "files:1", "stop_grace_period": "0s", "env_file": "variables", "deploy": {"replicas": 0}}
    folder = FOLDER / name
    folder.mkdir(exist_ok=True)
    (folder / "variables").write_text(f"EDITION={edition}\n")
    (folder / "compose.yaml").write_text(json.dumps({"services": {f"s{index}": service for index in range(count)}}))
    martlet("compose", "-f", folder / "compose.yaml", "up")
