#!/usr/bin/env python3
"""The sources of user data, against mocks in a network namespace that has only its loopback.

usage: test_sources.py BINARIES
"""

import gzip
import json

from metadata_mocks import PLATFORMS, PRIVATE, PUBLIC, ec2, serving
from processes import main
from provision_trees import RECORDS, Tree

TEXT = "#cloud-config\nwrite_files: [{path: /seen, content: '%s'}]\n"
DATA = (TEXT % "$private_ipv4 $public_ipv4").encode()


def blank(processes, name="root"):
    tree = Tree(processes, name, addresses={})
    tree.write("etc/passwd", "core:x:0:0::/home/core:/bin/bash\n")
    return tree


def test_each_platform_is_chosen_by_dmi(processes):
    for name, (routes, dmi) in PLATFORMS.items():
        tree = blank(processes, name)
        for file, value in dmi.items():
            tree.write(f"sys/class/dmi/id/{file}", value + "\n")
        with serving(routes(gzip.compress(DATA)), failures=name == "ec2") as (url, requests):
            tree.run("apply", "--source", "auto", "--metadata-url", url, "--timeout", "30s")
        assert tree["seen"] == f"{PRIVATE} {PUBLIC}" and f"COREOS_PUBLIC_IPV4={PUBLIC}\n" in tree["etc/environment"]
        assert "platform@example.org" in tree["home/core/.ssh/authorized_keys"], name
        assert json.loads(tree[f"{RECORDS}/metadata.json"])["hostname"] == "larch"
        assert tree.json("status")["source"] == f"platform {name}"
        reports = [body for method, _, body in requests if method == "POST"]
        assert name != "azure" or "<ContainerId>c-1</ContainerId>" in reports[0] and ">Ready<" in reports[0]
        # A later apply by hand knows the addresses without the service.
        tree.apply(TEXT % "$public_ipv4")
        assert tree["seen"] == PUBLIC


def test_a_platform_without_a_public_address_lends_the_private_one_with_a_warning(processes):
    routes = ec2(DATA)
    del routes["/latest/meta-data/public-ipv4"]
    tree = blank(processes)
    with serving(routes) as (url, _):
        shown = tree.run("apply", "--source", "ec2", "--metadata-url", url)
    assert "no address for '$public_ipv4', so the private one is used" in shown
    assert tree["seen"] == f"{PRIVATE} {PRIVATE}"


def test_network_settings_are_replaced_only_by_valid_ones(processes):
    tree, seed, file = blank(processes), "var/lib/cloud/seed/nocloud/", "etc/systemd/network/80-platform-eth0.network"

    def apply(settings):
        tree.write(seed + "network-config", settings)
        return tree.run("apply", "--source", "auto")

    tree.write(seed + "user-data", TEXT % "seed")
    settings = "version: 2\nethernets: {eth0: {addresses: [%s/24]}}\n"
    assert "network-config, line 2" in apply(settings % "192.0.2") and file not in tree and tree["seen"] == "seed"
    apply(settings % PRIVATE)
    assert "invalid YAML" in apply("version: [") and f"Address={PRIVATE}/24\n" in tree[file]
    apply("")
    assert file not in tree


def test_a_seed_that_refuses_its_network_settings_does_not_remove_them(processes):
    tree, file = blank(processes), "etc/systemd/network/80-platform-eth0.network"
    routes = {"/user-data": TEXT % "seed", "/meta-data": "local-hostname: larch"}
    with serving(routes) as (url, _):
        tree.write("sys/class/dmi/id/product_serial", f"ds=nocloud;s={url}/\n")
        for answer in ["version: 2\nethernets: {eth0: {addresses: [192.0.2.5/24]}}\n", 403, 404]:
            routes["/network-config"] = answer
            shown = tree.run("apply", "--source", "auto")
            assert (file in tree, "HTTP status" in shown) == (answer != 404, answer == 403), shown


def test_a_failing_service_is_an_error_and_not_empty_user_data(processes):
    tree = blank(processes)
    with serving({}) as (url, _):
        assert "HTTP status 404" in tree.run("apply", "--source", "ec2", "--metadata-url", url, code=1)
    assert "cannot fetch" in tree.run("apply", "--source", "gce", "--metadata-url", url, "--timeout", "1ms", code=1)
    assert "unknown platform" in tree.run("apply", "--source", "ec3", "--metadata-url", url, code=1)
    assert "no user data in any source" in tree.run("apply", "--source", "auto", "--metadata-url", url, code=1)
    assert RECORDS not in tree


def test_a_url_keeps_its_secrets(processes):
    tree = blank(processes)
    with serving({"/config?key=s3cret": TEXT % "url", "/large": b"#" * (5 << 20)}) as (url, _):
        url = url.replace("//", "//user:s3cret@")
        shown = tree.run("apply", url + "/config?key=s3cret") + tree.run("status") + tree.run("history")
        shown += tree.run("apply", url + "/missing?key=s3cret", code=1)
        assert "larger than 4 MiB" in tree.run("apply", url + "/large", code=1)
    assert tree["seen"] == "url" and "HTTP status 404" in shown and "s3cret" not in shown


def test_local_sources_in_their_order(processes):
    tree = blank(processes)
    routes = {"/url": TEXT % "url", "/seed/user-data": TEXT % "seed", "/seed/meta-data": "local-hostname: larch"}
    with serving(routes) as (url, _):
        for path, content, seen in [
            ("var/lib/cloud/seed/nocloud/user-data", TEXT % "directory", "directory"),
            ("sys/class/dmi/id/product_serial", f"ds=nocloud;s={url}/seed/\n", "seed"),
            ("sys/firmware/qemu_fw_cfg/by_name/opt/org.martlet/config/raw", TEXT % "fw_cfg", "fw_cfg"),
            ("run/credentials/@system/martlet.user-data", TEXT % "credential", "credential"),
            ("proc/cmdline", f"quiet cloud-config-url={url}/old cloud_config_url={url}/url\n", "url"),
            (f"{RECORDS}/user-data", TEXT % "file", "file"),
        ]:
            tree.write(path, content)
            tree.run("apply", "--source", "auto", "--metadata-url", url)
            assert tree["seen"] == seen


main(globals())
