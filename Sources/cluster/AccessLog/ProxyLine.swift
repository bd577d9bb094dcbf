internal import Base

/// What haproxy logs of a request, or of a connection that has failed before it had one.
///
/// Tabs separate its fields, and haproxy escapes those in a client's text. A field without a value is "-".
package struct ProxyLine {
    enum Field: Int, CaseIterable {
        case status
        /// The two letters of haproxy's termination state; see section 8.5 of its manual.
        case state
        /// In milliseconds: the whole request, and the part after the response's headers.
        case duration, transfer
        case bytes
        /// "ADDRESS:PORT" of the instance that was tried last.
        case server
        /// The client's address, also behind a trusted proxy, and that of the connection.
        case client, source
        /// The host or the wildcard by which the request was routed.
        case route
        /// Why the connection has failed, in haproxy's and in OpenSSL's words.
        case connectionError, tlsError
        /// The `Host` header in braces, or else the name that the client gave for TLS.
        case host
        case method
        /// It has no query.
        case path

        /// The field in haproxy's format for requests.
        fileprivate var ofRequest: String {
            switch self {
            case .status: "%ST"
            case .state: "%ts"
            case .duration: "%Ta"
            case .transfer: "%Td"
            case .bytes: "%B"
            case .server: "%si:%sp"
            case .client: "%[var(txn.client)]"
            case .source: "%ci"
            case .route: "%[var(txn.host),bytes(0,\(Limits.host)),json]"
            case .connectionError, .tlsError: "-"
            case .host: "%hr"
            case .method: "%HM"
            case .path: "%HPO"
            }
        }

        /// The field in its format for connections that brought no valid request.
        fileprivate var ofFailure: String {
            switch self {
            case .status, .state, .duration, .transfer, .bytes, .source: ofRequest
            case .server, .client, .route, .method, .path: "-"
            case .connectionError: "%[fc_err_str]"
            case .tlsError: "%[ssl_fc_err_str]"
            case .host: "%[ssl_fc_sni,json]"
            }
        }
    }

    /// For the HTTP frontend. haproxy never waits for the socket: it drops the line, and counts that.
    /// With `dontlognull`, a connection that sends nothing, as a balancer's TCP check, has no line.
    package static let directives = [
        "log \(AccessLog.socket) len \(Limits.line) format raw local0 info",
        "option dontlognull",
        "capture request header Host len \(Limits.host)",
        "log-format \"\(Field.allCases.map(\.ofRequest).joined(separator: "\\t"))\"",
        "error-log-format \"\(Field.allCases.map(\.ofFailure).joined(separator: "\\t"))\"",
    ]

    private static let fieldCount = 14

    /// Without the line feed.
    let bytes: ArraySlice<UInt8>
    /// Where each field ends.
    private var ends = InlineArray<14, Int>(repeating: 0)

    /// Nil for haproxy's other messages, such as that a proxy has stopped.
    package init?(_ line: ArraySlice<UInt8>) {
        bytes = line.last == 0x0A ? line.dropLast() : line
        var count = 0
        for index in bytes.indices where bytes[index] <= 0x0A {
            guard bytes[index] == 0x09, count < ProxyLine.fieldCount - 1 else { return nil }
            ends[count] = index
            count += 1
        }
        ends[count] = bytes.endIndex
        guard count == ProxyLine.fieldCount - 1, self[.state].count == 2 else { return nil }
    }

    subscript(field: Field) -> ArraySlice<UInt8> {
        let start = field == .status ? bytes.startIndex : ends[field.rawValue - 1] + 1
        return bytes[start..<ends[field.rawValue]]
    }

    /// Nil if haproxy has no value.
    func value(_ field: Field) -> ArraySlice<UInt8>? {
        let value = self[field]
        let isAbsent = value.first == UInt8(ascii: "-") && (value.count == 1 || field == .server)
        return value.isEmpty || isAbsent ? nil : value
    }

    func text(_ field: Field) -> String? {
        value(field).map { String(decoding: $0, as: UTF8.self) }
    }

    /// It is 0 for haproxy's -1.
    func number(_ field: Field) -> Int { Int(clamping: ProxyLine.number(self[field]) ?? 0) }

    static func number(_ digits: ArraySlice<UInt8>) -> UInt64? {
        guard (1...18).contains(digits.count) else { return nil }
        var number: UInt64 = 0
        for digit in digits {
            guard digit >= 0x30, digit <= 0x39 else { return nil }
            number = number * 10 + UInt64(digit - 0x30)
        }
        return number
    }

    /// Who has ended the request, and in which phase. Both are "-" after a complete response.
    var ending: (by: Unicode.Scalar, phase: Unicode.Scalar) {
        let start = ends[Field.status.rawValue] + 1
        return (Unicode.Scalar(bytes[start]), Unicode.Scalar(bytes[start + 1]))
    }

    /// Nil if the client got no answer. haproxy logs a status even for one that has left before.
    var status: Int? {
        let (status, (by, phase)) = (number(.status), ending)
        let hasLeft = by == "C" && phase != "D" && phase != "L"
        return (100...599).contains(status) && !hasLeft ? status : nil
    }

    /// Nil unless the connection has failed before HTTP began, as in a TLS handshake.
    var connectionError: String? { text(.connectionError).flatMap { $0 == "Success" ? nil : $0 } }

    /// The milliseconds until the response began, so a download or a WebSocket does not count as slow.
    var latency: Int { max(0, number(.duration) - number(.transfer)) }

    /// Whether its outcome says something about the service, and not about the client or a refusal.
    var judgesService: Bool {
        let (by, phase) = ending
        return by != "L" && by != "C" && by != "c" && phase != "R" && phase != "T"
    }

    /// As the client has written it.
    var requestedHost: [UInt8] {
        let host = value(.host) ?? []
        guard value(.method) != nil else { return Array(host) }
        return ProxyLine.unescaped(host.dropFirst().prefix { $0 != UInt8(ascii: "}") })
    }

    /// In the form of a domain's host.
    var hostName: String {
        let name = requestedHost.prefix { $0 != UInt8(ascii: ":") }
        return String(decoding: name.dropLast(name.last == 0x2E ? 1 : 0), as: UTF8.self)
            .lowercased()
    }

    /// Whether its path is `prefix`, or lies below that.
    func hasPath(_ prefix: String) -> Bool {
        let path = self[.path]
        guard !prefix.isEmpty else { return true }
        return path.starts(with: prefix.utf8)
            && path.dropFirst(prefix.utf8.count).first ?? 0x2F == 0x2F
    }

    /// haproxy writes '#' and two hexadecimal digits for a byte that is not plain.
    static func unescaped(_ text: ArraySlice<UInt8>) -> [UInt8] {
        var (plain, rest) = ([UInt8](), text)
        while let byte = rest.popFirst() {
            let digits = byte == UInt8(ascii: "#") ? rest.prefix(2).compactMap(Hex.value) : []
            plain.append(digits.count == 2 ? digits[0] << 4 | digits[1] : byte)
            if digits.count == 2 { rest = rest.dropFirst(2) }
        }
        return plain
    }
}
