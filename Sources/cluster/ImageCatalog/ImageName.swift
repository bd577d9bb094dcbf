internal import Base
package import ClusterModel
internal import Containers

/// An image's name, without what podman and Docker put before a short one.
package struct ImageName: Equatable, Sendable {
    package let repository: String
    package let tag: String
    package let digest: String?

    private static let implied = [
        "localhost/", "docker.io/library/", "docker.io/", "index.docker.io/library/",
        "index.docker.io/", "library/",
    ]

    package init(_ text: String) {
        let reference = ImageReference(text)
        var name = reference.repository[...]
        while let prefix = ImageName.implied.first(where: name.hasPrefix) {
            name = name.dropFirst(prefix.count)
        }
        (repository, tag, digest) = (String(name), reference.tag ?? "latest", reference.digest)
    }

    /// A name under which an image can be pushed.
    package init(validating text: String) throws(RequestError) {
        self.init(text)
        let path = repository.split(separator: "/", omittingEmptySubsequences: false)
        let isValid =
            digest == nil && repository.utf8.count <= Limits.name && tag.utf8.count <= Limits.tag
            && path.dropFirst(hasRegistry ? 1 : 0).allSatisfy(ImageName.isComponent)
            && (!hasRegistry || ImageName.consists(path[0], of: ".-:"))
            && ImageName.consists(tag[...], of: "_.-")
        guard isValid else {
            throw .invalid(
                "invalid image name '\(TerminalText.escape(String(text.prefix(Limits.name))))': "
                    + "expected [REGISTRY/]NAME[:TAG], where NAME has lower-case letters, digits "
                    + "and separators, and at most \(Limits.name) bytes")
        }
    }

    private var hasRegistry: Bool {
        repository.contains("/") && repository.prefix { $0 != "/" }.contains(where: ".:".contains)
    }

    private static func consists(_ text: Substring, of separators: String) -> Bool {
        text.first.map { !".-:".contains($0) } == true
            && text.allSatisfy {
                $0.isASCII && ($0.isLetter || $0.isNumber) || separators.contains($0)
            }
    }

    /// The grammar of the OCI Distribution Specification.
    private static func isComponent(_ text: Substring) -> Bool {
        let isWord = { (letter: Character) in
            letter.isASCII && (letter.isLowercase || letter.isNumber)
        }
        return text.first.map(isWord) == true && text.last.map(isWord) == true
            && text.split(whereSeparator: isWord).allSatisfy { separator in
                [".", "_", "__"].contains(separator) || separator.allSatisfy { $0 == "-" }
            }
    }

    package var tagged: String { "\(repository):\(tag)" }

    /// A reference for `Image=`. A short name gets "localhost/", so that it is never Docker Hub's.
    package func reference(to digest: String, withTag: Bool = false) -> String {
        (hasRegistry ? "" : "localhost/") + "\(withTag ? tagged : repository)@\(digest)"
    }

    package func tagKey(in namespace: String) -> ImageKey { ImageKey(.tag, tagged, in: namespace) }

    package func imageKey(_ digest: String, in namespace: String) -> ImageKey {
        ImageKey(.image, "\(repository)@\(digest)", in: namespace)
    }
}
