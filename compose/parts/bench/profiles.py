"""Where the time goes while a store is under load, by perf(1)."""

import collections
import contextlib
import os
import subprocess

from stores import Failure

THREADS = {"martlet-store": "loops", "log": "log", "state": "state", "martlet-load": "tester", "swapper": "idle"}
CALLS = ["read", "write", "writev", "epoll_wait", "futex", "pwrite64", "fdatasync", "sync_file_range"]


@contextlib.contextmanager
def watching(*words):
    """perf counts for as long as this lasts."""
    with subprocess.Popen(["perf", *words, "--", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE) as perf:
        if not perf.stdout.readline():
            raise Failure("cannot run perf; it needs root and a kernel with tracepoints")
        yield


def tell_profile(store, load):
    """`load` is run twice: who counts system calls makes them slower."""
    file = os.path.join(store.folder, "perf")
    with watching("record", "--quiet", "--all-cpus", "--event", "cpu-clock", "--freq", "2000", "--output", file):
        row = load()
    print(f"  {row['rate']:,.0f}/s, {row['server_us']:.2f} us of CPU")
    tell_samples(file)
    events = ["raw_syscalls:sys_enter", *(f"syscalls:sys_enter_{call}" for call in CALLS)]
    with watching("stat", "-x,", "--event", ",".join(events), "--output", file,
                  "--pid", ",".join(str(member.pid) for member in store.members)):
        row = load()
    with open(file) as lines:
        counts = [int(line.split(",")[0]) for line in lines if "sys_enter" in line]
    print("  system calls per 1,000 operations:", ", ".join(
        f"{call} {1000 * count / row['ops']:.1f}" for call, count in zip(["all", *CALLS], counts) if count), flush=True)


def tell_samples(file):
    samples = subprocess.run(["perf", "script", "--input", file, "--fields", "comm,ip,sym"],
                             capture_output=True, text=True).stdout.splitlines()
    threads, kernel, symbols = (collections.Counter() for _ in range(3))
    share = 100 / len(samples)
    for sample in samples:
        thread = THREADS.get(sample[:16].strip(), "others")
        address, symbol = sample[16:].split(maxsplit=1)
        threads[thread] += share
        kernel[thread] += share * (int(address, 16) >> 63)
        symbols[symbol] += share * (thread in ("loops", "log", "state"))
    print("  % of all cores (in the kernel):", ", ".join(
        f"{thread} {threads[thread]:.1f} ({kernel[thread]:.1f})" for thread in [*THREADS.values(), "others"]))
    for symbol, part in symbols.most_common(8):
        print(f"  {part:5.1f} {symbol}")
