"""Power cuts: recorder.c writes down what a member does to its files, and after its end some of that is
undone which was not yet synced. Every sector goes back to any of the states that it had since then, every
file to any of its sizes, and the last changes of names are taken back."""

import glob
import mmap
import os
import shutil
import struct

HEAD = struct.Struct("<IIQQQQQQII")
WRITE, SIZE, SYNC, MAKE, REMOVE, RENAME = range(1, 7)
PAGE = 4096


class Recorder:
    def __init__(self, data, folder):
        self.data, self.folder = os.path.realpath(data), folder
        os.mkdir(folder)

    @property
    def environment(self):
        return dict(MARTLET_RECORDED=self.data, MARTLET_RECORDER=self.folder)

    def held(self, number):
        return os.path.join(self.folder, "held", str(number))

    def cut(self, chance):
        """How many sectors and names went back; whoever writes there has ended."""
        files, names = {}, {}
        for life, path in enumerate(sorted(glob.glob(os.path.join(self.folder, "log-*")))):
            for record in records(path):
                keep(life, record, files, names)
        sector, lost = chance.choice([512, PAGE]), chance.choice([0.1, 0.5, 0.9, 1])
        count = sum(undo(self.held(number), changes, sector, lost, chance)
                    for number, changes in files.items() if changes)
        # A member that was killed early has no data directory yet.
        for folder in filter(os.path.isdir, [self.data, *glob.glob(self.data + "/*")]):
            count += self.rename_back(folder, names.get(os.stat(folder).st_ino, []), chance)
        # What is there now is what the disk has.
        shutil.rmtree(self.folder)
        os.mkdir(self.folder)
        return count

    def rename_back(self, folder, changes, chance):
        count = chance.randint(0, len(changes))
        for _, kind, child, before, name, other in reversed(changes[len(changes) - count:]):
            name, other = os.path.join(folder, name), os.path.join(folder, other)
            if kind == MAKE and not os.path.isdir(name):
                os.unlink(name)
            elif kind == REMOVE:
                os.link(self.held(child), name)
            elif kind == RENAME:
                os.rename(other, name)
                if before:
                    os.link(self.held(before), other)
        return count


def records(path):
    """(place, kind, file, offset, length, size, before, child, names, old bytes); see recorder.c."""
    if os.path.getsize(path) == 0:
        return
    with open(path, "rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as log:
        place = 0
        while place + HEAD.size <= len(log):
            kind, zeros, file, offset, length, size, before, child, *names = HEAD.unpack_from(log, place)
            end = place + HEAD.size
            words = []
            for count in names:
                words.append(log[end:end + count].decode())
                end += count
            there = max(0, min(length, size - offset)) if kind == WRITE else \
                max(0, size - offset) if kind == SIZE else 0
            old = bytes(there)
            if not zeros & 1:
                old = log[end:end + there]
                end += there
            if kind == WRITE and not zeros & 2:
                end += length
            if end > len(log):
                return  # its writer was killed
            if kind != WRITE or zeros != 3:  # zeros in place of zeros are no change
                yield place, kind, file, offset, length, size, before, child, words, old
            place = end


def keep(life, record, files, names):
    """Adds a record to what is not durable yet, or takes away what is now."""
    place, kind, number, offset, length, size, before, child, words, old = record
    if kind in (MAKE, REMOVE, RENAME):
        names.setdefault(number, []).append(((life, place), kind, child, before, *words))
    elif kind != SYNC or length:
        files.setdefault(number, []).append(((life, place), kind, offset, length, size, old))
    else:
        for changes in (files, names):
            if number in changes:
                changes[number] = [change for change in changes[number]
                                   if change[0] >= (life, before)]


def undo(path, changes, sector, lost, chance):
    """From the last change on: a sector that keeps one keeps all before it."""
    kept, count, least = set(), 0, 0
    sizes = [size for _, kind, offset, length, size, _ in changes
             if kind == WRITE and offset + length > size or kind == SIZE and offset > size]
    with open(path, "r+b", buffering=0) as file:
        for _, kind, offset, length, size, old in reversed(changes):
            if kind == SYNC:
                first, last = offset // PAGE * PAGE, -(-(offset + length) // PAGE) * PAGE
                kept.update(range(first // sector, last // sector))
                least = max(least, offset + length)
            if kind != WRITE:
                continue
            for number in range(offset // sector, (offset + length - 1) // sector + 1):
                if number in kept:
                    continue
                if chance.random() >= lost:
                    kept.add(number)
                    continue
                start, end = max(offset, number * sector), min(offset + length, (number + 1) * sector)
                file.seek(start)
                file.write(old[start - offset:end - offset].ljust(end - start, b"\0"))
                count += 1
        if sizes and chance.random() < lost / 2:
            file.truncate(max(least, chance.choice(sizes)))
    return count
