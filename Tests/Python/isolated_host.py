"""A store and discovery on their default ports, in network and mount namespaces of the test's own."""

import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import urllib.parse
import urllib.request

from harness import PATIENCE, collect, run_tests, select, until

CASES = pathlib.Path(__file__).resolve().parent.parent / "Cases" / "input"
SKIPPED = 77


class Host:
    def __init__(self, programs, folder):
        self.programs, self.folder = programs, folder
        self.resolv_conf = folder / "resolv.conf"
        self.resolv_conf.write_text("nameserver 127.0.0.1\n")
        subprocess.run(["mount", "--bind", self.resolv_conf, "/etc/resolv.conf"], check=True)
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
        os.mkdir("/run/martlet")

    @contextlib.contextmanager
    def running(self, program, *arguments):
        """Yields a function that returns the log so far."""
        with tempfile.NamedTemporaryFile(dir=self.folder) as log:
            process = subprocess.Popen([self.programs / program, *arguments], stderr=log)
            try:
                yield pathlib.Path(log.name).read_text
            except Exception:
                print(pathlib.Path(log.name).read_text())
                raise
            finally:
                process.terminate()
                process.wait(PATIENCE)

    @contextlib.contextmanager
    def discovery(self, *arguments):
        with self.running("martlet-discovery", "--store", "127.0.0.1:2390", *arguments) as log:
            until("discovery is ready", lambda: "serving the etcd API" in log() or "managing" in log())
            yield log

    def martlet(self, *words, code=0):
        """Standard output, or standard error if `code` expects a failure; None accepts any code."""
        done = subprocess.run([self.programs / "martlet", "--host", "127.0.0.1:2390", *words],
                              capture_output=True, timeout=2 * PATIENCE, check=False)
        assert code in (None, done.returncode), done
        return (done.stderr if code else done.stdout).decode()

    @staticmethod
    def keys(method, path, **fields):
        url = f"http://127.0.0.1:4001/v2/keys{path}"
        request = urllib.request.Request(url, urllib.parse.urlencode(fields).encode(), method=method)
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE).read()


def enter_namespaces():
    if os.environ.get("MARTLET_TEST_ISOLATED"):
        return
    unshare = ["unshare", "--net", "--mount", *(["--map-root-user"] if os.geteuid() else [])]
    if subprocess.run([*unshare, "ip", "link", "set", "lo", "up"], check=False).returncode:
        print("skipped: cannot create network and mount namespaces")
        sys.exit(SKIPPED)
    command = [*unshare, "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, *sys.argv]
    os.execvpe("unshare", command, {**os.environ, "MARTLET_TEST_ISOLATED": "1"})


def main(names):
    """Runs the functions test_* of `names` in order. The first argument is the folder of the programs."""
    enter_namespaces()
    with tempfile.TemporaryDirectory() as folder:
        host = Host(pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(folder))
        with host.running("martlet-store", "--data", f"{folder}/data", "--listen", "127.0.0.1:2390"):
            host.martlet("status", "--wait")
            code = run_tests(select(collect(names)), host)
        subprocess.run(["umount", "/etc/resolv.conf"], check=True)
    sys.exit(code)
