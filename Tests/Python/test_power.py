#!/usr/bin/env python3
"""Power fails at every sync of a member's first start, and some of what was not synced is gone: it starts
again by the same command, and is the member that it was to be.

usage: test_power.py MARTLET_STORE   the program's path, with the CLI beside it
"""

import os
import random
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(HERE, "..", "Torture")]
sys.dont_write_bytecode = True

from cluster import Shim, build_libraries  # noqa: E402
from harness import Skip, slow  # noqa: E402
from power import Recorder  # noqa: E402
from test_start import Member, free_port, martlet, run_all  # noqa: E402

MOST = 100  # syncs until it serves; there are fewer


def begin(folder, start):
    """Calls `start` with an environment, again and again: power fails one sync later each time."""
    libraries = build_libraries(folder)
    if not libraries:
        raise Skip("there is no C compiler")
    for last in range(1, MOST):
        home = os.path.join(folder, str(last))
        os.mkdir(home)
        shim = Shim(os.path.join(home, "orders"))
        shim.order(last_sync=last)
        recorder = Recorder(os.path.join(home, "data"), os.path.join(home, "records"))
        member, check = start(home, dict(
            os.environ, LD_PRELOAD=":".join(libraries), MARTLET_SHIM=shim.path, **recorder.environment))
        if not dies(member):
            assert last > 10, f"it serves after {last} syncs"
            return
        recorder.cut(random.Random(last))
        try:
            check()
        except AssertionError as error:
            raise AssertionError(f"power failed at sync {last}: {error}") from error


def dies(member):
    """Whether it does before it serves."""
    try:
        member.started()
    except AssertionError:
        if member.process.poll() is None:
            raise
        return True
    member.stop()
    return False


@slow
def a_founder_begins_anew(folder):
    def start(home, environment):
        port, peer = free_port(), free_port()

        def founder(env=None):
            return Member(home, "--listen", f"127.0.0.1:{port}", peer=peer, env=env)

        def check():
            again = founder().started()
            martlet(port, "status", "--wait")
            martlet(port, "store", "put", "a", "b")
            again.stop()

        return founder(environment), check

    begin(folder, start)


@slow
def a_member_that_joins_begins_anew(folder):
    def start(home, environment):
        first, second, peer = free_port(), free_port(), free_port()
        one = Member(home, "--listen", f"127.0.0.1:{first}", data=os.path.join(home, "one")).started()
        martlet(first, "store", "put", "before", "it joined")

        def joiner(env=None):
            return Member(home, "--listen", f"127.0.0.1:{second}", "--join", f"127.0.0.1:{first}",
                          "--learner", name="m2", peer=peer, env=env)

        def check():
            two = joiner().started()
            assert martlet(second, "store", "get", "before") == "it joined\n"
            assert len(martlet(first, "store", "member", "list").strip().splitlines()) == 3
            two.stop()
            one.stop()

        return joiner(environment), check

    begin(folder, start)


if __name__ == "__main__":
    run_all([a_founder_begins_anew, a_member_that_joins_begins_anew])
