/// Pauses between attempts: each up to twice as long as the one before, and each drawn from the
/// upper half of that, so that many who lost the same server do not come back at the same moment.
package struct Backoff: Equatable, Sendable {
    private let first: Instant.Span
    private let longest: Instant.Span
    private var next: Instant.Span
    private var generator: SeededGenerator

    package init(first: Instant.Span, longest: Instant.Span, generator: SeededGenerator) {
        self.first = first
        self.longest = longest
        self.generator = generator
        next = first
    }

    package mutating func pause() -> Instant.Span {
        let whole = next
        next = min(longest, Instant.Span(nanoseconds: 2 * whole.nanoseconds))
        return Backoff.jittered(whole, &generator)
    }

    /// A pause from the upper half of `whole`.
    package static func jittered(
        _ whole: Instant.Span, _ generator: inout SeededGenerator
    ) -> Instant.Span {
        Instant.Span(nanoseconds: whole.nanoseconds - generator.below(whole.nanoseconds / 2 + 1))
    }

    package mutating func reset() {
        next = first
    }
}
