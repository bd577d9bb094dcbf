"""The three places where an operator learns of a problem: the CLI, the dashboard in Chromium, and a webhook."""

import atexit
import contextlib
import functools
import json
import pathlib
import sys
import threading
import time

from browser import Browser
from nodes import rig, rig_folder, until
from releases import FOLDER, command, martlet, query

WEBHOOK = rig_folder() / "webhook.jsonl"
WEBHOOK_DOWN = pathlib.Path(f"{WEBHOOK}.down")
HEARTBEAT = pathlib.Path(f"{WEBHOOK}.heartbeat")
URL = "http://10.99.0.254:9100/"


def start_receiver():
    receiver = pathlib.Path(__file__).with_name("webhook_receiver.py")
    rig("spawn", sys.executable, receiver, "10.99.0.254", "9100", WEBHOOK)


@functools.cache
def set_webhook():
    start_receiver()
    until("the webhook works", lambda: martlet("webhook", "set", URL, code=None).returncode == 0)


@functools.cache
def start():
    """Sets the webhook, and returns a browser that shows the overview."""
    set_webhook()
    rig("spawn", "env", f"HOME={FOLDER}", *command("dashboard", "--no-browser")[2:])
    log = rig_folder() / "spawn.log"
    link = until("there is a link", lambda: next((w for w in log.read_text().split() if "#ticket=" in w), None))
    browser = Browser()
    atexit.register(browser.close)
    browser.open(link)
    browser.sees("Machines online", ".tiles")
    return browser


def set_heartbeat():
    """The first call is the command's own test, so its file is deleted."""
    martlet("webhook", "set", "--heartbeat", URL, "--timeout", "60s")
    HEARTBEAT.unlink()


def stop():
    """Closes the browser, which would go on asking for its page."""
    atexit.unregister(start().close)
    start().close()


def notices():
    lines = WEBHOOK.read_text().split("\n")[:-1]
    return [notice for line in lines for notice in json.loads(line)["problems"]]


def in_cli():
    done = martlet("health", "--json", code=None)
    if not done.stdout:
        return None
    problems = json.loads(done.stdout)["problems"]
    assert done.returncode == any(problem["severity"] == "error" for problem in problems), done
    return {problem["id"]: problem["cause"] for problem in problems}


def in_dashboard():
    script = "return [...document.querySelectorAll('.banner .problem')].map(e => [e.title, e.innerText])"
    return dict(start().run(script))


def in_webhook():
    latest = {notice["id"]: notice for notice in notices()}
    return {name: notice["cause"] for name, notice in latest.items() if notice["status"] == "firing"}


# Each returns the text of every problem by its id, or None without an answer.
OBSERVERS = {"CLI": in_cli, "dashboard": in_dashboard, "webhook": in_webhook}


def await_all(what, starts, has_arrived, timeout):
    """Returns the seconds from each of `starts` until `has_arrived(key, problems)` held for all observers."""
    arrivals, last = {}, {}

    def look():
        for observer, read in OBSERVERS.items():
            last[observer] = problems = read()
            for key in starts:
                if problems is not None and has_arrived(key, problems):
                    arrivals.setdefault((key, observer), time.monotonic())
        return len(arrivals) == len(starts) * len(OBSERVERS)

    try:
        until(what, look, timeout, pause=0.5)
    except AssertionError:
        missing = [(key, observer) for key in starts for observer in OBSERVERS if (key, observer) not in arrivals]
        raise AssertionError(f"not {what}: {missing}\n{json.dumps(last, indent=1)}") from None
    return {key: max(arrivals[key, observer] for observer in OBSERVERS) - began for key, began in starts.items()}


def await_no_problems(timeout):
    """The warning that a test's own crashes leave for half an hour does not count."""

    def is_healthy(_, problems):
        return all(name.startswith("outages/") for name in problems)

    start()
    await_all("healthy", {"cluster": time.monotonic()}, is_healthy, timeout)
    start().sees("keeps dropping out" if in_dashboard() else "The cluster is healthy")


@contextlib.contextmanager
def no_errors():
    """Neither the CLI, asked all the time, nor the webhook may report an error during the block."""
    await_no_problems(120)
    errors, answers, is_over, known = [], [], threading.Event(), len(notices())

    def watch():
        while not is_over.wait(0.5):
            answers.append(answer := query("health"))
            errors.extend(problem for problem in (answer or {}).get("problems", []) if problem["severity"] == "error")

    thread = threading.Thread(target=watch)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()
    errors += [notice for notice in notices()[known:] if notice["severity"] == "error"]
    assert any(answers) and not errors, errors[:5]
