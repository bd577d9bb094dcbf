"""A month with an application, on three members. Each everyday step is one command. The tests run in order."""

import json
import os
import random
import shutil
import subprocess
import sys
import tarfile
import time

import acme
import bucket
from browser import curl
from dashboard_pages import browser, picture, serve
from image_archives import builder_environment
from image_nodes import main, needs, reboot, rig, until
from nodes import ROOT
from project_commands import forwarded, press, running
from releases import FOLDER, bundle, cluster, martlet, query
from volume_copies import home, next_standby

PROJECT = FOLDER / "lab"
SOURCE = ROOT / "Tests" / "Cases" / "month"
DOCKERFILE = "FROM scratch\nADD base.tar.gz /\nADD redis.tar.gz /\nENV PATH=/usr/bin:/usr/sbin\n"
REDIS = """
import socket, sys
link = socket.create_connection((sys.argv[2] if sys.argv[2:] else "127.0.0.1", int(sys.argv[1])), timeout=10)
link.sendall(b"GET order\\r\\n")
print(link.recv(99).split()[1].decode())
"""
PASSWORD = FOLDER / "password"


def compose(*words, code=0):
    return martlet("compose", "-f", PROJECT / "compose.yaml", *words, code=code)


def without_source(*words, code=0):
    return martlet("compose", "-p", "lab", *words, code=code)


def up(*words, code=0, **variables):
    """The variables stay for later steps."""
    os.environ.update({name: str(value) for name, value in variables.items()})
    return compose("up", *words, code=code)


def site(host="lab.test"):
    return until(f"'{host}' answers", lambda: acme.curl(f"https://{host}/", "10.99.0.2", "--fail").stdout.strip())


def redis(*words):
    return compose("exec", "-T", "db", "redis-cli", *words).stdout.strip()


def history():
    return json.loads(without_source("history", "--json").stdout)["deployments"]


def git(*words):
    identity = ("-c", "user.name=test", "-c", "user.email=test@example.org")
    return subprocess.check_output(["git", "-C", PROJECT, *identity, *words], text=True).strip()


def setup():
    shutil.copytree(SOURCE, PROJECT)
    (PROJECT / "token.txt").write_text("one")
    for words in (["init", "--quiet"], ["add", "compose.yaml"], ["commit", "--quiet", "--message", "Begin"]):
        git(*words)
    cluster(3)
    acme.start()
    martlet("backup", "target", "set", bucket.start(fails_every=0))
    os.environ.update(builder_environment())
    context = FOLDER / "image"
    shutil.copytree(subprocess.check_output([ROOT / "Tests" / "Application" / "layers"], text=True).strip(), context)
    (context / "Dockerfile").write_text(DOCKERFILE)
    subprocess.run(["buildah", "build", "--quiet", "--tag", "redis:7", context], check=True, capture_output=True)
    subprocess.run(["buildah", "push", "--quiet", "redis:7", f"oci-archive:{FOLDER}/redis.tar"], check=True)
    martlet("image", "push", FOLDER / "redis.tar", "--name", "redis:7")
    browser().open(serve())


def test_the_old_servers_data_is_brought():
    (FOLDER / "old.sql").write_text("from the old server")
    with tarfile.open(FOLDER / "old.tar", "w") as archive:
        archive.add(FOLDER / "old.sql", "old.sql")
    martlet("volume", "import", "lab:lab_dumps", FOLDER / "old.tar")


def test_the_first_deployment():
    assert "https://lab.test/" in up().stdout
    assert site() == "release 1 hello one" and redis("set", "order", "real") == "OK"
    assert compose("exec", "-T", "db", "cat", "/dumps/old.sql").stdout == "from the old server"


def test_a_release_with_a_migration():
    up(RELEASE=2)
    assert site() == "release 2 hello one" and redis("get", "revision") == "2"


def test_a_variable_and_a_secret_change():
    (PROJECT / "token.txt").write_text("two")
    up(GREETING="welcome")
    assert site() == "release 2 welcome two"


def test_a_second_domain():
    path = PROJECT / "compose.yaml"
    path.write_text(path.read_text().replace('lab.test}"]', 'lab.test}", "shop.${DOMAIN:-lab.test}"]'))
    up()
    assert site("shop.lab.test") == site()


def test_a_redirect_from_www():
    path, www = (PROJECT / "compose.yaml", '{domain: "www.${DOMAIN:-lab.test}", redirect: "${DOMAIN:-lab.test}"}')
    path.write_text(path.read_text().replace('lab.test}"]', f'lab.test}}", {www}]'))
    up()
    moved = acme.curl("https://www.lab.test/?a=b", "10.99.0.3", "--location", "--write-out", "%{url_effective}")
    assert moved.stdout.splitlines() == [site(), "https://lab.test/?a=b"]


def test_one_replica_becomes_two():
    assert "replicas 1 to 2" in up(REPLICAS=2).stdout


def test_the_logs_of_all_replicas_are_followed():
    with running("compose", "-p", "lab", "logs", "-f", "-n", "0", "web") as printed:
        until("both replicas are heard", lambda: site() and {"web@1", "web@2"} <= set(printed().split()))
        name = next(line.split()[1] for line in printed().splitlines() if line.startswith("web@2"))
        reboot(name)
        until("the replica has started again", lambda: "web release 2 starts" in printed(), 180)
        martlet("health", "--wait", "--timeout", "5m")


def test_a_large_upload_and_download():
    (FOLDER / "large").write_bytes(random.Random(1).randbytes(100 << 20))
    options = ("--fail", "--max-time", "120", "--data-binary", f"@{FOLDER}/large", "--output", FOLDER / "back")
    assert acme.curl("https://lab.test/cgi-bin/echo", "10.99.0.1", *options).returncode == 0
    assert (FOLDER / "back").read_bytes() == (FOLDER / "large").read_bytes()


def test_a_one_off_command():
    assert compose("run", "--rm", "web", "sh", "-c", "pwd; exit 3", code=3).stdout == "/tmp\n"


def test_a_file_is_copied_in_and_out():
    compose("cp", PROJECT / "web.sh", "db:/dumps/x")
    compose("cp", "db:/dumps/x", FOLDER / "x")
    assert (FOLDER / "x").read_text() == (PROJECT / "web.sh").read_text()


def test_the_database_is_reached_from_the_laptop():
    with forwarded("lab:db", 6379) as (port, _):
        assert rig("outside", sys.executable, "-c", REDIS, str(port)).stdout == "real\n"


def test_a_staging_copy_runs_beside_production():
    os.environ["DOMAIN"] = "staging.test"
    up("-p", "staging", GREETING="staging")
    del os.environ["DOMAIN"]
    os.environ["GREETING"] = "welcome"
    assert (site("staging.test"), site()) == ("release 2 staging two", "release 2 welcome two")


@needs(test_a_staging_copy_runs_beside_production)
def test_staging_cannot_read_productions_data():
    def ask(project, host):
        words = ("exec", "-T", "db", "redis-cli", "-h", host, "get", "order")
        return martlet("compose", "-p", project, *words, code=None)

    assert ask("lab", "db.lab").stdout.strip() == redis("get", "order") != ""
    assert ask("staging", "db.staging").returncode == 0
    assert "Connection refused" in ask("staging", "db.lab").stderr


def test_ci_deploys_with_a_limited_credential():
    PASSWORD.write_text("opensesame\n")
    martlet("role", "add", "lab", "--units-of", "lab")
    martlet("compose", "confine", "lab", "--off", "--yes")
    martlet("user", "add", "ci", "--new-password-file", PASSWORD)
    martlet("user", "grant-role", "ci", "lab")
    up("--user", "ci", "--password-file", PASSWORD, RELEASE=3)
    assert site() == "release 3 welcome two"
    assert (history()[0]["user"], history()[0]["commit"]) == ("ci", git("rev-parse", "--short=12", "HEAD") + "-dirty")
    assert "by ci from commit" in martlet("events").stdout
    for verb in ("logs", "stats", "history"):
        assert without_source(verb, "--user", "ci", "--password-file", PASSWORD).stdout, verb


def test_a_broken_release_after_a_migration():
    done = up(RELEASE=4, BROKEN=1, code=1)
    del os.environ["BROKEN"]
    assert "back at its previous version, and healthy. 'migrate' had run" in done.stderr, done.stderr
    assert site() == "release 3 welcome two"


def test_the_logs_of_a_crashed_release_and_of_an_earlier_day():
    assert "KeyError: release 4 is broken" in without_source("logs", "web").stdout
    first, second = (row["time"] for row in history()[:-3:-1])
    lines = without_source("logs", "--since", first, "--until", second, "--grep", "migrated|starts").stdout
    found = {line.split(" | ")[1].split(" starts")[0] for line in lines.splitlines()}
    assert found == {"migrated to 2", "web release 2"}, lines


def test_the_service_that_uses_the_most():
    services = {row["service"]: row for row in json.loads(without_source("stats", "--json").stdout)["services"]}
    assert list(services)[0] == "db" and services["db"]["memory_limit"] == 256 << 20, services
    assert (len(services["web"]["replicas"]), services["web"]["cpu_limit"]) == (2, 1), services


def test_last_weeks_version_returns():
    done = without_source("rollback", history()[-1]["version"])
    assert "'migrate' has run since version 1" in done.stderr, done.stderr
    assert site() == "release 1 welcome two" and redis("get", "revision") == "4"
    without_source("rollback")
    assert site("shop.lab.test") == "release 3 welcome two"


def test_one_volume_is_restored():
    martlet("volume", "backup", "lab:lab_dumps")
    redis("set", "later", "kept")
    compose("exec", "-T", "db", "rm", "/dumps/x")
    martlet("volume", "restore", "lab:lab_dumps", "latest", "--yes")
    assert compose("exec", "-T", "db", "ls", "/dumps/x").stdout and redis("get", "later") == "kept"
    martlet("volume", "prune", "lab:lab_dumps", "--yes")


def test_a_drain_moves_the_volumes():
    source = home("lab_data")
    with forwarded("lab:db", 6379) as (port, _):
        martlet("machine", "drain", source, "--move-volumes", "--timeout", "10m")
        assert rig("outside", sys.executable, "-c", REDIS, str(port)).stdout == "real\n"
    martlet("machine", "uncordon", source)
    assert home("lab_data") != source


def test_a_port_answers_on_every_machine_while_its_volume_moves():
    def tcp(*words):
        return martlet("compose", "-f", PROJECT / "tcp.yaml", *words).stdout

    def answers():
        return [rig("outside", sys.executable, "-c", REDIS, "2222", f"10.99.0.{last}").stdout for last in (1, 2, 3)]

    assert "port 2222/tcp" in tcp("up") and "port 2222/tcp" in tcp("ps")
    tcp("exec", "-T", "server", "redis-cli", "-p", "2222", "set", "order", "public")
    assert answers() == ["public\n"] * 3
    martlet("volume", "move", "tcp:tcp_data", next(name for name in ("n1", "n2") if name != home("tcp_data")))
    assert answers() == ["public\n"] * 3
    tcp("down", "--volumes", "--yes")


def test_the_logs_of_a_container_that_has_moved():
    lines = without_source("logs", "db", "-t", "--grep", "ready to accept").stdout.splitlines()
    times = [line.split(" | ")[1].split()[0] for line in lines]
    assert len({line.split()[1] for line in lines}) == 2 and times == sorted(times), lines


def usage_times():
    return {point[0] for row in api("projects/lab/usage?minutes=60")["services"] for point in row["history"]}


def test_an_os_rollout():
    earlier = until("a past minute has usage", lambda: {t for t in usage_times() if t < time.time() - 60}, 180, pause=2)
    martlet("update", "rollout", bundle("2"), "--soak", "10s", "--yes", "--timeout", "20m")
    assert {row["version"] for row in query("machine", "list")} == {"2"} and redis("get", "order") == "real"
    assert earlier <= usage_times(), "a reboot has lost the usage"


def api(path):
    token = browser().run("return localStorage.getItem('token')")
    return json.loads(curl(f"http://127.0.0.1:2389/api/{path}", "--header", f"Authorization: Bearer {token}")[1])


def await_deployment(page, after):
    page.sees(f"version {after + 1} is deployed", "[role=status]", 180)


def test_the_dashboard_alone_finds_a_traceback_and_rolls_back():
    up(RELEASE=5)
    up(RELEASE=6, BROKEN=1, code=1)
    broken, _, *earlier = history()
    next_standby("lab_data")
    page = browser()
    page.open("http://127.0.0.1:2389/#/")
    page.sees("was rolled back", ".projects")
    picture("overview")
    page.click("lab", ".projects")
    page.sees("certificate until")
    press(page, f"Logs of version {broken['version']}")
    page.sees("KeyError: release 6 is broken", ".log")
    press(page, "Follow")
    page.type("[type=search]", "release 6 is")
    until("only matches are shown", lambda: "Traceback" not in (text := page.text(".log")) and "KeyError" in text)
    page.click("", ".log")
    page.sees('File "/app/settings.py", line 12, in <module>', ".log")
    press(page, f"Roll back to version {earlier[0]['version']}")
    page.sees("'migrate' has run since", "dialog")
    picture("rollback")
    press(page, "Roll back")
    await_deployment(page, broken["version"])
    assert site() == "release 3 welcome two"

    press(page, "Scale web")
    page.run("document.querySelector('[name=replicas]').value = ''")
    page.type("[name=replicas]", "3\ue007")
    await_deployment(page, broken["version"] + 1)
    page.sees("3 of 3")
    press(page, "Restart web")
    press(page, "Restart")
    await_deployment(page, broken["version"] + 2)
    press(page, "Back up lab_data")
    press(page, "Back up now")
    page.sees("The backup is complete", "dialog", 180)
    press(page, "Close")
    events = martlet("events").stdout
    for words in ("roll back project 'lab'", "scale 'web' of project 'lab' to 3", "restart 'web'", "back up 'lab_"):
        assert f"root (dashboard) asked to {words}" in events, events
    look_at(page)


def look_at(page):
    page.sees("web@3 on", "table")
    assert page.run("return document.querySelectorAll('figure:not([hidden]) canvas').length") >= 3
    for theme in ("light", "dark"):
        page.click("Theme")
        for name, width, height in (("project", 1280, 1720), ("phone", 360, 3200)):
            page.resize(width, height)
            page.run("scrollTo(0, 0)")
            until("it fits", lambda width=width: page.run("return document.documentElement.scrollWidth") <= width)
            picture(f"{name}-{theme}")
    page.resize(1280, 900)
    assert page.errors() == []


def test_a_projects_owner_sees_only_that_project():
    page = browser()
    page.click("Sign out")
    page.type("[name=user]", "ci")
    page.type("[name=password]", "opensesame\ue007")
    page.sees("ci", "#user")
    page.open("http://127.0.0.1:2389/#/machines")
    page.click("lab", ".projects")
    page.sees("Restart all")
    page.sees("web release", ".log")
    assert "Back up" not in page.text("button") and page.text("nav a:not([hidden])") == "Projects"
    assert [row["project"] for row in api("projects")["rows"]] == ["lab"]
    assert all("error" in api(path) for path in ("projects/staging", "projects/staging/usage", "overview", "events"))
    press(page, "Restart web")
    press(page, "Restart")
    page.sees("ci (dashboard) asked to restart 'web'", ".events")


def test_a_project_is_removed_with_its_volumes():
    martlet("compose", "-p", "staging", "down", "--volumes", "--yes")
    assert {row["namespace"] for row in query("volume", "list")} == {"lab"} and redis("get", "order") == "real"
    assert not [name for name in query("secret", "list") if "staging" in str(name)]


if __name__ == "__main__":
    main(__doc__, globals(), setup)
