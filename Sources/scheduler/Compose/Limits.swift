internal import UnitFiles

/// The limits of this target.
package enum Limits {
    /// Bytes of a Compose file or an environment file.
    package static let file = 4 << 20
    /// How often one project may load a Compose file.
    static let files = 128
    static let services = 256
    /// Levels of `extends`, `include`, `${…}` within `${…}`, and folders in a bind mount.
    static let depth = 32
    /// Bytes that the variables of one project may expand to.
    static let interpolated = 16 << 20
    /// Mounts or ports of one service.
    static let list = UnitFiles.Limits.volumes
    /// The entries of a service's lists, by their keys.
    static let entries = [
        ("ports", list), ("volumes", list), ("secrets", UnitFiles.Limits.list),
        ("configs", UnitFiles.Limits.list),
    ]
    /// The secrets that the services of a project name.
    static let secrets = 2_048
    /// Bytes of a secret.
    static let secret = 256 << 10
    /// Bytes of a project's or a service's name, which is a label in DNS.
    static let name = 63
    /// Bytes of an alias with dots.
    static let domainName = 253
    /// Characters of a message.
    static let message = 600
}
