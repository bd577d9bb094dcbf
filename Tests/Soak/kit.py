"""kit.py ARCHIVE FRESH-ROOT: the kit's CLI in a root that has nothing else, and the ways to build a kit."""

import json
import os
import pathlib
import subprocess
import sys
import tarfile

import bucket
import ssh_hosts
from image_nodes import config_option, main, rig, until
from nodes import ROOT, rig_command
from releases import FOLDER, STATE, cluster, martlet

# nodes.py has put its folder on the path.
import conda_forge  # isort: skip

ARCHIVE, FRESH = pathlib.Path(sys.argv.pop(1)), pathlib.Path(sys.argv.pop(1))
EMPTY = FOLDER / "empty"
ENTER = 'mount -t proc proc "$0/proc" && mount --bind /dev "$0/dev" && exec chroot "$0" /martlet "$@"'


def command(*words):
    return ["outside", "env", "HOME=/tmp", "unshare", "--mount", "sh", "-c", ENTER, str(EMPTY), *words]


def setup():
    for name in ("proc", "dev", "tmp", "etc"):
        (EMPTY / name).mkdir(parents=True)
    subprocess.run(["tar", "-x", "-f", ARCHIVE, "-C", EMPTY], check=True)
    (EMPTY / "martlet").symlink_to(f"{ARCHIVE.name.removesuffix('.tar.gz')}/martlet")
    (EMPTY / "etc/hosts").write_text("10.99.0.1 member\n")
    cluster(1)
    subprocess.run(["cp", "-a", FOLDER / "cluster", EMPTY], check=True)
    os.environ["MARTLET_CONFIG"] = "/cluster/config"


def test_the_cli_needs_no_library_of_the_system():
    rig(*command("store", "put", "colour", "red", "--host", "member:2390"))
    assert martlet("store", "get", "colour").stdout == "red\n"


def test_the_load_generator_reads_the_config_and_removes_its_keys():
    load = EMPTY / ARCHIVE.name.removesuffix(".tar.gz") / "martlet-load"
    assert "errors 0" in rig("outside", load, "put", "--seconds", "1", "--config", EMPTY / "cluster/config").stdout
    assert martlet("store", "range", "--all", "--keys-only").stdout.split() == ["colour"]


def test_it_reaches_a_bucket():
    martlet("backup", "target", "set", bucket.start(fails_every=1000))
    martlet("backup", "create")
    requests = bucket.state()["requests"]
    rig(*command("backup", "list"))
    assert bucket.state()["requests"] > requests


def test_it_serves_the_dashboard():
    words = rig_command(*command("dashboard", "--no-browser", "--json"))
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True, start_new_session=True) as server:
        try:
            url = json.loads(server.stdout.readline())["url"].split("#")[0]
            for name in ("app.js", "chart.min.js"):
                until(f"it has {name}", lambda name=name: rig("outside", "curl", "-fs", url + name, check=False).stdout)
        finally:
            os.killpg(server.pid, 15)


def test_a_cluster_that_it_creates_has_patches_on():
    kit = EMPTY / ARCHIVE.name.removesuffix(".tar.gz")
    raw = STATE / "image" / f"{kit.name.replace('-kit', '')}.raw"
    ssh_hosts.prepare_ssh()
    del os.environ["MARTLET_CONFIG"]
    rig("down")
    with config_option(ssh_hosts.own_config()) as option:
        rig("up", "1", "--image", raw, *option)
    cli = ["outside", "env", f"HOME={FOLDER}", str(kit / "martlet")]
    create = [*cli, "cluster", "create", "core@10.99.0.1", "--yes"]
    assert "are not installed until" in rig(*create, "--no-patches").stdout
    assert "by itself, in the window Sun 02:00 4h UTC" in rig(*create).stdout
    assert "patches: on, in the window" in rig(*cli, "update", "status").stdout


def test_another_system_builds_it_in_a_container():
    """The image is the root of the stage 'fresh', with this host's toolchain."""
    info = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))
    toolchain = info["paths"]["runtimeResourcePath"].removesuffix("/lib/swift")
    settings = {
        "CONTAINERS_CONF": f'[containers]\nvolumes = ["{toolchain}:{toolchain}:ro"]\n'
        'default_ulimits = []\n'
        '[engine]\nevents_logger = "none"\ncgroup_manager = "cgroupfs"\n',
        "CONTAINERS_STORAGE_CONF": f'[storage]\ndriver = "vfs"\n'
        f'graphroot = "{FOLDER}/graph"\nrunroot = "{FOLDER}/run"\n',
    }
    variables = {"MARTLET_KIT_IMAGE": "localhost/fresh", "MARTLET_STATE": str(FOLDER / "state")}
    variables["MARTLET_CACHE"] = os.environ.get("MARTLET_CACHE") or str(ROOT / ".martlet/cache")
    for name, text in settings.items():
        (FOLDER / name).write_text(text)
        variables[name] = str(FOLDER / name)
    script = f"""
        cp -a {FRESH} {FOLDER}/fresh
        apt-config dump Acquire | grep -iE '^Acquire::(Check-|https?::Proxy)' \\
            >{FOLDER}/fresh/etc/apt/apt.conf.d/50-host || :
        tar -C {FOLDER}/fresh -c . |
            podman import --quiet --change 'ENV PATH=/usr/sbin:/usr/bin:{toolchain}/bin' - localhost/fresh >&2
        compose/kit --fast --version 7
    """
    built = subprocess.check_output(["sh", "-ec", script], cwd=ROOT, env=os.environ | variables, text=True).strip()
    subprocess.run(["sha256sum", "--check", f"{built}.sha256"], cwd=os.path.dirname(built), check=True)
    with tarfile.open(built) as archive:
        names = set(archive.getnames())
    assert {f"martlet-kit-7/release/martlet-7.{kind}" for kind in ("update", "builder.tar")} <= names
    kit = built.removesuffix(".tar.gz")
    inspect = ["release", "inspect", f"{kit}/release/martlet-7.update", "--trust", f"{kit}/release/release.pub"]
    subprocess.run([f"{kit}/martlet", *inspect], check=True)


def test_the_workflow_passes_actionlint():
    subprocess.run([conda_forge.program("actionlint", "actionlint"), *ROOT.glob(".github/workflows/*.yml")], check=True)


main(__doc__, globals(), setup)
