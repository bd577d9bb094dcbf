"""tour.py OUTPUT: runs the README's tour and the first guide against a running compose/up.

OUTPUT is a file with what compose/up has printed. Tests/Python/manual_pages.py describes the pages' markers.
The tests run in order, and the last ones restart compose/up.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

from commands import ROOT, run, run_tests, until
from manual_pages import Pending

README = "README"
GETTING_STARTED = "getting-started"
# The first `prepare` downloads packages.
LINE_SECONDS = 900


class Terminal:
    """A user's shell. It keeps its directory from one line to the next."""

    def __init__(self, printed, scratch):
        self.printed = [line.strip() for line in printed.splitlines()]
        self.exports = "\n".join(line for line in self.printed if line.startswith("export "))
        self.pending = Pending("up")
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

    def step(self, page, name, failing=None):
        """Runs a block, and returns each line's output. The line with the index `failing` must fail."""
        return self.pending.take(page, name).run(lambda index, command: self.enter(command.line, int(index == failing)))

    def query(self, command):
        return json.loads(self.enter(f"martlet {command} --json 2>/dev/null"))


def test_the_readme_leads_to_a_site_and_a_rollback(terminal):
    _, up, _, broken, site, health = terminal.step(README, "tour", failing=3)
    assert "https://shop.localhost/" in up
    assert "No module named 'jsno'" in broken
    assert "Hello from the shop" in site
    assert "no problems" in health
    assert "shop_pgdata" in terminal.enter("martlet compose down")


def test_a_unit_a_key_and_the_dashboard_work(terminal):
    terminal.enter("printf '[Service]\\nExecStart=sleep infinity\\n' >hello.service; martlet unit start hello.service")
    assert "n1" in terminal.enter("martlet unit why hello.service")
    terminal.enter("martlet unit remove hello.service --yes")
    assert "no problems" in terminal.enter("martlet health")
    assert "hello.service" in terminal.enter("martlet events")
    terminal.enter("martlet store put greeting hello")
    assert terminal.enter("martlet store get greeting") == "hello\n"
    assert '"value":"hello"' in terminal.enter("curl http://127.0.0.1:4001/v2/keys/greeting -XPUT -d value=hello")
    assert "http://127.0.0.1:" in terminal.enter("martlet dashboard")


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
    assert terminal.pending.names() == []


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
