internal import Base
internal import ServiceRegistration
internal import UnitFiles
package import Wire

/// The operator's command that sets the records of DNS challenges (RFC 8555, 8.4).
///
/// It runs in a unit, as with `martlet unit exec`. So its image, its files and its secrets are those
/// of any unit, and it does not matter which machine orders. Its last three arguments are those of
/// lego's and Traefik's provider `exec`.
package struct DNSHook: Equatable, Sendable {
    package enum Action: String, Sendable {
        case present, cleanup

        /// The time that remains of an order after `present` is for the CA.
        package var seconds: UInt64 { self == .present ? 120 : 30 }
    }

    /// Why a text cannot be a hook; human-readable.
    package struct Invalid: Error, Equatable, Sendable {
        package let reason: String
    }

    /// The unit, and then the command. No word has white space.
    package let words: [String]

    /// The bytes of all words, and the characters of the hook's output that a failure quotes.
    private static let limit = (bytes: 1_024, output: 200)
    /// The exit code of timeout(1).
    private static let timedOut: Int32 = 124

    package init(_ text: String) throws(Invalid) {
        words = text.split(whereSeparator: \.isWhitespace).map(String.init)
        guard words.count >= 2 else {
            throw Invalid(reason: "expected a unit and a command, such as 'dns:hook /hook.sh'")
        }
        guard text.utf8.count <= DNSHook.limit.bytes,
            words.allSatisfy({
                $0 == TerminalText.escape($0) && !$0.contains { "\"'`$|;&<>".contains($0) }
            })
        else {
            throw Invalid(
                reason: "no shell reads it, and it may have at most \(DNSHook.limit.bytes) bytes. "
                    + "Put the commands into a script")
        }
        guard !words[0].hasPrefix("-"), (try? UnitName(words[0], of: nil)) != nil else {
            throw Invalid(reason: "its first word must be the name of a unit")
        }
    }

    /// The hook that proves the host; nil if HTTP does. A wildcard has no other way.
    package init?(for host: String, _ settings: IngressSettings) {
        let isInZone = settings.dnsZones.contains { host == $0 || host.hasSuffix("." + $0) }
        guard host.hasPrefix("*.") || isInZone,
            let hook = try? DNSHook(settings.dnsHook.joined(separator: " "))
        else { return nil }
        self = hook
    }

    /// The zone as it is stored; nil if the text is none.
    package static func zone(_ text: String) -> String? {
        guard let domain = try? ServiceDomain(text), domain.path.isEmpty,
            !domain.host.hasPrefix("*")
        else { return nil }
        return domain.host
    }

    /// The name of the TXT record, which a wildcard shares with the name below it.
    package static func recordName(of host: String) -> String {
        "_acme-challenge.\(host.trimmingPrefix("*."))."
    }

    /// The command line, which lacks only the record's value.
    package func command(_ action: Action, for host: String) -> [String] {
        ["timeout", "--kill-after=5", "\(action.seconds)"]
            + ["martlet", "unit", "exec", "--no-tty", words[0], "--"] + words.dropFirst()
            + [action.rawValue, DNSHook.recordName(of: host)]
    }

    /// Nil if that command has succeeded. `code` is nil if it has not ended.
    package func failure(of action: Action, code: Int32?, output: String) -> String? {
        guard code != 0 else { return nil }
        let text = output.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        let end = TerminalText.escape(String(text.suffix(DNSHook.limit.output)))
        let quote = text.isEmpty ? "" : ": " + (text.count > DNSHook.limit.output ? "…" : "") + end
        guard let code, code != DNSHook.timedOut else {
            return "the DNS hook in '\(words[0])' did not finish in \(action.seconds) s" + quote
        }
        return "the DNS hook in '\(words[0])' failed with exit code \(code)" + quote
    }
}
