/// A protocol that clients try on an HTTP/1.1 port, recognized by a connection's first bytes.
package enum ForeignProtocol: Hashable, Sendable {
    case http2
    case tls
}

/// Refuses the first request of an HTTP/2 connection (RFC 9113).
///
/// A gRPC client reconnects until its deadline if the connection is merely closed. It gives up at
/// once on the status UNIMPLEMENTED, and shows the message to its user.
package enum HTTP2Refusal {
    package static let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
    /// The server's preface, which clients wait for.
    package static let settings = frame(.settings, flags: 0, stream: [0, 0, 0, 0], [])

    private enum FrameType: UInt8 {
        case headers = 1
        case settings = 4
        case goAway = 7
    }

    private static let frameHeaderSize = 9
    /// "application/grpc" in a header block: as it is, and the whole bytes of its Huffman code.
    private static let grpcTypes: [[UInt8]] = [
        Array("application/grpc".utf8),
        [0x1D, 0x75, 0xD0, 0x62, 0x0D, 0x26, 0x3D, 0x4C, 0x4D, 0x65],
    ]

    /// The frames to send before closing, or nil if the first HEADERS frame is still incomplete.
    /// - Parameter input: all that the client has sent, from the preface on.
    package static func response(to input: [UInt8], message: String) -> [UInt8]? {
        var rest = input.dropFirst(preface.count)
        while rest.count >= frameHeaderSize {
            let header = Array(rest.prefix(frameHeaderSize))
            let length = header[..<3].reduce(0) { $0 << 8 | Int($1) }
            let payload = rest.dropFirst(frameHeaderSize).prefix(length)
            guard payload.count == length else { return nil }
            if header[3] == FrameType.headers.rawValue {
                return response(to: payload, stream: Array(header[5...]), message)
            }
            rest = rest.dropFirst(frameHeaderSize + length)
        }
        return nil
    }

    private static func response(
        to block: ArraySlice<UInt8>, stream: [UInt8], _ message: String
    ) -> [UInt8] {
        let isGRPC = grpcTypes.contains { type in
            block.indices.contains { block[$0...].starts(with: type) }
        }
        let fields =
            isGRPC
            ? [
                (":status", "200"), ("content-type", "application/grpc"), ("grpc-status", "12"),
                ("grpc-message", message),
            ] : [(":status", "505")]
        // Each field is a literal that is not indexed (RFC 7541, 6.2.2).
        var headers: [UInt8] = []
        for (name, value) in fields { headers += [0] + literal(name) + literal(value) }
        let (acknowledge, endStreamAndHeaders): (UInt8, UInt8) = (1, 5)
        return frame(.settings, flags: acknowledge, stream: [0, 0, 0, 0], [])
            + frame(.headers, flags: endStreamAndHeaders, stream: stream, headers)
            + frame(.goAway, flags: 0, stream: [0, 0, 0, 0], stream + [0, 0, 0, 0])
    }

    /// A string after its length, which is an integer with a 7-bit prefix (RFC 7541, 5.1).
    private static func literal(_ text: String) -> [UInt8] {
        let bytes = Array(text.utf8.prefix(254))
        return (bytes.count < 127 ? [UInt8(bytes.count)] : [127, UInt8(bytes.count - 127)]) + bytes
    }

    private static func frame(
        _ type: FrameType, flags: UInt8, stream: [UInt8], _ payload: [UInt8]
    ) -> [UInt8] {
        let length = [16, 8, 0].map { UInt8(truncatingIfNeeded: payload.count >> $0) }
        return length + [type.rawValue, flags] + stream + payload
    }
}
