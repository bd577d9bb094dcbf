internal import Base

/// Builds the `[X-Service]` section for a service that is registered from the command line.
package enum ManualRegistration {
    package struct Fault: Error, Equatable, Sendable {
        package var message: String
    }

    /// Each setting is "Option=value". It becomes one line, and its value is taken literally.
    package static func section(_ settings: [String]) throws(Fault) -> [UInt8] {
        Array((["[X-Service]"] + (try settings.map(line))).joined(separator: "\n").utf8)
    }

    private static func line(_ setting: String) throws(Fault) -> String {
        let shown = TerminalText.escape(setting)
        guard !setting.unicodeScalars.contains(where: { TerminalText.isControl($0) && $0 != "\t" })
        else {
            throw Fault(
                message: "'\(shown)' contains a line break or another control character; remove "
                    + "it, and give each option its own --set")
        }
        guard setting.first?.isLetter == true, let equals = setting.firstIndex(of: "=")
        else { throw Fault(message: "invalid setting '\(shown)'; expected 'Option=value'") }
        let value = setting[equals...].map { $0 == "%" ? "%%" : String($0) }.joined()
        // A blank after a final backslash keeps the next line from being joined to this one.
        let end = setting.utf8.last == UInt8(ascii: "\\") ? " " : ""
        return setting[..<equals] + value + end
    }
}
