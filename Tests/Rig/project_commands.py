"""What the tests of logs, port-forward and a project's page share."""

import contextlib
import subprocess
import tempfile

from nodes import until
from releases import command, signal_cli


@contextlib.contextmanager
def running(*words):
    """Runs a command that ends with Ctrl-C. Yields a function that returns what it has printed so far."""
    with tempfile.NamedTemporaryFile("a+") as output:
        process = subprocess.Popen(command(*words), stdin=subprocess.DEVNULL, stdout=output, stderr=output)

        def printed():
            with open(output.name) as reader:
                return reader.read()

        try:
            yield printed
            assert process.poll() is None, printed()
        finally:
            if process.poll() is None:
                signal_cli(process, "INT")
        assert process.wait(60) == 0, printed()


@contextlib.contextmanager
def forwarded(service, port, *options):
    """Yields the local port, which is on the loopback of the rig's bridge, and the output so far."""
    with running("port-forward", service, f"0:{port}", *options) as printed:
        until("it listens", lambda: "forwarding" in printed())
        yield int(printed().split()[1].split(":")[1]), printed


def press(page, label):
    """Operates the button with this name by keyboard."""
    script = """
        const found = [...document.querySelectorAll("button")].reverse()
            .find(e => (e.ariaLabel || e.innerText) === arguments[0]);
        if (found) found.focus();
        return found === document.activeElement;
    """
    until(f"'{label}' has the focus", lambda: page.run(script, label))
    keys = [{"type": kind, "value": "\ue007"} for kind in ("keyDown", "keyUp")]
    page.call("/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": keys}]})
