internal import Base

/// Everything before the first segment, after verification.
///
/// Layout, with little-endian numbers: magic (8 bytes), format version (4), manifest size (4), manifest,
/// signature count (4), and for each signature the public key (32) and the signature (64). A signature
/// covers all that precedes the count, so that signatures can be added without breaking others.
package struct BundleHeader: Equatable, Sendable {
    /// Whose signature makes a bundle acceptable.
    package enum Trust: Sendable {
        case keys([ReleaseKey])
        /// For inspecting a bundle, never for installing it.
        case anySigner
    }

    package var manifest: ReleaseManifest
    /// The accepted keys that signed it.
    package var signers: [ReleaseKey]
    package var size: Int

    package var bundleSize: Int { manifest.parts.reduce(size) { $0 + $1.storedSize } }

    private static let prefixSize = 16
    private static let signatureRecordSize = ReleaseKey.size + ReleaseKey.signatureSize

    static func encode(manifest: [UInt8], keys: [SigningKey]) -> [UInt8] {
        var signed = ReleaseBundle.magic
        signed.append(little: ReleaseBundle.formatVersion)
        signed.append(little: UInt32(manifest.count))
        signed += manifest
        var header = signed
        header.append(little: UInt32(keys.count))
        for key in keys { header += key.publicKey.raw + key.sign(signed) }
        return header
    }

    /// `bundle`, which begins with this header, with a signature of `key`.
    package func signing(_ bundle: [UInt8], with key: SigningKey) throws(BundleError) -> (
        header: BundleHeader, pieces: [[UInt8]]
    ) {
        guard !signers.contains(key.publicKey) else { return (self, [bundle]) }
        let end = Self.manifestEnd(in: bundle)
        let signed = Array(bundle[..<end])
        var bytes = signed
        bytes.append(little: bundle.span.little(UInt32.self, at: end) + 1)
        bytes += bundle[(end + 4)..<size] + key.publicKey.raw + key.sign(signed)
        _ = try Self.size(startingWith: bytes)
        return (
            try BundleHeader(verifying: bytes, trust: .anySigner), [bytes, Array(bundle[size...])]
        )
    }

    /// The size of the header that begins with `bytes`, or a lower bound above `bytes.count`.
    static func size(startingWith bytes: [UInt8]) throws(BundleError) -> Int {
        guard zip(bytes, ReleaseBundle.magic).allSatisfy(==) else { throw .notABundle }
        guard bytes.count >= prefixSize else { return prefixSize }
        let format = bytes.span.little(UInt32.self, at: 8)
        guard format == ReleaseBundle.formatVersion else { throw .unknownFormat(format) }
        let end = manifestEnd(in: bytes)
        guard end - prefixSize <= BundleLimits.manifestSize else {
            throw .badHeader("the manifest is larger than \(BundleLimits.manifestSize) bytes")
        }
        guard bytes.count >= end + 4 else { return end + 4 }
        let count = Int(bytes.span.little(UInt32.self, at: end))
        guard (1...BundleLimits.signatures).contains(count) else {
            throw .badHeader("it has \(count) signatures, not 1 to \(BundleLimits.signatures)")
        }
        return end + 4 + count * signatureRecordSize
    }

    private static func manifestEnd(in bytes: [UInt8]) -> Int {
        prefixSize + Int(bytes.span.little(UInt32.self, at: 12))
    }

    /// `bytes` is one whole header, as `size(startingWith:)` measures it.
    init(verifying bytes: [UInt8], trust: Trust) throws(BundleError) {
        let end = Self.manifestEnd(in: bytes)
        let signed = Array(bytes[..<end])
        var records = stride(from: end + 4, to: bytes.count, by: Self.signatureRecordSize).map {
            (
                key: ReleaseKey(raw: Array(bytes[$0...].prefix(ReleaseKey.size))),
                signature: Array(bytes[($0 + ReleaseKey.size)...].prefix(ReleaseKey.signatureSize))
            )
        }
        if case .keys(let trusted) = trust {
            guard !trusted.isEmpty else { throw .noTrustedKeys }
            guard records.contains(where: { trusted.contains($0.key) }) else {
                throw .untrusted(signers: records.map(\.key.fingerprint))
            }
            records.removeAll { !trusted.contains($0.key) }
        }
        guard records.allSatisfy({ $0.key.verifies($0.signature, of: signed) }) else {
            throw .badSignature
        }
        manifest = try ReleaseManifest(decoding: Array(signed[Self.prefixSize...]))
        signers = records.map(\.key)
        size = bytes.count
    }
}
