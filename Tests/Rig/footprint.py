"""What a cluster of `releases.cluster` takes, in bytes: the store's keys, disk space, and the daemons' memory."""

import base64

from releases import martlet, query, sh

# For each daemon: its unit, and the KiB of memory that are its own.
MEMORY = r"""
for unit in $(systemctl list-units --plain --no-legend --state=running 'martlet-*.service' | cut -d ' ' -f 1); do
    process=/proc/$(systemctl show --value --property=MainPID "$unit")
    case $(readlink "$process/exe") in
    *martlet*) echo "$unit" $(sed -n 's/^RssAnon:\(.*\)kB/\1/p' "$process/status") ;;
    esac
done
"""


def system_keys():
    """The size of each system key with its value, by the key without its first byte."""

    def field(pair, name):
        return pair[name].encode() if name in pair else base64.b64decode(pair[name + "64"])

    pairs = query("store", "range", "--base64", "--prefix", "AA==")["pairs"]
    return {field(pair, "key")[1:].decode("latin-1"): len(field(pair, "key") + field(pair, "value")) for pair in pairs}


def compact():
    """Drops the old revisions now, as the store does after 48 hours."""
    martlet("store", "compact", query("store", "put", "compacted", "")["revision"], "--yes")


def files(name):
    """The space of each file and folder of a machine's state partition and of /run, without what it contains."""
    listing = sh(name, r"find /var /run -xdev -ignore_readdir_race -printf '%b %p\0' | tr '\n\0' ' \n'")
    return {path[1:]: int(blocks) * 512 for blocks, path in (line.split(" ", 1) for line in listing.splitlines())}


def memory(name):
    return {unit: int(size) << 10 for unit, size in map(str.split, sh(name, MEMORY).splitlines())}
