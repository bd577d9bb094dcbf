internal import ReleaseBundle
package import Wire

/// A bundle that would bring a machine to a version.
package struct Candidate: Equatable, Sendable {
    package var version: String
    /// Empty for a full bundle.
    package var baseVersion: String
    /// Empty if any build of the version will do.
    package var content: String
    /// Where the source has it.
    package var urls: [String]

    package init(
        version: String, baseVersion: String = "", content: String = "", urls: [String] = []
    ) {
        self.version = version
        self.baseVersion = baseVersion
        self.content = content
        self.urls = urls
    }

    package func matches(_ bundle: CachedBundle) -> Bool {
        bundle.version == version && bundle.baseVersion == baseVersion
            && (content.isEmpty || bundle.content == content)
    }
}

extension CachedBundle {
    /// The cached bundles to delete before `version` is added. Those of the newest other version stay.
    package static func outdated(_ bundles: [CachedBundle], adding version: String)
        -> [CachedBundle]
    {
        let others = bundles.filter { $0.version != version }
        let newest = others.map { ReleaseVersion($0.version) }.max()
        return others.filter { ReleaseVersion($0.version) != newest }
    }
}
