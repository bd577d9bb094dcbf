import Base
import Foundation
import Testing

@testable import ReleaseBundle

@Suite struct DeltaTests {
    private static func random(_ count: Int, seed: UInt64) -> [UInt8] {
        var generator = SeededGenerator(seed: seed, name: "content")
        return (0..<count).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
    }

    private static let old = random(600_000, seed: 1)
    /// The halves have changed places, and there are new bytes between them.
    private static let new = Array(old[300_001...]) + random(1_000, seed: 2) + old[..<300_001]

    private func delta() throws -> (header: BundleHeader, pieces: [[UInt8]]) {
        var builder = BundleBuilder(level: 3, segmentSize: 100_000)
        builder.add(part: "root", content: Self.new, base: Self.old)
        builder.add(part: "uki", content: [1, 2, 3], base: [1, 2])
        return try builder.finish(version: "2", baseVersion: "1", keys: [testKey(1)])
    }

    private func apply(_ bytes: [UInt8], to root: [UInt8], uki: [UInt8] = [1, 2]) -> (
        root: [UInt8], error: BundleError?
    ) {
        let (items, error) = readBundle(bytes) { part, extents in
            let base = part == "root" ? root : uki
            return extents.flatMap { base[$0.clamped(to: base.indices)] }
        }
        let content = items.flatMap {
            if case .segment("root", _, let content) = $0 { content } else { [UInt8]() }
        }
        return (content, error)
    }

    @Test func movedContentIsNotSentAgain() throws {
        let (header, pieces) = try delta()
        #expect(header.manifest.root.storedSize < 2_000)
        let (root, error) = apply(pieces.flatMap { $0 }, to: Self.old)
        #expect(error == nil && root == Self.new)
    }

    @Test func aDamagedBaseYieldsNoWrongContent() throws {
        var damaged = Self.old
        damaged[450_000] ^= 1
        for base in [damaged, Array(Self.old[..<500_000]), []] {
            let (root, error) = apply(try delta().pieces.flatMap { $0 }, to: base)
            #expect(error == .damagedBase(version: "1", part: "root"))
            #expect(Self.new.starts(with: root))
        }
    }

    @Test func withoutItsBaseEveryStoredByteIsStillChecked() throws {
        var bytes = try delta().pieces.flatMap { $0 }
        #expect(readBundle(bytes).error == nil && readBundle(bytes).items.count == 1)
        bytes[bytes.count - 1] ^= 1
        #expect(readBundle(bytes).error == .damagedSegment(part: "uki", number: 1))
    }

    @Test(arguments: [
        (#""base_version":"1","#, ""), (#""extents":[[0,2]]"#, #""extents":[[-1,2]]"#),
        (#""extents":[[0,2]]"#, #""extents":[[0,4000000],[0,4000000]]"#),
        (#""extents":[[0,2]]"#, #""extents":[[9223372036854775807,2]]"#),
    ])
    func invalidReferencesAreRefused(old: String, new: String) throws {
        let manifest = String(decoding: try delta().header.manifest.encoded, as: UTF8.self)
        #expect(throws: BundleError.self) {
            try ReleaseManifest(decoding: Array(manifest.replacing(old, with: new).utf8))
        }
    }

    @Test func aSecondSignatureKeepsTheFirst() throws {
        let (header, pieces) = try delta()
        let signed = try header.signing(pieces.flatMap { $0 }, with: testKey(2))
        let bytes = signed.pieces.flatMap { $0 }
        for seed: UInt8 in [1, 2] {
            #expect(readBundle(bytes, trust: .keys([testKey(seed).publicKey])).error == nil)
        }
        #expect(try signed.header.signing(bytes, with: testKey(2)).pieces == [bytes])
    }

    /// Never regenerate this file: machines in the field read this format.
    @Test func theFixtureOfADeltaIsRead() throws {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(
            path: "Fixtures/format-1.delta")
        let lines = { (last: Int) in (1...last).flatMap { Array("\($0)\n".utf8) } }
        let (root, error) = apply(
            Array(try Data(contentsOf: file)), to: lines(2000), uki: Array("kernel image\n".utf8))
        #expect(error == nil && root == lines(2100))
    }

    @Test func versionsAreOrdered() {
        let versions = [
            "0.9", "1-beta", "1~rc1", "1-rc2", "1-rc10", "1", "1-1", "1.2", "1.10~a", "1.10~b",
            "1.10", "1.10.1", "2", "10",
            "4300.0.0-rc.1", "4300.0.0-rc.2", "4300.0.0", "4300.0.1-rc1",
            "99999999999999999999999",
        ]
        for (lower, higher) in zip(versions, versions.dropFirst()) {
            #expect(
                ReleaseVersion(lower) < ReleaseVersion(higher)
                    && !(ReleaseVersion(higher) < ReleaseVersion(lower)))
        }
        #expect(ReleaseVersion("1.02") == ReleaseVersion("1.2"))
    }
}
