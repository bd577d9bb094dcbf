"""Gitea with PostgreSQL is installed, backed up, upgraded beside a drain and rolled back under load."""

import itertools
import json
import shutil
import subprocess
import tarfile
import uuid

from application import machines
from compose_program import PROJECT, Program, ask, begin, compose, fail_to_deploy, finish, get, publish, replace
from compose_program import services
from image_nodes import main, needs, rig, until
from nodes import throughout
from releases import FOLDER, martlet

API = "http://git.test/api/v1"
GITEA = "exec", "-T", "-u", "git", "server", "gitea"
KEY, CLONE = FOLDER / "key", FOLDER / "notes"
# Gitea's number for the schema, and the length of the column that its last migration has changed.
SCHEMA = """SELECT version, character_maximum_length FROM version, information_schema.columns
    WHERE table_name = 'comment' AND column_name = 'tree_path'"""


def titles():
    for page in itertools.count(1):
        issues = json.loads(get(f"{API}/repos/soak/notes/issues?limit=50&sort=oldest&page={page}"))
        if not issues:
            return
        yield from (issue["title"] for issue in issues)


SERVER = Program("gitea", titles)


def sql(statement):
    return compose("exec", "-T", "db", "psql", "-U", "gitea", "-Atc", statement).stdout.strip()


def version():
    return json.loads(ask(f"{API}/version") or "{}").get("version")


def git(*words):
    """SSH refuses a server whose key is not the first that it saw."""
    known = f"-o HostKeyAlias=gitea -o UserKnownHostsFile={FOLDER}/known_hosts -o StrictHostKeyChecking=accept-new"
    settings = [f"core.sshCommand=ssh -F none -i {KEY} -o BatchMode=yes {known}", "user.name=soak", "user.email=<>"]
    options = [word for setting in settings for word in ("-c", setting)]
    return rig("outside", "git", "-C", str(CLONE), *options, *map(str, words)).stdout


def push_a_commit():
    """Over SSH. The server must still have the commit that was pushed last, and every machine gives the new one."""
    remotes = [f"ssh://git@{address}:222/soak/notes.git" for address in machines().values()]
    assert git("ls-remote", remotes[0], "main").split()[:1] == git("for-each-ref", "--format=%(objectname)").split()
    git("commit", "--allow-empty", "--message", uuid.uuid4().hex)
    git("push", remotes[-1], "main")
    for remote in remotes:
        git("clone", remote, FOLDER / "copy")
        assert git("-C", FOLDER / "copy", "rev-parse", "origin/main") == git("rev-parse", "main"), remote
        shutil.rmtree(FOLDER / "copy")


def boot():
    SERVER.boot()
    publish("postgres", "library/postgres:17")
    for tag in ("1.25.4", "1.25.5", "broken"):
        publish(f"gitea-{tag}", f"gitea/gitea:{tag}")
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", KEY], check=True)
    subprocess.run(["git", "init", "--quiet", "--initial-branch=main", CLONE], check=True)


def test_it_is_installed():
    compose("up", "-d")
    assert version() == "1.25.4"
    account = "--username=soak", "--password=only-for-tests", "--email=soak@example.org", "--admin"
    compose(*GITEA, "admin", "user", "create", *account)
    created = compose(*GITEA, "admin", "user", "generate-access-token", "--username=soak", "--scopes=all", "--raw")
    token, key = created.stdout.strip(), KEY.with_suffix(".pub").read_text()
    for path, body in {"repos": {"name": "notes"}, "keys": {"title": "soak", "key": key}}.items():
        assert ask(f"{API}/user/{path}", "--header", f"Authorization: token {token}", "--json", json.dumps(body))
    push_a_commit()
    SERVER.start_client("--token", token)


@needs(test_it_is_installed)
def test_the_clusters_checks_do_not_make_ssh_shut_out_its_clients():
    def is_served():
        return all(git("ls-remote", f"ssh://git@{address}:222/soak/notes.git") for address in machines().values())

    throughout("every machine serves SSH", is_served, 60)


@needs(test_it_is_installed)
def test_a_backup_by_its_manual():
    with SERVER.keeping_data("a backup", may_fail=False):
        dump = "gitea dump -c /data/gitea/conf/app.ini --type tar --file dump.tar"
        compose("exec", "-T", "-u", "git", "-w", "/tmp", "server", "bash", "-c", dump)
        compose("cp", "server:/tmp/dump.tar", ".")
    with tarfile.open(PROJECT / "dump.tar") as archive:
        assert b'INSERT INTO "issue"' in archive.extractfile("gitea-db.sql").read()
        head = archive.extractfile("repos/soak/notes.git/refs/heads/main").read()
    assert head.decode() == git("rev-parse", "main")


@needs(test_it_is_installed)
def test_an_upgrade_with_a_migration():
    """The two releases have one schema. So the test undoes Gitea's last migration, and the new one must repeat it."""
    assert sql(SCHEMA) == "323|4000"
    sql("ALTER TABLE comment ALTER tree_path TYPE varchar(255); UPDATE version SET version = 322")
    replace("compose.yaml", "gitea:1.25.4", "gitea:1.25.5")
    with SERVER.keeping_data("an upgrade"):
        compose("pull")
        assert (version(), sql(SCHEMA)) == ("1.25.4", "322|255"), "'pull' has deployed the new version"
        compose("up", "-d")
        assert (version(), sql(SCHEMA)) == ("1.25.5", "323|4000")
    push_a_commit()


@needs(test_an_upgrade_with_a_migration)
def test_a_broken_version_whose_container_keeps_running():
    replace("compose.yaml", "gitea:1.25.5", "gitea:broken")
    try:
        with SERVER.keeping_data("a broken version"):
            fail_to_deploy("/app/gitea/gitea: not found")
            assert version() == "1.25.5"
    finally:
        replace("compose.yaml", "gitea:broken", "gitea:1.25.5")
    push_a_commit()


@needs(test_an_upgrade_with_a_migration)
def test_the_way_back_beside_a_drain():
    name = services()["server"]["machines"][0]
    replace("compose.yaml", "gitea:1.25.5", "gitea:1.25.4")
    with SERVER.keeping_data(f"a drain of {name}"):
        up = begin("up", "-d")
        until("the deployment has stopped the server", lambda: version() != "1.25.5")
        assert up.poll() is None, "the deployment has ended before the drain"
        martlet("machine", "drain", name, "--move-volumes", "--timeout", "10m")
        finish(up)
    assert version() == "1.25.4"
    assert all(name not in row["machines"] for row in services().values())
    push_a_commit()
    martlet("machine", "uncordon", name)


@needs(test_it_is_installed)
def test_down_and_up():
    with SERVER.keeping_data("down and up"):
        compose("down")
        compose("up", "-d")
    push_a_commit()


@needs(test_it_is_installed)
def test_confined():
    """The first installation of a confined project comes last, because PostgreSQL and Gitea change owners then."""
    credential = SERVER.confine("--grant=port=222", "--grant=port=3000")
    push_a_commit()
    SERVER.move_and_restore(credential)
    push_a_commit()
    replace("compose.yaml", "./gitea:", "files:")
    replace("compose.yaml", "./postgres:", "db:")
    replace("compose.yaml", "\nservices:", "\nvolumes: {files: {}, db: {}}\nservices:")
    compose("up", "-d", "--yes", credential=credential)
    assert version() and sql('SELECT count(*) FROM "user"') == "0"


main(__doc__, globals(), boot)
