"""Other texts for units that run already: a few at a time, and back when one fails; and jobs that end.

Run by `compose/check`; alone: `python3 Tests/Rig/updates.py [TEST …]`.
"""

from nodes import NODES, main, node, slow, until, write
from nodes import start_schedulers as begin

SHOP = """\
[Service]
ExecStart=/usr/bin/sleep infinity
Environment=SHOP={version}
[X-Martlet]
Count=3
Update=revert=yes deadline=15s
"""

COUNT = """\
[Service]
Type=oneshot
ExecStart=/bin/sh -c 'echo %%i >>/srv/counted'
[X-Martlet]
Job=yes
Count=3
Update=2
"""


def martlet(*words, check=True):
    return node("n1", "timeout", "120", "martlet", *words, check=check)


def shown(unit, what):
    """What systemd says of a unit on the nodes where it is up."""
    values = []
    for name in NODES:
        text = node(name, "systemctl", "show", "-P", "ActiveState", "-P", what, unit).stdout.split("\n")
        if "active" in text[:2]:
            values.append(next(line for line in text if line != "active"))
    return values


def shops():
    return [" ".join(shown(f"shop@{number}.service", "Environment")) for number in (1, 2, 3)]


@slow
def test_a_text_that_does_not_work_is_taken_back():
    begin()
    write("n1", "/srv/shop@.service", SHOP.format(version="one"))
    martlet("unit", "start", "/srv/shop@.service")
    until("three are up", lambda: shops() == ["SHOP=one"] * 3)
    write("n1", "/srv/two", SHOP.format(version="two"))
    martlet("unit", "update", "shop@.service", "--file", "/srv/two")
    assert shops() == ["SHOP=two"] * 3, shops()
    before = [shown(f"shop@{number}.service", "InvocationID") for number in (2, 3)]
    write("n1", "/srv/bad", SHOP.format(version="bad").replace("sleep infinity", "false"))
    done = martlet("unit", "update", "shop@.service", "--file", "/srv/bad", check=False)
    assert done.returncode == 1 and "was rolled back" in done.stderr, done.stderr
    until("all run as before", lambda: shops() == ["SHOP=two"] * 3)
    assert before == [shown(f"shop@{number}.service", "InvocationID") for number in (2, 3)], "only one had it"
    martlet("unit", "destroy", "--yes", "shop@.service")


def test_a_job_ends_once():
    begin()
    write("n1", "/srv/count@.service", COUNT.replace("%%", "%"))
    martlet("unit", "start", "--no-block", "/srv/count@.service")

    def counted():
        texts = [node(name, "sh", "-c", "cat /srv/counted 2>&-", check=False).stdout for name in NODES]
        return sorted("".join(texts).split())

    until("all have ended", lambda: counted() == ["1", "2", "3"])
    # Whoever leads next knows it.
    for name in NODES:
        node(name, "systemctl", "restart", "martlet-scheduler.service")
    begin()
    assert counted() == ["1", "2", "3"]
    martlet("unit", "destroy", "--yes", "count@.service")


main(__doc__, globals())
