"""Docker's habits, and registries with expiring passwords and rate limits, on one machine."""

import re
import sys

from clusters import ONE_WITH_REGISTRY
from container_images import PROBE, REGISTRY, push, registry, save
from image_nodes import main, node, rig, slow, until, write
from nodes import ROOT
from releases import martlet

GUARDED = "10.99.0.254:5002"
# Stands for Amazon's CLI. It prints what the machine's file holds.
CLI = b"""\
#!/bin/sh
[ "$*" = "ecr get-login-password --region eu-west-1" ] && cat "$AWS_SHARED_CREDENTIALS_FILE"
"""


def recipe():
    """The manual's cloud-config, with the registries of this test."""
    manual = (ROOT / "docs/reference/containers.md").read_text()
    [text] = [block for block in re.findall(r"```yaml\n(.*?)```", manual, re.S) if "password-command" in block]
    text = re.sub(r"host: \S+", f'host: "{GUARDED}"\n      insecure: true', text)
    return text.replace("amazon/aws-cli", f"{REGISTRY}/aws-cli:1") + f'    - {{host: "{REGISTRY}", insecure: true}}\n'


def set_password(password):
    write("n1", "/etc/aws/credentials", password + "\n")
    return save("password", password)


def setup():
    rig("outside", sys.executable, __file__, "--push-cli")
    rig("spawn", sys.executable, ROOT / "Tests/Rig/guarded_registry.py", "5002", REGISTRY, set_password("first"))
    martlet("provision", "apply", save("recipe.yaml", recipe()), "--machines", "all", "--soak", "1s")


def cleanup():
    martlet("provision", "rollback", "--machines", "all", "--soak", "1s")


def test_a_changed_password_is_fetched_for_the_next_pull():
    for version, password in (("1", "first"), ("2", 'se"cond\\')):
        set_password(password)
        push(f"private:{version}", version)
        martlet("run", f"{GUARDED}/private:{version}", "--", "sh", "-c", "trap exit TERM; sleep 999 & wait")
        assert martlet("unit", "exec", "private", "--", "cat", "/app/version").stdout == version
    martlet("unit", "destroy", "--yes", "private")


def cause_of(image):
    martlet("run", image, "--name", "refused", "--no-block")
    until("the pull has failed", lambda: "cannot pull" in martlet("unit", "status", "refused", "-n0").stdout, 60)
    status = martlet("unit", "status", "refused", "-n0").stdout
    martlet("unit", "destroy", "--yes", "refused")
    return status


@slow
def test_a_rate_limit_is_named_before_podman_gives_up():
    set_password("third")
    status = cause_of(f"{GUARDED}/limited:1")
    assert "rate limit is reached; add credentials or a mirror" in status and "answers 429" in status, status


@slow
def test_a_failing_password_command_is_named():
    node("n1", "rm", "/etc/aws/credentials")
    status = cause_of(f"{GUARDED}/web:1")
    assert "credential helper failed" in status and "No such file" in status, status


def test_a_published_port_is_open_and_a_burst_of_output_is_kept():
    script = "trap exit TERM; httpd -h /app; seq 30000; sleep 999 & wait"
    martlet("run", "-d", "-p", "8080:80", "--name", "burst", PROBE, "--", "sh", "-c", script)
    until("it answers", lambda: rig("outside", "curl", "-fsm2", "10.99.0.1:8080/version", check=False).returncode == 0)
    until("it has written all", lambda: " 30000\n" in martlet("unit", "journal", "burst").stdout, 120)
    text = martlet("unit", "journal", "burst", "-n", "100000").stdout
    assert re.findall(r" burst-1\[\d+\]: (\d+)$", text, re.M) == [str(number) for number in range(1, 30001)]


if sys.argv[1:] == ["--push-cli"]:
    files = registry.root_file_system(files={"bin/aws": CLI})
    registry.push(REGISTRY, "aws-cli", "1", registry.image(files, {"Env": ["PATH=/bin"], "Entrypoint": ["aws"]}))
elif __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=ONE_WITH_REGISTRY, cleanup=cleanup)
