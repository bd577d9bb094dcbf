import Base
import Foundation
import Testing

@testable import ReleaseBundle

@Suite struct BundleTests {
    private static let root = (0..<250).map { UInt8($0 % 7) }
    private static let uki = Array("kernel".utf8)
    private let trust = BundleHeader.Trust.keys([testKey(1).publicKey])

    private func file(_ path: String) throws -> [UInt8] {
        let folder = URL(filePath: #filePath).deletingLastPathComponent()
        return Array(try Data(contentsOf: folder.appending(path: path)))
    }

    private func build(signers: [UInt8] = [1], extraPart: Bool = false) throws -> (
        header: BundleHeader, pieces: [[UInt8]]
    ) {
        var builder = BundleBuilder(level: 1, segmentSize: 100)
        builder.add(part: "root", content: Self.root)
        builder.add(part: "uki", content: Self.uki)
        if extraPart { builder.add(part: "loader", content: [1, 2, 3]) }
        return try builder.finish(version: "2", keys: signers.map(testKey))
    }

    private func bundle(signers: [UInt8] = [1]) throws -> [UInt8] {
        try build(signers: signers).pieces.flatMap { $0 }
    }

    /// The test bundle with its manifest edited and signed again.
    private func resigned(_ edit: (String) -> String) throws -> [UInt8] {
        let (header, pieces) = try build()
        let manifest = edit(String(decoding: header.manifest.encoded, as: UTF8.self))
        return BundleHeader.encode(manifest: Array(manifest.utf8), keys: [testKey(1)])
            + pieces.dropFirst().joined()
    }

    private func content(of part: String, in items: [BundleReader.Item]) -> [UInt8] {
        items.reduce(into: []) { all, item in
            guard case .segment(part, let offset, let content) = item else { return }
            #expect(offset == all.count)
            all += content
        }
    }

    /// Never regenerate this file: machines in the field read this format.
    @Test func theFixtureOfFormat1IsRead() throws {
        let key = try #require(ReleaseKey(pem: try file("Fixtures/format-1.pub")))
        let (items, error) = readBundle(try file("Fixtures/format-1.update"), trust: .keys([key]))
        #expect(error == nil)
        guard case .header(let header) = items.first else { throw BundleError.notABundle }
        #expect(header.manifest.version == "7.1" && header.manifest.architecture == "x86-64")
        // As openssl and sha256sum give it.
        #expect(header.signers.map(\.fingerprint) == ["faa14616a466f941"])
        #expect(content(of: "root", in: items) == (1...2000).flatMap { Array("\($0)\n".utf8) })
        #expect(content(of: "uki", in: items) == Array("kernel image\n".utf8))
    }

    @Test func aLargeFrameIsDecompressedInSlices() {
        var generator = SeededGenerator(seed: 1, name: "frame")
        let content = (0..<300_000).map { _ in UInt8(generator.below(64)) }
        let frame = Zstd.compress(content, level: 1)
        var pauses = 0
        #expect(Zstd.decompress(frame, size: content.count, pause: { pauses += 1 }) == content)
        #expect(pauses >= frame.count / BundleLimits.frameSlice && pauses > 1)
        for size in [content.count - 1, content.count + 1] {
            #expect(Zstd.decompress(frame, size: size) == nil)
        }
        for damaged in [Array(frame.dropLast()), frame + [0], []] {
            #expect(Zstd.decompress(damaged, size: content.count) == nil)
        }
        #expect(SHA256.of(content, pause: {}) == SHA256.of(content))
    }

    @Test func keysWithCRLFOrBOMAreRead() throws {
        let pem = try file("Fixtures/format-1.pub")
        #expect(
            ReleaseKey(pem: pem.flatMap { $0 == 10 ? [13, 10] : [$0] }) == ReleaseKey(pem: pem))
        #expect(ReleaseKey(pem: [0xEF, 0xBB, 0xBF] + pem) == ReleaseKey(pem: pem))
        #expect(ReleaseKey(pem: []) == nil && SigningKey(pem: pem) == nil)
    }

    @Test(arguments: [1, 33, Int.max]) func contentComesBack(block: Int) throws {
        let (items, error) = readBundle(try bundle(), trust: trust, block: block)
        #expect(error == nil && items.count == 5)
        #expect(content(of: "root", in: items) == Self.root)
        #expect(content(of: "uki", in: items) == Self.uki)
    }

    @Test func aChangeOfAnyByteIsRefusedBeforeItsContentIsYielded() throws {
        let bytes = try bundle()
        let intact = readBundle(bytes, trust: trust).items
        for index in bytes.indices {
            var damaged = bytes
            damaged[index] ^= 0x10
            let (items, error) = readBundle(damaged, trust: trust)
            #expect(error != nil && items.count < intact.count, "byte \(index)")
            #expect(intact.starts(with: items), "byte \(index)")
        }
    }

    @Test func everyTruncationAndTrailingDataAreRefused() throws {
        let bytes = try bundle()
        for size in 1..<bytes.count {
            guard case .truncated(size, _) = readBundle(Array(bytes[..<size])).error else {
                Issue.record("\(size) bytes are not reported as truncated")
                continue
            }
        }
        #expect(readBundle([]).error == .notABundle)
        #expect(readBundle(bytes + [0]).error == .trailingData)
    }

    @Test func oneTrustedSignerIsNeeded() throws {
        let stranger = testKey(2).publicKey.fingerprint
        #expect(
            readBundle(try bundle(signers: [2]), trust: trust).error
                == .untrusted(signers: [stranger]))
        #expect(readBundle(try bundle(signers: [2, 1]), trust: trust).error == nil)
        #expect(readBundle(try bundle(), trust: .keys([])).error == .noTrustedKeys)
    }

    @Test func laterFormatsAreNamed() throws {
        var bytes = try bundle()
        bytes[8] = 2
        #expect(readBundle(bytes).error == .unknownFormat(2))
    }

    @Test func laterFieldsAndPartsAreAccepted() throws {
        #expect(readBundle(try resigned { "{\"expires\":1," + $0.dropFirst() }).error == nil)
        #expect(readBundle(try build(extraPart: true).pieces.flatMap { $0 }).error == nil)
    }

    @Test(arguments: [
        (#""version":"2""#, #""version":"2\nefi /x""#), (#""size":250"#, #""size":251"#),
        (#""size":100"#, #""size":9000000"#), (#""size":100"#, #""size":-1"#),
        (#""name":"uki""#, #""name":"root""#), (#""zstd""#, #""delta""#), ("]}]}", ""),
    ])
    func aSignedButInvalidManifestIsRefused(old: String, new: String) throws {
        let (items, error) = readBundle(try resigned { $0.replacing(old, with: new) })
        guard case .badManifest = error else { throw error ?? BundleError.notABundle }
        #expect(items.isEmpty)
    }

    @Test func contentMustMatchTheManifest() throws {
        let other = SHA256.of([])
        let part = try resigned { $0.replacing(SHA256.of(Self.root), with: other) }
        #expect(readBundle(part).error == .wrongContent(part: "root"))
        let shorter = try resigned { $0.replacing(#""size":6,"#, with: #""size":5,"#) }
        #expect(readBundle(shorter).error == .damagedSegment(part: "uki", number: 1))
    }

    @Test func theFuzzCorpusHolds() throws {
        let folder = URL(filePath: #filePath).deletingLastPathComponent()
        let names = try FileManager.default.contentsOfDirectory(
            atPath: folder.appending(path: "../Fuzz/BundleCorpus").path)
        #expect(!names.isEmpty)
        for name in names {
            #expect(bundleViolation(try file("../Fuzz/BundleCorpus/\(name)")) == nil, "\(name)")
        }
    }
}
