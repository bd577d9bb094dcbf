"""PostgreSQL runs under Docker Compose, and moves to the cluster by the commands of docs/from-docker.md.

The Docker host is the node n1, so the engine and its socket exist only in that node's namespaces.
"""

import json
import subprocess

from image_nodes import main
from manual_pages import Pending
from nodes import ROOT, cached, copy_folder, node, write
from releases import FOLDER, cluster, query

# The image has a `docker` of its own, which calls podman.
SHELL = """\
export PATH=/var/docker/usr/bin:/var/docker/usr/sbin:$PATH DOCKER_CONFIG=/var/docker/usr/libexec/docker
export DOCKER_HOST=unix:///run/engine.sock MARTLET_CONFIG=/var/operator/config
cd /var/shop
"""
ENGINE = {"data-root": "/var/docker/state", "storage-driver": "vfs", "bridge": "none", "iptables": False}
ENGINE |= {"ip6tables": False, "hosts": ["unix:///run/engine.sock"]}
PROJECT = """\
name: shop
services:
  db:
    build: {context: images, target: db}
    network_mode: none
    volumes: [./data:/var/lib/postgresql, uploads:/uploads]
    secrets: [db-password]
    healthcheck: {test: [CMD, pg_isready], interval: 2s, retries: 60}
volumes: {uploads: {}}
secrets: {db-password: {file: db-password.txt}}
"""
SUMMARY = "select count(*), md5(string_agg(id || note, '' order by id)) from orders"


def host(script):
    return node("n1", "bash", "-eo", "pipefail", "-c", SHELL + script).stdout.strip()


def sql(tool, statement):
    return host(f'{tool} exec -T db psql -Atc "{statement}" </dev/null')


def setup():
    engine = cached("docker_engine")
    subprocess.run([ROOT / "Tests" / "Application" / "prepare", FOLDER / "shop"], check=True)
    (FOLDER / "shop" / "compose.yaml").write_text(PROJECT)
    cluster(1, 1)
    for folder, target in ((engine, "docker"), (FOLDER / "shop", "shop"), (FOLDER / "cluster", "operator")):
        copy_folder(folder, "n1", f"/var/{target}")
    write("n1", "/var/docker/daemon.json", json.dumps(ENGINE))
    host("martlet machine cordon n1")
    unit = "systemd-run -u engine -p Type=notify -p Delegate=yes -p PrivateNetwork=yes -E PATH"
    host(f"{unit} dockerd --config-file /var/docker/daemon.json")
    host("docker compose up --wait")
    sql("docker compose", "create table orders as select id, md5(random()::text) note from generate_series(1,50000) id")
    host("docker compose exec -T db sh -c 'echo picture >/uploads/a' </dev/null")


def test_the_steps_of_the_manual_keep_every_row():
    before = sql("docker compose", SUMMARY)
    assert before.startswith("50000|")
    for block in Pending("docker").blocks["from-docker"]:
        print(*block.run(lambda _, command: host(f"exec 2>&1; {command.line}")), sep="\n", flush=True)
    assert sql("martlet compose", SUMMARY) == before
    assert host("martlet compose exec -T db cat /uploads/a </dev/null") == "picture"
    assert {row["machine"] for row in query("volume", "list")} == {"n2"}


def test_up_copies_a_readable_folder_by_itself():
    host("martlet compose -p second up")
    assert sql("martlet compose -p second", SUMMARY) == sql("martlet compose", SUMMARY)


def test_the_old_folder_never_overwrites_the_live_database():
    sql("martlet compose", "insert into orders values (0, 'new')")
    live = sql("martlet compose", SUMMARY)
    assert "nothing to change" in host("martlet compose up --no-build")
    host("docker compose up --wait")
    sql("docker compose", "delete from orders")
    host("docker compose stop")
    assert "may be a database" in host("! martlet compose up --no-build --yes 2>&1")
    host("martlet compose up --no-build --on-conflict keep; martlet unit restart shop:db")
    host("martlet compose up --no-build")
    assert sql("martlet compose", SUMMARY) == live


main(__doc__, globals(), setup)
