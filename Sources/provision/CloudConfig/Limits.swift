/// The limits of a cloud-config.
package enum Limits {
    /// Bytes of the text, before and after decompression.
    package static let text = 4 << 20
    /// Bytes of all values together, after decoding and with what aliases repeat.
    package static let values = 32 << 20
    /// Items of `coreos.units`; their names must fit into one argument of a command.
    package static let units = 400
    /// Parts of a MIME message, and messages within one another.
    package static let parts = 64
    package static let mimeDepth = 4
    /// Items of `users`, `mounts`, `martlet.registries` and other lists of settings.
    package static let items = 200
    /// Generations that are kept for a rollback.
    package static let generations = 10
    /// Changes of the generation that a machine remembers for rollbacks.
    static let undoSteps = 100
    /// Items of `martlet.cluster.members`.
    package static let members = 64
    /// Bytes of a path, and of one of its components or a unit name.
    package static let path = 4095
    package static let fileName = 255
    /// Bytes of a host name, and of one of its labels.
    package static let hostName = 64
    package static let label = 63
    /// Bytes of a token or a store option.
    package static let setting = 1024
    /// Diagnostics that are listed; one more says how many were left out.
    package static let diagnostics = 200
    /// Lines after the start of a value in which a diagnostic looks for a variable.
    static let searchedLines = 5_000
    /// Characters of a value, and of an unknown key, that a diagnostic quotes.
    static let quotedValue = 100
    static let quotedKey = 28
}
