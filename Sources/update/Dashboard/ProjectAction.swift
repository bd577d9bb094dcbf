package import Base

/// A change to a project that a user has requested through the dashboard.
package enum ProjectAction: Equatable, Sendable {
    /// Nil stands for all services.
    case restart(service: String?)
    case scale(service: String, replicas: Int)
    case planRollback(version: UInt64)
    /// With the warnings of its plan that the user has seen.
    case rollBack(version: UInt64, accepted: [String])
    /// Nil stands for all volumes.
    case backUp(volume: String?)

    package init(_ name: String, _ request: JSON) throws(Refusal) {
        func number(_ name: String) throws(Refusal) -> Int {
            let value = request[name]?.integer ?? request[name]?.text.flatMap { Int64($0) }
            guard let value, value >= 0 else {
                throw Refusal(400, "'\(name)' must be a whole number that is not negative")
            }
            return Int(value)
        }
        let fields = Fields(request: request, files: [], folder: "")
        switch name {
        case "restart": self = .restart(service: try fields.optional("service"))
        case "scale":
            self = .scale(service: try fields.text("service"), replicas: try number("replicas"))
        case "plan-rollback": self = .planRollback(version: UInt64(try number("version")))
        case "rollback":
            let accepted = request["warnings"]?.items?.compactMap(\.text) ?? []
            self = .rollBack(version: UInt64(try number("version")), accepted: accepted)
        case "backup": self = .backUp(volume: try fields.optional("volume"))
        default: throw Refusal(404, "there is no action '\(name)'")
        }
    }

    /// The pattern that finds the text of a search box, in any case.
    package static func pattern(finding text: String) -> String {
        let escaped = text.unicodeScalars.map { scalar in
            scalar.isASCII && !scalar.properties.isAlphabetic
                && scalar.properties.numericType == nil
                ? "\\\(scalar)" : String(scalar)
        }
        return text.isEmpty ? "" : "(?i)" + escaped.joined()
    }
}
