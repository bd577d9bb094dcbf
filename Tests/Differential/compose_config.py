#!/usr/bin/env python3
"""Reads Compose projects with martlet and with Docker Compose, and gives the units to podman's generator.

usage: compose_config.py MARTLET DOCKER-COMPOSE QUADLET [FOLDER]

Each folder in FOLDER is a project. The default is compose-projects, beside this file.
"""

import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "Python"))
from harness import run_tests  # noqa: E402

ENVIRONMENT = {"HOME": "/home/user", "FROM_SHELL": "shell"}
DURATIONS = {"interval", "timeout", "start_period", "start_interval", "stop_grace_period", "delay", "monitor", "window"}
SIZES = {"mem_limit", "mem_reservation", "memswap_limit", "shm_size", "memory", "size"}
# The keys of these maps are the user's.
VERBATIM = {"environment", "labels", "args", "options", "driver_opts"}
SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}


def run(folder, *words):
    done = subprocess.run(words, cwd=folder, env=ENVIRONMENT, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, f"{pathlib.Path(words[0]).name}: {done.stderr}"
    return done.stdout


def as_text(value):
    """Docker's model with text for all scalars. It doubles each $, so that its output can be read again."""
    if isinstance(value, dict):
        return {key: as_text(item) for key, item in value.items()}
    if isinstance(value, list):
        return [as_text(item) for item in value]
    if isinstance(value, str):
        return value.replace("$$", "$")
    return None if value is None else json.dumps(value)


def simplified(value, key=""):
    """With numbers for durations and sizes, and without what is empty or false."""
    if key in VERBATIM and isinstance(value, dict):
        return {name: text or "" for name, text in value.items() if text is not None or key == "labels"}
    if isinstance(value, dict):
        found = {name: simplified(item, name) for name, item in value.items() if not name.startswith("x-")}
        return {name: item for name, item in found.items() if item not in (None, {}, [], "false", "")}
    if isinstance(value, list):
        return [simplified(item) for item in value]
    if value and key in DURATIONS:
        return sum(float(count) * SECONDS[unit] for count, unit in re.findall(r"([\d.]+)(ms|s|m|h)", value))
    if value and key in SIZES:
        count, unit = re.match(r"(-?[\d.]+)([kmg]?)", value.lower()).groups()
        return float(count) * 1024 ** ["", "k", "m", "g"].index(unit)
    return float(value) if value and key == "cpus" else value


def single_ports(port):
    """Docker lists each port of a range."""
    first, _, last = port["target"].partition("-")
    start = port.get("published", "").partition("-")[0]
    for offset in range(int(last or first) - int(first) + 1):
        published = str(int(start) + offset) if last and start else port.get("published", "")
        yield port.get("host_ip", ""), published, int(first) + offset, port["protocol"]


def device_text(device):
    return device if isinstance(device, str) else ":".join(device[key] for key in ("source", "target", "permissions"))


def comparable_service(service, folder):
    """Fills in the defaults that only one of the two programs prints."""
    networks = service.get("networks") or ([] if service.get("network_mode") else ["default"])
    implied = [link.split(":")[0] for link in service.get("links", []) + service.get("volumes_from", [])]
    implied += re.findall(r"service:(\S+)", " ".join(service.get(key, "") for key in ("network_mode", "pid", "ipc")))
    dependencies = {
        name: (entry["condition"], entry.get("required", "true"), entry.get("restart", "false"))
        for name, entry in (service.get("depends_on") or {}).items()
        if name not in implied
    }
    if arguments := (service.get("build") or {}).get("args"):
        arguments |= {name: ENVIRONMENT.get(name) for name, value in arguments.items() if value is None}
    service = simplified(service) | {"network_names": sorted(networks), "depends_on": dependencies}
    service["ports"] = sorted(single for port in service.get("ports", []) for single in single_ports(port))
    service["extra_hosts"] = sorted(service.get("extra_hosts", []))
    service["devices"] = [device_text(device) for device in service.get("devices", [])]
    for mount in service.get("volumes", []):
        if mount["type"] == "bind":
            mount["source"] = str(pathlib.PurePath(mount["source"]))
        else:
            mount.pop("bind", None)
    for secret in service.get("secrets", []):
        secret["target"] = str(pathlib.PurePath("/run/secrets", secret.get("target", secret["source"])))
    if build := service.get("build"):
        service["build"] = {"context": str(folder), "dockerfile": "Dockerfile"} | build
    return service


def comparable(model, folder):
    services = {name: comparable_service(service, folder) for name, service in model["services"].items()}
    result = {"name": model["name"].replace("_", "-"), "services": services}
    for kind in ("volumes", "secrets", "configs"):
        used = {entry.get("source") for service in services.values() for entry in service.get(kind, [])}
        for name in sorted(used & set(model.get(kind) or {})):
            definition = simplified(model[kind][name] or {})
            if definition.get("name") in (name, f"{model['name']}_{name}"):
                del definition["name"]
            result[f"{kind}/{name}"] = definition
    return result


def differences(ours, theirs, path=""):
    if isinstance(ours, dict) and isinstance(theirs, dict):
        keys = sorted({*ours, *theirs})
        return [line for key in keys for line in differences(ours.get(key), theirs.get(key), f"{path}/{key}")]
    return [] if ours == theirs else [f"{path}: martlet has {ours!r}, Docker has {theirs!r}"]


def compare(folder, *options):
    ours = json.loads(run(folder, MARTLET, "compose", *options, "convert", "--model"))
    theirs = as_text(json.loads(run(folder, DOCKER, *options, "config", "--format", "json")))
    found = differences(comparable(ours, folder), comparable(theirs, folder))
    assert not found, "\n".join(found)


def generate(folder):
    units = [json.loads(line) for line in run(folder, MARTLET, "compose", "convert", "--json").splitlines()]
    with tempfile.TemporaryDirectory() as scratch:
        for unit in units:
            # The agent unpacks attached files itself, and keeps them from the generator.
            text = unit["text"].partition("\n[X-Martlet]\nFile=:")[0]
            pathlib.Path(scratch, unit["file"]).write_text(text)
        words = [QUADLET, "-no-kmsg-log", scratch]
        done = subprocess.run(words, env={"QUADLET_UNIT_DIRS": scratch}, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        for unit in units:
            service = pathlib.Path(scratch, unit["file"]).with_suffix(".service").read_text()
            assert "\nExecStart=/usr/bin/podman run " in service, service


def tests_of(folder):
    def reads():
        compare(folder)

    def converts():
        generate(folder)

    reads.__name__ = f"{folder.name}_reads_as_in_docker"
    converts.__name__ = f"{folder.name}_gives_units_that_podman_accepts"
    return [reads, converts]


def test_options_select_the_same_files_and_services():
    compare(PROJECTS, "-f", "merge/compose.yaml", "-p", "other")
    compare(PROJECTS / "variables", "--profile", "debug", "--env-file", ".env", "--env-file", "second.env")
    compare(PROJECTS / "short", "--profile", "*")
    compare(PROJECTS / "merge" / "base")
    compare(PROJECTS, "-f", "include/part/cache.yaml", "--project-directory", "merge")


def test_files_saved_on_windows_give_the_same_units():
    for encoding in ("utf-8-sig", "utf-16"):
        with tempfile.TemporaryDirectory() as scratch:
            copy = shutil.copytree(PROJECTS / "variables", pathlib.Path(scratch, "variables"))
            for file in copy.iterdir():
                file.write_text(file.read_text(), encoding=encoding, newline="\r\n")
            clean = run(PROJECTS / "variables", MARTLET, "compose", "convert")
            assert run(copy, MARTLET, "compose", "convert") == clean, encoding


MARTLET, DOCKER, QUADLET, *others = (pathlib.Path(word).resolve() for word in sys.argv[1:])
PROJECTS = others[0] if others else HERE / "compose-projects"
tests = [test for folder in sorted(PROJECTS.iterdir()) if folder.is_dir() for test in tests_of(folder)]
if not others:
    tests += [test_options_select_the_same_files_and_services, test_files_saved_on_windows_give_the_same_units]
sys.exit(run_tests(tests))
