"""The files for systemd-networkd, beside those that Debian 13's cloud-init and netplan make of the same input.

usage: CLOUD_INIT_ROOT=DIR network_config.py BINARIES

Links are compared by what they mean, because the two name their files, and spell defaults, differently.
"""

import ipaddress
import os
import pathlib
import shutil
import subprocess
import tempfile

from metadata_mocks import openstack, serving
from processes import main
from provision_trees import Tree

CASES = pathlib.Path(__file__).resolve().parents[1] / "PlatformDataTests/Cases"
DEBIAN = pathlib.Path(os.environ["CLOUD_INIT_ROOT"])
# Each side has its own defaults for these, or needs them only for its way to name and await links.
DEFAULTS = {"RequiredForOnline", "LinkLocalAddressing", "ConfigureWithoutCarrier", "ClientIdentifier", "UseDomains",
            "UseMTU", "UseHostname", "RouteMetric"}


def sections(file):
    found = []
    for line in file.read_text().splitlines():
        if line.startswith("["):
            found.append((line.strip("[]").replace("DHCPv4", "DHCP"), []))
        elif "=" in line and not line.startswith("#"):
            key, words = line.split("=", 1)
            found[-1][1].extend((key, {"true": "yes", "false": "no"}.get(word, word)) for word in words.split())
    return found


def meaning(section, pairs):
    if section in ("Route", "RoutingPolicyRule"):
        return {(section, *sorted({(key, value) for key, value in pairs
                                   if key != "Destination" or ipaddress.ip_network(value).prefixlen}))}
    return {("Route", pair) if pair[0] == "Gateway" else pair
            for pair in pairs if pair[0] not in DEFAULTS and pair != ("DHCP", "no")}


def settings(folder):
    """Every setting, with the MAC address or the name of its link."""
    found = set()
    for file in [*folder.glob("*.network"), *folder.glob("*.netdev")]:
        parts = sections(file)
        head = dict(parts[0][1])
        link = head.get("PermanentMACAddress") or head["Name"]
        found |= {(link, item) for name, pairs in parts if name != "Match" for item in meaning(name, pairs)}
    return found


def debians(case):
    with tempfile.TemporaryDirectory(dir=DEBIAN / "tmp") as folder:
        inside = f"/tmp/{pathlib.Path(folder).name}"
        shutil.copy(case, folder)
        cards = [f"--mac=eth{number},bc:24:11:00:00:0{number + 1}" for number in range(3)]
        for command in (
            ["cloud-init", "devel", "net-convert", "-p", f"{inside}/{case.name}", "-d", inside, "-D", "debian",
             "-O", "netplan", "-k", "yaml" if case.suffix == ".yaml" else "network_data.json", *cards],
            ["/usr/libexec/netplan/generate", "--root-dir", inside],
        ):
            done = subprocess.run(["chroot", DEBIAN, *command], capture_output=True, text=True, check=False)
            assert done.returncode == 0, done
        return settings(pathlib.Path(folder, "run/systemd/network"))


def ours(processes, case):
    tree = Tree(processes, case.stem)
    if case.suffix == ".yaml":
        tree.write("var/lib/cloud/seed/nocloud/user-data", "#cloud-config\n")
        tree.write("var/lib/cloud/seed/nocloud/network-config", case.read_text())
        tree.run("apply", "--source", "auto")
    else:
        routes = {**openstack("#cloud-config\n"), "/openstack/latest/network_data.json": case.read_text()}
        with serving(routes) as (url, _):
            tree.run("apply", "--source", "openstack", "--metadata-url", url)
    return settings(tree.path / "etc/systemd/network")


def test_the_same_input_means_the_same_network(processes):
    differences = []
    for case in sorted(CASES.iterdir()):
        own, theirs = ours(processes, case), debians(case)
        assert theirs, case
        differences += [f"{case.name}: only Debian has {item}" for item in theirs - own]
        differences += [f"{case.name}: only Martlet has {item}" for item in own - theirs]
    assert not differences, "\n".join(sorted(differences))


main(globals())
