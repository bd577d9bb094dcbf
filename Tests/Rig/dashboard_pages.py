"""Opens the dashboard of a rig's cluster. With MARTLET_SCREENSHOTS=FOLDER, pictures of its pages are saved there."""

import atexit
import functools
import os
import pathlib
import signal
import subprocess

from browser import Browser
from nodes import RIG
from releases import FOLDER, command


@functools.cache
def browser():
    started = Browser()
    atexit.register(started.close)
    return started


def picture(name):
    if folder := os.environ.get("MARTLET_SCREENSHOTS"):
        browser().screenshot(pathlib.Path(folder) / f"{name}.png")


def serve():
    """Runs `martlet dashboard` until the tests end, and returns the link that it prints."""
    words = [RIG, "outside", "env", f"HOME={FOLDER}", *command("dashboard", "--no-browser")[2:]]
    server = subprocess.Popen(words, stdout=subprocess.PIPE, text=True, start_new_session=True)
    atexit.register(os.killpg, server.pid, signal.SIGTERM)
    return server.stdout.readline().strip()
