import Base
import Daemon
import EventLoop
import Foundation
import Testing
import Wire

@testable import VolumeFiles

/// These run the real rsync.
@Suite(.serialized) struct CopyTests {
    /// Until then, every pass compares the files anyway.
    private func awaitOldTimestamps() {
        let (loop, end) = (Loop(), time(nil) + Limits.settling)
        while time(nil) <= end { _ = loop.run(for: .milliseconds(100)) { false } }
        loop.stop()
        loop.run()
    }

    @Test func noWriteIsMissedThatLeavesSizeAndTimeUnchanged() throws {
        let volume = try TestVolume(
            "mkdir a b; echo 1 >a/f; echo 2 >b/f; echo 3 >reset; echo 4 >mapped; touch -d @9 a/f b/f reset"
        )
        let file = try FileDescriptor(opening: volume.root + "/db/mapped", O_RDWR)
        let map = try #require(mmap(nil, 2, PROT_WRITE, MAP_SHARED, file.raw, 0))
        defer { munmap(map, 2) }
        map.storeBytes(of: UInt8(ascii: "5"), as: UInt8.self)
        awaitOldTimestamps()
        let copy = try volume.copy(1) {
            map.storeBytes(of: UInt8(ascii: "6"), as: UInt8.self)
            try volume.sh("cd db; mv a c; mv b a; mv c b; echo 7 1<>reset; touch -d @9 reset")
        }
        #expect(try volume.sh("cd \(copy); cat a/f b/f mapped reset") == "2 1 6 7")
    }

    @Test func aBrokenHardLinkDoesNotChangeItsFormerTwin() throws {
        let volume = try TestVolume("echo 1 >a; ln a b; ln a c")
        let copy = try volume.copy(1) { try volume.sh("rm db/b; echo 2 >db/b") }
        #expect(try volume.sh("cd \(copy); cat a b c; stat -c %h a b") == "1 2 1 2 1")
    }

    @Test func namesNeedNotBeTextAndTypesMayChange() throws {
        let volume = try TestVolume(
            #"echo 1 >"$(printf '\377\n-')"; mkdir d; touch d/f f; ln -s /etc l"#)
        let copy = try volume.copy(1) {
            try volume.sh("cd db; rm -r d f l; echo 2 >d; mkdir f l; touch l/x")
        }
        #expect(try volume.sh("diff -r db \(copy); ls \(copy)/l") == "x")
    }

    @Test func theLastCopyStaysUntilTheNextIsComplete() throws {
        let volume = try TestVolume("echo 1 >f")
        var last = try volume.copy(1)
        for id in UInt64(2)...4 {
            try volume.sh("echo \(id) >db/f")
            last = try volume.copy(id, after: id - 1) { [last] in
                let content = try volume.sh("cat \(last)/f")
                #expect(content == "\(id - 1)")
            }
        }
        #expect(try volume.sh("cat .martlet-copies/db/*/data/f") == "3 4")
        try volume.sh("rm -r db")
        #expect(failure { try volume.copy(5, after: 4) }.contains("no longer exists"))
        #expect(try volume.sh("cat \(last)/f") == "4")
    }

    @Test func aWriteDuringTheLastPassAndADifferentCopyAreNoticed() throws {
        let volume = try TestVolume("echo 1 >f")
        let sender = Sender(try volume.store(copy: 1)) { _, _ in
            UInt64(try volume.sh("echo 2 >>db/f").count)
        }
        #expect(failure { _ = try sender.copyAtRest() }.contains("has written to it"))
        let copy = IncomingCopy(Paths.parent(of: try volume.copy(1)))
        try volume.sh("chmod 600 db/f")
        #expect(
            failure { try copy.verify(TreeScan(volume.root + "/db", syncs: false).digest) }
                .contains("differ"))
    }

    @Test func everySwitchCanBeRepeatedAndUndone() throws {
        let volume = try TestVolume("echo old >f")
        try volume.copy(1)
        try volume.sh("echo new >db/f")
        let (store, all) = (
            try volume.store(copy: 1, other: 2), "cat db/f .martlet-copies/db/*/data/f"
        )
        for _ in 1...2 { #expect(try store.install() && volume.sh(all) == "old new") }
        for _ in 1...2 {
            try store.uninstall()
            #expect(try volume.sh(all) == "new old")
        }
        for _ in 1...2 { try volume.store(copy: 3).retire() }
        try volume.store(copy: 1, keep: [Hex.id(UInt64(3))]).discard()
        #expect(try volume.sh("ls; cat .martlet-copies/db/*/data/f") == "new")
    }

    @Test func aRestoredStoreGetsTheCopyThatHasReplacedItsOwn() throws {
        let volume = try TestVolume("echo 1 >f")
        try volume.copy(5)
        try volume.sh("rm -r db")
        #expect(failure { _ = try volume.store(copy: 6).install() }.contains("not on the disk"))
        #expect(try !volume.store(copy: 4).install() && volume.sh("cat db/f") == "1")
    }

    @Test func aDivergedCopyIsFoundUnderALaterIDAndKeepsItsOwn() throws {
        let volume = try TestVolume("echo 1 >f")
        try volume.copy(5)
        #expect(try !volume.store(copy: 6).find())
        #expect(try !volume.store(copy: 4, keep: [Hex.id(UInt64(5))]).find())
        for _ in 1...2 { #expect(try volume.store(copy: 4).find()) }
        try volume.store(copy: 7, keep: [Hex.id(UInt64(4))]).prepare()
        #expect(try volume.sh("cat .martlet-copies/db/copy-*4/data/f") == "1")
    }

    @Test func aVolumeThatIsMadeAfterItsFirstCopyIsNotTakenForARecreatedOne() throws {
        let volume = try TestVolume("rmdir ../db")
        let sender = Sender(try volume.store(copy: 1)) { _, _ in 0 }
        #expect(try sender.copyAtRest() == [nil])
        // A file system's clock is coarser than that of the copy.
        var task = try volume.store(copy: 2).task
        (task.action, task.lastFrozenAt) = (.sendFrozen, sender.progress.frozenAt - 1_000_000_000)
        try volume.sh("mkdir db")
        let isRecreated = {
            try RemoteCopy(store: CopyStore(task, root: volume.root), tls: []).isRecreated()
        }
        #expect(try isRecreated())
        task.lastAbsent = sender.progress.absent
        #expect(try !isRecreated())
    }

    @Test(arguments: ["", "..", "../etc", "a//b", "/etc", "martlet/store", "containers", "db-%H"])
    func aNameCannotLeadElsewhere(_ name: String) {
        #expect(
            failure { _ = try VolumePlace(VolumeName(name: name, isStateDirectory: true)) }
                .contains("cannot be copied"))
    }

    @Test func framesAndManifestsSurviveRandomInput() {
        var generator = SeededGenerator(seed: 1, name: "frames")
        for _ in 0..<5_000 {
            let bytes = (0..<generator.below(60)).map { _ in
                generator.below(2) == 0 ? 0 : UInt8(generator.below(256))
            }
            #expect(volumeViolation(bytes) == nil)
        }
    }
}
