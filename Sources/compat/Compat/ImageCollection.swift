package import Base
internal import Containers

/// Chooses the images that may be deleted when space is short.
package struct ImageCollection {
    /// Collection starts when the file system is fuller than the first, and stops below the second.
    package static let highPercent = 85
    package static let lowPercent = 80

    private var named: Set<String> = []
    /// Repositories whose tag is a variable or a specifier; all their images are kept.
    private var repositories: Set<String> = []

    package init() {}

    /// Takes every word of a unit file or an environment file as the possible name of an image.
    package mutating func keepImages(namedIn text: String) {
        for piece in text.split(whereSeparator: { $0.isWhitespace || "=\"';`\\".contains($0) }) {
            let word = String(piece.hasPrefix("docker://") ? piece.dropFirst(9) : piece)
            let image = ImageReference(word)
            named.insert(word)
            named.insert(AppImage.localName(of: word))
            if let digest = image.digest { named.insert(digest) }
            let last = ImageCollection.lastComponent(image.repository)
            if word.contains(where: "$%".contains) {
                // The registry may be a variable too.
                repositories.insert(last)
            } else if image.digest == nil {
                for repository in [image.canonicalRepository, "localhost/" + image.repository] {
                    named.insert("\(repository):\(image.tag ?? "latest")")
                }
            }
        }
    }

    private static func lastComponent(_ repository: String) -> String {
        String(repository.split(separator: "/").last?.prefix { !":$%".contains($0) } ?? "")
    }

    /// The IDs to delete, oldest first, from the output of `podman images --format json`.
    package func candidates(among images: [JSON]) -> [String] {
        images.filter { $0["Containers"]?.integer ?? 0 == 0 && !isNamed($0) }
            .sorted { $0["Created"]?.integer ?? 0 < $1["Created"]?.integer ?? 0 }
            .compactMap { $0["Id"]?.text }.withoutRepeats
    }

    private func isNamed(_ image: JSON) -> Bool {
        let id = image["Id"]?.text ?? ""
        let names = ["Names", "RepoDigests"].flatMap { image[$0]?.items ?? [] }.compactMap(\.text)
        return named.contains(id) || named.contains(String(id.prefix(12)))
            || names.contains { name in
                let reference = ImageReference(name)
                return named.contains(name) || named.contains(reference.digest ?? name)
                    || repositories.contains(ImageCollection.lastComponent(reference.repository))
            }
    }
}
