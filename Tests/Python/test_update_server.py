#!/usr/bin/env python3
"""martlet-update-server with a client that speaks as Flatcar's update_engine. Run it through with-cluster.

usage: test_update_server.py BINARIES
"""

import base64
import contextlib
import hashlib
import json
import os
import pathlib
import random
import ssl
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
from xml.etree import ElementTree

from harness import run_tests, until
from names_house import free_port

BINARIES = pathlib.Path(sys.argv[1]).resolve()
REQUEST = (pathlib.Path(__file__).parents[1] / "Fuzz" / "OmahaCorpus" / "request.xml").read_bytes()
PAYLOAD = random.Random(1).randbytes(6 << 20)
PORT, SECURE_PORT = free_port(), free_port()
URL = f"http://127.0.0.1:{PORT}"


def cli(*words):
    command = [BINARIES / "martlet", "update-server", *words, "--json"]
    return json.loads(subprocess.check_output(command, timeout=30))


def send(url, body=None, **headers):
    try:
        with urllib.request.urlopen(urllib.request.Request(url, body, headers), timeout=30) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()
    except urllib.error.URLError:
        return 0, b""


def check_in(request=REQUEST):
    return ElementTree.fromstring(send(f"{URL}/v1/update/", request)[1]).find("app")


def is_offered():
    return check_in().find("updatecheck[@status='ok']") is not None


@contextlib.contextmanager
def server(folder):
    flags = ["--config", "/dev/null", "--metrics-address", "none", "--store", os.environ["MARTLET_HOST"]]
    command = [BINARIES / "martlet-update-server", *flags, "--listen", f"127.0.0.1:{PORT}", "--packages", folder]
    certificate, key = f"{folder}/server.crt", f"{folder}/server.key"
    request = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-out", certificate, "-keyout", key]
    names = ["-subj", "/CN=updates", "-addext", "subjectAltName=IP:127.0.0.1"]
    subprocess.run([*request, *names], check=True, capture_output=True)
    command += ["--listen-https", f"127.0.0.1:{SECURE_PORT}", "--https-cert-file", certificate, "--https-key-file", key]
    with subprocess.Popen(command) as process:
        try:
            until("the server answers", lambda: send(f"{URL}/v1/update", REQUEST)[0] == 200)
            yield
        finally:
            process.kill()


def an_offer_has_what_update_engine_needs(folder):
    assert check_in().get("status") == "error-unknownApplication"
    (folder / "os.gz").write_bytes(PAYLOAD)
    cli("add-app", "other", "{11111111-2222-4333-8444-555555555555}")
    cli("add-release", folder / "os.gz", "--payload-version", "100.3.0", "--board", "amd64-usr", "--app", "other")
    cli("set-channel", "beta", "100.3.0", "--app", "other")
    until("it is offered", is_offered)
    app = check_in()
    assert [child.tag for child in app] == ["ping", "updatecheck", "event"]
    assert base64.b64decode(app.find(".//action").get("sha256")) == hashlib.sha256(PAYLOAD).digest()
    url = app.find(".//url").get("codebase") + app.find(".//package").get("name")
    assert send(url) == (200, PAYLOAD) and send(url, Range="bytes=1000-") == (206, PAYLOAD[1000:])
    assert send(url, Range=f"bytes={len(PAYLOAD)}-")[0] == 416


def a_second_file_is_offered_after_the_payload(folder):
    (folder / "oem-qemu.gz").write_bytes(b"oem")
    added = cli("add-release", folder / "oem-qemu.gz", "--payload-version", "100.3.0", "--app", "other")
    assert "after the payload 'os.gz'" in added["result"]
    until("it is offered", lambda: len(check_in().findall(".//package")) == 2)
    payload, extra = check_in().findall(".//package")
    assert (payload.get("name"), payload.get("required"), extra.get("required")) == ("os.gz", "true", "false")
    assert extra.get("hash_sha256") == hashlib.sha256(b"oem").hexdigest()
    assert send(f"{URL}/packages/{extra.get('name')}") == (200, b"oem")
    assert cli("status", "--app", "other")["extra_files"][0]["extra_file"] == "oem-qemu.gz"


def both_ports_serve_packages_with_their_length(folder):
    context = ssl.create_default_context(cafile=folder / "server.crt")
    for base in (URL, f"https://127.0.0.1:{SECURE_PORT}"):
        with urllib.request.urlopen(f"{base}/v1/update", REQUEST, 30, context=context) as response:
            assert ElementTree.parse(response).find(".//url").get("codebase") == f"{base}/packages/"
        for headers, content in (({}, PAYLOAD), ({"Range": "bytes=7-"}, PAYLOAD[7:])):
            request = urllib.request.Request(f"{base}/packages/os.gz", headers=headers)
            with urllib.request.urlopen(request, timeout=30, context=context) as response:
                assert response.headers["Content-Length"] == str(len(content)) and response.read() == content


def the_status_shows_no_password(folder):
    cli("add-release", folder / "oem-qemu.gz", "--payload-version", "1", "--url", "https://me:SECRET@example.com/")
    assert cli("status")["releases"][0]["file"] == "https://example.com/oem-qemu.gz"
    command = [BINARIES / "martlet", "update-server", "add-release", folder / "oem-qemu.gz"]
    done = subprocess.run([*command, "--url", "https://example.com/?sig=SECRET"], capture_output=True, text=True)
    assert done.returncode == 2 and "cannot have a '?'" in done.stderr and "SECRET" not in done.stderr, done


def bad_requests_are_refused(folder):
    (folder / "unlisted").write_text("x")
    assert [send(f"{URL}/packages/{name}")[0] for name in ("unlisted", "../packages/os.gz")] == [404, 404]
    for body, status in ((b"<request", 400), (b"<!DOCTYPE r>" + REQUEST[39:], 400), (REQUEST * 100, 413)):
        assert send(f"{URL}/v1/update", body)[0] == status, body[:20]


def a_failure_halts_the_group(_):
    check_in(REQUEST.replace(b'eventresult="2"', b'eventresult="0" errorcode="12"'))
    until("it has halted", lambda: "halted" in cli("status", "--app", "other")["groups"][0]["state"])
    until("the client is stored", lambda: "failed (code 12)" in str(cli("machines", "--app", "other")))


def the_halt_outlives_the_server(_):
    assert "1 of 1 machine failed" in check_in().find("updatecheck").get("_reason")
    cli("resume", "beta", "--app", "other")
    until("it is offered again", is_offered)


def a_client_that_fell_back_is_not_offered_the_version_again(_):
    fell_back = REQUEST.replace(b'eventresult="2"', b'eventresult="0" errorcode="44"')
    assert "fell back from version 100.3.0" in check_in(fell_back).find("updatecheck").get("_reason")
    assert not is_offered()
    cli("resume", "beta", "--app", "other")
    until("it is offered again", lambda: check_in(fell_back).find(".//package") is not None)


def a_client_that_is_silent_after_its_installation_halts_the_group(_):
    cli("set-group", "beta", "--max-silence", "1s", "--app", "other")
    request = REQUEST.replace(b'machineid="', b'machineid="2')
    check_in(request)
    check_in(request.replace(b'eventresult="2"', b'eventresult="1"'))
    until("it has failed", lambda: "failed (silent)" in str(cli("machines", "--app", "other")))
    until("it has halted", lambda: "halted" in cli("status", "--app", "other")["groups"][0]["state"])


with tempfile.TemporaryDirectory() as name:
    first = [
        an_offer_has_what_update_engine_needs,
        a_second_file_is_offered_after_the_payload,
        both_ports_serve_packages_with_their_length,
        the_status_shows_no_password,
        bad_requests_are_refused,
        a_failure_halts_the_group,
    ]
    second = [
        the_halt_outlives_the_server,
        a_client_that_fell_back_is_not_offered_the_version_again,
        a_client_that_is_silent_after_its_installation_halts_the_group,
    ]
    for tests in (first, second):
        with server(name):
            if run_tests(tests, pathlib.Path(name)):
                sys.exit(1)
