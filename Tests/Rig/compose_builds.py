"""What `martlet compose up` builds, exports and prints, with the real buildah and podman. n2 is a worker.

The tests run in order. Most services have no replica, because only their images matter.
"""

import gzip
import json
import os
import shutil
import sys

from clusters import TWO_WITH_REGISTRY
from container_images import layer, registry
from image_archives import builder_environment, pack, tar
from image_nodes import main, rig, slow, until
from releases import FOLDER, command, martlet, query, sh

PROJECT = FOLDER / "builds"
CALLS = FOLDER / "builder-calls"
TERMINAL = (sys.executable, "-c", "import pty, sys; pty.spawn(sys.argv[1:])")
IDLE = {"build": ".", "scale": 0}


def workstation(*words, code=0):
    """Runs a command whose calls of buildah are logged."""
    path = f"{FOLDER}/logging:{os.environ['PATH']}"
    variables = {**builder_environment(), "PATH": path, "BUILDAH_ISOLATION": "chroot"}
    CALLS.write_text("")
    settings = [f"{name}={value}" for name, value in variables.items()]
    done = rig("outside", "env", *settings, *map(str, words), check=False)
    assert done.returncode == code, done
    return done


def buildah(*words):
    return workstation("buildah", *words).stdout


def write(name, text):
    (PROJECT / name).parent.mkdir(parents=True, exist_ok=True)
    (PROJECT / name).write_text(text)


def define(dockerfile, **services):
    write("Dockerfile", dockerfile)
    write("compose.yaml", json.dumps({"services": services}))


def compose(*words, code=0, wrapper=()):
    return workstation(*wrapper, *command("compose", "-f", PROJECT / "compose.yaml", *words)[2:], code=code)


def up(*words):
    """Returns the builder's builds and exports, and the services that have changed."""
    changes = json.loads(compose("up", "--json", "--remove-orphans", *words).stdout)["changes"]
    verbs = [verb for verb in CALLS.read_text().split() if verb in ("build", "push")]
    return verbs + sorted(change["service"] for change in changes)


def make_base(version):
    """It has the OCI format, as most images of a registry do."""
    folder = FOLDER / "base"
    folder.mkdir(exist_ok=True)
    (folder / "Dockerfile").write_text("FROM scratch\nADD root.tar /\n")
    (folder / "root.tar").write_bytes(layer(version))
    buildah("build", "--quiet", "--tag", "localhost/box:1", folder)


def setup():
    wrapper = FOLDER / "logging" / "buildah"
    wrapper.parent.mkdir(exist_ok=True)
    wrapper.write_text(f'#!/bin/sh\necho "$1" >>{CALLS}\nexec {shutil.which("buildah")} "$@"\n')
    wrapper.chmod(0o755)
    make_base("first")
    write("app/code", "1")


def test_a_shared_image_is_built_and_exported_once():
    shared = IDLE | {"image": "app"}
    define("FROM localhost/box:1\nCOPY app /app\n", a=shared, b=shared, c=IDLE)
    # buildah takes the layers of this build, whose format it converts when it exports them.
    buildah("build", "--quiet", "--layers", PROJECT)
    assert up() == ["build", "push", "a", "b", "c"]
    assert up() == []
    assert up("--build") == ["build"]


def test_only_a_change_of_an_input_runs_the_builder():
    write(".dockerignore", "**/*.log\n")
    up()
    write("app/debug.log", "ignored")
    write("notes", "not copied")
    assert up() == []
    write("app/code", "2")
    assert up() == ["build", "push", "a", "b", "c"]
    write("app/code", "3")
    compose("build")
    assert up("--no-build") == ["a", "b", "c"]
    make_base("second")
    assert up() == ["build", "push", "a", "b", "c"]


def test_a_changed_argument_is_deployed():
    script = "trap exit TERM; sleep 999 & wait"
    write("Dockerfile.dockerignore", "notes\n")
    for release in ("1", "2"):
        web = {"build": {"args": {"RELEASE": release}}, "command": ["sh", "-c", script], "restart": "always"}
        define("FROM localhost/box:1\nARG RELEASE\nENV RELEASE=$RELEASE\nCOPY . /all\n", web=web)
        up()
        assert compose("exec", "web", "sh", "-c", "test ! -e /all/notes && echo $RELEASE").stdout == f"{release}\n"
    assert up() == []


def test_the_builders_output_is_shown_on_request_and_after_a_failure():
    define("FROM scratch\nCOPY app /app\n", web=IDLE)
    errors = compose("up").stderr
    assert "building 'web'" in errors and "STEP" not in errors, errors
    assert "STEP 2/2" in compose("--progress", "plain", "up", "--build").stderr
    screen = compose("up", "--build", wrapper=TERMINAL).stdout
    assert "\x1b[Kbuilding 'web'" in screen and "martlet: building" not in screen, screen
    assert "building" not in compose("up", "--build", "--progress=quiet").stderr
    define("FROM scratch\nCOPY absent /app\n", web=IDLE)
    errors = compose("up", code=1).stderr
    assert "STEP 2/2: COPY absent" in errors and "cannot build 'localhost/builds-web'" in errors, errors


@slow
def test_targets_platforms_and_options_reach_the_builder():
    def architecture():
        return buildah("inspect", "--type=image", "--format={{.Docker.Architecture}}", "builds-web").strip()

    stages = "FROM scratch AS one\nCOPY app /one\nFROM scratch AS two\nCOPY app /two\n"
    for target in ("one", "two"):
        define(stages, web=IDLE | {"build": {"target": target}})
        assert up() == ["build", "push", "web"]
    assert architecture() == sh("n1", "podman info --format {{.Host.Arch}}")
    define(stages, web=IDLE | {"platform": "linux/riscv64"})
    assert up() == ["build", "push", "web"] and architecture() == "riscv64"
    for option in ("pull", "no_cache"):
        define(stages, web=IDLE | {"build": {option: True}})
        assert up()[0] == up()[0] == "build"


@slow
def test_the_triggers_of_a_base_image_may_copy_any_file():
    write("triggers/Dockerfile", "FROM scratch\nONBUILD COPY notes /notes\n")
    buildah("build", "--quiet", "--format=docker", "--tag", "localhost/triggers", PROJECT / "triggers")
    (PROJECT / "Dockerfile.dockerignore").unlink(missing_ok=True)
    define("FROM localhost/triggers\nCOPY app /app\n", web=IDLE)
    for text in ("1", "2"):
        write("notes", text)
        assert up() == ["build", "push", "web"]


@slow
def test_a_changed_file_that_a_run_mounts_is_deployed():
    define("FROM localhost/box:1\nRUN --mount=type=bind,source=lock,target=/lock cp /lock /copy\n", web=IDLE)
    for text in ("1", "2"):
        write("lock", text)
        assert up() == ["build", "push", "web"]


@slow
def test_podman_skips_and_notices_the_same():
    def deploy(release):
        web = {"build": {"args": {"RELEASE": release}}, "scale": 0}
        sh("n1", f"echo '{json.dumps({'services': {'web': web}})}' >/run/other/compose.yaml")
        return sh("n1", "cd /run/other && XDG_CACHE_HOME=/run/other/cache martlet compose up 2>&1")

    recipe = "FROM scratch\nCOPY Dockerfile /\nARG RELEASE\nENV RELEASE=$RELEASE\n"
    sh("n1", f"mkdir /run/other && printf '{recipe}' >/run/other/Dockerfile")
    assert "pushed" in deploy("1") and "pushed" in deploy("2")
    assert "RELEASE=2" in sh("n1", "podman inspect --format {{.Config.Env}} other-web")
    assert "building" not in deploy("2")
    martlet("compose", "-p", "other", "down")


@slow
def test_many_layers_share_connections_and_a_failed_fetch_is_repeated():
    layers = [tar({f"file{number}": b"x"}) for number in range(249)]
    below = [registry.Layer(gzip.compress(each), registry.digest(each)) for each in layers]
    path, _ = pack("layers:1", "layers", *registry.image(tar({"top": b"x"}), {}, below))
    established = "ss -Htn state established dport = :2385"
    until("the connections of earlier fetches are closed", lambda: not sh("n2", established))
    opening = "tcp dport 2385 tcp flags == syn"
    rules = f"{opening} counter; {opening} limit rate 1/hour burst 2 packets reject with tcp reset"
    sh("n2", f"nft 'table ip fetches {{ chain out {{ type filter hook output priority 0; {rules}; }}; }}'")
    try:
        assert "252 of 252 blobs); kept on 2 machines" in martlet("image", "push", path).stdout
        connections = int(sh("n2", "nft list table ip fetches").split("counter packets ")[1].split()[0])
    finally:
        sh("n2", "nft delete table ip fetches")
    assert 2 < connections < 10, connections


def cleanup():
    martlet("compose", "-p", "builds", "down")
    for row in query("image", "list"):
        if row["tags"]:
            martlet("image", "remove", *row["tags"], *(["--namespace", row["namespace"]] if row["namespace"] else []))


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
