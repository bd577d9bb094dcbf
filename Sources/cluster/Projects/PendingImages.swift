internal import Base
internal import ImageCatalog
internal import UnitFiles
internal import Wire

/// The digests that wait for a project's next deployment. Each tag has at most one.
extension ProjectRecord {
    func pendingDigest(of name: ImageName) -> String? {
        pendingImages.lazy.map { ImageName($0) }.first {
            $0.tagged == name.tagged && [nil, $0.digest].contains(name.digest)
        }?.digest
    }

    /// Of several digests for one tag, the first counts.
    mutating func setPending(_ names: [ImageName]) {
        var tags: Set<String> = []
        pendingImages = (names + pendingImages.map { ImageName($0) })
            .filter { $0.digest != nil && tags.insert($0.tagged).inserted }
            .prefix(Limits.pendingImages).map(\.origin)
    }

    /// Ends the wait for the tags of the unit files `taken`. A tag that one of `others` has too keeps
    /// waiting, with the digest that was taken.
    mutating func takePending(for taken: [String], leaving others: @autoclosure () -> [String]) {
        guard !pendingImages.isEmpty else { return }
        let waiting = Set(pendingImages.map { ImageName($0).tagged })
        let names = taken.compactMap(ImageName.init(ofUnit:)).filter { waiting.contains($0.tagged) }
        let left = Set(others().compactMap(ImageName.init(ofUnit:)).map(\.tagged))
        let tags = Set(names.map(\.tagged))
        pendingImages.removeAll { tags.contains(ImageName($0).tagged) }
        setPending(names.filter { left.contains($0.tagged) })
    }
}

extension ImageName {
    init?(ofUnit text: String) {
        guard let reference = UnitFile(text).value("Container", "Image") else { return nil }
        self.init(reference)
    }
}
