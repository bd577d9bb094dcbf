internal import Base

/// Where clusters of etcd that are being founded find each other: below a hidden directory of the tree,
/// one directory for each token.
package enum Registry {
    /// Users of the tree meet it only when they name it.
    package static let path = "/_etcd/registry"
    /// How many members may found a cluster.
    package static let sizes = 1...1_000
    /// What `size` is when nobody says it.
    package static let usualSize = 3

    /// From two numbers that nobody can guess.
    package static func token(_ one: UInt64, _ other: UInt64) -> String {
        Hex.id(one) + Hex.id(other)
    }

    package static func isToken(_ text: some StringProtocol) -> Bool {
        text.utf8.count == 32
            && text.utf8.allSatisfy { Hex.value($0) != nil && !(0x41...0x46).contains($0) }
    }

    /// Makes a token known, for so many founders.
    package static func founding(_ token: String, size: Int) -> TreeRequest {
        TreeRequest(
            action: .create, path: Array("\(path)/\(token)/_config/size".utf8),
            value: Array(String(size).utf8))
    }
}
