internal import Base

enum Limits {
    static let lowestRate = 16 << 10
    static let longestSetting = Instant.Span.seconds(30 * 86_400)
}
