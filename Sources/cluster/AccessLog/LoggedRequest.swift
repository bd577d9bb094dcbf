package import Base
internal import ClusterModel
package import ServiceRegistration

/// A line of a `RequestFile`. Every text that it gives out is safe to show.
package struct LoggedRequest {
    private let namespace: String
    /// The one that has matched; empty if none has.
    private let domain: String
    private let replica: String
    private let line: ProxyLine

    /// `rest` is what follows the line's time.
    package init?(_ rest: ArraySlice<UInt8>) {
        let parts = rest.split(separator: 0x09, maxSplits: 3, omittingEmptySubsequences: false)
        guard parts.count == 4, let line = ProxyLine(parts[3]) else { return nil }
        self.line = line
        (namespace, domain, replica) = (
            LoggedRequest.word(parts[0]), LoggedRequest.word(parts[1]), LoggedRequest.word(parts[2])
        )
    }

    /// A host stands for all of its paths, and a wildcard for the names that it has served.
    package func isFor(_ wanted: ServiceDomain) -> Bool {
        (domain.prefix { $0 != "/" } == wanted.host || line.hostName == wanted.host)
            && line.hasPath(wanted.path)
    }

    private var client: String? { word(.client) ?? word(.source) }
    private var host: String { LoggedRequest.word(line.requestedHost[...]) }
    private var path: String? {
        line.value(.path).map { LoggedRequest.word(ProxyLine.unescaped($0)[...]) }
    }
    private var cause: String? {
        RequestCause.of(line, hasDomain: !domain.isEmpty).map { TerminalText.escape($0) }
    }

    /// Such as "203.0.113.9 GET shop.example.com/cart 200 12ms web@2", and then the cause of an error.
    package var text: String {
        let words: [String?] = [
            client, word(.method), host + (path ?? ""), line.status.map { "\($0)" },
            "\(line.number(.duration))ms", replica.isEmpty ? word(.server) : replica,
        ]
        return words.map { $0?.isEmpty == false ? $0 ?? "" : "-" }.joined(separator: " ")
            + (cause.map { " (\($0))" } ?? "")
    }

    /// `time` is in microseconds since 1970.
    package func json(at time: UInt64, on machine: String) -> JSON {
        func text(_ value: String?) -> JSON {
            value?.isEmpty == false ? .string(value ?? "") : .null
        }
        let instant = Instant(nanoseconds: min(time, UInt64.max / 1_000) * 1_000)
        let status: JSON = line.status.map { JSON.count($0) } ?? .null
        let (duration, bytes) = (
            JSON.count(line.number(.duration)), JSON.count(line.number(.bytes))
        )
        return JSON([
            "time": text(UTC.text(instant)), "machine": text(machine), "client": text(client),
            "method": text(word(.method)), "host": text(host), "path": text(path),
            "status": status, "duration_ms": duration, "bytes": bytes,
            "namespace": text(namespace), "domain": text(domain), "replica": text(replica),
            "replica_address": text(word(.server)), "cause": text(cause),
            "termination_state": text(word(.state)),
        ])
    }

    private func word(_ field: ProxyLine.Field) -> String? {
        line.value(field).map(LoggedRequest.word)
    }

    /// Spaces are escaped too, so that a client cannot write what looks like the next column.
    private static func word(_ bytes: ArraySlice<UInt8>) -> String {
        guard bytes.contains(where: { $0 <= 0x20 || $0 >= 0x7F }) else {
            return String(decoding: bytes, as: UTF8.self)
        }
        return TerminalText.escape(Array(bytes)).replacing(" ", with: "\\x20")
    }
}
