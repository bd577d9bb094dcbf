import Base

@testable import ReleaseBundle

/// A key for tests, from a fixed seed.
func testKey(_ seed: UInt8) -> SigningKey {
    let pkcs8: [UInt8] = [48, 46, 2, 1, 0, 48, 5, 6, 3, 43, 101, 112, 4, 34, 4, 32]
    let body = Base64.encode(pkcs8 + Array(repeating: seed, count: 32))
    let label = "PRIVATE KEY-----\n"
    return SigningKey(pem: Array("-----BEGIN \(label)\(body)\n-----END \(label)".utf8))!
}

/// Everything that a reader yields for `bytes`, fed in blocks, and the error that ended it.
func readBundle(
    _ bytes: [UInt8], trust: BundleHeader.Trust = .anySigner, block: Int = .max,
    base: BundleReader.BaseReader? = nil
) -> (items: [BundleReader.Item], error: BundleError?) {
    var reader = BundleReader(trust: trust, base: base)
    var items: [BundleReader.Item] = []
    var rest = bytes[...]
    do {
        while !rest.isEmpty {
            var input = rest.prefix(block)
            rest = rest.dropFirst(input.count)
            while let item = try reader.next(from: &input) { items.append(item) }
        }
        _ = try reader.finish()
        return (items, nil)
    } catch {
        return (items, error)
    }
}

/// What must hold for any bytes; nil if it does. A fuzzer cannot forge a signature, so the bytes are
/// also tried as a manifest, up to the first zero byte, that is signed here and followed by the rest.
func bundleViolation(_ bytes: [UInt8]) -> String? {
    let manifest = Array(bytes.prefix { $0 != 0 })
    let signed =
        BundleHeader.encode(manifest: manifest, keys: [testKey(1)])
        + bytes.dropFirst(manifest.count + 1)
    for bundle in [bytes, signed] {
        let base: BundleReader.BaseReader = { _, extents in Array(bytes.prefix(extents[0].count)) }
        let (whole, pieces) = (
            readBundle(bundle, base: base), readBundle(bundle, block: 7, base: base)
        )
        guard whole == pieces else { return "the result depends on the block size" }
        guard case .header(let header) = whole.items.first else { continue }
        guard (try? ReleaseManifest(decoding: header.manifest.encoded)) == header.manifest else {
            return "the manifest does not survive encoding"
        }
        if whole.error == nil, header.bundleSize != bundle.count { return "bytes were not checked" }
    }
    return nil
}
