"""tour.py OUTPUT: runs the README's tour and the Compose part of Getting started against a running compose/up.

OUTPUT is a file with what compose/up has printed. The pages have the markers of manual.py, and each line of a
block is one command. The tests run in order, and the last ones restart compose/up.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

from commands import ROOT, run, run_tests, until
from manual import parse

README = "README.md"
GETTING_STARTED = "docs/getting-started.md"
# The first `prepare` downloads packages.
LINE_SECONDS = 900


def blocks_of(page):
    text = (ROOT / page).read_text()
    if page == README:
        text = re.search(r"^## A short tour$.*?^## ", text, re.DOTALL | re.MULTILINE)[0]
    return [block for block in parse(page, text) if block.place == "up"]


class Terminal:
    """A user's shell. It keeps its directory from one line to the next."""

    def __init__(self, printed, scratch):
        self.printed = [line.strip() for line in printed.splitlines()]
        self.exports = "\n".join(line for line in self.printed if line.startswith("export "))
        self.pending = {page: blocks_of(page) for page in (README, GETTING_STARTED)}
        self.directory_file = scratch / "directory"
        self.return_to_repository()
        # The pages' URLs must also work on a host where another program has port 443.
        port = re.search(r"127\.0\.0\.1:(\d+) \(HTTPS\)", printed)[1]
        settings = [f"connect-to = shop.localhost:443:127.0.0.1:{port}", "noproxy = *", "no-progress-meter"]
        # podman listens on a published port before it forwards it, and never answers a connection of that moment.
        settings.append("max-time = 30")
        (scratch / ".curlrc").write_text("\n".join(settings) + "\n")
        self.environment = {**os.environ, "CURL_HOME": str(scratch), "DIRECTORY": str(self.directory_file)}

    def return_to_repository(self):
        self.directory_file.write_text(str(ROOT))

    def enter(self, line, code=0):
        """Returns both outputs of the line, which must end with `code` unless that is None."""
        script = f'{self.exports}\ncd "$(<"$DIRECTORY")"\ntrap \'pwd >"$DIRECTORY"\' EXIT\n{line}'
        done = subprocess.run(
            ["bash", "-c", script],
            env=self.environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=LINE_SECONDS,
            check=False,
        )
        print(f"$ {line}\n{done.stdout.rstrip()}", flush=True)
        assert code in (None, done.returncode), f"'{line}' ended with code {done.returncode}"
        return done.stdout

    def enter_printed(self, start, **options):
        """Enters the line that compose/up has suggested."""
        return self.enter(next(line for line in self.printed if line.startswith(start)), **options)

    def take(self, page, name):
        """The lines of the page's next block."""
        block = self.pending[page].pop(0)
        assert block.name == name, f"the next block of {page} is '{block.name}'"
        return block.text.splitlines()

    def step(self, page, name, failing=None):
        """Runs a block, and returns each line's output. The line with the index `failing` must fail."""
        return [self.enter(line, int(index == failing)) for index, line in enumerate(self.take(page, name))]

    def query(self, command):
        return json.loads(self.enter(f"martlet {command} --json 2>/dev/null"))


def test_the_readme_quotes_the_compose_file(terminal):
    remaining = iter((ROOT / "Tests/Application/compose.yaml").read_text().splitlines())
    assert [line for line in terminal.take(README, "compose.yaml") if line not in remaining] == []


def test_the_readme_leads_to_a_site_a_change_and_a_rollback(terminal):
    _, _, up, site, ps, logs, _, _, _, broken, last_site, down = terminal.step(README, "compose", failing=9)
    assert "https://shop.localhost/" in up
    assert "Hello from the shop" in site
    assert re.search(r"web .*3/3", ps)
    assert "ready to accept connections" in logs
    assert "No module named 'jsno'" in broken
    assert "Welcome to the shop" in last_site
    assert "shop_pgdata" in down


def test_the_readme_runs_a_unit_and_stores_a_key(terminal):
    _, _, why, _, _, key, etcd, health, events, dashboard = terminal.step(README, "units")
    assert "n1" in why
    assert key == "hello\n"
    assert '"value":"hello"' in etcd
    assert "no problems" in health
    assert "hello.service" in events
    assert "http://127.0.0.1:" in dashboard


def test_getting_started_deploys_the_project(terminal):
    terminal.return_to_repository()
    terminal.step(GETTING_STARTED, "deploy")
    site, row = terminal.step(GETTING_STARTED, "visit")
    assert "Hello from the shop" in site
    assert '"visits": 1' in row
    ps, logs, rows, health = terminal.step(GETTING_STARTED, "inspect")
    assert re.search(r"web .*3/3", ps)
    assert "ready to accept connections" in logs
    assert "first" in rows
    assert "no problems" in health


def test_getting_started_changes_and_breaks_it(terminal):
    assert "Welcome to the shop" in terminal.step(GETTING_STARTED, "change")[-1]
    _, broken, site = terminal.step(GETTING_STARTED, "break", failing=1)
    assert "No module named 'jsno'" in broken
    assert "Welcome to the shop" in site


def test_a_second_compose_up_restarts_nothing(terminal):
    def healthy_since():
        return {row["service"]: row["since"] for row in terminal.query("compose ps")["services"]}

    before = healthy_since()
    run(ROOT / "compose/up")
    assert healthy_since() == before
    assert "Welcome to the shop" in terminal.enter("curl -k https://shop.localhost/")


def test_volumes_and_images_outlive_compose_down(terminal):
    run(ROOT / "compose/down")
    run(ROOT / "compose/up")
    until("the row is back", lambda: "first" in terminal.enter("curl -k https://shop.localhost/rows", code=None))


def test_getting_started_removes_the_project(terminal):
    terminal.step(GETTING_STARTED, "remove")
    assert terminal.query("volume list") == []
    assert terminal.pending == {README: [], GETTING_STARTED: []}


def test_the_container_that_compose_up_suggests_answers(terminal):
    terminal.return_to_repository()
    terminal.enter_printed("martlet unit start")
    until("it answers", lambda: "hello from a container" in terminal.enter_printed("compose/rig outside", code=None))
    assert "0.up" in terminal.enter_printed("compose/rig exec")
    assert "no problems" in terminal.enter("martlet health")


def test_the_programs_are_where_the_first_readme_had_them(terminal):
    assert (ROOT / ".build/release/martlet").samefile(terminal.enter("command -v martlet").strip())
    assert "martlet-load" in terminal.enter("martlet-load --help")


def test_the_name_podman_means_the_default_network(terminal):
    def gateway(option):
        command = f"martlet machine shell n1 -- podman run --rm {option} localhost/busybox busybox ip route"
        return re.search(r"default via (\S+)", terminal.enter(command))[1]

    assert gateway("--network podman") == gateway("")


def main(output):
    with tempfile.TemporaryDirectory() as scratch:
        return run_tests(globals(), "tour", Terminal(pathlib.Path(output).read_text(), pathlib.Path(scratch)))


if __name__ == "__main__":
    sys.exit(0 if main(*sys.argv[1:]) else 1)
