#!/usr/bin/env python3
"""Three members that speak TLS with one another and with their clients, and what stands in the way.

usage: test_tls.py MARTLET-STORE MARTLET   the paths of both programs
"""

import os
import shutil
import signal
import ssl
import subprocess
import sys

import martlet_client
from harness import run_tests, scratch_folder, until
from loopback_ports import free_ports
from martlet_client import wire

sys.path.append(martlet_client._folder.name)
import raft_pb2  # noqa: E402

store, martlet = sys.argv[1:3]
LIMIT = 60


def run(*words, code=0, env=None):
    done = subprocess.run([martlet, *words], capture_output=True, text=True, timeout=LIMIT,
                          env={**os.environ, **(env or {})}, check=False)
    assert done.returncode == code, f"{words}: {done.returncode}: {done.stdout}{done.stderr}"
    return done.stdout if code == 0 else done.stderr


class Member:
    """A member in a folder of its own; what it says goes into a file."""

    alive = []

    def __init__(self, folder, name, *more):
        self.log = os.path.join(folder, f"{name}.log")
        with open(self.log, "a", encoding="utf-8") as log:
            self.process = subprocess.Popen(
                [store, "--name", name, "--data", os.path.join(folder, name), *more], stderr=log)
        Member.alive.append(self.process)

    def said(self):
        with open(self.log, encoding="utf-8") as log:
            return log.read()

    def says(self, words):
        until(f"it says '{words}'", lambda: words in self.said())

    def ends(self, code, words):
        self.process.wait(timeout=LIMIT)
        assert self.process.returncode == code, self.said()
        assert words in self.said(), self.said()

    def stop(self):
        self.process.terminate()
        self.process.wait(timeout=LIMIT)


def papers(pki, kind_name, prefix=""):
    return [f"--{prefix}cert-file", f"{pki}/{kind_name}.crt", f"--{prefix}key-file",
            f"{pki}/{kind_name}.key", f"--{prefix}ca-file", f"{pki}/ca.crt"]


def make_pki(folder, *members):
    pki = os.path.join(folder, "pki")
    run("cert", "ca", pki)
    for name in members:
        run("cert", "member", name, "--dir", pki, "--address", "127.0.0.1")
    run("cert", "client", "alice", "--dir", pki)
    return pki


def environment(pki, ports, user="alice"):
    return {"MARTLET_HOST": ",".join(f"127.0.0.1:{port}" for port in ports),
            "MARTLET_CA": f"{pki}/ca.crt", "MARTLET_CERT": f"{pki}/client-{user}.crt",
            "MARTLET_KEY": f"{pki}/client-{user}.key"}


def three_members_speak_tls_with_all(folder):
    names = ["m1", "m2", "m3"]
    pki = make_pki(folder, *names)
    ports = free_ports(6)
    clients, peers = ports[:3], ports[3:]
    cluster = ",".join(f"{name}=127.0.0.1:{peer}/127.0.0.1:{client}"
                       for name, peer, client in zip(names, peers, clients))
    members = [Member(folder, name, "--listen", f"127.0.0.1:{client}", "--peer-listen",
                      f"127.0.0.1:{peer}", "--initial-cluster", cluster,
                      *papers(pki, f"member-{name}"))
               for name, client, peer in zip(names, clients, peers)]
    env = environment(pki, clients)
    run("status", "--wait", env=env)
    run("store", "put", "greeting", "in secret", env=env)
    assert run("store", "get", "greeting", env=env) == "in secret\n"
    for port in clients:
        one = {**env, "MARTLET_HOST": f"127.0.0.1:{port}"}
        assert run("store", "get", "greeting", env=one) == "in secret\n"
    for member, others in zip(members, (["m2", "m3"], ["m1", "m3"], ["m1", "m2"])):
        for other in others:
            member.says(f"connected to member '{other}'")
    # In the open, without a certificate, at the members' door.
    plain = {"MARTLET_HOST": f"127.0.0.1:{clients[0]}"}
    assert "this address requires TLS" in run("store", "get", "a", "--timeout", "1s", code=1, env=plain)
    nameless = {**plain, "MARTLET_CA": f"{pki}/ca.crt"}
    words = run("store", "get", "a", "--timeout", "1s", code=1, env=nameless)
    assert "the peer requires a client certificate" in words, words
    members[0].says("rejected connection from 127.0.0.1:")
    wrong = {**env, "MARTLET_HOST": f"127.0.0.1:{peers[1]}"}
    words = run("store", "get", "a", "--timeout", "1s", code=1, env=wrong)
    assert "rejected our certificate" in words, words
    members[1].says("its certificate is for 'alice', not for a member")
    # Somebody else's authority vouches for nobody here.
    other = os.path.join(folder, "other")
    run("cert", "ca", other)
    run("cert", "client", "alice", "--dir", other)
    words = run("store", "get", "a", "--timeout", "1s", code=1,
                env={**env, "MARTLET_CERT": f"{other}/client-alice.crt",
                     "MARTLET_KEY": f"{other}/client-alice.key"})
    assert "does not trust the CA of our certificate" in words, words
    words = run("store", "get", "a", "--timeout", "1s", code=1,
                env={**env, "MARTLET_CA": f"{other}/ca.crt"})
    assert "signed by an unknown CA" in words, words
    for member in members:
        member.stop()


def nobody_speaks_for_another_member(folder):
    names = ["m1", "m2", "m3"]
    pki = make_pki(folder, *names)
    ports = free_ports(6)
    clients, peers = ports[:3], ports[3:]
    cluster = ",".join(f"{name}=127.0.0.1:{peer}/127.0.0.1:{client}"
                       for name, peer, client in zip(names, peers, clients))
    members = [Member(folder, name, "--listen", f"127.0.0.1:{client}", "--peer-listen",
                      f"127.0.0.1:{peer}", "--initial-cluster", cluster,
                      *papers(pki, f"member-{name}"))
               for name, client, peer in zip(names, clients, peers)]
    env = environment(pki, clients)
    run("status", "--wait", env=env)
    for member in members[1:]:
        member.says("connected to member 'm1'")

    def speak(port, papers_of, **hello):
        """A connection with these papers, and what the other side says of itself."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.load_verify_locations(f"{pki}/ca.crt")
        context.load_cert_chain(f"{pki}/{papers_of}.crt", f"{pki}/{papers_of}.key")
        context.set_alpn_protocols(["martlet/1"])
        plain = martlet_client.dial

        def dial(address, timeout):
            return context.wrap_socket(plain(address, timeout))

        martlet_client.dial = dial
        try:
            return martlet_client.Client(f"127.0.0.1:{port}", timeout=LIMIT, **hello)
        finally:
            martlet_client.dial = plain

    def refused(begin, code, words, letter=None):
        """The other side must end the connection, and say why."""
        found = None
        try:
            connection = begin()
            if letter:
                connection.send(letter)
            while True:
                frame = connection.receive()
                if frame.stream == 0 and frame.type == wire.ERROR:
                    found = wire.Error.FromString(frame.body)
        except martlet_client.CallError as fault:
            found = fault.error
        except martlet_client.Closed:
            pass
        assert found and found.code == code and words in found.message, found

    def message(sender, to):
        vote = raft_pb2.VoteRequest(last_index=1 << 40, last_term=1 << 40, transfer=True)
        letter = raft_pb2.PeerMessage(to=to, term=1 << 40, vote_request=vote, version=3)
        setattr(letter, "from", sender)
        return martlet_client.Frame(wire.REQUEST, wire.ONE_WAY, 1, wire.PEER,
                                    martlet_client.FOREVER, letter.SerializeToString())

    def until_told(knock, words):
        """Who was turned away is told once a second."""
        def is_told():
            knock()
            return words in members[0].said()

        until(f"'{words}' is told", is_told)

    first, second, third = (speak(port, "member-m2").peer.member_id for port in peers)
    mismatch = wire.MEMBER_MISMATCH
    words = "the certificate is for member 'm2', but the peer identified itself as 'm3'"
    until_told(lambda: refused(lambda: speak(peers[0], "member-m2", member_id=third), mismatch,
                               words), words)
    refused(lambda: speak(peers[0], "member-m2", member_id=second), mismatch,
            "belongs to member 'm2', but a message on it names a different sender", message(third, first))
    refused(lambda: speak(peers[0], "member-m2"), mismatch,
            "did not send a member ID in HELLO", message(second, first))
    # A client is no member: not at the members' door, and not by what it says at its own.
    def knock():
        try:
            speak(peers[0], "client-alice", member_id=second)
        except (ssl.SSLError, martlet_client.Closed):
            return
        raise AssertionError("a client came in by the members' door")

    until_told(knock, "its certificate is for 'alice', not for a member")
    client = speak(clients[0], "client-alice", member_id=second)
    client.send(message(second, first))
    client.ping()
    # The term that was told would have made an end of every leader.
    listed = [speak(port, "client-alice").status().header.raft_term for port in clients]
    assert max(listed) < 1 << 40, listed
    # In the member's own words it would have been believed.
    own = speak(peers[0], "member-m2", member_id=second)
    own.send(message(second, first))
    own.ping()
    until("the term is taken", lambda: speak(clients[0], "client-alice").status().header.raft_term
          >= 1 << 40)
    for member in members:
        member.stop()


def a_learner_joins_by_tls(folder):
    pki = make_pki(folder, "m1", "m2")
    client, peer, client2, peer2 = free_ports(4)
    first = Member(folder, "m1", "--listen", f"127.0.0.1:{client}", "--peer-listen",
                   f"127.0.0.1:{peer}", *papers(pki, "member-m1"))
    env = environment(pki, [client])
    run("status", "--wait", env=env)
    second = Member(folder, "m2", "--listen", f"127.0.0.1:{client2}", "--peer-listen",
                    f"127.0.0.1:{peer2}", "--join", f"127.0.0.1:{client}",
                    *papers(pki, "member-m2"))
    second.says("following leader 'm1'")
    first.stop()
    second.stop()


def new_files_are_used_without_a_restart(folder):
    pki = make_pki(folder, "m1")
    client, peer = free_ports(2)
    run("cert", "client", "gone", "--dir", pki)
    run("cert", "revoke", f"{pki}/client-gone.crt", "--dir", pki, "--yes")
    member = Member(folder, "m1", "--listen", f"127.0.0.1:{client}", "--peer-listen",
                    f"127.0.0.1:{peer}", *papers(pki, "member-m1"), "--crl-file",
                    f"{pki}/ca.crl")
    env = environment(pki, [client])
    run("status", "--wait", env=env)
    # A file that is no good changes nothing.
    with open(f"{pki}/member-m1.crt", "r+", encoding="utf-8") as file:
        good = file.read()
        file.truncate(100)
    member.process.send_signal(signal.SIGHUP)
    member.says("keeping the previous certificate")
    run("status", env=env)
    with open(f"{pki}/member-m1.crt", "w", encoding="utf-8") as file:
        file.write(good)
    # A user is sent away while it is there, and not let in again.
    watch = subprocess.Popen([martlet, "store", "watch", "a"], env={**os.environ, **env},
                             stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    until("alice watches", lambda: "1 watcher" in run("status", env=env))
    run("cert", "client", "bob", "--dir", pki)
    run("cert", "revoke", f"{pki}/client-alice.crt", "--dir", pki, "--yes")
    member.says("your certificate was revoked")
    words = ""

    def is_refused():
        nonlocal words
        done = subprocess.run([martlet, "status", "--timeout", "1s"], env={**os.environ, **env},
                              capture_output=True, text=True, timeout=LIMIT, check=False)
        words = done.stderr + done.stdout
        return "our certificate was revoked" in words

    until("alice is refused", is_refused)
    watch.kill()
    watch.wait()
    run("status", env=environment(pki, [client], "bob"))
    # A new authority and all that it vouches for; here the change itself is noticed.
    os.mkdir(os.path.join(folder, "next"))
    other = make_pki(os.path.join(folder, "next"), "m1")
    run("cert", "client", "gone", "--dir", other)
    run("cert", "revoke", f"{other}/client-gone.crt", "--dir", other, "--yes")
    for name in ["ca.crt", "ca.crl", "member-m1.crt", "member-m1.key"]:
        os.replace(f"{other}/{name}", f"{pki}/{name}")
    member.says("reloaded certificate")
    new = {**environment(other, [client]), "MARTLET_CA": f"{pki}/ca.crt"}
    until("the new certificates serve",
          lambda: subprocess.run([martlet, "status"], env={**os.environ, **new},
                                 capture_output=True, timeout=LIMIT, check=False).returncode == 0)
    words = run("store", "get", "a", "--timeout", "1s", code=1,
                env={**env, "MARTLET_CA": f"{pki}/ca.crt"})
    assert "does not trust the CA" in words, words
    member.stop()


def a_running_command_follows_its_files_or_ends(folder):
    pki = make_pki(folder, "m1")
    stale = shutil.copytree(pki, os.path.join(folder, "stale"))
    client, peer = free_ports(2)
    flags = ["--listen", f"127.0.0.1:{client}", "--peer-listen", f"127.0.0.1:{peer}", *papers(pki, "member-m1")]
    member = Member(folder, "m1", *flags)
    env = environment(pki, [client])
    run("status", "--wait", env=env)

    def watch(files):
        process = subprocess.Popen([martlet, "store", "watch", "a"], env={**os.environ, **environment(files, [client])},
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        Member.alive.append(process)
        return process

    renewed, left_behind = watch(pki), watch(stale)
    until("both watch", lambda: "2 watchers" in run("status", env=env))
    member.stop()
    os.mkdir(os.path.join(folder, "next"))
    shutil.copytree(make_pki(os.path.join(folder, "next"), "m1"), pki, dirs_exist_ok=True)
    Member(folder, "m1", *flags)
    _, errors = left_behind.communicate(timeout=LIMIT)
    assert left_behind.returncode == 1 and "run the command again" in errors, errors
    until("the other watches again", lambda: "1 watcher" in run("status", "--wait", env=env))
    run("store", "put", "a", "rotated", env=env)
    assert "rotated" in renewed.stdout.readline()


def bad_files_are_named_at_the_start(folder):
    pki = make_pki(folder, "m1", "m2")
    client, peer = free_ports(2)
    common = ["--listen", f"127.0.0.1:{client}", "--peer-listen", f"127.0.0.1:{peer}"]

    def refuses(words, *flags, code=1):
        Member(folder, "m1", *common, *flags).ends(code, words)

    good = papers(pki, "member-m1")
    refuses("--ca-file is missing", *good[:4], code=2)
    refuses("invalid --client-cert-auth 'maybe'", *good, "--client-cert-auth", "maybe", code=2)
    refuses("cannot use certificate '/nowhere': no such file", "--cert-file", "/nowhere", *good[2:])
    refuses("no PEM certificate found", "--cert-file", f"{pki}/ca.key", *good[2:])
    refuses("does not match the certificate", *good[:2], "--key-file", f"{pki}/member-m2.key",
            *good[4:])
    refuses("it is for member 'm2', but this member is 'm1'", *papers(pki, "member-m2"))
    os.chmod(f"{pki}/member-m1.key", 0o644)
    refuses("other users can read or change it (mode 644)", *good)
    os.chmod(f"{pki}/member-m1.key", 0o600)
    refuses("it is not valid for server authentication", *papers(pki, "client-alice"))
    run("cert", "server", "s", "--dir", pki, "--address", "127.0.0.1")
    refuses("it is not a member certificate", *good, *papers(pki, "server-s", "peer-"))
    other = os.path.join(folder, "other")
    run("cert", "ca", other)
    refuses("signed by an unknown CA", *good[:4], "--ca-file", f"{other}/ca.crt")


def one_host_needs_tls_for_clients_alone(folder):
    pki = make_pki(folder)
    run("cert", "server", "s", "--dir", pki, "--address", "127.0.0.1", "--days", "10")
    client, peer = free_ports(2)
    path = os.path.join(folder, "s")
    member = Member(folder, "m1", "--listen", f"127.0.0.1:{client}", "--listen-unix", path,
                    "--peer-listen", f"127.0.0.1:{peer}", "--client-cert-auth", "off",
                    *papers(pki, "server-s"))
    env = {"MARTLET_CA": f"{pki}/ca.crt", "MARTLET_HOST": f"127.0.0.1:{client}"}
    run("status", "--wait", env=env)
    run("status", env={"MARTLET_HOST": f"unix:{path}", "MARTLET_CA": f"{pki}/ca.crt"})
    member.says("expires on")
    member.stop()
    outside = Member(folder, "m1", "--peer-listen", f"0.0.0.0:{peer}", "--listen-unix", path,
                     *papers(pki, "server-s"))
    outside.ends(1, "so peer traffic on 0.0.0.0")
    # Without any TLS it is said once and done.
    member = Member(folder, "open", "--listen", f"0.0.0.0:{client}", "--listen-unix", path,
                    "--peer-listen", f"127.0.0.1:{peer}")
    member.says("anyone on the network can read and write")
    member.stop()


def main():
    tests = [three_members_speak_tls_with_all, nobody_speaks_for_another_member, a_learner_joins_by_tls,
             new_files_are_used_without_a_restart, a_running_command_follows_its_files_or_ends,
             bad_files_are_named_at_the_start, one_host_needs_tls_for_clients_alone]
    sys.exit(run_tests(tests, fixture=lambda: scratch_folder(Member.alive)))


main()
