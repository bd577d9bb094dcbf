#!/usr/bin/env python3
"""The whole product, end to end, with every step checked.

Three blank machines become a cluster, a worker joins, a container serves requests, every machine
updates to version 2 in turn, and a broken version 3 falls back by itself.
"""

import argparse
import collections
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable

from story_machines import ROOT, Machines, StepFailed, expect, run
from story_traffic import requests_from

REGISTRY = "10.99.0.254:5000"
WORKER = "n4"
SCHEDULER_HEALTH = "http://127.0.0.1:4405/health"
LOADER = "/efi/EFI/BOOT/BOOTX64.EFI"
SHIPPED_LOADER = "/usr/lib/systemd/boot/efi/systemd-bootx64.efi"
KEYS = {f"story/{number}": f"value {number}" for number in range(3)}


class Story:
    def __init__(self, machines: Machines, members: int, cleanup: contextlib.ExitStack) -> None:
        self.machines = machines
        self.folder = machines.folder
        self.members = [f"n{number}" for number in range(1, members + 1)]
        self.is_cluster = members > 1
        self.cleanup = cleanup
        self.images: dict[str, pathlib.Path] = {}
        # The broken image differs by backend, and one run of compose/soak builds both.
        self.broken = "3" if machines.is_virtual else "3.1"

    def steps(self) -> list[tuple[str, Callable[[], str]]]:
        """Each step returns what it saw. One machine alone has no worker and no container."""
        cluster = [("a worker joins", self.join_worker), ("a container runs", self.run_container)]
        return [
            ("versions 1, 2 and 3 are built", self.build),
            ("blank disks become a cluster", self.boot),
            ("keys are written", self.write_keys),
            *(cluster if self.is_cluster else []),
            ("every machine updates to version 2", self.update),
            ("a broken version 3 falls back", self.fall_back),
            ("the keys are still there", self.read_keys),
        ]

    def boot_steps(self) -> list[tuple[str, Callable[[], str]]]:
        """The steps that need no update."""
        return [
            ("version 1 is built", lambda: self.build_image("1")),
            ("blank disks become a cluster", self.boot),
            ("keys are written", self.write_keys),
            ("the keys are read", self.read_keys),
        ]

    def build_image(self, version: str, *options: str) -> str:
        command = [str(ROOT / "compose" / "parts" / "images" / "test-image"), version, *options]
        built = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
        expect(built.returncode == 0, f"cannot build version {version}")
        self.images[version] = pathlib.Path(built.stdout.strip())
        return self.images[version].name

    def build(self) -> str:
        overlay = self.folder / "broken"
        # The deadline only shortens the wait; `fall_back` checks that the store is the reason.
        deadline = "40s" if self.machines.is_virtual else "5s"
        for path, text in {
            "usr/lib/systemd/system/martlet-store@.service.d/broken.conf": (
                "[Service]\nExecStart=\nExecStart=/bin/false\nRestartSec=3s\n"
            ),
            "etc/martlet/update.conf": f"boot-deadline = {deadline}\n",
        }.items():
            (overlay / path).parent.mkdir(parents=True, exist_ok=True)
            (overlay / path).write_text(text)
        for version, options in {"1": [], "2": [], self.broken: ["--overlay", str(overlay)]}.items():
            self.build_image(version, *options)
        return "the store of version 3 cannot start"

    def boot(self) -> str:
        machines = self.machines
        options = [f"--member={name}=10.99.0.{name[1:]}" for name in self.members]
        if machines.is_virtual:
            options += ["--store-option=election-ms=2000", "--store-option=heartbeat-ms=200"]
        run(*machines.cli, "cluster", "init", self.folder / "cluster", *options)
        config = self.folder / "cluster" / "member.yaml"
        machines.control("up", str(len(self.members)), "--image", self.images["1"], "--config", config)
        self.await_health(len(self.members))
        for name in self.members:
            self.await_update_daemon(name)
        # The rig's nodes may have no CPU controller.
        if machines.is_virtual:
            weight = machines.on("n1", "cat", "/sys/fs/cgroup/system.slice/martlet-store@n1.service/cpu.weight")
            expect(weight.strip() == "1000", f"the store has the CPU weight {weight}")
        expect(machines.query("store", "auth", "status")["enabled"], "access control is off")
        ca = self.folder / "cluster" / "pki" / "ca.crt"
        for name, flags in {"TLS": [], "a certificate": ["--ca", str(ca)]}.items():
            attempt = ["store", "put", "k", "v", "--host", "10.99.0.1:2390", "--timeout", "10s"]
            code = machines.martlet(*attempt, *flags, check=False).returncode
            expect(code == 1, f"a write without {name} exited with {code}")
        return f"members {', '.join(self.members)} are healthy; TLS and access control are on"

    def await_health(self, count: int) -> None:
        def is_healthy() -> bool:
            status = self.machines.query("status")
            voters = [row for row in status["members"] if row.get("role") in ("leader", "follower")]
            return len(voters) == len(self.members) and bool(status.get("machines") == count)

        self.machines.wait_for(f"the cluster of {count} is healthy", is_healthy)

    def await_update_daemon(self, name: str) -> None:
        """A join restarts it, and the scheduler may be ready first."""
        self.machines.wait_for(
            f"martlet-update answers on {name}", lambda: self.machines.query("update", "status", "--machine", name)
        )

    def write_keys(self) -> str:
        for key, value in KEYS.items():
            self.machines.martlet("store", "put", key, value)
        return ", ".join(KEYS)

    def join_worker(self) -> str:
        config = self.folder / "cluster" / "worker.yaml"
        expect("PRIVATE KEY" not in config.read_text(), "the worker's cloud-config holds a key")
        config.write_text(f"{config.read_text()}hostname: {WORKER}\n")
        self.machines.control("add", WORKER, "--config", config)
        self.await_health(len(self.members) + 1)
        self.await_update_daemon(WORKER)
        return f"{WORKER} has a certificate of its own, and is no store member"

    def run_container(self) -> str:
        machines = self.machines
        serve = [f"{ROOT}/compose/parts/images/registry.py", "serve", REGISTRY, f"{self.folder}/registry"]
        command = [*machines.tool, "outside", *serve]
        registry = subprocess.Popen(command, stdout=subprocess.PIPE, start_new_session=True)
        self.cleanup.enter_context(registry)
        self.cleanup.callback(os.killpg, registry.pid, signal.SIGTERM)
        expect(registry.stdout and registry.stdout.readline(), "the registry did not start")
        machines.martlet("unit", "start", ROOT / "services" / "examples" / "web-container@.service")
        hosts = self.await_instances()
        for url in ("http://127.1.0.1/", "http://web.service.martlet:8080/"):
            self.await_page(url, hosts)
        shell = ["machine", "shell", "--timeout", "5m"]
        for name in sorted(hosts):
            shown = machines.martlet(*shell, name, "--", "podman", "ps").stdout
            expect(f"{REGISTRY}/web:1" in shown, f"podman on {name} lists no web container: {shown}")
        return f"on {' and '.join(sorted(hosts))}; it answers through the route and by DNS"

    def await_page(self, url: str, hosts: set[str]) -> None:
        self.machines.wait_for(
            f"{url} answers", lambda: self.machines.on(WORKER, "curl", "-fsS", url).strip() in hosts
        )

    def await_instances(self) -> set[str]:
        def hosts() -> set[str]:
            instances = self.machines.query("service", "show", "web")["instances"]
            healthy = {row["machine"] for row in instances if row["condition"] == "well"}
            return healthy if len(healthy) == len(instances) == 2 else set()

        return self.machines.wait_for("'web' is healthy on two machines", hosts)

    def update(self) -> str:
        if not self.is_cluster:
            # The installed boot loader claims an older version. The next step boots with its replacement.
            self.machines.on("n1", "sed", "-i", "s/LoaderInfo: systemd-boot 2/LoaderInfo: systemd-boot 1/", LOADER)
            self.update_machine("n1")
            self.machines.wait_for(
                "the boot loader is replaced", lambda: not self.machines.on("n1", "cmp", LOADER, SHIPPED_LOADER)
            )
            return "n1 runs version 2 from slot b, with its boot loader"
        served: collections.Counter[str] = collections.Counter()
        with requests_from(self.machines, WORKER, served):
            for name in self.members:
                self.update_machine(name)
        with requests_from(self.machines, "n1", served):
            self.update_machine(WORKER)
        expect(len(served) > 1, f"the route did not balance: {served}")
        return f"{served.total()} requests meanwhile, none failed"

    def update_machine(self, name: str) -> None:
        self.install("2", name)
        self.machines.martlet("update", "reboot", "--machine", name, "--wait", "--yes")
        self.expect_version_2(name, other="good")

    def install(self, version: str, name: str) -> None:
        print(f"    {name}: installing version {version}", flush=True)
        bundle = self.images[version].with_suffix(".update")
        self.machines.martlet("update", "install", bundle, "--machine", name)
        print(f"    {name}: rebooting", flush=True)

    def expect_version_2(self, name: str, other: str) -> None:
        """Also waits until the cluster and the service have recovered from the reboot."""
        # The store keeps the record of the previous boot until its lease expires, so a count of
        # the machines does not show that this one is back. Its scheduler's health does.
        self.machines.wait_for(
            f"{name} is registered", lambda: self.machines.on(name, "curl", "-fsS", SCHEDULER_HEALTH)
        )
        self.await_health(len(self.members) + self.is_cluster)
        slots = self.machines.query("update", "status", "--machine", name)["slots"]
        states = [(slot["state"], slot["running"], slot["next"]) for slot in slots]
        expect(states == [(other, False, False), ("good", True, True)], f"{name}'s slots: {slots}")
        read_version = '. /usr/lib/os-release; echo "$IMAGE_VERSION"'
        booted = self.machines.wait_for(
            f"{name} is reachable", lambda: self.machines.on(name, "sh", "-c", read_version).strip()
        )
        expect(booted == "2", f"{name} has booted version {booted}")
        if self.is_cluster:
            self.await_instances()

    def fall_back(self) -> str:
        name = self.members[-1]
        with contextlib.ExitStack() as traffic:
            if self.is_cluster:
                traffic.enter_context(requests_from(self.machines, WORKER, collections.Counter()))
            self.install(self.broken, name)
            reboot = ["update", "reboot", "--machine", name, "--wait", "--yes"]
            done = self.machines.martlet(*reboot, check=False)
            expect(done.returncode == 1 and "fell back" in done.stderr, done.stdout + done.stderr)
            self.expect_version_2(name, other="bad")
        status = self.machines.query("update", "status", "--machine", name)
        expect(
            status["failed_version"] == self.broken and "martlet-store" in status["failure"],
            f"the failure is not recorded: {status}",
        )
        return f"{name} is back on version 2: {status['failure']}"

    def read_keys(self) -> str:
        for key, value in KEYS.items():
            found = self.machines.martlet("store", "get", key).stdout.strip()
            expect(found == value, f"'{key}' is '{found}', not '{value}'")
        return ", ".join(KEYS)


def tell(story: Story, boot_only: bool) -> bool:
    """Runs the steps until one fails. compose/check counts the lines that begin with ok or FAILED."""
    steps = story.boot_steps() if boot_only else story.steps()
    for number, (title, step) in enumerate(steps, 1):
        print(f"[{number}/{len(steps)}] {title}", flush=True)
        start = time.monotonic()
        try:
            seen = step()
        except StepFailed as error:
            print(f"{story.machines.logs()}{error}\nFAILED {title}", flush=True)
            return False
        print(f"ok {title} ({time.monotonic() - start:.0f} s): {seen}", flush=True)
    return True


def main() -> int:
    parser = argparse.ArgumentParser(prog="compose/vm demo", description=__doc__)
    parser.add_argument("--backend", choices=["vm", "rig"], default="vm", help="QEMU or namespaces")
    parser.add_argument("--single", action="store_true", help="one machine: boot, update, fall back")
    parser.add_argument("--boot-only", action="store_true", help="one machine: boot, write and read keys")
    parser.add_argument("--keep", action="store_true", help="leave the machines running")
    flags = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    state = pathlib.Path(os.environ.get("MARTLET_STATE") or ROOT / ".martlet").resolve()
    machines = Machines(flags.backend, state / f"story-{flags.backend}")
    stopped = subprocess.run([*machines.tool, "down"], check=False)
    if stopped.returncode != 0:
        return stopped.returncode
    shutil.rmtree(machines.folder, ignore_errors=True)
    machines.folder.mkdir(parents=True)
    with contextlib.suppress(KeyboardInterrupt), contextlib.ExitStack() as cleanup:
        if flags.keep:
            cleanup.callback(lambda: print("The machines are left running:", *machines.tool[1:], "list"))
        else:
            cleanup.callback(run, *machines.tool, "down", check=False)
        story = Story(machines, 1 if flags.single or flags.boot_only else 3, cleanup)
        return 0 if tell(story, flags.boot_only) else 1
    return 130


if __name__ == "__main__":
    sys.exit(main())
