package import Base

/// What this room refuses to go beyond.
package enum Limits {
    /// Bytes of a template.
    package static let template = 1 << 20
    /// Bytes that one makes.
    package static let output = 16 << 20
    /// How deep blocks and brackets nest.
    package static let nesting = 64
    /// How deep blocks and `template` calls nest while a template is rendered.
    package static let callDepth = 200
    /// Bytes of a key pattern.
    static let pattern = 1_024
    /// The largest width or precision in `printf`.
    static let formatWidth = 1_000_000
    /// Different names and files that one rendering may look up.
    package static let hostQueries = 1_000
    /// Things looked at or made while one is filled in: loops in loops end here.
    package static let steps = 2_000_000
    /// Bytes of a text, or items, names or keys, that are gone through in one.
    static let perStep = 64
    /// Items of a list that a function makes.
    package static let items = 100_000
    /// Lines that are compared one by one; of longer texts all in the middle is told as changed.
    package static let comparedLines = 4_000

    /// Changes that come within this of each other are one, up to so long after the first.
    package static let settling = Instant.Span.milliseconds(50)
    package static let longestSettling = Instant.Span.seconds(1)
    /// Before something that failed is tried again, at first and at most.
    package static let firstPause = Instant.Span.seconds(1)
    package static let longestPause = Instant.Span.seconds(60)
}
