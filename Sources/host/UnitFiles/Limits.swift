package import Base

/// Limits on unit names, unit files and their options.
package enum Limits {
    /// Bytes of a unit's name; systemd's own limit.
    package static let name = 255
    /// Bytes of a unit's file; a longer one is refused.
    package static let file = 256 << 10
    /// Bytes of the files attached to one unit, with their paths. Encoded, they fit into `file`.
    static let attachedBytes = 128 << 10
    /// What each attached file or directory counts besides.
    static let attachedEntryBytes = 32
    /// Bytes of an attached file's path.
    static let attachedPath = 1_024
    /// Bytes of a binary file in one line.
    static let dataLine = 96
    /// Faults of one file that are told.
    package static let faults = 20
    /// Characters of one fault's message.
    static let message = 600
    /// Bytes of a template's file times its instances; each assignment holds a copy of the file.
    static let instanceBytes = 32 << 20
    /// Values of a template's placement options times its instances.
    static let instanceValues = 100_000
    /// Bytes of a unit's patterns, each from its first wildcard on. Any unit's name may have to be
    /// compared with all of them.
    static let wildcardBytes = 2_048
    /// Links that `[Install]` may request.
    static let links = 256
    /// Entries of one list: labels, ports, names.
    package static let list = 64
    /// The volumes of one unit, and all mounts of a Compose service.
    package static let volumes = 256
    /// Instances of a template.
    package static let count = 10_000
    /// Thousandths of a core, and bytes, that one unit may ask for.
    package static let cpu = 1_024_000
    package static let memory = 1 << 44
    package static let priority = 100
    /// Letters of a namespace's or a secret's name.
    package static let word = 63
    /// Bytes of an image reference.
    static let image = 512
    /// Bytes of a schedule.
    static let calendar = 256
    package static let attempts = 1_000
    /// Of a policy.
    package static let longestTime = Instant.Span.seconds(30 * 86_400)
    /// The entries of `[X-Mounts]`.
    static let relativeMounts = 256
    /// The characters that the volume of a plain unit's mount takes from the unit, and from the path.
    static let mountWord = 48
}
