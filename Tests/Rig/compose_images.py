"""`martlet compose up` knows the images that it deploys, and the cluster keeps them."""

import json
import shutil

from clusters import TWO_WITH_REGISTRY
from compose_units import inside
from container_images import REGISTRY, push
from image_nodes import destructive, main, node, slow, until
from nodes import rig_folder
from releases import FOLDER, martlet, problem_kinds, query

SERVE = ["sh", "-c", "trap exit TERM; httpd -p 3000 -h /app; sleep 999 & wait"]


def cleanup():
    for name in ("n1", "n2"):
        node(name, "podman", "volume", "prune", "--force")


def compose(project, services, *words, code=0):
    file = FOLDER / f"{project}.yaml"
    file.write_text(json.dumps({"name": project, "services": services}))
    return martlet("compose", "-f", file, *words, code=code)


def version(project, service):
    return martlet("compose", "-p", project, "exec", service, "cat", "/app/version").stdout


def machine(project):
    return query("compose", "ps", "-p", project)["services"][0]["machines"][0]


def delete_from_registry(repository):
    (folder,) = (rig_folder() / "registry").glob(f"**/repositories/{repository}")
    shutil.rmtree(folder)


def checked(test):
    return {"Test": ["CMD", test], "Interval": 10**9, "Retries": 1}


def test_a_digest_stays_until_the_user_pulls():
    settings = {"Cmd": SERVE, "Volumes": {"/data": {}, "/tmp": {}}, "Healthcheck": checked("true")}
    first = push("moving:latest", "first", **settings)
    services = {"db": {"image": f"{REGISTRY}/moving:latest", "environment": {"LOG": "info"}}}
    done = compose("tag", services, "up")
    assert "'/data' is kept in the volume" in done.stderr and "'/tmp'" not in done.stderr, done
    assert "does not keep" not in done.stderr and first[:19] in done.stdout, done
    compose("tag", services, "exec", "db", "sh", "-c", "echo row >/data/rows")

    second = push("moving:latest", "second", **settings)
    services["db"]["environment"]["LOG"] = "debug"
    assert "Image" not in compose("tag", services, "up").stdout
    assert f"moving:latest@{first[:19]}" in compose("tag", services, "ps").stdout
    assert second[:19] in compose("tag", services, "pull").stdout
    assert version("tag", "db") == "first"
    assert second[:19] in compose("tag", services, "ps").stderr

    delete_from_registry("moving")
    assert second[:19] in compose("tag", services, "up").stdout
    assert version("tag", "db") == "second"
    assert compose("tag", services, "exec", "db", "cat", "/data/rows").stdout == "row\n"
    assert "the image does not exist" in compose("tag", services, "pull", code=1).stderr
    compose("tag", services, "down", "--volumes", "--yes")


def test_a_machine_gets_an_image_that_the_registry_has_deleted():
    push("deleted:1", "kept", Cmd=SERVE)
    place = {"constraints": ["node.hostname == n2"]}
    services = {"web": {"image": f"{REGISTRY}/deleted:1", "deploy": {"placement": place}}}
    quiet = compose("kept", services, "pull", "--quiet")
    assert quiet.stdout + quiet.stderr == "", quiet
    delete_from_registry("deleted")
    compose("kept", services, "up")
    assert (machine("kept"), version("kept", "web")) == ("n2", "kept")
    (row,) = [row for row in query("image", "list") if row["name"].endswith("/deleted")]
    assert row["copies"] == 2 and row["units"] == ["kept:web@.service"], row
    compose("kept", services, "down")


@slow
def test_the_image_of_a_plain_unit_is_kept_too():
    digest = push("plain:1", "pinned", Cmd=SERVE)
    file = FOLDER / "plain@.container"
    file.write_text(f"[Container]\nImage={REGISTRY}/plain:1\n[X-Martlet]\nCount=1\nConflicts=plain@*.service\n")
    martlet("unit", "start", file)
    row = until("it is kept", lambda: [row for row in query("image", "list") if row["name"].endswith("/plain")])[0]
    assert row["units"] == ["plain@.service"] and digest in json.dumps(row), row
    delete_from_registry("plain")
    push("plain:1", "moved", Cmd=SERVE)
    martlet("unit", "scale", "plain@", "2")
    assert inside("plain@2", "cat", "/app/version") == "pinned"
    martlet("unit", "destroy", "--yes", "plain@")


@slow
def test_a_pulled_image_that_fails_its_own_check_is_rolled_back():
    settings = {"Cmd": SERVE, "ExposedPorts": {"3000/tcp": {}}}
    push("checked:1", "good", Healthcheck=checked("true"), **settings)
    services = {"web": {"image": f"{REGISTRY}/checked:1", "x-martlet": {"domains": ["checked.test"]}}}
    assert "port 3000, which its image exposes" in compose("checked", services, "up").stderr
    push("checked:1", "bad", Healthcheck=checked("false"), **settings)
    assert "back at its previous version" in compose("checked", services, "up", "--pull", "always", code=1).stderr
    unchanged = compose("checked", services, "up")
    assert "nothing to change" in unchanged.stdout and "port 3000" not in unchanged.stderr, unchanged
    assert version("checked", "web") == "good"
    compose("checked", services, "down")


@slow
def test_a_database_keeps_its_digest_while_its_project_is_down():
    settings = {"Cmd": SERVE, "Volumes": {"/data": {}}}
    push("database:1", "old", **settings)
    services = {"db": {"image": f"{REGISTRY}/database:1"}}
    compose("paused", services, "up")
    compose("paused", services, "down")
    push("database:1", "new", **settings)
    compose("paused", services, "up")
    assert version("paused", "db") == "old"
    services["db"]["pull_policy"] = "always"
    compose("paused", services, "up")
    until("the new image runs", lambda: version("paused", "db") == "new")
    compose("paused", services, "down", "--volumes", "--yes")


def open_window():
    """Each change of the window also makes the cluster check its tags."""
    martlet("update", "patches", "off", "--window", "00:00 24h")


def await_warning(kind, words):
    def find():
        return [row for row in query("health")["problems"] if row["kind"] == kind and words in row["cause"]]

    return until(f"health lists {kind}", find)[0]


def await_update(project, digest):
    def is_deployed():
        listed = query("compose", "ps", "-p", project)
        return listed["phase"] == "deployed" and digest[:19] in listed["services"][0]["image"]

    until("the new image is deployed", is_deployed)


@slow
def test_a_tag_is_checked_without_a_download():
    image = f"{REGISTRY}/watched:1"
    first = push("watched:1", "first")

    def newest():
        words = ["martlet", "image", "push", "--namespace=watched", "--pull=check", "--", f"{image}@{first}"]
        return json.loads(node("n1", *words).stdout)["newest"]

    before = node("n1", "podman", "images", "--all", "--quiet").stdout
    assert newest() == first
    second = push("watched:1", "second")
    assert newest() == second
    assert node("n1", "podman", "images", "--all", "--quiet").stdout == before


@slow
@destructive
def test_the_cluster_deploys_new_images_by_itself():
    push("followed:1", "first", Cmd=SERVE)
    image = f"{REGISTRY}/followed:1"
    services = {"db": {"image": image, "volumes": ["/data"], "restart": "always"}}
    compose("auto", services, "up")
    compose("auto", services, "exec", "db", "sh", "-c", "echo row >/data/rows; touch /unrestarted")
    services["db"]["x-martlet"] = {"auto_update": True}
    assert "turns automatic updates on" in compose("auto", services, "up").stderr
    compose("auto", services, "exec", "db", "rm", "/unrestarted")

    def back_up():
        """The timer would start the job within five minutes."""
        node("n1", "systemctl", "start", "--wait", "martlet-backup-volumes")
        return query("compose", "ps", "-p", "auto")["version"] > deployed

    second = push("followed:1", "second", Cmd=SERVE)
    deployed = query("compose", "ps", "-p", "auto")["version"]
    open_window()
    await_warning("image-update-blocked", "no backup target")
    assert second[:19] in compose("auto", services, "ps").stderr and version("auto", "db") == "first"
    node("n1", "mkdir", "-p", "/var/backups-of-tests")
    martlet("backup", "target", "set", "/var/backups-of-tests")
    until("the update begins", back_up, pause=2)
    await_update("auto", second)
    assert version("auto", "db") == "second"
    assert f"updated automatically: 'db' to {image}@{second[:19]}" in martlet("events").stdout
    assert "nothing to change" in compose("auto", services, "up").stdout

    bad = push("followed:1", "bad", Cmd=["false"])
    deployed = query("compose", "ps", "-p", "auto")["version"]
    open_window()
    until("the update begins", back_up, pause=2)
    assert bad[:19] in await_warning("image-rejected", "service 'db'")["subject"]
    until("the rollback has ended", lambda: query("compose", "ps", "-p", "auto")["phase"] == "rolled-back")
    assert version("auto", "db") == "second"

    push("followed:next", "pushed", Cmd=SERVE)
    node("n1", "podman", "pull", f"{REGISTRY}/followed:next")
    deployed = query("compose", "ps", "-p", "auto")["version"]
    pushed = node("n1", "martlet", "image", "push", f"{REGISTRY}/followed:next", "--name", image, "--json")
    until("the update begins", back_up, pause=2)
    await_update("auto", json.loads(pushed.stdout)[0]["digest"])
    assert version("auto", "db") == "pushed" and "image-rejected" not in problem_kinds()
    assert compose("auto", services, "exec", "db", "cat", "/data/rows").stdout == "row\n"
    compose("auto", services, "down", "--volumes", "--yes")


if __name__ == "__main__":
    main(__doc__, globals(), cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
