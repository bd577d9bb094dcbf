"""The load tester says the same to etcd as to our own store, and every answer is one it counts.

usage: load_tester.py FOLDER-OF-ETCD
"""

import os
import signal
import subprocess
import sys
import xml.etree.ElementTree as xml

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path[:0] = [os.path.join(ROOT, "compose", "parts", "bench"), os.path.join(ROOT, "Tests", "Python")]
from stores import Cluster, Etcd, Floor, SealedCluster, SealedEtcd, running  # noqa: E402

KEYS = 2_000
BRIEFLY = ["--seconds", "1", "--warm-up", "0"]
SHAPES = ["put", "get", "get-serializable", "range", "txn", "mixed", "lease-keepalive", "failover"]


def pair_of(ours, theirs, size):
    return running(lambda folder: ours(size, folder), lambda folder: theirs(size, folder, sys.argv[1]))


def both_are_told_the_same(pair, *more):
    for store in pair:
        assert store.load("fill", 4, 8, "--keys", str(KEYS), *more)["ops"] == KEYS
    ours, theirs = list(pair[0].pairs(0, b"0", b"1").items()), list(pair[1].pairs(0, b"\0", b"\0").items())
    assert len(ours) == KEYS and ours == theirs, "the two were not told the same"


def every_shape_is_answered(store):
    store.load("lease-grant", 2, 8, "--leases", "100", "--ttl", "3600")
    for shape in SHAPES:
        row = store.load(shape, 2, 8, "--keys", str(KEYS), "--leases", "100", *BRIEFLY)
        assert row["errors"] == 0, f"{store.name} fails calls of '{shape}'"
    row = store.load("watch", 2, 1, "--watchers", "50", *BRIEFLY)
    assert row["events"] > 0 and row["missing"] == 0, f"{store.name}: watches miss events: {row}"
    assert store.leader() == 0, f"{store.name}: its only member does not lead"
    assert store.recover(signal.SIGKILL) < 30


def each_lone_put_is_synced(store):
    row = store.load("put", 1, 1, *BRIEFLY)
    assert row["errors"] == 0 and row["syncs_per_1000"] >= 1_000, f"{store.name}: {row}"


def curves_are_drawn(ours, etcd):
    path = os.path.join(ours.folder, "put.svg")
    subprocess.run(ours.tester("put", 2, 1, *BRIEFLY, "--plot", path, "--compare", etcd.hosts), check=True)
    drawing = xml.parse(path).getroot()
    assert [len(line.get("points").split()) for line in drawing.findall("{*}polyline")] == [2] * 4
    assert {"martlet", "etcd"} <= {text.text for text in drawing}


def mistakes_are_told(store):
    for words, told in ((["--plot", "/proc/no/put.svg"], "cannot write"), (["--beside", store.hosts], "needs --plot"),
                        (["--metrics", "127.0.0.1:1"], "does not report")):
        done = subprocess.run(store.tester("get", 1, 1, *words), capture_output=True, text=True)
        assert done.returncode > 0 and told in done.stderr, done


def a_loss_would_be_seen(store):
    honest = store.puts
    store.puts = lambda place, key, value: key.endswith(b"/0/0") or honest(place, key, value)
    assert store.kill_and_check(100)[1] == 1


def the_floor_answers(floor):
    for shape, connections, depth, host in (("put", 1, 1, "leader"), ("lease-keepalive", 100, 10, None)):
        assert floor.load(shape, connections, depth, *BRIEFLY, host=host)["rate"] > 0


def main():
    with running(Floor) as [floor]:
        the_floor_answers(floor)
    with pair_of(Cluster, Etcd, 1) as pair:
        both_are_told_the_same(pair)
        both_are_told_the_same(pair, "--rate", "4000", "--value-size", "10")
        for store in pair:
            every_shape_is_answered(store)
        curves_are_drawn(*pair)
        mistakes_are_told(pair[0])
    with pair_of(SealedCluster, SealedEtcd, 1) as pair:
        for store in pair:
            each_lone_put_is_synced(store)
    with pair_of(Cluster, Etcd, 3) as pair:
        for store in pair:
            acknowledged, lost = store.kill_and_check(100)
            assert acknowledged > 0 and lost == 0, f"{store.name} lost {lost} of {acknowledged}"
        a_loss_would_be_seen(pair[0])


if __name__ == "__main__":
    main()
