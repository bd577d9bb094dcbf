#!/usr/bin/env python3
"""Our etcdctl beside Debian's, each against its own etcd: the same output and exit codes.

usage: test_etcdctl.py BINARIES ETCD   the folders of Martlet's programs and of etcd's
"""

import pathlib
import re
import shlex
import subprocess
import sys

from etcd_version import has_cluster_version
from harness import until
from processes import BINARIES, main, run

ETCD = pathlib.Path(sys.argv[2]).resolve()
COMMANDS = """
get /missing
set /a/b 'two words & 100%'
set /a/ttl x --ttl 100
get /a/b
get /a
-o extended get /a/b
-o json get /a/b
set /a/b new --swap-with-value wrong
set /a/b new --swap-with-value 'two words & 100%'
-o extended set /a/b newer
mk /a/b again
mk /a/c first
update /a/missing x
update /a/c second
mkdir /a/d
mkdir /a/d
setdir /a/e
updatedir /a/e --ttl 100
set /a/d/f ''
ls --sort /a
ls --sort --recursive -p
ls /a/b
watch --after-index 1 /a/c
watch --after-index 4 --recursive /a
rm /a/d
rmdir /a/d
rm /a/c --with-value first
rm /a/c
rm /a/d --recursive
rmdir /a/e
get
set /a/empty
"""


def etcdctl(program, port, line):
    words = ["etcdctl", "--no-sync", "--endpoints", f"http://127.0.0.1:{port}", *shlex.split(line)]
    done = subprocess.run(words, executable=program, env={"ETCDCTL_API": "2"}, input="", capture_output=True, text=True)
    return done.returncode, done.stdout, done.stderr


def test_the_v2_commands_match(processes):
    sides = {12379: ETCD / "etcdctl", 22379: pathlib.Path(BINARIES) / "martlet-container"}
    for port in sides:
        url = f"http://127.0.0.1:{port}"
        flags = ["--listen-client-urls", url, "--advertise-client-urls", url, "--enable-v2", "--name", f"e{port}"]
        processes.start(f"e{port}", ETCD / "etcd", *flags, "--listen-peer-urls", f"http://127.0.0.1:{port + 1}")
        until("etcd has its cluster version", lambda port=port: has_cluster_version(port))
    lines = COMMANDS.strip().splitlines()
    results = [(line, *(etcdctl(program, port, line) for port, program in sides.items())) for line in lines]
    differences = [(line, theirs, ours) for line, theirs, ours in results if ours != theirs]
    assert not differences, differences
    code, _, error = etcdctl(sides[22379], 1, "get /a")
    assert code == etcdctl(sides[12379], 1, "get /a")[0] and re.match("Error: +client: etcd cluster is unav", error)


def test_the_load_generator_removes_its_keys_from_etcd(processes):
    url = "http://127.0.0.1:32379"
    flags = ["--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", "http://127.0.0.1:32380"]
    processes.start("etcd", ETCD / "etcd", *flags)
    tool = (ETCD / "etcdctl", "--endpoints", url)
    until("etcd answers", lambda: run(*tool, "put", "own", "kept", code=None).returncode == 0)
    run(BINARIES / "martlet-load", "fill", "--keys", "20", "--codec", "etcd", "--host", "127.0.0.1:32379")
    assert run(*tool, "get", "", "--from-key", "--keys-only").out.split() == ["own"]


def test_an_exit_does_not_run_the_cleanup_of_libraries(processes):
    """The HTTP thread may be inside OpenSSL then. The loader reports each destructor that it calls."""
    for name in ("etcdctl", "martlet", "martlet-update"):
        program = BINARIES / name.replace("etcdctl", "martlet-container")
        done = subprocess.run([name, "get"], executable=program, env={"LD_DEBUG": "files"}, capture_output=True)
        assert done.returncode in (1, 2), (name, done.returncode)
        assert b"calling init:" in done.stderr and b"calling fini:" not in done.stderr, name


main(globals())
