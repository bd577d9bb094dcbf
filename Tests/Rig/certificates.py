"""DNS challenges, renewal windows and an operator's files. The member n1 orders, and the hook runs on the worker n2."""

import base64
import json
import subprocess
import sys
import time

import acme
import renewal_windows
from acme import await_domain, curl, domain
from clusters import TWO_WITH_REGISTRY
from container_images import PROBE, save
from image_nodes import main, needs, rig, slow, until, write
from ingress_sites import FILES, unit
from releases import FOLDER, martlet, query, sh

WILDCARD = "*.wild.test"
WINDOWS = FOLDER / "windows.json"
# The secret is the address of the API of pebble's DNS server.
HOOK = """\
echo "$*" >>/tmp/calls
case "$2 $3" in
"present "*.refused.test.) echo "the provider says:"; echo "403 Forbidden" >&2; exit 3 ;;
"present "*.stuck.test.) echo "waiting for ns2"; exec sleep 777 ;;
*.idle.test.) exit 0 ;;
present*) path=set-txt ;;
*) path=clear-txt ;;
esac
wget -qO- --post-data "{\\"host\\": \\"$3\\", \\"value\\": \\"$4\\"}" "$(cat /run/secrets/dns-api)/$path"
"""
HOOK_UNIT = f"""\
[Container]
Image={PROBE}
Exec=sleep 9999
RunInit=yes
[X-Martlet]
MachineID=n2
Secret=dns-api
File=hook.sh:/hook.sh
"""


def setup() -> None:
    for name in ("n1", "n2"):
        for path, text in FILES.items():
            write(name, path, text)
    # Such a certificate is asked about every ten seconds.
    acme.start(seconds=200)
    WINDOWS.write_text("{}")
    rig("spawn", sys.executable, renewal_windows.__file__, acme.BRIDGE, acme.DIRECTORY, str(acme.SERVER), str(WINDOWS))
    directory = f"https://{acme.BRIDGE}:{renewal_windows.PORT}/dir"
    until("the directory answers", lambda: acme.outside_curl("--cacert", acme.SERVER, directory).stdout)
    martlet("ingress", "configure", "--acme-directory", directory, "--acme-ca", acme.SERVER)
    martlet("secret", "put", "dns-api", save("dns-api", f"http://{acme.BRIDGE}:8055"))
    save("hook.sh", HOOK)
    martlet("unit", "start", save("dns-hook.container", HOOK_UNIT))


def cleanup() -> None:
    martlet("ingress", "configure", "--acme-directory", "none", "--acme-dns-hook", "default")


def serve(name: str, domains: str) -> None:
    martlet("unit", "start", save(f"{name}.service", unit(name, domains)))


def calls(record: str) -> list[list[str]]:
    lines = martlet("unit", "exec", "dns-hook", "--", "cat", "/tmp/calls").stdout.splitlines()
    return [line.split() for line in lines if f" _acme-challenge.{record}. " in line]


def failure(host: str, patience: int = 120) -> str:
    """The reason in `ingress list`, which `health` must give too."""
    until("the order fails", lambda: domain(host).get("certificate_state") == "failed", patience=patience)
    reason = domain(host)["certificate_reason"]
    assert any(reason in problem["cause"] for problem in query("health")["problems"]), reason
    return reason


def test_a_wildcard_is_ordered_with_the_hook() -> None:
    serve("wild", WILDCARD)
    assert "--acme-dns-hook" in await_domain(WILDCARD, "self-signed")["certificate_reason"]
    assert "needs a hook" in martlet("ingress", "configure", "--acme-dns-zone", "a.test", code=2).stderr
    # A shell would expand the last word.
    hook = "dns-hook sh /hook.sh /*"
    settings = query("ingress", "configure", "--acme-dns-hook", hook, "--acme-dns-zone", "Zone.test.")
    assert (settings["acme_dns_hook"], settings["acme_dns_zones"]) == (hook, ["zone.test"])
    assert await_domain(WILDCARD)["certificate"]["names"] == [WILDCARD]
    assert curl("https://any.wild.test/", "10.99.0.2").stdout == "wild"
    present, removal = calls("wild.test")
    assert present[:2] == ["/*", "present"] and removal == ["/*", "cleanup", *present[2:]], (present, removal)
    assert sh("n1", "find /run/martlet-ingress -name '*key*' -o -name '*wild*'") == ""


def renewal_identifier() -> str:
    """That of the served certificate, from openssl's reading of it."""
    script = "openssl s_client -connect 10.99.0.1:443 -servername a.wild.test </dev/null | openssl x509 -noout -serial"
    lines = rig("outside", "sh", "-c", f"{script} -ext authorityKeyIdentifier").stdout.split()
    serial = int(lines[0].removeprefix("serial="), 16)
    parts = (bytes.fromhex(lines[-1].replace(":", "")), serial.to_bytes(serial.bit_length() // 8 + 1, "big"))
    return ".".join(base64.urlsafe_b64encode(part).decode().rstrip("=") for part in parts)


def suggest(seconds: int) -> list[str]:
    """Gives the served certificate a window of two seconds that begins so long from now."""
    window = [time.strftime("%FT%TZ", time.gmtime(time.time() + seconds + more)) for more in (0, 2)]
    WINDOWS.write_text(json.dumps({renewal_identifier(): window}))
    return window


@needs(test_a_wildcard_is_ordered_with_the_hook)
def test_a_certificate_is_renewed_in_the_window_of_its_ca() -> None:
    old = domain(WILDCARD)
    start, end = suggest(15)
    assert end < old["next_order"]
    until("the order is planned in the window", lambda: start <= (domain(WILDCARD)["next_order"] or "") <= end)
    until("it is renewed", lambda: await_domain(WILDCARD)["certificate"] != old["certificate"], patience=60)
    assert start <= domain(WILDCARD)["certificate"]["not_before"] < old["next_order"]


@needs(test_a_wildcard_is_ordered_with_the_hook)
def test_a_hook_that_fails_gives_the_reason() -> None:
    serve("refused", "*.refused.test")
    reason = failure("*.refused.test")
    assert reason.endswith("hook in 'dns-hook' failed with exit code 3: the provider says: 403 Forbidden"), reason
    assert [call[1] for call in calls("refused.test")] == ["present", "cleanup"]


@slow
@needs(test_a_wildcard_is_ordered_with_the_hook)
def test_only_the_hosts_of_its_zones_use_the_hook() -> None:
    acme.resolve("private.zone.test", acme.BRIDGE)
    serve("mixed", "private.zone.test otherzone.test")
    for host in ("private.zone.test", "otherzone.test"):
        await_domain(host)
    assert calls("private.zone.test") and not calls("otherzone.test")


@slow
@needs(test_a_wildcard_is_ordered_with_the_hook)
def test_a_hook_that_does_nothing_hangs_or_is_stopped_gives_the_reason() -> None:
    serve("idle", "*.idle.test")
    assert "TXT" in failure("*.idle.test")
    serve("stuck", "*.stuck.test")
    assert failure("*.stuck.test", patience=200).endswith("did not finish in 120 s: waiting for ns2")
    martlet("unit", "destroy", "--yes", "stuck.service")
    assert "sleep 777" not in sh("n2", "ps -eo args")
    martlet("unit", "stop", "dns-hook")
    assert "is not running" in martlet("ingress", "renew", "*.idle.test", code=1).stderr


FILE_FORMS = """
new="openssl req -x509 -newkey rsa:2048 -nodes -days 9"
$new -subj /CN=ca -keyout ca.key -out ca.pem
$new -subj /CN=own -addext subjectAltName=DNS:own.test -CA ca.pem -CAkey ca.key -keyout key.pem -out leaf.pem
cat leaf.pem ca.pem >chain.pem
printf %s "$(cat leaf.pem)" "$(cat ca.pem)" "$(cat key.pem)" >joined.pem
for name in leaf ca; do openssl x509 -in $name.pem -outform der; done >chain.der
openssl pkey -in key.pem -outform der -out key.der
openssl crl2pkcs7 -nocrl -certfile chain.pem -out pem.p7b
openssl pkcs7 -in pem.p7b -outform der -out der.p7b
sed s/PKCS7-/CERTIFICATE-/ pem.p7b >windows.p7b
openssl pkcs12 -export -in chain.pem -inkey key.pem -passout pass: -out open.pfx
openssl pkcs12 -export -in chain.pem -inkey key.pem -passout pass:secret -out locked.pfx
openssl pkcs8 -topk8 -in key.pem -passout pass:secret -outform der -out locked.der
openssl req -new -key key.pem -subj /CN=own -out own.csr
"""


def test_the_usual_file_forms_are_read_or_explained() -> None:
    subprocess.run(["sh", "-ec", FILE_FORMS], cwd=FOLDER, check=True, capture_output=True)

    def add(names: str, code: int = 0) -> subprocess.CompletedProcess[str]:
        return martlet("ingress", "certificate", "add", *(FOLDER / name for name in names.split()), "--json", code=code)

    expected = add("chain.pem key.pem")
    bundles = [f"{form}.p7b key.pem" for form in ("pem", "der", "windows")]
    for names in ("key.pem chain.pem", "joined.pem", "chain.der key.der", "open.pfx", *bundles):
        done = add(names)
        assert (done.stdout, done.stderr) == (expected.stdout, ""), (names, done)
    advice = {"locked.pfx": "openssl pkcs12 -in", "chain.pem locked.der": "openssl pkey -in"}
    for names, text in (advice | {"own.csr key.pem": "certificate request", "der.p7b": "no private key"}).items():
        assert text in add(names, code=1).stderr, names
    martlet("ingress", "certificate", "remove", "own.test", "--yes")


main(__doc__, globals(), setup, cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
