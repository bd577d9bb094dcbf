import Archive
import Disk
import Salvage
import Testing

/// Backups that only those can read and make who have the key.
@Suite struct EncryptionTests {
    let scratch = Scratch()
    let key = BackupKey(Array("a key of some length".utf8))

    /// A full backup of some pieces, and two increments.
    private func backups() throws -> [String] {
        let diskMember = try DiskMember(scratch.path("data"))
        try diskMember.lead()
        let files = ["0", "1", "2"].map(scratch.path)
        for (number, file) in files.enumerated() {
            for place in 0..<40 {
                try diskMember.put("k\(place)", String(repeating: "\(number)", count: 5_000))
            }
            try diskMember.backup(file, since: number == 0 ? nil : files[number - 1], key: key)
        }
        return files
    }

    private func fault(_ file: String, _ key: BackupKey?) -> String {
        let failure = #expect(throws: Salvage.Failure.self) { try BackupCheck(file, key: key) }
        return failure?.description ?? ""
    }

    private func restore(_ files: [String], to name: String, _ key: BackupKey?) throws -> Int64 {
        try Restoration(files, to: scratch.path(name), key: key).run(
            name: "m1", peerAddress: "127.0.0.1:2380", initialCluster: nil, token: ""
        ).revision
    }

    @Test func areRestoredWithTheirKeyAlone() throws {
        let files = try backups()
        #expect(try restore(files, to: "new", key) == 121)
        for file in files {
            let check = try BackupCheck(file, key: key)
            #expect(check.isEncrypted && check.records > 0)
            let bytes = Scratch.read(file)
            #expect(!bytes.contains(sequence: Array("MRTLARCH".utf8)))
            #expect(!bytes.contains(sequence: Array("k1".utf8) + Array("0000".utf8)))
        }
        let other = BackupKey(Array("a key of some lengtH".utf8))
        #expect(fault(files[0], other).contains("with a different key"))
        #expect(fault(files[0], nil).contains("--decrypt"))
        #expect(throws: Salvage.Failure.self) { try restore(files, to: "no", other) }
        #expect(!scratch.names.contains("no"))
    }

    /// Anybody could have made it.
    @Test func aPlainOneAmongThemIsRefused() throws {
        let files = try backups()
        let reader = try ArchiveReader(files[1], key: key)
        let writer = try ArchiveWriter(scratch.path("plain"), overwrites: false)
        try writer.begin(reader.header)
        while let box = try reader.next() { try writer.add(box.span) }
        try writer.finish()
        let failure = #expect(throws: Salvage.Failure.self) {
            try restore([files[0], scratch.path("plain"), files[2]], to: "no", key)
        }
        #expect(failure?.description.contains("'\(scratch.path("plain"))'") == true)
        #expect(failure?.description.contains("not encrypted") == true)
    }

    @Test func whatIsCutSwappedOrAddedIsNamed() throws {
        let file = try backups()[0]
        let whole = Scratch.read(file)
        let piece = 65_552
        #expect(whole.count > 64 + 3 * piece)
        func change(_ body: (inout [UInt8]) -> Void) -> String {
            Scratch.write(scratch.path("bad"), whole)
            Scratch.change(scratch.path("bad"), body)
            return fault(scratch.path("bad"), key)
        }
        for count in [0, 1, 2] {
            let end = 64 + count * piece
            #expect(change { $0.removeLast($0.count - end) }.contains("truncated (byte \(end))"))
        }
        #expect(change { $0.removeLast(10) }.contains("truncated"))
        #expect(change { $0.removeLast($0.count - 30) }.contains("header is corrupt"))
        #expect(change { $0 += [UInt8](repeating: 0, count: piece) }.contains("byte "))
        let swapped = change { bytes in
            let first = Array(bytes[64..<64 + piece])
            bytes.replaceSubrange(64..<64 + piece, with: bytes[(64 + piece)..<(64 + 2 * piece)])
            bytes.replaceSubrange((64 + piece)..<(64 + 2 * piece), with: first)
        }
        #expect(swapped.contains("modified, corrupted or truncated (byte 64)"))
        #expect(change { $0[64 + piece + 5] ^= 1 }.contains("(byte \(64 + piece))"))
        #expect(change { $0[20] ^= 1 }.contains("header is corrupt"))
        // One piece of another backup with the same key.
        let others = Scratch.read(scratch.path("1"))
        #expect(
            change { $0.replaceSubrange(64..<64 + piece, with: others[64..<64 + piece]) }
                .contains("(byte 64)"))
    }
}

extension [UInt8] {
    fileprivate func contains(sequence: [UInt8]) -> Bool {
        indices.contains { self[$0...].starts(with: sequence) }
    }
}
