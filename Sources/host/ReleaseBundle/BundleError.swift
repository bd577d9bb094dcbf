/// Why a bundle is refused. The description follows "cannot install 'FILE': ".
package enum BundleError: Error, Equatable, Sendable {
    case notABundle
    case unknownFormat(UInt32)
    case badHeader(String)
    case noTrustedKeys
    /// The fingerprints of the keys that signed it.
    case untrusted(signers: [String])
    case badSignature
    case badManifest(String)
    case damagedSegment(part: String, number: Int)
    case wrongContent(part: String)
    /// The old release does not hold what a delta refers to.
    case damagedBase(version: String, part: String)
    /// `expected` is nil if the file ends within the header.
    case truncated(size: Int, expected: Int?)
    case trailingData
}

extension BundleError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .notABundle: "it is not a release bundle"
        case .unknownFormat(let version):
            "it has format version \(version), and this program reads version "
                + "\(ReleaseBundle.formatVersion)"
        case .badHeader(let reason): "its header is damaged: \(reason)"
        case .noTrustedKeys: "no release key is trusted"
        case .untrusted(let signers):
            "it is signed by \(signers.joined(separator: ", ")), which is not a trusted release key"
        case .badSignature: "its signature does not match: the file is damaged or was altered"
        case .badManifest(let reason): "its manifest is invalid: \(reason)"
        case .damagedSegment(let part, let number):
            "segment \(number) of '\(part)' is damaged; fetch the file again"
        case .wrongContent(let part): "'\(part)' does not have the hash that the manifest gives"
        case .damagedBase(let version, let part):
            "'\(part)' of version \(version) is damaged, or is not the build that this delta was made for; use the full bundle"
        case .truncated(let size, nil): "it is truncated: it ends in its header, at \(size) bytes"
        case .truncated(let size, let expected?):
            "it is truncated: it has \(size) of \(expected) bytes; fetch the file again"
        case .trailingData: "it has data after its last segment"
        }
    }
}
