"""The dashboard in headless Chromium, on three members and a worker with TLS and access control."""

import json
import shutil
import subprocess

from browser import curl
from clusters import FOUR
from dashboard_pages import browser, picture, serve
from image_nodes import destructive, main, needs, node, rig, slow, until, write
from releases import (
    FOLDER,
    INSTALLATION,
    MARTLET,
    bundle,
    command,
    configure,
    delta,
    fail_trial_boots,
    leadership,
    martlet,
    query,
)

URL = "http://127.0.0.1:2389/"
SECURE_URL = "https://10.99.0.1:2389/"
ENTER = "\ue007"
HOSTILE = "<img src=x onerror=document.title='owned'>"
WEB = f"""\
[Service]
ExecStartPre=/bin/echo "{HOSTILE}"
ExecStart=/usr/bin/ncat -kl 81%i
Restart=always
[X-Service]
Port=81%i
Drain=0
[X-Martlet]
Count=3
"""


def api(token, path, *options):
    status, body = curl(f"{URL}api/{path}", "--header", f"Authorization: Bearer {token}", *options)
    return status, json.loads(body or "{}")


def sign_in(user, password="opensesame"):
    """A busy store can take too long to check a password (503), and such attempts count towards the limit (429)."""
    body = json.dumps({"user": user, "password": password})
    return until("it decides", lambda: (answer := api("", "session", "--json", body))[0] not in (429, 503) and answer)


def setup():
    (FOLDER / "password").write_text("opensesame\n")
    for user, mode in (("viewer", "read"), ("operator", "readwrite"), ("stranger", None)):
        martlet("store", "role", "add", user)
        martlet("store", "user", "add", user, "--new-password-file", FOLDER / "password")
        martlet("store", "user", "grant-role", user, user)
        if mode:
            martlet("store", "role", "grant", user, mode, "--cluster-state")
    (FOLDER / "web@.service").write_text(WEB)
    martlet("unit", "start", FOLDER / "web@.service")
    write("n1", "/etc/martlet/update-server.conf", "dashboard = 0.0.0.0:2389\n")


def cleanup():
    for user in ("viewer", "operator", "stranger"):
        martlet("store", "user", "delete", user, "--yes")
        martlet("store", "role", "delete", user, "--yes")
    for kind, name in (("group", "stable"), ("channel", "stable"), ("release", "2")):
        martlet("update-server", "remove", kind, name)
    node("n1", "rm", "/etc/martlet/update-server.conf")
    node("n2", "rm", "-r", "/var/lib/ledger")


def test_the_cli_serves_the_dashboard_and_signs_in_once():
    link = serve()
    assert link.startswith(f"{URL}#ticket="), link
    browser().open(link)
    browser().sees("The cluster is healthy")
    browser().sees("4 of 4", ".tile")
    assert api("", "session", "--json", json.dumps({"ticket": link.split("=")[1]}))[0] == 401


def test_the_server_refuses_what_a_user_may_not_do():
    assert api("", "overview")[0] == api("", "session", "--json", "{}")[0] == sign_in("viewer", "wrong")[0] == 401
    assert sign_in("stranger")[0] == 403
    token = sign_in("viewer")[1]["token"]
    assert api(token, "machines?search=n4")[1]["total"] == 1
    assert api(token, "actions/pause", "--json", "{}")[0] == api(token, "files/a", "-X", "PUT", "-d", "a")[0] == 403
    assert api(token, "overview", "--header", "Host: attacker.example:2389")[0] == 421
    assert api(token, "overview", "--header", "Origin: http://attacker.example")[0] == 403
    assert api(token, "units/web@1")[1]["unit"] == "web@1.service"
    assert api(token, "units/web@1/why")[1]["unit"] == "web@1.service"
    assert api(token, "units/absent/why")[0] == api(token, "machines/absent/slots")[0] == 409
    assert api(token, "events?limit=many")[0] == 400
    token = sign_in("operator")[1]["token"]
    assert api(token, "files/..%2Fa", "-X", "PUT", "-d", "a")[0] == 400
    assert api(token, f"files/a?size={2**31}", "-X", "PUT", "-d", "a")[0] == 413
    assert api(token, "actions/plan", "--json", '{"file": "/etc/passwd"}')[0] == 404
    assert api(token, "actions/pause-group", "--json", '{"group": "absent"}')[0] == 409
    assert curl(f"{URL}..%2F..%2FPackage.swift")[0] == 404
    assert "content-security-policy: default-src 'none'; script-src 'self';" in curl(URL, "--include")[1].lower()


def test_a_read_only_user_sees_no_buttons_and_hostile_names_stay_text():
    martlet("update-server", "add-release", bundle("2"), "--url", "http://10.99.0.254/")
    martlet("update-server", "set-channel", "stable", "2")
    martlet("update-server", "set-group", "stable", "--channel", "stable")
    node("n1", "systemctl", "start", "martlet-update-server")
    escaped = HOSTILE.replace("<", "&lt;")
    application = "6d617274-6c65-4000-8000-757064617465"
    names = f'machineid="m" machinealias="{escaped}" version="1" track="stable"'
    request = f'<request protocol="3.0"><app appid="{application}" {names}><updatecheck/></app></request>'
    until("it has checked in", lambda: curl("http://10.99.0.1:2388/v1/update", "-d", request)[0] == 200)
    rig("outside", f"{MARTLET}-load", "omaha", "--host", "10.99.0.1:2388", "--machines", "3")
    assert curl(SECURE_URL, "--cacert", str(FOLDER / "cluster" / "pki" / "ca.crt"))[0] == 200
    page = browser()
    page.open(SECURE_URL)
    page.type("[name=user]", "viewer")
    picture("sign-in")
    page.type("[name=password]", "opensesame" + ENTER)
    page.sees("viewer (read-only)")
    page.click("Machines", "nav")
    page.sees(HOSTILE, "table")
    page.sees("updated", ".badge")
    picture("machines")
    page.type("[type=search]", "load-2")
    page.sees("Omaha clients (1)")

    def machine_page():
        """The page keeps the error of a query that timed out, so each question opens it again."""
        page.click("Machines", "nav")
        page.sees("Omaha clients")
        page.open(f"{SECURE_URL}#/machines/n4")
        return until("it has loaded", lambda: "Slots" in (text := page.text()) and "Loading" not in text and text)

    until("the slots are shown", lambda: "running, next" in machine_page())
    page.click("Releases", "nav")
    page.sees("stable → 2")
    page.sees("packages: the newest in version")
    assert page.run("return document.querySelectorAll('button, input, main img').length") == 0
    assert 429 in [curl(f"{SECURE_URL}api/session", "-k", "--json", '{"ticket": "0"}')[0] for _ in range(11)]
    node("n1", "systemctl", "stop", "martlet-update-server")
    page.sees("the server does not answer", "#stale")


def test_the_units_page_lists_volumes():
    text = "[Service]\nStateDirectory=ledger\nExecStart=/bin/sleep infinity\n[X-Martlet]\nMachineID=n2\n"
    (FOLDER / "ledger.service").write_text(text)
    martlet("unit", "start", FOLDER / "ledger.service")
    browser().open(f"{URL}#/units")
    browser().sees("Volumes (1)")
    browser().sees("KiB")
    picture("units")
    row = api(sign_in("viewer")[1]["token"], "volumes")[1]["rows"][0]
    assert (row["name"], row["machine"], row["units"]) == ("ledger", "n2", ["ledger.service"])
    martlet("unit", "destroy", "--yes", "ledger")


def test_one_screen_tells_why_a_unit_restarted():
    page = browser()
    operator = ("--user", "operator", "--password-file", FOLDER / "password", "--timeout", "2m")
    martlet(*operator, "unit", "restart", "web@.service")
    page.open(f"{URL}#/units/web%401.service")
    page.sees("operator asked to restart")
    page.sees("is being restarted on request")
    page.sees("is assigned to")
    page.sees(HOSTILE, "[role=log]")
    picture("unit")
    assert "operator asked to restart" in martlet("events", "--unit", "web@1").stdout
    with subprocess.Popen(
        command("events", "-f", "-n", "1", "--machine", "n4"), stdout=subprocess.PIPE, text=True
    ) as events:
        events.stdout.readline()
        martlet("machine", "cordon", "n4")
        assert any("is cordoned" in line for line in events.stdout)
        events.terminate()
    martlet("machine", "uncordon", "n4")


def test_the_timeline_tells_how_a_unit_failed():
    texts = {
        "exits": ("exit 3", "no", "has failed: exited with status 3 (result 'exit-code')"),
        "killed": ("kill -9 0", "always", "has failed: killed by signal 9 (result 'signal'), and systemd restarts it"),
    }
    for name, (script, restart, event) in texts.items():
        path = FOLDER / f"{name}.service"
        path.write_text(f"[Service]\nExecStart=/bin/sh -c '{script}'\nRestart={restart}\nRestartSec=1h\n")
        martlet("unit", "start", "--no-block", path)
        until(event, lambda name=name, event=event: event in martlet("events", "--unit", name).stdout)
    martlet("unit", "destroy", "--yes", *texts)


def upload():
    browser().type("[type=file]", f"{shutil.copy(bundle('2'), FOLDER / 'martlet-2.update')}\n{delta()}")
    browser().sees(delta().name, "table")


def roll_out():
    page = browser()
    page.click("Plan rollout")
    page.sees("1 (canary)", "dialog")
    picture("plan")
    page.click("Update 4 machines", "dialog")


@slow
def test_a_bad_release_from_a_members_server_stops_at_its_first_machine():
    page = browser()
    fail_trial_boots("n4")
    node("n1", "systemctl", "start", "martlet-update-server")
    assert f"dashboard on {SECURE_URL}" in node("n1", "systemctl", "status", "martlet-update-server").stdout
    page.open(f"{SECURE_URL}#/releases")
    page.type("[name=user]", "operator")
    page.type("[name=password]", "opensesame" + ENTER)
    upload()
    roll_out()
    page.sees("failed", ".badge", patience=INSTALLATION)
    configure("n4", "")
    page.sees("rolled back", ".badge", patience=120)
    page.sees("100.0 %", ".tile")
    assert query("status")["versions"] == {"1": 4}
    page.click("n4", "table")
    page.sees("Log of the failed boot")
    picture("machine")


@slow
@needs(test_the_cli_serves_the_dashboard_and_signs_in_once)
@destructive
def test_a_rollout_is_followed_to_its_end():
    page = browser()
    page.open(f"{URL}#/releases")
    upload()
    until("nothing blocks it", lambda: martlet("update", "plan", "2", code=None).returncode == 0)
    roll_out()
    page.click("Pause", "section:first-child")
    page.sees("paused", ".badge")
    page.click("Resume", "section:first-child")
    page.sees("updated", ".badge", patience=INSTALLATION)
    picture("rollout")
    page.sees("complete", ".badge", patience=3 * INSTALLATION)
    assert query("status")["versions"] == {"2": 4}
    assert "MiB" in page.text(".tiles")
    assert "(dashboard) asked to start the rollout" in martlet("events", "-n", "1000").stdout
    page.click("Overview", "nav")
    page.sees("The cluster is healthy")
    picture("overview")


def test_a_crashed_machine_turns_red():
    page = browser()
    page.click("Overview", "nav")
    victim, _ = leadership()

    def losses():
        return martlet("events", "--machine", victim, "-n", "1000").stdout.count("went offline")

    before = losses()
    rig("crash", victim)
    page.sees(f"{victim} · offline", ".cells .bad")
    page.sees(f"{victim} is offline", ".banner.bad")
    until("it is in the timeline", lambda: losses() == before + 1)
    page.click("Theme")
    page.click("Theme")
    picture("dark")
    page.resize(360, 800)
    for name in ("Machines", "Units", "Releases", "Timeline", "Overview"):
        page.click(name, "nav")
        until("it has loaded", lambda: "Loading" not in page.text())
        assert page.run("return document.documentElement.scrollWidth") <= 360, name
    picture("narrow")
    assert page.errors() == [] and "owned" not in page.run("return document.title")
    rig("start", victim)
    page.sees("The cluster is healthy")


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=FOUR, cleanup=cleanup)
