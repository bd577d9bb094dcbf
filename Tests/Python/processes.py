"""Starts Martlet's programs and etcd for a test, in a network namespace of the test's own."""

import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile

from harness import PATIENCE, collect, run_tests, select, until

BINARIES = pathlib.Path(sys.argv[1]).resolve()
STORE = "127.0.0.1:2390"


def run(*words, code=0, stdin=None):
    """Runs a program. With `code` None, any exit code is accepted."""
    done = subprocess.run(words, input=stdin, capture_output=True, timeout=PATIENCE, check=False)
    done.out, done.err = done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace")
    assert code in (None, done.returncode), f"{words}: exit code {done.returncode}: {done.out}{done.err}"
    return done


def martlet(*words, host=STORE, **options):
    return run(BINARIES / "martlet", *words, "--host", host, "--timeout", "60s", **options)


class Processes(contextlib.ExitStack):
    """A temporary folder, and daemons that are killed at the end."""

    def __init__(self):
        super().__init__()
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="martlet-")))

    def start(self, name, *words):
        with open(self.folder / f"{name}.log", "ab") as log:
            process = self.enter_context(subprocess.Popen(words, stdout=log, stderr=log, cwd=self.folder))
        self.callback(process.kill)
        return process

    def log(self, name):
        return (self.folder / f"{name}.log").read_text(errors="replace")

    def await_log(self, name, text):
        until(f"{name} logs '{text}'", lambda: text in self.log(name))

    def store(self, *flags, name="m1", listen=STORE, peer="127.0.0.1:2391"):
        """Starts a member, and returns the address of its unix socket."""
        path = self.folder / f"{name}.sock"
        self.start(name, BINARIES / "martlet-store", "--name", name, "--data", name, "--listen", listen,
                   "--peer-listen", peer, "--listen-unix", path, "--metrics-address", "none", *flags)
        self.await_log(name, f"member '{name}' (")
        if "--initial-cluster" not in flags:
            # Until then it refuses the requests of later versions, such as those for users.
            self.await_log(name, "cluster version is now")
        return f"unix:{path}"


def main(tests):
    """Runs the functions named test_*, each with its own `Processes`."""
    if "MARTLET_OWN_NETWORK" not in os.environ:
        network = ["unshare", "--net", *([] if os.geteuid() == 0 else ["--map-root-user"])]
        if subprocess.run([*network, "true"], check=False).returncode:
            print(f"skipped {os.path.basename(sys.argv[0])}: cannot make a network namespace")
            return
        environment = {key: value for key, value in os.environ.items()
                       if key in ("MARTLET_SOAK", "MARTLET_ONLY_SLOW", "MARTLET_COUNTS")
                       or not key.startswith(("MARTLET_", "ETCD")) and not key.lower().endswith("_proxy")}
        os.execvpe("unshare", [*network, sys.executable, *sys.argv], {**environment, "MARTLET_OWN_NETWORK": "1"})
    run("ip", "link", "set", "lo", "up")
    sys.exit(run_tests(select(collect(tests)), fixture=Processes))
