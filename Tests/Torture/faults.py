"""What befalls a cluster: each fault is done and undone, over and over, until its time is over.

No fault is worse than what the store's promises cover: what loses bytes befalls one member only."""

import errno
import os
import signal

from harness import until

FAULTS = {}
PAGE = 4096


def fault(name, **layout):
    """Registers a fault. `wall`, `small`, `power`: see Cluster. `shim`: needs a library between the
    members and their disk. `may_fall`: members may give up by themselves."""
    def register(deed):
        deed.name, deed.layout = name, layout
        FAULTS[name] = deed
        return deed
    return register


class Hand:
    """What a fault works with: the cluster, chance, and a way to wait that an end interrupts."""

    def __init__(self, cluster, chance, halt, victim):
        self.cluster, self.chance, self.halt = cluster, chance, halt
        self.victim = victim  # the one that may lose bytes

    def wait(self, least, most):
        self.halt.wait(self.chance.uniform(least, most))

    def anyone(self):
        """The leader as often as not."""
        if self.chance.random() < 0.5 and (leader := self.cluster.leader()):
            return leader
        return self.chance.choice(self.cluster.members)

    def lose_power(self, members):
        """At the same moment; then they start."""
        for member in members:
            member.kill()
        for member in members:
            member.lose_power(self.chance)
            member.start()

    def orders(self, place, **orders):
        self.cluster.members[place].shim.order(**orders)


@fault("kill")
def kill(hand):
    member = hand.anyone()
    member.kill()
    hand.wait(0, 2)
    member.start()


@fault("pause")
def pause(hand):
    """SIGSTOP: a member that sleeps, and wakes up believing that nothing happened."""
    member = hand.anyone()
    member.send(signal.SIGSTOP)
    hand.wait(0.2, 4)
    member.send(signal.SIGCONT)


@fault("blackout")
def blackout(hand):
    for member in hand.cluster.members:
        member.kill()
    for member in hand.chance.sample(hand.cluster.members, 3):
        member.start()
        hand.wait(0, 0.5)
    hand.wait(2, 4)


@fault("power", power=True, shim=True)
def power(hand):
    """All at once as often as not: then nothing is left of an answer but what was synced for it."""
    members = hand.cluster.members
    if hand.chance.random() < 0.5:
        members = [hand.anyone()]
    hand.lose_power(members)
    hand.wait(0.5, 3)


@fault("partition", wall=True)
def partition(hand):
    a, b, c = hand.chance.sample(range(3), 3)
    leader = hand.cluster.leader()
    if leader and hand.chance.random() < 0.5:
        a = leader.place
        b, c = [place for place in range(3) if place != a]
    ways = hand.chance.choice([
        [(a, b), (b, a), (a, c), (c, a)],  # one alone
        [(a, b), (b, a)],  # two that see each other only by way of the third
        [(a, b), (a, c)],  # one that hears and is not heard
        [(b, a), (c, a)],  # one that is heard and does not hear
        [(a, b)], [(a, b), (b, c), (c, a)]])
    for near, far in ways:
        hand.cluster.silence(near, far)
    hand.wait(0.5, 5)
    hand.cluster.mend()


@fault("link")
def link(hand):
    """The way to one member, or to all, is slow, deaf or cut."""
    places = hand.chance.choice([[0], [1], [2], [0, 1, 2], [0, 1]])
    mode = hand.chance.choice(["slow", "slow", "drip", "hold", "cut"])
    for place in places:
        hand.cluster.door(place, mode, hand.chance.choice([5, 30, 120]))
    hand.wait(0.3, 3)
    for place in range(3):
        hand.cluster.door(place, "pass")


@fault("full-disk", wall=True, small=True)
def full_disk(hand):
    path = os.path.join(hand.cluster.inside(hand.victim), "..", hand.cluster.members[hand.victim].name,
                        "ballast")
    try:
        with open(path, "wb", buffering=0) as file:
            for size in (1 << 20, 4096, 1):
                try:
                    while True:
                        file.write(bytes(size))
                except OSError:
                    pass
        hand.wait(1, 5)
        if hand.chance.random() < 0.3:
            hand.cluster.members[hand.victim].kill()
    finally:
        os.unlink(path)
    hand.cluster.revive()


@fault("disk-delay", shim=True)
def disk_delay(hand):
    for place in range(3):
        if hand.chance.random() < 0.5:
            hand.orders(place, sync_delay_us=hand.chance.choice([1_000, 20_000, 300_000]),
                        write_delay_us=hand.chance.choice([0, 0, 500, 20_000]))
    hand.wait(0.5, 4)
    for member in hand.cluster.members:
        member.shim.calm()


@fault("disk-error", may_fall=True, shim=True)
def disk_error(hand):
    """A sync or a write fails: the member must not go on as if it had not."""
    if hand.chance.random() < 0.5:
        hand.orders(hand.victim, sync_errno=errno.EIO, sync_failures=1)
    else:
        hand.orders(hand.victim, write_errno=hand.chance.choice([errno.EIO, errno.ENOSPC]),
                    write_failures=hand.chance.choice([1, 3]))
    hand.wait(0.5, 2)
    hand.cluster.members[hand.victim].shim.calm()
    hand.cluster.revive(may_fall=True)


def written_part(path):
    """Where the last byte is that is not zero, plus one."""
    with open(path, "rb") as file:
        text = file.read()
    return len(text.rstrip(b"\0"))


def damage_log(hand, middle):
    """Damages a member's log while it is down; the others have what it loses."""
    member = hand.cluster.members[hand.victim]
    folder = os.path.join(member.data, "log")

    def segments():
        return sorted(name for name in os.listdir(folder) if name.startswith("segment-"))

    until(f"{member.name} to write its log", segments)
    member.kill()
    path = os.path.join(folder, segments()[-1])
    end = written_part(path)
    if end > 8192:
        with open(path, "r+b") as file:
            place = hand.chance.randrange(4096, end - 4096) if middle else \
                max(4096, end - 1 - hand.chance.randrange(600))
            if not middle and hand.chance.random() < 0.3:
                file.seek(place)
                file.write(bytes(end - place))
            else:
                file.seek(place)
                old = file.read(8)
                file.seek(place)
                file.write(bytes(byte ^ hand.chance.randrange(1, 256) for byte in old))
    member.start()
    until(f"{member.name} to serve requests again", lambda: hand.cluster.accepts(member))
    hand.wait(0.5, 2)


@fault("damage-tail")
def damage_tail(hand):
    damage_log(hand, middle=False)


@fault("damage-middle")
def damage_middle(hand):
    damage_log(hand, middle=True)


@fault("damage-state")
def damage_state(hand):
    """Pages of one member's state are overwritten: it gets a fresh one from the others, and may be
    killed meanwhile."""
    member = hand.cluster.members[hand.victim]
    member.kill()
    with open(os.path.join(member.data, "state"), "r+b") as file:
        old = file.read()
        pages = range(2, len(old) // PAGE)
        for page in hand.chance.sample(pages, min(3, len(pages))):
            file.seek(page * PAGE)
            file.write(hand.chance.randbytes(64))
    member.start()
    if hand.chance.random() < 0.5:
        hand.wait(0, 0.3)
        member.kill()
        member.start()
    until(f"{member.name} to serve requests again or exit",
          lambda: member.has_ended() or hand.cluster.accepts(member))
    if member.has_ended():
        # Not even the others' names could be read; its seat would go to a new member. But this time the
        # disk thinks better of it.
        with open(os.path.join(member.data, "state"), "r+b") as file:
            file.write(old)
        member.start()
    hand.wait(0.5, 2)


@fault("clock", shim=True)
def clock(hand):
    """The wall clock jumps, by up to days, under members that run."""
    for place in range(3):
        if hand.chance.random() < 0.6:
            seconds = hand.chance.choice([-86_400, -3_600, -5, 5, 3_600, 400_000])
            hand.orders(place, realtime_offset_ns=seconds * 1_000_000_000)
    hand.wait(0.3, 3)
    if hand.chance.random() < 0.3:
        kill(hand)


@fault("mixed", may_fall=True, power=True, shim=True)
def mixed(hand):
    """One after the other and two at a time."""
    deeds = [kill, pause, blackout, power, link, disk_delay, disk_error, damage_tail, damage_middle,
             damage_state, clock]
    if hand.chance.random() < 0.4:
        for place in range(3):
            hand.cluster.door(place, "slow", hand.chance.choice([2, 20]))
    hand.chance.choice(deeds)(hand)
    hand.cluster.heal(may_fall=True)
