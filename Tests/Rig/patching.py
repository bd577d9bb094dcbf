"""A cluster from `releases.cluster` patches itself from an archive on the rig's bridge.

After `turn_on`, these steps only change the archive and ask questions.
"""

import functools
import pathlib
import time

import health_watch
from debian_archive import Archive
from image_nodes import image, until
from releases import FOLDER, martlet, problem_kinds, query
from unattended import PATIENCE, await_rollout, firing, versions

ALWAYS = "00:00 24h"
LIBRARY = "libzstd1"
# For `releases.cluster`: a check every few seconds stands for the daily one.
SETTINGS = ["update: {check-interval: 20s}"]


@functools.cache
def archive():
    return Archive(FOLDER / "archive", image())


def closed_window():
    return time.strftime("%a 00:00 1h", time.gmtime(time.time() + 3 * 86400))


def builder(version="1"):
    return pathlib.Path(image(version)).with_suffix(".builder.tar")


def turn_on(window=ALWAYS, other_builder=None):
    health_watch.set_webhook()
    mirror = ["--mirror", archive().serve(), "--archive-key", archive().key]
    return martlet("update", "patches", "on", "--builder", other_builder or builder(), "--window", window, *mirror)


def status():
    return until("the state of patches is read", lambda: query("update", "patches"))


def await_run(text):
    """Waits until a run has ended with this text in its result or failure, and returns the state of patches."""

    def question():
        state = status()
        run = state["last_run"] or {}
        return text in run.get("result", "") + (run.get("failure") or "") and state

    return until(f"a run has ended with '{text}'", question, PATIENCE, pause=2)


def await_warning(kind, text, known):
    """Waits until the webhook has a notice, after the first `known` ones."""

    def question():
        return [notice for notice in firing(known) if notice["kind"] == kind and text in notice["cause"]]

    (notice, *_) = until(f"the webhook hears of {kind}: '{text}'", question, PATIENCE, pause=2)
    assert notice["severity"] == "warning", notice


def installed(name, package):
    script = f"grep -P '^{package}\\t' /usr/share/martlet/debian-packages | cut -f 2"
    return martlet("machine", "shell", name, "--", "sh", "-c", script).stdout.strip()


def take_update(package, version):
    """The archive gets a new version of the package, which reaches every machine in this release."""
    new = archive().update(package)
    rollout = await_rollout(version)
    assert not rollout["rolling_back"] and set(versions().values()) == {version}, rollout
    assert {installed(name, package) for name in versions()} == {new}


def break_crun(tree):
    (tree / "usr/bin/crun").write_text("#!/bin/sh\necho 'crun: symbol lookup error' >&2\nexit 127\n")


def refuse_update(version):
    """The archive gets a crun that starts no container. Returns the rollout."""
    before, known = versions(), len(health_watch.notices())
    new = archive().update("crun", break_crun)
    rollout = await_rollout(version)
    assert rollout["rolling_back"] and versions() == before, rollout
    await_warning("release-rejected", f"crun {new}", known)
    await_run(f"no package has changed since version {version} was given up")
    until("no other problem is left", lambda: problem_kinds() == {"release-rejected"}, PATIENCE)
    return rollout
