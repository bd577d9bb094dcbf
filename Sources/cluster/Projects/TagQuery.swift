internal import Base
internal import Containers
package import UnitFiles

/// What the leading scheduler asks a machine about a service's tag; see PULL in proto/image.proto.
package struct TagQuery: Hashable, Sendable {
    /// The raw values are the ticket's first argument.
    package enum Kind: String, Sendable {
        /// Reads the registry's manifest, and no layer.
        case check
        /// As `martlet compose pull` does.
        case pull = "always"
        /// Reads the config of a pushed image.
        case config
    }

    package let project: String
    package let kind: Kind
    /// It has a digest, except for a pull.
    package let image: String
    /// That of `PatchSettings`. An answer that was on its way does not serve a later request for a check.
    package let generation: UInt64
}

package enum TagAnswer: Equatable, Sendable {
    /// The tag's digest. The answer to a check has an empty config.
    case found(String, ImageConfig)
    case failed(String)

    /// `output` is that of a machine whose command has succeeded.
    package init(_ output: [UInt8], to query: TagQuery) {
        let json = try? JSON(parsing: output)
        guard let digest = json?[query.kind == .check ? "newest" : "digest"]?.text,
            ImageReference.isDigest(digest)
        else {
            self = .failed("the machine has named no digest")
            return
        }
        self = .found(digest, ImageConfig(json?["config"]))
    }
}
