/// Replaces `$NAME`, `${NAME}` and the forms with a default, an alternative or an error.
final class Interpolation {
    private let messages: Messages
    private var budget = Limits.interpolated
    private var reported: Set<String> = []

    init(_ messages: Messages) { self.messages = messages }

    func expand(
        _ text: String, at place: Place, depth: Int = 0, _ lookUp: (String) -> String?
    ) throws -> String {
        guard text.utf8.contains(UInt8(ascii: "$")) else { return text }
        guard depth < Limits.depth else {
            throw place.error("variables are nested more than \(Limits.depth) deep")
        }
        var (rest, result) = (text.unicodeScalars[...], "")
        while true {
            result += rest.take { $0 != "$" }
            guard rest.skip("$") else { return result }
            let value: String
            if rest.skip("{") {
                value = try braced(&rest, at: place, depth: depth, lookUp)
            } else if let name = Interpolation.name(&rest) {
                value = lookUp(name) ?? unset(name, at: place)
            } else {
                _ = rest.skip("$")
                value = "$"
            }
            budget -= value.utf8.count
            guard budget >= 0 else {
                throw place.error("variables expand to more than \(Limits.interpolated >> 20) MiB")
            }
            result += value
        }
    }

    private static func name(_ rest: inout ScalarSlice) -> String? {
        guard rest.first?.isDigit == false else { return nil }
        let name = rest.take { $0.isAlphanumeric || $0 == "_" }
        return name.isEmpty ? nil : name
    }

    /// `rest` begins after the opening brace.
    private func braced(
        _ rest: inout ScalarSlice, at place: Place, depth: Int, _ lookUp: (String) -> String?
    ) throws -> String {
        let invalid = place.error(
            "invalid variable after '${': expected ${NAME} or ${NAME:-DEFAULT}; write '$$' for a "
                + "'$' "
                + "that is meant for the container")
        guard let name = Interpolation.name(&rest) else { throw invalid }
        if rest.skip("}") { return lookUp(name) ?? unset(name, at: place) }
        let needsText = rest.skip(":")
        guard let sign = rest.popFirst(), sign.isOne(of: "-+?"),
            let argument = Interpolation.argument(&rest)
        else { throw invalid }
        let value = lookUp(name).flatMap { needsText && $0.isEmpty ? nil : $0 }
        if sign == "+", value == nil { return "" }
        if sign != "+", let value { return value }
        let text = try expand(argument, at: place, depth: depth + 1, lookUp)
        guard sign == "?" else { return text }
        throw place.error(
            "the variable \(name) is required\(text.isEmpty ? "" : " (\(text))"); set it in the "
                + "environment or in '.env'")
    }

    /// The text up to the matching brace, or up to the last one if the braces do not pair up.
    private static func argument(_ rest: inout ScalarSlice) -> String? {
        var (open, end) = (1, ScalarSlice.Index?.none)
        for index in rest.indices {
            if rest[index] == "{" { open += 1 }
            guard rest[index] == "}" else { continue }
            (open, end) = (open - 1, index)
            if open == 0 { break }
        }
        guard let end else { return nil }
        defer { rest = rest[end...].dropFirst() }
        return rest[..<end].string
    }

    private func unset(_ name: String, at place: Place) -> String {
        if reported.insert(name).inserted {
            messages.warn("the variable \(name) is not set, so it is empty", at: place)
        }
        return ""
    }
}
