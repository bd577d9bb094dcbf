#!/usr/bin/env python3
"""`martlet provision` on directory trees, with the real shadow tools and systemctl.

usage: test_provision.py BINARIES
"""

import email.mime.multipart
import email.mime.text
import gzip
import json
import os
import shutil
import subprocess

from harness import Skip
from processes import BINARIES, main
from provision_trees import CASES, KEY, RECORDS, Tree, has, messages

UNITS = "etc/systemd/system/"
IS_ROOT = os.geteuid() == 0 and "4294967295" in open("/proc/self/uid_map").read()  # noqa: SIM115


def case(processes, name):
    """Applies it twice; the second time must write nothing."""
    tree = Tree(processes, name)
    text = (CASES / f"{name}.yaml").read_text()
    result, stamps = tree.apply(text), tree.stamps()
    assert tree.apply(text)["changes"] == [] and tree.stamps() == stamps
    return tree, result


def variables(tree, unit):
    lines = tree[f"run/systemd/system/{unit}.service.d/20-cloudinit.conf"].splitlines()
    assert lines[0] == "[Service]"
    return dict(line.removeprefix('Environment="').removesuffix('"').split("=", 1) for line in lines[1:])


def test_case_member(processes):
    tree, result = case(processes, "01-member")
    assert variables(tree, "etcd2")["ETCD_INITIAL_CLUSTER"] == "alder=http://192.0.2.10:2380"
    assert len(variables(tree, "etcd2")) == 6
    assert variables(tree, "fleet") == {"FLEET_METADATA": "role=edge,rack=r4", "FLEET_PUBLIC_IP": "192.0.2.20"}
    assert tree["etc/coreos/update.conf"] == "REBOOT_STRATEGY=off\n"
    assert "strategy = off\n" in tree["etc/martlet/update.conf"]
    assert "label = role=edge\nlabel = rack=r4\n" in tree["etc/martlet/scheduler.conf"]
    assert tree["etc/environment"] == "COREOS_PRIVATE_IPV4=192.0.2.10\nCOREOS_PUBLIC_IPV4=192.0.2.20\n"
    assert tree["etc/hostname"] == "alder\n"
    assert has(result, "note", 9, "etcd2", "martlet-store") and has(result, "note", 6, "fleet", "martlet-scheduler")


def test_case_built_in_units(processes):
    tree, result = case(processes, "03-built-in-units")
    assert tree["run/flannel/options.env"] == "FLANNELD_IFACE=192.0.2.10"
    assert UNITS + "flanneld.service.d/40-range.conf" in tree and UNITS + "docker.service.d/30-registry.conf" in tree
    assert UNITS + "sockets.target.wants/docker-tcp.socket" in tree
    registries = tree["etc/containers/registries.conf.d/50-cloud-config.conf"]
    assert 'location = "registry.example.org:5000"\ninsecure = true\n' in registries
    assert has(result, "warning", 13, "docker-tcp.socket")


def test_case_disk_and_network(processes):
    tree, _ = case(processes, "04-disk-and-network")
    assert "run/systemd/network/20-back.network" in tree and "etc/systemd/network" not in tree
    assert sorted(os.listdir(tree.path / UNITS)) == ["prepare-stock.service", "srv-stock.mount"]


def test_case_early_dialect(processes):
    tree, result = case(processes, "06-early-dialect")
    expected = {"ETCD_NAME": "cedar", "ETCD_PEER_ADDR": "192.0.2.10:7001", "ETCD_ADDR": "192.0.2.10:4001"}
    assert variables(tree, "etcd") == expected
    assert variables(tree, "fleet") == {"FLEET_ETCD_REQUEST_TIMEOUT": "4.5"}
    assert "GROUP=beta\n" in tree["etc/coreos/update.conf"]
    assert has(result, "warning", 2, "role") and has(result, "warning", 13, "best-effort", "etcd-lock")


def test_case_own_units(processes):
    tree, _ = case(processes, "07-own-units")
    assert os.readlink(tree.path / UNITS / "systemd-timesyncd.service") == "/dev/null"
    assert "${COREOS_PRIVATE_IPV4}" in tree[UNITS + "shop.service"]
    assert os.listdir(tree.path / UNITS / "multi-user.target.wants") == ["shop.service"]


def test_case_bad_indent(processes):
    tree = Tree(processes)
    before = tree.stamps()
    assert has(tree.apply((CASES / "08-bad-indent.yaml").read_text(), code=4), "error", 9)
    assert tree.stamps() == before


def test_cases_files_and_users(processes):
    if not IS_ROOT:
        raise Skip("owners need root")
    tree, result = case(processes, "02-files")
    assert result["messages"] == [] and tree.mode("opt/bin/greet") == "755 0:0"
    assert tree.mode("home/core/notes/site.txt") == "600 500:500"
    tree, _ = case(processes, "05-users")
    assert tree["etc/hostname"] == "birch\n" and "127.0.0.1 birch\n" in tree["etc/hosts"]
    _, _, user, group, comment, home, _ = tree["etc/passwd"].splitlines()[-1].split(":")
    assert (comment, home) == ("Release account", "/home/deploy")
    assert "sudo:x:27:deploy\ndocker:x:233:deploy\n" in tree["etc/group"] and "\ndeploy:*:" in tree["etc/shadow"]
    for name, owner, key in [("core", "500:500", "first@"), ("deploy", f"{user}:{group}", "second@")]:
        keys = f"home/{name}/.ssh/authorized_keys"
        assert (tree.mode(f"home/{name}/.ssh"), tree.mode(keys)) == (f"700 {owner}", f"600 {owner}")
        assert tree[keys].count("ssh-ed25519") == 1 and key in tree[keys]
    tree.apply("#cloud-config\nusers: [{name: core, passwd: $6$salt$hash}]\n")
    assert "core:$6$salt$hash:" in tree["etc/shadow"] and "deploy:" in tree["etc/passwd"]
    assert "second@" not in tree["home/deploy/.ssh/authorized_keys"]
    assert "first@" in tree["home/core/.ssh/authorized_keys"]
    assert "$6$" not in tree.run("plan", "-", text="#cloud-config\nusers: [{name: core, passwd: $6$other}]\n")
    assert tree.apply(f"#cloud-config\nhostname: _\nssh_authorized_keys: [{KEY}-new]\n", code=4)["changes"] != []
    assert tree["home/core/.ssh/authorized_keys"].count("ssh-ed25519") == 2 and tree["etc/hostname"] == "birch\n"


FIRST = """#cloud-config
write_files:
  - {path: /etc/made, content: "one\\ntwo\\n"}
  - {path: /etc/replaced, content: ours}
  - {path: /etc/edited, content: ours}
  - {path: /etc/same, content: theirs}
  - {path: /etc/token, content: s3cret-1, permissions: 0600}
coreos:
  units:
    - {name: a.service, enable: true, content: "[Service]\\nExecStart=true\\n[Install]\\nWantedBy=b.target"}
"""


def test_only_what_we_wrote_is_removed_and_a_rollback_restores_it(processes):
    tree = Tree(processes)
    for name in ("replaced", "same", "foreign"):
        tree.write(f"etc/{name}", "theirs")
    (tree.path / "etc/replaced").chmod(0o640)
    tree.apply(FIRST)
    tree.write("etc/edited", "by hand")
    result = tree.apply("#cloud-config\n")
    assert "etc/made" not in tree and os.listdir(tree.path / UNITS) in ([], ["b.target.wants"])
    assert UNITS + "b.target.wants/a.service" not in tree
    assert [tree[f"etc/{name}"] for name in ("replaced", "same", "foreign", "edited")] == ["theirs"] * 3 + ["by hand"]
    assert tree.mode("etc/replaced").startswith("640") and "/etc/edited" in messages(result, "warning")[0][1]
    tree.run("rollback")
    assert tree["etc/made"] == "one\ntwo\n" and UNITS + "b.target.wants/a.service" in tree
    assert [(row["generation"], row["current"]) for row in tree.json("history")] == [(1, True), (2, False)]
    assert "no earlier generation" in tree.run("rollback", code=1)
    assert "no generation 7" in tree.run("rollback", "7", code=1)


def site(name):
    return f"#cloud-config\nwrite_files: [{{path: /etc/site, content: {name}}}]\n"


def test_a_rollback_returns_to_what_was_last_in_force(processes):
    tree = Tree(processes)
    tree.apply(site("A"))
    digest = tree.json("status")["digest"]
    tree.apply(site("B"))
    assert len(digest) == 8 and tree.json("status")["digest"] != digest
    tree.run("rollback")
    tree.apply(site("C"))
    tree.apply(site("D"))
    for expected in "CA":
        tree.run("rollback")
        assert tree["etc/site"] == expected
    assert tree.json("status")["digest"] == digest
    assert digest not in tree[f"{RECORDS}/state.json"] + tree[f"{RECORDS}/history.json"]


def test_groups_and_passwords_are_taken_back(processes):
    if not IS_ROOT:
        raise Skip("users need root")
    given = "#cloud-config\nusers: [{name: sam, groups: [sudo], passwd: $6$s3cret}, {name: core, groups: [docker]}]\n"
    for has_record in (True, False):
        tree = Tree(processes, f"record-{has_record}")
        tree.write("etc/group", tree["etc/group"].replace("233:", "233:core"))
        tree.apply(given)
        if not has_record:
            inventory = json.loads(tree[f"{RECORDS}/inventory.json"])
            del inventory["grants"]
            tree.write(f"{RECORDS}/inventory.json", json.dumps(inventory))
        assert tree.apply(given.replace("[sudo]", "[]"))["changes"] == ["remove sam from sudo"]
        tree.run("rollback")
        assert "sudo:x:27:sam\n" in tree["etc/group"]
        readable = [path for path in (tree.path / RECORDS).glob("*.json") if path.stat().st_mode & 0o044]
        assert readable and not any("s3cret" in path.read_text() for path in readable)
        tree.apply("#cloud-config\n")
        assert "sudo:x:27:\ndocker:x:233:core\n" in tree["etc/group"] and "\nsam:*:" in tree["etc/shadow"]


def test_a_rollback_restores_the_store_options_that_were_in_force(processes):
    tree, folder = Tree(processes), processes.folder / "cluster"
    options = ["--member", "m1=192.0.2.10", "--store-option", "quota=4GiB", "--no-install"]
    subprocess.run([BINARIES / "martlet", "cluster", "init", folder, *options], check=True, capture_output=True)
    member, store = (folder / "member.yaml").read_text(), "etc/martlet/store/m1.conf"
    tree.write("etc/hostname", "m1\n")
    tree.apply(member)
    joined = "# Written by martlet-provision, format 1.\nadvertise = 192.0.2.10:2379\nquota = 4GiB\n"
    tree.write(store, joined)
    settings = tree["etc/martlet/provision.conf"]
    tree.apply(site("A"))
    assert (tree["etc/martlet/provision.conf"], tree[store]) == (settings, joined)
    tree.apply(member.replace('quota: "4GiB"', 'quota: "8GiB"'))
    assert "8GiB" in tree[store]
    tree.run("rollback")
    assert tree["etc/martlet/provision.conf"] == settings and "4GiB" in tree[store] and "8GiB" not in tree[store]


def test_a_plan_shows_a_diff_without_secrets_and_writes_nothing(processes):
    tree = Tree(processes)
    tree.apply(FIRST)
    stamps, changed = tree.stamps(), FIRST.replace("two", "three").replace("s3cret-1", "s3cret-2")
    shown = tree.run("plan", "-", text=changed)
    assert " one\n-two\n+three\n" in shown and "write /etc/token" in shown
    planned = tree.json("plan", "-", text=changed)
    assert "s3cret" not in shown + str(planned) and tree.stamps() == stamps
    assert planned["changes"] == tree.apply(changed)["changes"]
    readable = [path for path in tree.path.rglob("*") if path.is_file() and path.stat().st_mode & 0o044]
    assert [path for path in readable if b"s3cret" in path.read_bytes()] == []
    assert "nothing to change" in tree.run("plan", "-", text=changed)


def test_a_kill_at_any_rename_converges(processes):
    second = FIRST.replace("/etc/made", "/etc/other").replace("a.service", "c.service").replace("ours", "new")
    start = Tree(processes, "start")
    start.write("etc/replaced", "theirs")
    start.apply(FIRST)

    def copy(name):
        shutil.copytree(start.path, processes.folder / name, symlinks=True)
        return Tree(processes, name)

    def contents(tree):
        links = {str(path.relative_to(tree.path)) for path in tree.path.rglob("*") if path.is_symlink()}
        files = [path for path in (tree.path / "etc").rglob("*") if path.is_file() and not path.is_symlink()]
        return links, {path.name: path.read_bytes() for path in files if not path.name.startswith(".martlet")}

    expected = {}
    for text in (second, "#cloud-config\n"):
        tree = copy(f"clean-{len(text)}")
        tree.apply(text)
        expected[text] = contents(tree)
    for count in range(1, 100):
        for text, result in expected.items():
            tree = copy(f"killed-{count}-{len(text)}")
            killer = ["strace", "-qq", "-o", os.devnull, "-e", f"inject=renameat:signal=KILL:when={count}"]
            done = subprocess.run(
                [*killer, *tree.command("apply", "-")], input=second.encode(), env=tree.environment, capture_output=True
            )
            tree.apply(text)
            assert contents(tree) == result, count
            assert text != second or not list(tree.path.glob("etc/**/.martlet*"))
        if done.returncode == 0:
            break
    assert 8 < count < 99, (count, done)


def test_a_mime_message_as_python_writes_it(processes):
    message = email.mime.multipart.MIMEMultipart()
    for text, kind, charset in [
        ("#cloud-config\nwrite_files: [{path: /a, content: é}]\nhostname: one\n", "cloud-config", "utf-8"),
        ("#!/bin/sh\necho $private_ipv4 ${HOME}\n", "x-shellscript", "us-ascii"),
        ("write-files: [{path: /b, content: ä=1}]\nhostname: two\n", "cloud-config", "utf-8"),
        ("http://example.org/", "x-include-url", "us-ascii"),
    ]:
        message.attach(email.mime.text.MIMEText(text, kind, charset))
    for name, data in [
        ("crlf", message.as_bytes().replace(b"\n", b"\r\n")),
        ("gzip", gzip.compress(message.as_bytes())),
    ]:
        tree = Tree(processes, name)
        result = tree.apply(data)
        assert (tree["a"], tree["b"], tree["etc/hostname"]) == ("é", "ä=1", "two\n")
        assert (tree.path / RECORDS / "scripts/script-1").read_bytes() == b"#!/bin/sh\necho 192.0.2.10 ${HOME}\n"
        assert "x-include-url" in messages(result, "warning")[0][1]


def test_an_unknown_address_is_an_error_with_line_and_column(processes):
    tree = Tree(processes, addresses={})
    result = tree.apply("#cloud-config\nwrite_files:\n- path: /a\n  content: |\n    ok\n    é $private_ipv4\n", code=4)
    assert has(result, "error", 6, "column 7", "$private_ipv4") and "a" not in tree
    assert "is empty" in tree.run("apply", "-", code=4)


def test_install_refuses_a_disk_in_use_or_with_data(processes):
    if not IS_ROOT or not os.path.exists("/dev/loop-control"):
        raise Skip("loop devices need root")

    def refusal(disk, *more):
        done = subprocess.run([BINARIES / "martlet", "install", disk, *more], capture_output=True, text=True)
        assert done.returncode != 0, done
        return done.stderr

    file = processes.folder / "disk"
    subprocess.run(["truncate", "--size=3G", file], check=True)
    assert "not a block device" in refusal(file)
    disk = subprocess.check_output(["losetup", "--find", "--show", file], text=True).strip()
    processes.callback(subprocess.run, ["losetup", "--detach", disk])
    assert "does not run the Martlet image" in refusal(disk)
    subprocess.run(["mkfs.ext4", "-q", "-O", "^has_journal", disk], check=True)
    assert "has data (ext4)" in refusal(disk)
    holder = os.open(disk, os.O_RDONLY | os.O_EXCL)
    assert "in use" in refusal(disk, "--wipe", "--yes")
    os.close(holder)


main(globals())
