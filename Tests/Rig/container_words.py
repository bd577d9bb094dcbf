"""A container gets the words of its command as they were typed, and none of them runs on the machine."""

import json

from clusters import ONE_WITH_REGISTRY
from container_images import PROBE, save
from image_nodes import main, node, until, write
from releases import martlet, sh

WAIT = ["sh", "-c", "trap exit TERM; sleep 999 & wait", "sh"]
EXEC = "Exec=sh -c 'trap exit TERM; sleep 999 & wait' sh"
WORDS = ["--save", "", ";", "touch", "/run/outside", "a ; b", "\\;", "a\\.b", "it's", '"', "$HOME", "%n", "é\n", ""]


def config(container):
    def inspect():
        return node("n1", "podman", "container", "inspect", container, check=False)

    until(f"{container} exists", lambda: inspect().returncode == 0)
    return json.loads(inspect().stdout)[0]["Config"]


def command(container):
    """The words after those of WAIT, as the kernel has them."""

    def read():
        return node("n1", "podman", "exec", container, "cat", "/proc/1/cmdline", check=False).stdout

    words = until(f"{container} runs", read).split("\0")[:-1]
    assert words[: len(WAIT)] == WAIT, words
    assert node("n1", "test", "-e", "/run/outside", check=False).returncode == 1
    return words[len(WAIT) :]


def quadlet(name, lines):
    return save(f"{name}.container", f"[Container]\nImage={PROBE}\n{lines}\n")


def test_run():
    martlet("run", PROBE, "--name", "typed", "--env", "EMPTY=", "--env", "END=;", "--", *WAIT, *WORDS)
    assert command("typed-1") == WORDS
    assert {"EMPTY=", "END=;"} <= set(config("typed-1")["Env"])


def test_a_quadlet_file():
    lines = rf"""{EXEC} "" ; touch /run/outside ";" \; '' \xc3\xa9 a\\.b
PodmanArgs=--cpuset-cpus "" --label after=empty
Environment=A=1 "" B=2
HostName=;
HealthCmd=test -e "/bin/sh"
[Service]
ExecStartPre=true ; touch /run/own"""
    martlet("unit", "start", quadlet("written", lines))
    assert command("written") == ["", ";", "touch", "/run/outside", ";", ";", "", "é", "a\\.b"]
    found = config("written")
    assert found["Labels"]["after"] == "empty" and found["Hostname"] == ";" and {"A=1", "B=2"} <= set(found["Env"])
    assert found["Healthcheck"]["Test"] == ["CMD-SHELL", 'test -e "/bin/sh"']
    node("n1", "test", "-e", "/run/own")


def test_a_job_runs_nothing_on_the_machine():
    martlet("unit", "start", quadlet("job", 'Exec=echo a ";" touch /run/outside\n[X-Martlet]\nJob=yes'))
    until("it has logged", lambda: "a ; touch /run/outside\n" in martlet("unit", "journal", "job").stdout)
    assert node("n1", "test", "-e", "/run/outside", check=False).returncode == 1


def test_a_job_logs_each_line_once():
    def logged(unit):
        # systemd logs a line for each process that it still has to kill.
        return martlet("unit", "journal", unit, "--lines", "1000").stdout

    job = "[X-Martlet]\nJob=yes\nRetry=0"
    martlet("unit", "start", quadlet("report", f'Exec=sh -c "echo to-$$((1+1)); echo to-$$((1+2)) >&2"\n{job}'))
    until("it has ended", lambda: all(word in logged("report") for word in ("to-2\n", "to-3\n", "Finished")))
    assert [logged("report").count(line) for line in ("to-2\n", "to-3\n")] == [1, 1], logged("report")
    martlet("unit", "start", quadlet("absent", f"Exec=/absent\n{job}"), code=None)
    until("podman's error is there", lambda: "Error: " in logged("absent"))


def test_a_line_that_podman_would_ignore_is_refused():
    file = quadlet("escape", r"Exec=sh -c 'echo example\.org; sleep 999'")
    for verb in ("verify", "start"):
        assert r"line 3: invalid escape '\.' in Exec=" in martlet("unit", verb, file, code=1).stderr


def test_the_service_of_an_earlier_release_is_corrected_without_a_restart():
    martlet("unit", "start", quadlet("earlier", f"{EXEC} ; touch /run/outside\nPublishPort=80\n[X-Service]\nPort=80"))
    path = sh("n1", "systemctl show -P FragmentPath earlier")
    right, invocation = sh("n1", f"cat {path}"), sh("n1", "systemctl show -P InvocationID earlier")
    write("n1", path, right.split("\n", 1)[1].replace("\\;", ";") + "\n")
    sh("n1", "systemctl daemon-reload; systemctl restart martlet-scheduler")
    until("systemd has one command", lambda: sh("n1", "systemctl show -P ExecStart earlier").count("argv[]") == 1)
    assert (sh("n1", f"cat {path}"), sh("n1", "systemctl show -P InvocationID earlier")) == (right, invocation)


def test_an_imported_pod():
    words = [word for word in WORDS if word.isascii()]
    containers = [{"name": "main", "image": PROBE, "command": WAIT, "args": words}]
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "pod"}, "spec": {"containers": containers}}
    martlet("unit", "import", "-f", save("pod.yaml", json.dumps(pod)))
    assert command("pod") == words


def test_docker_and_rkt():
    node("n1", "docker", "run", "--detach", "--name", "docker", PROBE, *WAIT, *WORDS)
    assert command("docker") == WORDS
    rkt = ["rkt", "run", "--insecure-options=all", f"docker://{PROBE}", "--exec", "printf", "--", "<%s>", *WORDS]
    assert "".join(f"<{word}>" for word in WORDS) in node("n1", *rkt).stdout


def cleanup():
    node("n1", "podman", "rm", "--all", "--force", "--time", "0")


if __name__ == "__main__":
    main(__doc__, globals(), cluster=ONE_WITH_REGISTRY, cleanup=cleanup)
