"""Prometheus follows the tag 'latest' only when it is pulled, and keeps the samples in its image's VOLUME."""

import json
import re

from compose_program import PROJECT, Program, ask, compose, crash, fail_to_deploy, get, publish, replace, services
from image_nodes import main, needs

API = "http://prometheus:9090/api/v1"
LATEST = "prom/prometheus:latest"


def samples():
    answer = json.loads(get(f"{API}/query", "--data-urlencode", "query=node_time_seconds[2h]"))
    return [json.dumps(sample) for series in answer["data"]["result"] for sample in series["values"]]


SERVER = Program("prometheus", samples)


def version():
    """conda-forge's build of 2.14 states an empty one."""
    metrics = get("http://prometheus:9090/metrics")
    return re.search(r'^prometheus_build_info{.*\bversion="(\d+\.\d+|(?="))', metrics, re.MULTILINE)[1] or "2.14"


def data_files():
    """The working directory is the volume."""
    return compose("exec", "-T", "prometheus", "ls").stdout.split()


def boot():
    SERVER.boot()
    publish("prometheus-2.14", LATEST)
    publish("node-exporter", "prom/node-exporter:latest")


def test_it_is_installed():
    assert "/prometheus'" in compose("up", "-d").stderr, "'up' must say that it keeps the image's volume"
    assert version() == "2.14"
    SERVER.start_client()


@needs(test_it_is_installed)
def test_a_new_configuration_does_not_take_a_moved_tag():
    publish("prometheus-2.53", LATEST)
    replace("prometheus.yml", "scrape_interval: 5s", "scrape_interval: 7s")
    with SERVER.keeping_data("a new configuration"):
        compose("up", "-d")
    assert "scrape_interval: 7s" in get(f"{API}/status/config")
    assert version() == "2.14"


@needs(test_a_new_configuration_does_not_take_a_moved_tag)
def test_an_upgrade_that_converts_the_storage():
    """The new version reads the old one's log, and writes what that cannot read: compressed records and chunks."""
    before = data_files()
    assert "wal" in before and "chunks_head" not in before
    with SERVER.keeping_data("an upgrade"):
        compose("pull")
        assert version() == "2.14", "'pull' has deployed the new version"
        compose("up", "-d")
    assert version() == "2.53"
    assert "chunks_head" in data_files()


@needs(test_an_upgrade_that_converts_the_storage)
def test_a_broken_configuration():
    check = "run", "--rm", "--entrypoint", "promtool", "prometheus", "check", "config", "/etc/prometheus/prometheus.yml"
    with SERVER.keeping_data("a check of the configuration", may_fail=False):
        assert "SUCCESS" in compose(*check).stdout
    replace("prometheus.yml", "global:", "globals:")
    try:
        with SERVER.keeping_data("a broken configuration"):
            assert "field globals not found" in compose(*check, code=1).stderr
            fail_to_deploy("field globals not found")
    finally:
        replace("prometheus.yml", "globals:", "global:")


@needs(test_an_upgrade_that_converts_the_storage)
def test_a_broken_image_at_the_same_tag():
    publish("prometheus-broken", LATEST)
    with SERVER.keeping_data("a broken image"):
        fail_to_deploy("unknown long flag '--storage.local.path'", "--pull", "always")
    assert version() == "2.53"


@needs(test_a_broken_image_at_the_same_tag)
def test_a_crash_while_the_tag_is_broken():
    with SERVER.keeping_data("a crash"):
        crash(services()["prometheus"]["machines"][0])
    assert version() == "2.53"


@needs(test_it_is_installed)
def test_a_copy_of_its_data_and_a_stop():
    compose("cp", "prometheus:/prometheus", "backup")
    assert b"node_time_seconds" in b"".join(path.read_bytes() for path in PROJECT.glob("backup/wal/0*"))
    with SERVER.keeping_data("stop and start"):
        compose("stop", "prometheus")
        assert ask(f"{API}/status/flags", "--max-time", "3") is None
        compose("start", "prometheus")


@needs(test_it_is_installed)
def test_confined():
    SERVER.move_and_restore(SERVER.confine("--grant=port=9090"))


main(__doc__, globals(), boot)
