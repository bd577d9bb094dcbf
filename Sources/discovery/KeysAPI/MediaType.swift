/// A `Content-Type` header (RFC 9110, 8.3.1), with the errors that etcd reports for it.
struct MediaType {
    struct Fault: Error { var message: String }

    /// The type and subtype, in lower case.
    let name: String

    init(_ header: String) throws(Fault) {
        var rest = Array(header.utf8)[...]
        rest.skipBlanks()
        let start = rest
        guard !rest.takeToken().isEmpty else { throw Fault(message: "no media type") }
        let hasSubtype = rest.take("/")
        if hasSubtype, rest.takeToken().isEmpty {
            throw Fault(message: "expected token after slash")
        }
        name = String(decoding: start[..<rest.startIndex], as: UTF8.self).lowercased()
        rest.skipBlanks()
        guard rest.isEmpty || rest.first == UInt8(ascii: ";") else {
            throw Fault(
                message: hasSubtype
                    ? "unexpected content after media subtype" : "expected slash after first token")
        }
        try MediaType.checkParameters(rest)
    }

    private static func checkParameters(_ text: ArraySlice<UInt8>) throws(Fault) {
        var rest = text
        var names: Set<String> = []
        while !rest.isEmpty {
            let hasSeparator = rest.take(";")
            rest.skipBlanks()
            if hasSeparator, rest.isEmpty { return }
            guard hasSeparator, let name = rest.takeParameter() else {
                throw Fault(message: "invalid media parameter")
            }
            guard names.insert(name).inserted else {
                throw Fault(message: "duplicate parameter name")
            }
            rest.skipBlanks()
        }
    }
}

extension ArraySlice<UInt8> {
    fileprivate mutating func skipBlanks() { self = drop { $0 == 0x20 || $0 == 0x09 } }

    fileprivate mutating func take(_ character: Unicode.Scalar) -> Bool {
        guard first == UInt8(ascii: character) else { return false }
        removeFirst()
        return true
    }

    fileprivate mutating func takeToken() -> ArraySlice<UInt8> {
        let token = prefix { (0x21...0x7E).contains($0) && !#"()<>@,;:\"/[]?="#.utf8.contains($0) }
        removeFirst(token.count)
        return token
    }

    /// Consumes `name=value` and returns the name in lower case; nil if it is malformed.
    fileprivate mutating func takeParameter() -> String? {
        let name = takeToken()
        skipBlanks()
        guard !name.isEmpty, take("=") else { return nil }
        skipBlanks()
        guard take("\"") ? takeRestOfQuotedString() : !takeToken().isEmpty else { return nil }
        return String(decoding: name, as: UTF8.self).lowercased()
    }

    private mutating func takeRestOfQuotedString() -> Bool {
        while let byte = popFirst() {
            if byte == UInt8(ascii: "\"") { return true }
            if byte == UInt8(ascii: "\\") { _ = popFirst() }
        }
        return false
    }
}
