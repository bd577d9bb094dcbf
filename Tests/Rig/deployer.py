"""The role of one project sees and manages what belongs to it, and nothing else. The tests run in order."""

import json
import tarfile

import bucket
from clusters import TWO_WITH_REGISTRY
from compose_units import SERVE, compose, create
from image_nodes import destructive, main, needs, slow, until
from releases import FOLDER, martlet, query, sh
from volume_copies import home

USER = ("--user", "blog:opensesame")
BLOG, STORE = FOLDER / "blog", FOLDER / "store"


def deployer(*words, code=0):
    return martlet(*words, *USER, code=code)


def inside(script):
    return compose(BLOG, "exec", "-T", *USER, "web", "--", "sh", "-c", script).stdout


def setup():
    martlet("role", "add", "blog", "--units-of", "blog")
    martlet("compose", "confine", "blog", "--off", "--yes")
    martlet("user", "add", "blog:opensesame")
    martlet("user", "grant-role", "blog", "blog")
    for name in ("blog", "store"):
        web = {"command": SERVE, "volumes": ["files:/files"], "x-martlet": {"domains": [f"{name}.test"]}}
        web["ports"] = ["8097:80"] if name == "store" else []
        create(name, {"web": web | {"deploy": {"update_config": {"monitor": "1s"}}}}, volumes={"files": None})
    compose(STORE, "up", "--no-block")
    compose(BLOG, "up", *USER)


def cleanup():
    for folder in (BLOG, STORE):
        compose(folder, "down", "--volumes", "--yes")


def test_it_sees_only_its_project():
    for words, own in (
        ("events", "blog"),
        ("ingress list", "blog.test"),
        ("service list", "web"),
        ("trace web --from web", "reachable"),
        ("volume list", "blog_files"),
        ("stats", "web"),
        ("image list", "blog"),
    ):
        shown = deployer(*words.split()).stdout
        assert own in shown and "store" not in shown, (words, shown)
    assert "not found" in deployer("trace", "store:web", code=1).stdout
    assert "nor a running unit" in deployer("trace", "web", "--from", "store:web", code=1).stderr
    for name in ("blog", "store"):
        (FOLDER / "job.service").write_text("[Service]\nExecStart=/bin/false\n[X-Martlet]\nJob=yes\nRetry=attempts=0\n")
        martlet("unit", "start", FOLDER / "job.service", "--no-block", "--namespace", name)
    subjects = {"blog:job.service", "store:job.service"}
    until("both jobs have failed", lambda: subjects <= {problem["subject"] for problem in query("health")["problems"]})
    problems = json.loads(deployer("health", "--json", code=1).stdout)["problems"]
    assert [problem["subject"] for problem in problems] == ["blog:job.service"], problems
    martlet("unit", "destroy", "--yes", *subjects)
    refusal = deployer("events", "--namespace", "store", code=1).stderr
    assert "may not read the timeline" in refusal and "--cluster-state" in refusal, refusal


def test_it_cannot_take_a_domain():
    text = (BLOG / "compose.yaml").read_text()
    (BLOG / "compose.yaml").write_text(text.replace("blog.test", "store.test"))
    refusal = compose(BLOG, "up", *USER, code=1).stderr
    (BLOG / "compose.yaml").write_text(text)
    assert "'store.test' belongs to" in refusal and "No service was changed" in refusal, refusal
    shown = compose(BLOG, "ps", *USER).stdout
    assert "was refused" in shown and "https://blog.test/" in shown, shown


def test_nobody_takes_a_public_port():
    """Root is refused by its own command, and the role, which cannot read the owner, by the leader."""
    text = (BLOG / "compose.yaml").read_text()
    (BLOG / "compose.yaml").write_text(text.replace('"ports": []', '"ports": ["8097:80"]'))
    early, late = (compose(BLOG, "up", *user, code=1).stderr for user in ((), USER))
    (BLOG / "compose.yaml").write_text(text)
    owner = "service 'web' cannot have the port 8097/tcp: it belongs to service 'web' of project 'store'"
    assert owner in early and "cannot deploy" not in early, early
    assert owner in late and "No service was changed" in late, late


def test_it_manages_only_its_volumes():
    inside("echo first >/files/note")
    deployer("volume", "export", "blog:blog_files", "--output", FOLDER / "files.tar")
    with tarfile.open(FOLDER / "files.tar") as archive:
        assert archive.extractfile("./note").read() == b"first\n"
    target = "n1" if home("blog_files") == "n2" else "n2"
    deployer("volume", "move", "blog_files", target)
    assert home("blog_files") == target and inside("cat /files/note") == "first\n"
    assert "--units-of store" in deployer("volume", "export", "store:store_files", code=1).stderr
    assert "does not cover" in deployer("volume", "export", "store_files", code=1).stderr
    assert "has no volume" in deployer("volume", "move", "store_files", target, code=1).stderr
    assert "not named after" in deployer("volume", "remove", "dpkg", "--yes", code=1).stderr


def test_exec_never_reaches_the_machine():
    """Until a client attaches, the main process of a run is root's on the machine."""
    text = "[Container]\nImage=localhost/none\nPull=never\nPodmanArgs=--attach-client\n[X-Martlet]\nMachineID=n1\n"
    (FOLDER / "waits.container").write_text(text)
    # The CLI asks only for an active unit, but a deployer can write the ticket itself.
    drop_in = "/run/systemd/system/blog:waits.service.d"
    sh("n1", f"mkdir -p {drop_in}; printf '[Service]\\nType=exec\\n' >{drop_in}/type.conf")
    deployer("unit", "start", FOLDER / "waits.container", "--no-block", "--namespace", "blog")
    words = ("unit", "exec", "waits", "--namespace", "blog", *USER, "--", "true")
    until("it is refused", lambda: "no running container" in martlet(*words, code=None).stderr, patience=30)
    deployer("unit", "destroy", "waits", "--namespace", "blog", "--yes")
    sh("n1", f"rm -r {drop_in}")


@slow
@destructive
@needs(test_it_manages_only_its_volumes)
def test_it_backs_up_restores_and_deletes_its_volumes():
    martlet("backup", "target", "set", bucket.start(fails_every=10**6))
    assert "blog_files" in deployer("volume", "backup", "blog_files").stdout
    inside("echo second >/files/note")
    assert "Add --yes" in deployer("volume", "restore", "blog_files", "latest", code=2).stderr
    deployer("volume", "restore", "blog_files", "latest", "--yes")
    assert inside("cat /files/note; echo third >/files/note") == "first\n"
    deployer("volume", "restore", "blog_files", "latest", "--output", FOLDER / "backup.tar")
    deployer("volume", "import", "blog_files", FOLDER / "backup.tar", "--yes")
    assert inside("cat /files/note") == "first\n"
    deployer("volume", "prune", "blog_files", "--yes")
    compose(BLOG, "down", "--volumes", "--yes", *USER)
    listed = query("volume", "list")
    assert {row["name"] for row in listed if row["state"] == "current"} == {"store_files"}, listed


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
