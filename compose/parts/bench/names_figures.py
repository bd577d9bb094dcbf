"""Names: how many questions a second martlet-discovery, dnsmasq and unbound answer, one after the other.

Needs dnsperf, dnsmasq and unbound (Debian: dnsperf dnsmasq-base unbound); who is missing is left out.
"""

import os
import re
import shutil
import subprocess
import tempfile

from names_house import House, free_port

NAMES = [f"s{number}" for number in range(1_000)]
DOMAIN = "service.martlet"


def ask(port, questions, *how):
    """Questions a second, those lost, and the mean latency in µs."""
    words = ["dnsperf", "-s", "127.0.0.1", "-p", str(port), "-d", questions, "-c", "8", *how]
    said = subprocess.run(words, capture_output=True, text=True, check=True).stdout
    found = [re.search(pattern, said)[1] for pattern in
             (r"Queries per second:\s+([\d.]+)", r"Queries lost:\s+(\d+)", r"Average Latency \(s\):\s+([\d.]+)")]
    return float(found[0]), int(found[1]), float(found[2]) * 1e6


def resident(process):
    with open(f"/proc/{process.pid}/status") as status:
        return int(re.search(r"VmRSS:\s+(\d+)", status.read())[1])


def peers(folder):
    """Name, port and command of each that is installed."""
    address = {name: f"10.0.{number // 250}.{number % 250 + 1}" for number, name in enumerate(NAMES)}
    hosts, zone = os.path.join(folder, "hosts"), os.path.join(folder, "unbound.conf")
    ports = free_port(), free_port()
    with open(hosts, "w") as file:
        file.writelines(f"{address[name]} {name}.{DOMAIN}\n" for name in NAMES)
    with open(zone, "w") as file:
        file.write(f'server:\n port: {ports[1]}\n interface: 127.0.0.1\n username: ""\n chroot: ""\n'
                   f' pidfile: ""\n do-daemonize: no\n use-syslog: no\n num-threads: 1\n'
                   f' directory: "{folder}"\n local-zone: "martlet." static\n')
        file.writelines(f' local-data: "{name}.{DOMAIN}. 0 A {address[name]}"\n' for name in NAMES)
    commands = [["dnsmasq", "-k", "-C", "/dev/null", "-R", "-h", "-H", hosts, "-p", str(ports[0]),
                 "-a", "127.0.0.1", "-z", "-c", "10000", "-u", "root", "-x", ""],
                ["unbound", "-d", "-p", "-c", zone]]
    return [(words[0], port, words) for port, words in zip(ports, commands) if shutil.which(words[0])]


def settled(port, questions):
    """Waits until all names are there: every question gets an answer that is no failure."""
    while True:
        said = subprocess.run(["dnsperf", "-s", "127.0.0.1", "-p", str(port), "-d", questions, "-n", "1"],
                              capture_output=True, text=True).stdout
        if re.search(r"NOERROR 1000 ", said):
            return


def processor(process):
    """Seconds of it that a process has had."""
    with open(f"/proc/{process.pid}/stat") as status:
        fields = status.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(binaries, seconds, long):
    """All in turns, as the machine may have more to do at one time than at another. With `long`, ten million
    questions in between, and what became of speed and memory."""
    with tempfile.TemporaryDirectory() as folder:
        questions = os.path.join(folder, "questions")
        with open(questions, "w") as file:
            file.writelines(f"{name}.{DOMAIN} A\n" for name in NAMES)
        house = House(binaries, folder, "--dns-upstream", "127.0.0.1:9",
                      "--socket", os.path.join(folder, "socket"), "--attach-socket", os.path.join(folder, "attach"))
        servers = [("martlet", house.port, house.discovery)]
        try:
            house.offer([(name, "m1", f"10.0.{number // 250}.{number % 250 + 1}", 80)
                         for number, name in enumerate(NAMES)])
            for name, port, words in peers(folder):
                servers.append((name, port, subprocess.Popen(words, stdout=subprocess.DEVNULL,
                                                             stderr=subprocess.DEVNULL)))
            for _, port, _ in servers:
                settled(port, questions)
            report(servers, questions, seconds)
            if long:
                ask(house.port, questions, "-n", "10000")
                print("DNS, after ten million queries to martlet:")
                report(servers, questions, seconds)
        finally:
            for _, _, process in servers[1:]:
                process.terminate()
                process.wait()
            house.stop()


def report(servers, questions, seconds):
    found = {name: [] for name, _, _ in servers}
    for _ in range(3):
        for name, port, process in servers:
            before = processor(process)
            rate, lost, latency = ask(port, questions, "-l", str(seconds))
            found[name].append((rate, lost, latency, (processor(process) - before) / rate / seconds * 1e6))
    for name, _, process in servers:
        rate, lost, latency, cost = sorted(found[name])[1]
        print(f"DNS, {name}: {rate:,.0f} responses/s, {cost:.1f} µs of CPU each, {lost} lost, mean "
              f"{latency:.0f} µs, {resident(process) / 1024:.1f} MiB", flush=True)
