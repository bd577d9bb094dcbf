"""The cluster version in a rollout. Version 1 acts as a release whose store knows only cluster version 0.2.

The tests run in order.
"""

from image_nodes import main, slow, until
from releases import bundle, cluster, configure, fail_trial_boots, martlet, query

OLD_STORE = """\
write_files:
  - path: /opt/store
    permissions: 0755
    content: |
      #!/bin/sh
      . /usr/lib/os-release
      [ "$VERSION_ID" = 1 ] && set -- "$@" --highest-version 2
      exec /usr/bin/martlet-store "$@"
  - path: /etc/systemd/system/martlet-store@.service.d/old.conf
    content: |
      [Service]
      ExecStart=
      ExecStart=/opt/store --name %i --config /etc/martlet/store/%i.conf --data /var/lib/martlet/store/%i
"""


def setup():
    cluster(3, more=OLD_STORE)


def cluster_version():
    return (query("store", "version") or {}).get("cluster_version")


def rollout(*options, code=0):
    return martlet("update", "rollout", *options, "--soak", "1s", "--yes", "--timeout", "10m", code=code)


@slow
def test_the_last_member_can_still_fall_back():
    last = query("update", "plan", bundle("2"))["machines"][-1]["machine"]
    fail_trial_boots(last)
    configure(last, "health-unit = gate.service\nboot-deadline = 15s\n")
    assert f"rolled back: version 2 failed on '{last}'" in rollout(bundle("2"), code=1).stderr
    assert query("status")["versions"] == {"1": 3} and cluster_version() == 2
    configure(last, "")


@slow
def test_the_version_rises_after_the_rollout_and_closes_the_way_back():
    until("nothing blocks it", lambda: martlet("update", "plan", "2", code=None).returncode == 0)
    rollout("2")
    until("the version has risen", lambda: cluster_version() == 3)
    reason = "the cluster version is 0.3, and that release's store supports at most 0.2"
    assert reason in martlet("update", "plan", bundle("1"), "--allow-downgrade", code=1).stdout
    assert reason in martlet("update", "rollback", "--machine", "n1", code=1).stderr


if __name__ == "__main__":
    main(__doc__, globals(), setup)
