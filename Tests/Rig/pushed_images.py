"""Images that are pushed to the cluster, without a registry. n1 to n3 are members, and n4 is a worker.

The tests run in order.
"""

import base64
import json

from clusters import FOUR_WITH_REGISTRY
from container_images import layer, registry
from image_archives import BASE, archive, builder_environment
from image_nodes import destructive, main, needs, node, reboot, rig, slow, until
from releases import FOLDER, command, martlet, query, sh

MACHINES = ("n1", "n2", "n3", "n4")
BLOBS = "/var/lib/martlet/scheduler/.blobs"


def push(*words):
    return json.loads(martlet("image", "push", *words, "--json").stdout)[0]


def listed(digest):
    images = until("the images are listed", lambda: [rows] if (rows := query("image", "list")) is not None else None)[0]
    return next((row for row in images if row["digest"] == digest), None)


def start(unit, image, machine, *options):
    """Returns the version of the image that the unit runs."""
    path = FOLDER / f"{unit}.container"
    path.write_text(f"[Container]\nImage={image}\nStopTimeout=0\n[X-Fleet]\nMachineID={machine}\n")
    martlet("unit", "start", path, *options)
    return martlet("unit", "exec", unit, *options, "--", "cat", "/app/version").stdout


def files(name):
    return set(sh(name, f"test ! -e {BLOBS} || ls {BLOBS}").split())


def keepers(digest, machines=MACHINES):
    return [name for name in machines if digest[7:] in files(name)]


def test_a_pushed_image_runs_on_members_and_workers_with_its_digest():
    path, digest = archive("shop:1", "first")
    pushed = push(path)
    assert (pushed["digest"], pushed["names"], pushed["sent_blobs"]) == (digest, ["shop:1"], 4), pushed
    assert pushed["copies"] >= 2 and len(keepers(digest)) >= 2
    assert start("tagged", "shop:1", "n3") == "first"
    assert start("pinned", f"shop@{digest}", "n4") == "first"
    assert sh("n4", "podman inspect --format {{.ImageDigest}} pinned") == digest
    assert "in use by 'pinned.service', 'tagged.service'" in martlet("image", "remove", "shop:1", code=1).stderr


@needs(test_a_pushed_image_runs_on_members_and_workers_with_its_digest)
def test_a_push_sends_only_the_changed_layer_and_a_unit_keeps_its_digest():
    path, digest = archive("shop:1", "second", filler=10_000, as_list=True)
    pushed = push(path)
    print(f"     sent {pushed['sent_bytes']:,} bytes for 10,000 random ones on a layer of {len(BASE.compressed):,}")
    assert pushed["digest"] == digest and 10_000 < pushed["sent_bytes"] < 12_000, pushed
    assert push(path)["sent_bytes"] == 0
    assert start("newer", "shop:1", "n4") == "second"
    # The second load left out the layer that podman had, and did not have to be repeated with it.
    assert sh("n4", "journalctl -o cat _PID=1 | grep -c '^Started.*podman pull'") == "2"
    martlet("unit", "restart", "tagged")
    assert martlet("unit", "exec", "tagged", "--", "cat", "/app/version").stdout == "first"


def test_an_image_of_the_local_podman_keeps_its_health_check():
    recipe = f"FROM {sh('n3', 'podman inspect --format {{.Image}} tagged')}\nHEALTHCHECK CMD true\n"
    sh("n3", f"mkdir /run/build && printf '{recipe}' >/run/build/Dockerfile")
    sh("n3", "podman build --quiet --format docker --tag checked /run/build")
    assert "kept on" in sh("n3", "martlet image push checked")
    assert "sent 0 B" in sh("n3", "podman save checked | martlet image push -")
    assert sh("n3", "ls /var/tmp | grep -c martlet-image || true") == "0"
    martlet("run", "checked", "--name", "checked", "--", "sh", "-c", "trap exit TERM; sleep 999 & wait")
    node(query("unit", "list", "checked@1")[0]["machines"][0]["machine"], "podman", "healthcheck", "run", "checked-1")


def test_a_workstation_needs_one_working_tool():
    def workstation(*words, **variables):
        settings = [f"{name}={value}" for name, value in {**builder_environment(), **variables}.items()]
        return rig("outside", "env", *settings, *map(str, words), check=False)

    context = FOLDER / "context"
    context.mkdir()
    (context / "Dockerfile").write_text("FROM scratch\nADD root.tar /\nCMD [\"sleep\", \"999\"]\n")
    (context / "root.tar").write_bytes(layer("built"))
    built = workstation("buildah", "build", "--tag", "built:1", context)
    assert built.returncode == 0, built.stderr
    pushing = command("image", "push", "built:1")[2:]
    assert "need a working podman, buildah or docker" in workstation(*pushing, PATH="/none", MARTLET_BUILDER="").stderr
    assert "cannot find the local image 'absent'" in workstation(*pushing[:-1], "absent").stderr
    assert "3 of 3 blobs" in workstation(*pushing).stdout
    assert "0 of 3 blobs" in workstation(*pushing).stdout
    assert start("built", "localhost/built:1", "n4") == "built"


def test_a_namespaces_role_pushes_only_its_own_images():
    martlet("store", "role", "add", "team")
    martlet("store", "user", "add", "team:opensesame")
    martlet("store", "user", "grant-role", "team", "team")
    user, (path, _) = ("--user", "team:opensesame"), archive("shop:1", "team")
    assert "role grant ROLE --units-of" in martlet("image", "push", path, *user, code=1).stderr
    martlet("store", "role", "grant", "team", "--units-of", "team")
    martlet("compose", "confine", "team", "--off", "--yes")
    for scope in ((), ("--namespace", "other")):
        assert "permission denied" in martlet("image", "push", path, *user, *scope, code=1).stderr
    own = (*user, "--namespace", "team")
    push(path, *own)
    assert start("web", "shop:1", "n4", *own) == "team"
    push(path, "--name", "spare", *own)
    martlet("image", "remove", "spare", *own)
    assert [row["units"] for row in query("image", "list") if row["tags"] == ["shop:1"]] == [
        ["newer.service"],
        ["team:web.service"],
    ]


def age(digest):
    """Says that the image has been unused since 1970."""

    def transact(operation):
        done = rig(*command("store", "txn", "--json")[1:], stdin=json.dumps({"success": [operation]}))
        return json.loads(done.stdout)

    key = base64.b64encode(f"\0pushed/names//image/old@{digest}".encode()).decode()
    pair = transact({"range": {"key64": key}})["responses"][0]["range"]["pairs"][0]
    # The last value of a field counts, and this is 1 for unused_since.
    value = base64.b64decode(pair["value64"]) + b"\x28\x01"
    transact({"put": {"key64": key, "value64": base64.b64encode(value).decode()}})


def test_unused_images_are_collected_and_their_blobs_deleted():
    old, new = (push(archive("old:1", version)[0])["digest"] for version in ("replaced", "current"))
    until("the replaced image is marked", lambda: listed(old)["unused_since"])
    for digest in (new, old):
        age(digest)
    until("it is collected", lambda: listed(old) is None and not keepers(old))
    assert listed(new)["unused_since"] is None
    martlet("image", "remove", "old:1")
    until("its blobs are deleted", lambda: not keepers(new))
    assert len(keepers(registry.digest(BASE.compressed))) >= 2


def test_damaged_and_lost_copies_are_replaced():
    digest = push(archive("kept:1", "kept")[0])["digest"]
    first, *others = keepers(digest)
    sh(first, f"printf damaged >{BLOBS}/{digest[7:]}")
    assert start("kept", "kept:1", first) == "kept"
    damaged = f"test \"$(cat {BLOBS}/{digest[7:]} 2>/dev/null | head -c 7)\" != damaged"
    until("the damaged copy is gone", lambda: node(first, "sh", "-c", damaged, check=False).returncode == 0)
    until("there are two again", lambda: len(keepers(digest)) >= 2 and listed(digest)["copies"] >= 2)
    rig("crash", others[0])
    alive = [name for name in MACHINES if name != others[0]]
    assert start("meanwhile", "kept:1", "n4") == "kept"
    until("two others have it", lambda: len(keepers(digest, alive)) == 2)
    rig("start", others[0])
    until("all are back", lambda: sum(row["there"] for row in query("machine", "list") or []) == len(MACHINES))


def deploy_site(project, page, code=0, **keys):
    """Deploys a service that mounts a large folder with this page, and exits if the page is 'broken'."""
    folder = FOLDER / project
    (folder / "site").mkdir(parents=True, exist_ok=True)
    (folder / "site" / "large").write_text("x" * 200_000)
    (folder / "site" / "page").write_text(page)
    script = "grep broken /site/page && exit 1; trap exit TERM; sleep 999 & wait"
    keys |= {"image": "shop:1", "command": ["sh", "-c", script], "restart": "always", "volumes": ["./site:/site:ro"]}
    (folder / "compose.yaml").write_text(json.dumps({"services": {"web": keys}}))
    return martlet("compose", "-f", folder / "compose.yaml", "up", code=code)


def pages(project, machines=MACHINES):
    """By machine, the pages that the project's containers see."""
    script = f"podman ps -qf name={project}_web | xargs -rI@ podman exec @ cat /site/page || true"
    return {name: text for name in machines if (text := sh(name, script))}


@slow
@needs(test_a_pushed_image_runs_on_members_and_workers_with_its_digest)
def test_a_large_folder_follows_its_replicas_through_edits_a_rollback_and_a_crash():
    def await_two():
        until("the update's extra replica has stopped", lambda: len(pages("site")) == 2)

    for page in ("1", "2"):
        deploy_site("site", page, scale=2)
        assert set(pages("site").values()) == {page}
        await_two()
    assert "back at its previous version" in deploy_site("site", "broken", code=1, scale=2).stderr
    await_two()
    lost = max(pages("site"))
    node(lost, "podman", "image", "prune", "--all", "--force", check=False)
    assert list(pages("site").values()) == ["2"] * 2
    rig("crash", lost)
    until("both run elsewhere", lambda: "".join(pages("site", set(MACHINES) - {lost}).values()) == "22")
    rig("start", lost)
    until("all are back", lambda: sum(row["there"] for row in query("machine", "list") or []) == len(MACHINES))
    martlet("compose", "-p", "site", "down")

    def is_collected():
        sh(lost, "/usr/lib/martlet/bin/martlet-container gc --force")
        return "martlet-files" not in sh(lost, "podman volume ls; podman images")

    until("what the crash has left is collected", is_collected)


@slow
def test_a_holder_that_hangs_is_skipped():
    digest = push(archive("slow:1", "slow")[0])["digest"]
    rule = f"ip daddr 10.99.0.{keepers(digest)[0][1:]} tcp dport 2385 drop"
    sh("n4", f"nft 'table ip hang {{ chain out {{ type filter hook output priority 0; {rule}; }}; }}'")
    assert start("patient", "slow:1", "n4") == "slow"
    sh("n4", "nft delete table ip hang")


@slow
def test_health_reports_a_lost_image_until_it_is_pushed_again():
    def kinds():
        return [row["kind"] for row in (query("health") or {})["problems"] if row["subject"] == "lost:1"]

    path, digest = archive("lost:1", "lost")
    push(path)
    for name in keepers(digest):
        sh(name, f"rm {BLOBS}/{digest[7:]}")
    until("it is reported", lambda: kinds() == ["image-lost"])
    unit = FOLDER / "waiting.container"
    unit.write_text("[Container]\nImage=lost:1\nStopTimeout=0\n[X-Fleet]\nMachineID=n4\n")
    martlet("unit", "start", unit, "--no-block")
    until("the unit waits", lambda: "pulling" in martlet("unit", "list", "waiting").stdout)
    assert push(path)["sent_blobs"] == 1
    until("it is cleared", lambda: kinds() == [])
    until("the unit runs", lambda: node("n4", "systemctl", "is-active", "waiting", check=False).returncode == 0)
    assert "cannot pull 'lost" not in sh("n4", "journalctl -o cat -u martlet-scheduler")
    martlet("unit", "destroy", "waiting", "--yes")


@slow
def test_a_full_disk_fails_the_push_and_leaves_nothing_behind():
    def mount(name, verb):
        sh(name, f"mkdir -p {BLOBS} && systemctl stop martlet-scheduler && {verb} {BLOBS}")
        sh(name, "systemctl start martlet-scheduler")

    full = MACHINES[1:]
    for name in full:
        mount(name, "mount -t tmpfs -o size=258m full")
    until("all are online", lambda: sum(row["there"] for row in query("machine", "list") or []) == len(MACHINES))
    path, digest = archive("large:1", "large", filler=8 << 20)
    assert "the disk is full" in martlet("image", "push", path, code=1).stderr
    leftovers = f"find {BLOBS} -size +4M -o -name '*.part'"
    until("nothing is left", lambda: not keepers(digest) and not any(sh(name, leftovers) for name in MACHINES))
    for name in full:
        mount(name, "umount")
    assert push(path)["copies"] >= 2


@slow
@needs(test_a_push_sends_only_the_changed_layer_and_a_unit_keeps_its_digest)
@destructive
def test_a_unit_starts_after_a_reboot_without_the_store():
    deploy_site("global", "1", deploy={"mode": "global"})
    for name in MACHINES[:3]:
        rig("poweroff", name)
    reboot("n4")
    running = ("podman", "exec", "newer", "cat", "/app/version")
    until("it runs", lambda: node("n4", *running, check=False).stdout == "second")
    until("the one with a large folder runs", lambda: pages("global", ["n4"]) == {"n4": "1"})


def cleanup():
    for row in query("image", "list"):
        if row["tags"]:
            martlet("image", "remove", *row["tags"], *(["--namespace", row["namespace"]] if row["namespace"] else []))
    for noun in ("user", "role"):
        martlet("store", noun, "delete", "team", "--yes")


if __name__ == "__main__":
    main(__doc__, globals(), cluster=FOUR_WITH_REGISTRY, cleanup=cleanup)
