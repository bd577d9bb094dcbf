package import Base

/// What is told to a client of the gateway.
package struct GatewayAnswer: Equatable, Sendable {
    package var status: Int
    package var body: [UInt8]
    private var contentType = "application/json"

    package init(_ message: JSON) {
        status = 200
        body = []
        message.write(into: &body)
    }

    package init(_ fault: GatewayFault) {
        self.init(GatewayAnswer.words(fault))
        status = fault.code.status
    }

    init(plain status: Int, _ words: String) {
        self.status = status
        contentType = "text/plain; charset=utf-8"
        body = Array("\(words)\n".utf8)
    }

    /// The headers of every successful response and stream.
    package static let successHeaders = [
        ("Content-Type", "application/json"), ("Grpc-Metadata-Content-Type", "application/grpc"),
    ]

    package var headers: [(String, String)] {
        guard status != 200 else { return GatewayAnswer.successHeaders }
        return [("Content-Type", contentType)] + (status == 503 ? [("Retry-After", "1")] : [])
            + (contentType.hasPrefix("text/") ? [("X-Content-Type-Options", "nosniff")] : [])
    }

    private static func words(_ fault: GatewayFault) -> JSON {
        .object([
            .init("error", .string(fault.words)), .init("message", .string(fault.words)),
            .init("code", .integer(Int64(fault.code.rawValue))),
        ])
    }

    // MARK: Streams

    /// One line of a stream.
    package static func line(_ message: JSON) -> [UInt8] {
        wrapped(message, as: "result")
    }

    /// The last line of a stream that ends with an error.
    package static func line(_ fault: GatewayFault) -> [UInt8] {
        wrapped(
            .object([
                .init("grpc_code", .integer(Int64(fault.code.rawValue))),
                .init("http_code", .integer(Int64(fault.code.status))),
                .init("message", .string(fault.words)),
            ]), as: "error")
    }

    private static func wrapped(_ message: JSON, as name: String) -> [UInt8] {
        var line: [UInt8] = []
        JSON.object([.init(name, message)]).write(into: &line)
        return line + [0x0A]
    }
}

/// Proto3 as JSON: what is zero is left out.
extension JSON {
    package static func message(_ fields: (name: String, value: JSON?)...) -> JSON {
        .object(fields.compactMap { field in field.value.map { Member(field.name, $0) } })
    }

    /// Long numbers stand in quotes.
    static func long(_ number: some FixedWidthInteger) -> JSON? {
        number == 0 ? nil : .string(String(number))
    }

    static func base64(_ bytes: [UInt8]) -> JSON? {
        bytes.isEmpty ? nil : .string(Base64.encode(bytes))
    }

    static func flag(_ flag: Bool) -> JSON? { flag ? .bool(true) : nil }

    static func words(_ text: String) -> JSON? { text.isEmpty ? nil : .string(text) }

    static func list(_ items: [JSON]) -> JSON? { items.isEmpty ? nil : .array(items) }
}
