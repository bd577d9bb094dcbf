"""Headless Chromium on the rig's bridge, driven through chromedriver's WebDriver protocol."""

import base64
import json
import os
import signal
import subprocess

from nodes import RIG, rig, until

DRIVER = "http://127.0.0.1:9515"
ELEMENT = "element-6066-11e4-a52e-4f735466cecf"
# No name is resolved, so the browser reaches only the addresses that a test gives it.
ARGUMENTS = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--hide-scrollbars",
    "--disable-dev-shm-usage",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 10.99.0.*, EXCLUDE 127.0.0.1",
]


def curl(url, *options):
    """The status and the body of a request from the bridge."""
    done = rig(
        "outside", "curl", "--silent", "--max-time", "60", "--write-out", "\n%{http_code}", *options, url, check=False
    )
    body, _, status = done.stdout.rpartition("\n")
    return int(status or 0), body


class Browser:
    def __init__(self):
        command = [RIG, "outside", "chromedriver", "--port=9515"]
        self.driver = subprocess.Popen(command, stdout=subprocess.DEVNULL, start_new_session=True)
        until("chromedriver listens", lambda: curl(f"{DRIVER}/status")[0] == 200)
        wanted = {
            "acceptInsecureCerts": True,
            "goog:chromeOptions": {"args": ARGUMENTS},
            "goog:loggingPrefs": {"browser": "SEVERE"},
        }
        self.session = ""
        self.session = "/" + self.call("", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]
        self.resize(1280, 900)

    def close(self):
        os.killpg(self.driver.pid, signal.SIGKILL)

    def call(self, path, body=None):
        status, text = curl(
            f"{DRIVER}/session{self.session}{path}", *([] if body is None else ["--json", json.dumps(body)])
        )
        assert status == 200, f"{path}: {text[:300]}"
        return json.loads(text)["value"]

    def run(self, script, *arguments):
        return self.call("/execute/sync", {"script": script, "args": arguments})

    def resize(self, width, height):
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.call("/goog/cdp/execute", {"cmd": "Emulation.setDeviceMetricsOverride", "params": size})

    def open(self, url):
        self.call("/url", {"url": url})

    def text(self, selector="body"):
        return self.run(
            "return [...document.querySelectorAll(arguments[0])].map(e => e.innerText).join('\\n')", selector
        )

    def sees(self, text, selector="body", patience=None):
        try:
            until(f"the page shows '{text}'", lambda: text in self.text(selector), patience)
        except AssertionError as failure:
            raise AssertionError(f"{failure}; it shows: {self.text()[:1500]}") from None

    def click(self, label, scope="body"):
        """Finds and clicks in one step, because a live page replaces its elements."""
        script = """
            const found = [...document.querySelectorAll(`${arguments[1]} :is(a, button):not(:disabled)`)]
                .filter(e => e.innerText.startsWith(arguments[0])).pop();
            if (found) found.click();
            return Boolean(found);
        """
        until(f"'{label}' can be clicked", lambda: self.run(script, label, scope))

    def type(self, selector, text):
        until(
            f"there is '{selector}'", lambda: self.run("return Boolean(document.querySelector(arguments[0]))", selector)
        )
        element = self.call("/element", {"using": "css selector", "value": selector})[ELEMENT]
        self.call(f"/element/{element}/value", {"text": text})

    def errors(self):
        """Script errors and violations of the content security policy."""
        return [entry["message"] for entry in self.call("/se/log", {"type": "browser"}) if entry["source"] != "network"]

    def screenshot(self, path):
        path.write_bytes(base64.b64decode(self.call("/screenshot")))
