#!/usr/bin/env python3
"""Real members on volumes of 128 MB: freeing space, and catching up without room to spare.

usage: test_space.py MARTLET_STORE [TEST...]   martlet lies beside martlet-store. Without names of
tests all are run.
"""

import ctypes
import json
import os
import signal
import subprocess
import urllib.error
import urllib.request

import test_start
from harness import slow, until
from loopback_ports import free_port
from test_disks import CLONE_NEWNS, attempt, put, status, volume, with_volumes
from test_scenarios import CLI, ballast, drain, run, single
from test_start import LIMIT, Member, Trio

MEGABYTE = 1_000_000


def store(port, prefix, megabytes):
    """Returns the error if the store does not take that much."""
    for number in range(megabytes):
        done = attempt("--host", f"127.0.0.1:{port}", "store", "put", f"{prefix}{number:03}", "-", "--timeout", "60s",
                       input="v" * MEGABYTE)
        if done.returncode:
            return done.stderr
    return None


def delete(port, prefix):
    result = run("store", "delete", prefix, "--prefix", "--yes", "--json", "--timeout", "60s", port=port)
    return json.loads(result)["revision"]


def compact(port, revision):
    run("store", "compact", str(revision), "--yes", "--timeout", "60s", port=port)


def expect_space_for(port, prefix, megabytes):
    until("the alarms clear", lambda: not status(port)["alarms"])
    error = store(port, prefix, megabytes)
    assert error is None, error


def health(port):
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/health", timeout=LIMIT) as response:
            return response.status
    except urllib.error.HTTPError as error:
        return error.code


def expect_sound(data):
    run("store", "verify", "--data-dir", data)


def deleting_and_compacting_frees_a_full_volume(folder):
    def test():
        metrics = free_port()
        port = free_port()
        member = Member(folder, "--listen", f"127.0.0.1:{port}", "--metrics-address", f"127.0.0.1:{metrics}").started()
        drain(member)
        run("status", "--wait", port=port)
        assert "no space on member" in store(port, "a", 100)
        revision = delete(port, "a")

        # The checkpoint of the deletion does not fit, and a backup has the deletion all the same.
        backup = os.path.join(folder, "full.backup")
        assert json.loads(run("store", "backup", backup, "--json", port=port))["revision"] == revision
        run("store", "verify", backup)
        assert health(metrics) == 503 and "degraded" in attempt("--host", f"127.0.0.1:{port}", "status").stdout
        assert "no space on member" in run("store", "put", "refused", "1", port=port, code=1)

        compact(port, revision)
        expect_space_for(port, "b", 32)
        assert health(metrics) == 200
        member.stop(signal.SIGKILL)
        expect_sound(os.path.join(folder, "data"))
    with_volumes(folder, ["data"], test)


@slow
def deleting_small_values_frees_a_full_volume(folder):
    def test():
        member, port = single(folder)
        drain(member)
        load = os.path.join(os.path.dirname(CLI), "martlet-load")
        done = subprocess.run([load, "fill", "--host", f"127.0.0.1:{port}", "--keys", "400000", "--depth", "256",
                               "--value-size", "256", "--keep"],
                              capture_output=True, text=True, timeout=3 * LIMIT, check=False)
        assert "no space on member" in done.stdout + done.stderr, done
        compact(port, delete(port, ""))
        expect_space_for(port, "b", 32)
        member.stop(signal.SIGKILL)
        expect_sound(os.path.join(folder, "data"))
    with_volumes(folder, ["data"], test)


@slow
def a_checkpoint_that_does_not_fit_raises_the_alarm(folder):
    def test():
        member, port = single(folder)
        drain(member)
        assert store(port, "a", 62) is None and not status(port)["alarms"]
        revision = delete(port, "a")
        run("store", "backup", os.path.join(folder, "full.backup"), port=port)
        assert status(port)["alarms"]
        # Neither a restart nor another program that takes the remaining space is in the way.
        member.stop(signal.SIGKILL)
        ballast(volume(folder, "data"))
        drain(Member(folder, "--listen", f"127.0.0.1:{port}", "--metrics-address", "none").started())
        until("it has the alarm again", lambda: status(port)["alarms"])
        compact(port, revision)
        expect_space_for(port, "b", 30)
    with_volumes(folder, ["data"], test)


@slow
def a_member_catches_up_with_all_that_the_cluster_takes(folder):
    def test():
        trio = Trio(folder)
        for member in trio.members.values():
            drain(member)
        away = trio.follower()
        port = next(trio.ports[name] for name in trio.peers if name != away)
        # This leaves each database file with as many free pages as it had data.
        assert store(port, "a", 30) is None
        revision = delete(port, "a")
        run("store", "backup", os.path.join(folder, "checkpoint.backup"), port=trio.ports[away])
        compact(port, revision)
        expect_space_for(port, "b", 30)

        trio.members[away].stop(signal.SIGKILL)
        assert "required to receive a snapshot" in store(port, "c", 40)
        trio.start(away)
        drain(trio.members[away])
        until("it has caught up", lambda: len({member.get("revision") for member in status(port)["members"]}) == 1)

        compact(port, delete(port, "b"))
        until("the alarms clear", lambda: not status(port)["alarms"])
        other = next(name for name in trio.peers if name != away)
        trio.members[other].stop(signal.SIGKILL)
        put(trio.ports[away], "after")
        trio.members[away].stop(signal.SIGKILL)
        expect_sound(os.path.join(folder, away))
        trio.stop()
    with_volumes(folder, "abc", test)


def main():
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0:
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    test_start.run_all([deleting_and_compacting_frees_a_full_volume, deleting_small_values_frees_a_full_volume,
                        a_checkpoint_that_does_not_fit_raises_the_alarm,
                        a_member_catches_up_with_all_that_the_cluster_takes])


if __name__ == "__main__":
    main()
