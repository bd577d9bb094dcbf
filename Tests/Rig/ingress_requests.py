"""The access log, the counts of requests and a failing domain, on the member n1 and the worker n2."""

import json

import ingress_sites
from acme import BRIDGE, await_domain, curl, self_signed
from clusters import TWO_WITH_REGISTRY
from compose_units import SERVE, compose, create
from container_images import fetch, save
from dashboard_pages import browser, picture, serve
from image_nodes import main, needs, rig, slow, until, write
from nodes import rig_command
from project_commands import running
from releases import FOLDER, martlet, problem_kinds, query, sh

N1, N2 = "10.99.0.1", "10.99.0.2"
READER = ("--user", "reader:opensesame")
DAEMON = "martlet-discovery@ingress"
SERVER = """\
defaults
    mode http
    timeout client 1m
frontend site
    bind ":${MARTLET_PORT}"
    http-request return status 500 if { path_beg /broken }
    http-request reject if { path /closed }
    http-request return status 200 content-type text/plain string ok
"""
# A client may give any bytes as the server's name.
ODD_NAME = "echo junk | openssl s_client -quiet -connect 10.99.0.1:443 -servername $(printf 'a\\033[2J')"


def setup():
    for name in ("n1", "n2"):
        write(name, "/opt/requests.cfg", SERVER)
    martlet("role", "add", "reader", "--units-of", "news")
    martlet("compose", "confine", "news", "--off", "--yes")
    martlet("user", "add", "reader:opensesame")
    martlet("user", "grant-role", "reader", "reader")
    text = ingress_sites.unit("", "till.test", "[X-Martlet]\nCount=1", command="haproxy -db -f /opt/requests.cfg")
    martlet("unit", "start", "--namespace=till", save("web@.service", text), "--no-block")
    web = {"command": SERVE, "x-martlet": {"domains": ["news.test"]}, "deploy": {"update_config": {"monitor": "1s"}}}
    compose(create("news", {"web": web}), "up")
    await_domain("till.test", "self-signed")


def cleanup():
    compose(FOLDER / "news", "down", "--yes")


def get(url, address=N1, *options):
    return curl(url, address, *options, ca=None)


def logged(*words):
    return [json.loads(line) for line in martlet("ingress", "logs", "--json", *words).stdout.splitlines()]


def metric(machine, sample):
    lines = fetch(machine, "127.0.0.1:4405/metrics").splitlines()
    return next((float(line.split()[-1]) for line in lines if line.startswith(f"martlet_ingress_{sample} ")), None)


def test_the_requests_of_all_machines_are_merged_without_their_queries():
    get("http://till.test/first?token=planted", N2)
    get("https://till.test/broken?token=planted")
    # A body of unknown length gets a connection of its own. haproxy 3.0 logs no failure of a shared one.
    get("http://till.test/closed", N2, "--data", "planted", "-H", "Transfer-Encoding: chunked")
    rows = logged("till.test")
    assert [(row["machine"], row["method"], row["path"], row["status"]) for row in rows] == [
        ("n2", "GET", "/first", 200),
        ("n1", "GET", "/broken", 500),
        ("n2", "POST", "/closed", 502),
    ], rows
    assert {(row["client"], row["replica"], row["namespace"]) for row in rows} == {(BRIDGE, "web@1", "till")}, rows
    (last,) = martlet("ingress", "logs", "--tail", "1").stdout.splitlines()
    assert f" n2 {BRIDGE} POST till.test/closed 502 " in last, last
    assert last.endswith("ms web@1 (the replica closed the connection without a response)"), last
    assert [row["path"] for row in logged("till.test", "--since", rows[1]["time"])] == ["/broken", "/closed"]
    assert [row["path"] for row in logged("till.test/first")] == ["/first"]
    for name in ("n1", "n2"):
        assert "planted" not in sh(name, "cat /var/lib/martlet/requests/*")
        assert "/first" not in sh(name, "journalctl --unit 'martlet-*'")


def test_what_never_reached_a_service_has_a_cause():
    with running("ingress", "logs", "--follow", "--tail", "0") as printed:
        until("it follows", lambda: get("http://other.test/") and "(no service has this domain)" in printed())
        get("https://till.test/", N2, "--http1.1", "-H", f"Cookie: {'a' * 100_000}")
        rig("outside", "curl", "--silent", "--connect-to", f"::{N1}:", "https://till.test/", check=False)
        get("http://till.test:443/")
        rig("outside", "sh", "-c", ODD_NAME, check=False)
        causes = (
            "- (the request is not valid HTTP, or its headers are too large)",
            "the certificate",
            "(the TLS handshake failed: the client sent plain HTTP)",
            r"- a\u001b[2J 400 ",
        )
        for cause in causes:
            until(f"it shows '{cause}'", lambda cause=cause: cause in printed(), patience=10)
    assert sorted(row["status"] or 0 for row in logged("till.test", "--tail", "2")) == [0, 400]


@needs(test_the_requests_of_all_machines_are_merged_without_their_queries)
def test_a_deployer_sees_only_its_own():
    get("http://news.test/today", N2)
    assert [(row["host"], row["path"], row["replica"]) for row in logged(*READER)] == [("news.test", "/today", "web@1")]
    assert logged("till.test", *READER) == []
    assert "--units-of till" in martlet("ingress", "logs", "--namespace", "till", *READER, code=1).stderr


@needs(test_a_deployer_sees_only_its_own)
def test_the_metrics_and_the_projects_page_count_them():
    till = 'project="till",domain="till.test"'
    until("the error is counted", lambda: metric("n2", f'requests_total{{{till},status="5xx"}}') == 1)
    assert metric("n2", f"response_seconds_count{{{till}}}") == 2
    get("http://news.test/today")
    page = browser()
    page.open(serve())
    page.click("news", ".projects")
    page.sees("news.test\t2\t", ".requests")
    picture("requests")
    assert "till" not in page.text(".requests") and page.errors() == []


def test_haproxy_never_waits_for_the_log_and_a_loss_is_told():
    def notices():
        return martlet("ingress", "logs", "--since", "1m", *READER).stderr

    sh("n1", f"systemctl kill --signal STOP {DAEMON}")
    answers = get("http://till.test/flood/[1-1000]").stdout
    sh("n1", f"systemctl kill --signal CONT {DAEMON}")
    assert answers == "ok" * 1000
    kept = len(logged("till.test/flood", "--tail", "all"))
    assert kept > 100
    until("the rest is missed", lambda: f"n1 dropped {1000 - kept} lines of the access log" in notices(), patience=20)
    sh("n1", f"systemctl restart {DAEMON}")
    until("the gap is named", lambda: "the ingress daemon was not running" in notices())
    assert metric("n1", "dropped_log_lines_total") == 1000 - kept


@needs(test_the_requests_of_all_machines_are_merged_without_their_queries)
def test_a_full_log_loses_the_oldest_files_of_the_largest_project():
    folder = "/var/lib/martlet/requests"
    sh("n2", f"cd {folder}; truncate --size 1M $(seq --format served-of-gone@%g.log 140); systemctl restart {DAEMON}")
    until("the first are deleted", lambda: "gone@13.log" not in sh("n2", f"ls {folder}"))
    assert 120 < len(sh("n2", f"ls {folder}/served-of-gone@*; rm {folder}/served-of-gone@*").split()) < 128
    assert len(logged("till.test/first")) == 1


@slow
def test_behind_a_proxy_and_across_a_reload_a_request_has_one_line():
    certificate = self_signed(FOLDER / "till.pem", "DNS:till.test")
    martlet("ingress", "certificate", "add", certificate)
    await_domain("till.test")
    with ingress_sites.running(rig_command("outside"), "load", "till.test", certificate, N1) as answers:
        martlet("ingress", "configure", "--trusted-proxies", BRIDGE)
        forwarded = ("http://news.test/behind", N1, "-H", "X-Forwarded-For: 203.0.113.9")
        until("the proxy is trusted", lambda: get(*forwarded) and logged("news.test")[-1]["client"] == "203.0.113.9")
    assert set(answers) == {"200 ok"}, answers
    assert len(logged("till.test", "--grep", "till.test/ 200")) == answers["200 ok"]
    assert get("http://till.test/.martlet/ready").stdout == "ready\n" and logged("--grep", "martlet/ready") == []
    martlet("ingress", "configure", "--trusted-proxies", "default")
    martlet("ingress", "certificate", "remove", "--yes", "till.test")
    await_domain("till.test", "self-signed")


@slow
def test_a_domain_that_mostly_fails_is_a_problem_until_it_works():
    get("https://till.test/broken/[1-30]", N2)
    until("health reports it", lambda: "domain-failing" in problem_kinds())
    problems = query("health")["problems"]
    advice = [(problem["subject"], problem["command"]) for problem in problems]
    assert advice == [("till.test", "martlet ingress logs till.test")], problems
    get("https://till.test/[1-10]", N2)
    martlet("health", "--wait", "--timeout", "1m")


main(__doc__, globals(), setup, cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
