/// One requirement on a machine's labels: `disk=ssd`, `zone!=north`, `cores>=8`.
package struct Requirement: Hashable, Sendable, CustomStringConvertible {
    package enum Comparison: String, Hashable, Sendable, CaseIterable {
        // Longer signs first: they begin as the shorter ones do.
        case unequal = "!="
        case atLeast = ">="
        case atMost = "<="
        case equal = "="
        case above = ">"
        case below = "<"
    }

    package var label: String
    package var comparison: Comparison
    /// Any of them will do; of `!=`, none of them may be there.
    package var values: [String]

    /// What a unit with `SecretEnvironment=` needs. No operator can give a machine this label.
    package static let secretVariables = Requirement(has: "=secret-variables")
    /// The same for attached files that are in a secret.
    package static let secretFiles = Requirement(has: "=secret-files")

    private init(has label: String) { (self.label, comparison, values) = (label, .equal, ["yes"]) }

    package init(_ text: String) throws(UnitFault) {
        let sign = text.firstIndex { "!=<>".contains($0) }
        let comparison = sign.flatMap { sign in
            Comparison.allCases.first { text[sign...].hasPrefix($0.rawValue) }
        }
        guard let sign, let comparison, sign != text.startIndex else {
            throw UnitFault("invalid label requirement '\(text)': expected LABEL=VALUE")
        }
        let value = String(text[sign...].dropFirst(comparison.rawValue.count))
        let isNumber = comparison != .equal && comparison != .unequal
        guard !value.isEmpty, !value.contains("="), !isNumber || Int(value) != nil else {
            throw UnitFault(
                "invalid label requirement '\(text)': expected "
                    + "\(isNumber ? "a number" : "one value") after '\(comparison.rawValue)'")
        }
        label = String(text[..<sign])
        self.comparison = comparison
        values = [value]
    }

    package var description: String {
        values.map { "\(label)\(comparison.rawValue)\($0)" }.joined(separator: " or ")
    }

    /// Whether it holds for a machine with these values under the label.
    package func isMet(by found: [String]) -> Bool {
        switch comparison {
        case .equal: values.contains { found.contains($0) }
        case .unequal: !values.contains { found.contains($0) }
        case .atLeast: found.contains { number($0, { $0 >= $1 }) }
        case .atMost: found.contains { number($0, { $0 <= $1 }) }
        case .above: found.contains { number($0, { $0 > $1 }) }
        case .below: found.contains { number($0, { $0 < $1 }) }
        }
    }

    private func number(_ text: String, _ holds: (Int, Int) -> Bool) -> Bool {
        guard let own = Int(text), let wanted = Int(values[0]) else { return false }
        return holds(own, wanted)
    }
}
