"""A Django site with uploads and a Celery worker is installed, migrated and rolled back under load."""

import contextlib
import hashlib
import json
import shutil

from compose_program import PROJECT, Program, acknowledged, ask, await_health, begin, compose, crash, fail_to_deploy
from compose_program import finish, get, images, layers, publish, replace, services
from image_nodes import main, needs, until

MANAGE = "run", "--rm", "--build", "web", "python", "manage.py"
VIEWS = "photos/views.py"


def checksum(name):
    return hashlib.sha256(name.encode() * 1000).hexdigest()


def uploads(field):
    """The names of the uploads whose checksum is right: "stored" is that of the file, "checksum" the worker's."""
    return {row["file"] for row in json.loads(get("http://photos.test/uploads")) if row[field] == checksum(row["file"])}


SITE = Program("django", lambda: uploads("stored"))


@contextlib.contextmanager
def working(title, may_fail=False):
    """No task may be lost either. Celery looks for those of a dead worker only every 100 seconds."""
    with SITE.keeping_data(title, may_fail):
        yield
    names = acknowledged()
    until("the worker has done every task", lambda: not names - uploads("checksum"), 300)


@contextlib.contextmanager
def edited(name, old, new):
    replace(name, old, new)
    try:
        yield
    finally:
        replace(name, new, old)


def versions():
    """The ingress of a machine asks the replicas in turn."""
    return {ask("http://photos.test/version") for _ in range(6)}


def boot():
    SITE.boot()
    (PROJECT / "base").mkdir()
    for name in ("base", "python", "packages-2.5.1", "packages-2.6.0"):
        shutil.copy(f"{layers()}/{name}.tar.gz", PROJECT / "base")
    publish("postgres", "library/postgres:17")
    publish("redis", "library/redis:8")


def test_it_is_installed():
    assert "Applying photos.0001_initial... OK" in compose(*MANAGE, "migrate").stdout
    compose("up", "-d", "--build")
    assert versions() == {"1"}
    assert set(services()) == {"web", "worker", "db", "redis"}
    SITE.start_client()
    with working("a command in a replica"):
        add_user = "python", "manage.py", "createsuperuser", "--noinput", "--username=admin", "--email=a@example.org"
        done = compose("exec", "-T", "-e", "DJANGO_SUPERUSER_PASSWORD=only-for-tests", "web", *add_user)
        assert "Superuser created" in done.stdout


@needs(test_it_is_installed)
def test_an_upgrade_with_migrations():
    shutil.copy(PROJECT / "next/0002_caption.py", PROJECT / "photos/migrations")
    replace("photos/models.py", "    # The worker", '    caption = models.TextField(db_default="")\n    # The worker')
    replace("Dockerfile", "packages-2.5.1", "packages-2.6.0")
    replace(VIEWS, 'VERSION = "1"', 'VERSION = "2"')
    earlier = acknowledged()
    with working("an upgrade"):
        applied = compose(*MANAGE, "migrate").stdout
        assert "photos.0002_caption... OK" in applied and "django_celery_results.0012" in applied
        assert versions() == {"1"}, "'run' has deployed the new version"
        compose("up", "-d", "--build")
        assert versions() == {"2"}
    rows = json.loads(get("http://photos.test/uploads"))
    assert earlier <= {row["file"] for row in rows if row["caption"] == "migrated"}


@needs(test_an_upgrade_with_migrations)
def test_a_migration_that_fails():
    before, added = images(), PROJECT / "photos/migrations/0003_unique.py"
    shutil.copy(PROJECT / "next" / added.name, added)
    try:
        with working("a failed migration"):
            errors = compose(*MANAGE, "migrate", code=1).stderr
    finally:
        added.unlink()
    assert errors.count("django.db.utils.IntegrityError") == 1, "it must run once, and show its error"
    assert images() == before


@needs(test_an_upgrade_with_migrations)
def test_a_version_that_fails_only_the_images_healthcheck():
    with working("a broken site"), edited(VIEWS, "HttpResponse(VERSION)", "HttpResponse(RELEASE)"):
        fail_to_deploy("name 'RELEASE' is not defined", "--build")
        assert versions() == {"2"}


@needs(test_an_upgrade_with_migrations)
def test_a_broken_worker_takes_the_site_back_too():
    with working("a broken worker"), edited(VIEWS, 'VERSION = "2"', 'VERSION = "broken"'):
        with edited("compose.yaml", "--app photos.tasks", "--app photos.jobs"):
            fail_to_deploy("photos.jobs was not found", "--build")
        assert versions() == {"2"}


@needs(test_it_is_installed)
def test_scaling():
    with working("scaling"):
        for count in (3, 2):
            compose("up", "-d", "--scale", f"web={count}")
            assert services()["web"]["healthy"] == count


@needs(test_an_upgrade_with_migrations)
def test_a_crash_during_a_deployment():
    """The machine has the uploads. The deployment may end either way, but `up` must tell the truth."""
    name = services()["web"]["machines"][0]
    replace(VIEWS, 'VERSION = "2"', 'VERSION = "3"')
    with working(f"a crash of {name}", may_fail=True):
        up = begin("up", "-d", "--build")
        until("a replica has the new version", lambda: "3" in versions(), 600)
        assert up.poll() is None, "the deployment has ended before the crash"
        crash(name)
        expected = {0: "3", 1: "2"}[finish(up, code=None).returncode]
        await_health()
        until(f"only version {expected} is served", lambda: versions() == {expected})
        compose("up", "-d", "--build")
        assert versions() == {"3"}


@needs(test_it_is_installed)
def test_confined():
    credential = SITE.confine()
    with working("a command of its deployer"):
        compose(*MANAGE, "migrate", credential=credential)
    SITE.move_and_restore(credential)


main(__doc__, globals(), boot)
