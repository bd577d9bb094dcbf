import Base
import Daemon
import Foundation
import Testing
import Wire

@testable import VolumeFiles

/// These run the real tar.
@Suite(.serialized) struct VolumeArchiveTests {
    private func unpack(_ archive: [UInt8], in volume: TestVolume, isTrusted: Bool = false)
        -> String
    {
        signal(SIGPIPE, SIG_IGN)
        var rest = archive[...]
        return failure {
            try volume.sh("rm -rf copy")
            try ArchiveReader(store: volume.store(copy: 1), isTrusted: isTrusted)
                .unpack(into: volume.root + "/copy", like: volume.root + "/db", []) {
                    defer { rest = rest.dropFirst(3_000) }
                    return Array(rest.prefix(3_000))
                }
        }
    }

    @Test func anArchiveComesBackWholeOrIsRefused() throws {
        let volume = try TestVolume(
            "seq 2000 >f; ln f g; mkdir d; ln -s ../f d/l; truncate -s 9M hole")
        var archive: [UInt8] = []
        try ArchiveWriter.pack(volume.root + "/db") { archive += $0 }
        var generator = SeededGenerator(seed: 1, name: "damage")
        for _ in 0..<40 {
            var changed = archive
            changed[Int(generator.below(UInt64(archive.count)))] ^= 1 << generator.below(8)
            #expect(unpack(changed, in: volume).contains("the archive"))
        }
        let end = try #require(archive.dropLast(512).lastIndex { $0 != 0 })
        for size in stride(from: 512, to: end + 512, by: 512) {
            #expect(unpack(Array(archive.prefix(size)), in: volume).contains("damaged"), "\(size)")
        }
        #expect(unpack(archive, in: volume) == "none")
        #expect(
            try volume.sh("diff -r db copy/data; stat -c %h copy/data/g; stat -c %b copy/data/hole")
                == "2 0")
    }

    @Test func aCopyThatWasSetAsideIsExportedUnlessItChanges() throws {
        let volume = try TestVolume("echo old >f")
        let copy = try volume.copy(1)
        try volume.sh("echo new >db/f")
        var task = try volume.store(copy: 9, other: 1).task
        task.protects = true
        let writer = ArchiveWriter(store: try CopyStore(task, root: volume.root))
        var archive: [UInt8] = []
        try writer.writeCopy { archive += $0 }
        #expect(try unpack(archive, in: volume) == "none" && volume.sh("cat copy/data/f") == "old")
        let changed = failure { try writer.writeCopy { _ in try volume.sh("echo >>\(copy)/f") } }
        #expect(changed.contains("has changed"))
        try volume.store(copy: 1).discard()
        #expect(failure { try writer.writeCopy { _ in } }.contains("no longer there"))
    }

    /// Each page of the table has a run of zeros, as PostgreSQL's do.
    @Test func resticStoresATableOnceWhenAFileBeforeItGrows() throws {
        let volume = try TestVolume(
            "seq 9 >a; seq -f %08191g 1100 | tr 0 '\\0' >table; ln table z; mkdir zz")
        for name in ["1.tar", "2.tar"] {
            var archive: [UInt8] = []
            try ArchiveWriter.pack(volume.root + "/db") { archive += $0 }
            try SmallFile.replace("\(volume.root)/\(name)", archive)
            try volume.sh("seq 9000 >db/a")
        }
        let added = try volume.sh(
            """
            mkdir out; tar xf 2.tar -C out 2>&1; diff -r db out
            export RESTIC_PASSWORD=test RESTIC_REPOSITORY=repository
            restic init >/dev/null
            restic --no-cache backup --quiet --json ?.tar | grep -o '"data_added":[0-9]*' | cut -d: -f2
            """)
        #expect((9 << 20..<12 << 20).contains(try #require(Int(added))))
    }

    @Test func marksAreNeverPutInsideAFile() throws {
        // The outer header has the size 0, as that of a file of 8 GiB does, and the content is an archive.
        let volume = try TestVolume(
            """
            truncate -s 9M big; tar c --format=ustar big | head -c 512 >../inner
            touch empty; tar c --format=posix --pax-option=size:=512 empty | head -c 1536 >../a.tar
            cat ../inner >>../a.tar
            """)
        let archive = try SmallFile.read(volume.root + "/a.tar", limit: 1 << 20)
        #expect(try marked(archive) == archive)
        #expect(try marked(Array(archive.suffix(512))).count == 1_024 + (513 << 10))
        for size in stride(from: 0, to: archive.count, by: 256) {
            #expect(try marked(Array(archive.prefix(size))) == Array(archive.prefix(size)))
        }
    }

    private func marked(_ archive: [UInt8]) throws -> [UInt8] {
        var (rest, output) = (archive[...], [UInt8]())
        var marks = ChunkMarks { count in
            defer { rest = rest.dropFirst(count) }
            return Array(rest.prefix(count))
        }
        try marks.copy { output += $0 }
        return output
    }

    @Test func copiesOfTheSameFilesGiveTheSameArchive() throws {
        // Only root can fix the process ID that tar writes for a sparse file.
        let hole = geteuid() == 0 ? "truncate -s 9M hole" : ":"
        let volume = try TestVolume("for n in $(seq 30); do echo $n >$n; done; \(hole)")
        try volume.sh(
            "mkdir other; cp -a $(ls -r db/*) other; chmod --reference db other; touch -r db other")
        var archives: [[UInt8]] = [[], []]
        try ArchiveWriter.pack(volume.root + "/db") { archives[0] += $0 }
        try ArchiveWriter.pack(volume.root + "/other") { archives[1] += $0 }
        #expect(archives[0] == archives[1])
    }

    @Test(arguments: [
        ("tar cf a.tar -C db f", false, "none"),
        ("tar czf a.tar -C db f", false, "decompress it first"),
        ("seq 1000 >a.tar", false, "not a tar archive"),
        ("echo short >a.tar", false, "damaged"),
        ("head -c 10240 /dev/zero >a.tar", false, "damaged"),
        ("tar c db >a.tar; tar c db >>a.tar", false, "data after its end"),
        ("tar cPf a.tar -C db f --transform 's|f|../../out/f|'", true, "path that leaves"),
        (#"tar cPf a.tar -C db f --transform "s|f|$PWD/out/f|""#, true, "path that leaves"),
        (
            "ln db/f db/g; tar cPf a.tar -C db f g --transform 's|f|../../db/f|RS'", true,
            "path that leaves"
        ),
        (
            "ln -s $PWD/out db/l; tar cf a.tar -C db l f --transform 's|^f|l/f|'", true,
            "through a link"
        ),
        ("ln -s ../out db/l; tar cf a.tar -C db l", false, "link that leaves"),
        ("ln -s . db/m; ln -s m/.. db/l; tar cf a.tar -C db l m", false, "link that leaves"),
        ("ln -s /run/mysqld.sock db/l; tar cf a.tar -C db l", true, "none"),
    ])
    func foreignArchivesStayInsideTheVolume(_ script: String, _ isTrusted: Bool, _ message: String)
        throws
    {
        let volume = try TestVolume("echo 1 >f; cd ..; mkdir out; " + script)
        let result = unpack(
            try SmallFile.read(volume.root + "/a.tar", limit: 1 << 20), in: volume,
            isTrusted: isTrusted)
        #expect(result.contains(message))
        #expect(try volume.sh("ls out; cat db/f") == "1")
    }
}
