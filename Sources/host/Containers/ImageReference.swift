/// `[REGISTRY/]PATH[:TAG][@DIGEST]`
package struct ImageReference: Equatable, Sendable {
    /// As it was written.
    package let repository: String
    package let tag: String?
    package let digest: String?

    package init(_ text: String) {
        let halves = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        digest = halves.count == 2 ? String(halves[1]) : nil
        let name = halves[0]
        let colon = name.lastIndex(of: ":").flatMap { name[$0...].contains("/") ? nil : $0 }
        repository = String(name[..<(colon ?? name.endIndex)])
        tag = colon.map { String(name[$0...].dropFirst()) }
    }

    /// With its registry, which is Docker Hub by default.
    package var fullRepository: String {
        let parts = repository.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2 else { return "docker.io/library/" + repository }
        let isRegistry = parts[0] == "localhost" || parts[0].contains(".") || parts[0].contains(":")
        return isRegistry ? repository : "docker.io/" + repository
    }

    /// The name under which podman keeps the image. Docker Hub has two host names, and its official
    /// images are in `library/` also where the host is written out.
    package var canonicalRepository: String {
        let parts = fullRepository.split(
            separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard ["docker.io", "index.docker.io"].contains(parts[0]) else { return fullRepository }
        return "docker.io/" + (parts[1].contains("/") ? "" : "library/") + parts[1]
    }

    /// The same text with the registry written out.
    package var full: String {
        fullRepository + (tag.map { ":" + $0 } ?? "") + (digest.map { "@" + $0 } ?? "")
    }

    package func pinned(to digest: String) -> String { "\(repository)@\(digest)" }

    package static func isDigest(_ text: String) -> Bool {
        text.utf8.count == 71 && text.hasPrefix("sha256:")
            && text.utf8.dropFirst(7).allSatisfy { "0123456789abcdef".utf8.contains($0) }
    }
}
