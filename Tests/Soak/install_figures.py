"""install_figures.py KIT: times 'martlet cluster create' for one and for three machines in QEMU."""

import resource
import sys
import time

from rented_machines import SLOW_STORE, cpu_seconds, martlet, rent, vm


def own_cpu_seconds():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


try:
    for count in (1, 3):
        rent(sys.argv[1], *[("bookworm", "bios")] * count)
        began, machines, own = time.monotonic(), cpu_seconds(), own_cpu_seconds()
        martlet("cluster", "create", *(f"root@10.99.0.{number + 1}" for number in range(count)), *SLOW_STORE, "--yes")
        print(
            f"{count} at once: {time.monotonic() - began:.0f} s; CPU-seconds: {cpu_seconds() - machines:.0f} on the "
            f"machines, {own_cpu_seconds() - own:.0f} on the workstation",
            flush=True,
        )
finally:
    vm("down")
