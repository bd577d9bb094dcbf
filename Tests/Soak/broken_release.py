"""A release on which only the sample application's web tier fails is rolled back from its first canary.

The client sends its requests to the proxy on each machine. Those to the canary's own proxy do not count: that global
unit is down while its machine reboots, on any release, and podman accepts connections before a container runs.
The tests run in order.
"""

import pathlib
import re
import shutil
import time

import application
import application_faults as faults
from image_nodes import boot_id, main, until, write
from releases import FOLDER, bundle, cluster, martlet, query, sh

MEMBERS, WORKER = ["n1", "n2", "n3"], "n4"
DROP_IN = "/etc/systemd/system/web@.service.d/fault.conf"
# The message is in a file of its own, so that only the unit's log can supply it, and not its command line.
SCRIPT = "/etc/web-fault"
MESSAGE = "libshop.so.1 is missing from this release"
# The release is installed into slot b.
FAULT = f"""\
if grep -qx b /run/martlet-boot/slot; then
    echo '{MESSAGE}' >&2
    exit 1
fi
"""


def setup():
    """The database is kept off the worker: a unit with data is down while its machine reboots, on any release."""
    cluster(len(MEMBERS), workers=1, settings=application.SETTINGS)
    for name in MEMBERS:
        martlet("machine", "label", name, "disk=ssd")
    units = pathlib.Path(shutil.copytree(application.SOURCE / "units", FOLDER / "units"))
    database = units / "db.container"
    database.write_text(database.read_text().replace("[X-Martlet]\n", "[X-Martlet]\nMachineMetadata=disk=ssd\n"))
    application.start(units)
    assert faults.database_machine() in MEMBERS


def boot_ids():
    return {name: until(f"'{name}' is up", lambda: boot_id(name)) for name in application.machines()}


def test_a_release_that_breaks_the_web_tier_touches_one_worker_and_fails_no_request():
    for name in application.machines():
        write(name, SCRIPT, FAULT)
        write(name, DROP_IN, f"[Service]\nExecStartPre=/bin/sh {SCRIPT}\n")
    before, began = boot_ids(), time.monotonic()
    try:
        with application.surviving("a release that breaks the web tier"):
            done = martlet("update", "rollout", bundle("2"), "--soak", "10s", "--yes", "--timeout", "10m", code=None)
            print(done.stdout + done.stderr, flush=True)
    finally:
        for name in application.machines():
            sh(name, f"rm {DROP_IN} {SCRIPT}; systemctl daemon-reload")
    assert done.returncode == 1 and "rolled back" in done.stderr, done.stderr
    # The plan on standard output names instances too.
    assert re.search(r"web@\d+\.service", done.stderr), done.stderr
    assert MESSAGE in done.stdout + done.stderr
    assert [name for name, boot in boot_ids().items() if boot != before[name]] == [WORKER]
    assert {row["version"] for row in query("machine", "list")} == {"1"}
    canary = application.machines()[WORKER]
    failed = [entry for entry in application.LEDGER.entries(began) if entry.error and entry.address != canary]
    assert not failed, f"{len(failed)} requests failed, first {failed[:5]}"


def test_the_same_release_completes_without_the_fault():
    faults.roll_out(list(application.machines()))
    application.run_report()


main(__doc__, globals(), setup)
