/// A piece of a streamed body, encoded once for any number of clients.
package struct BodyChunk {
    let plain: [UInt8]
    /// The same bytes in chunked encoding.
    let chunk: [UInt8]
    let isLast: Bool

    package init(_ bytes: [UInt8], isLast: Bool = false) {
        plain = bytes
        self.isLast = isLast
        var chunk: [UInt8] = []
        if !bytes.isEmpty {
            chunk += String(bytes.count, radix: 16).utf8
            chunk += Reply.lineEnd
            chunk += bytes
            chunk += Reply.lineEnd
        }
        if isLast { chunk += "0\r\n\r\n".utf8 }
        self.chunk = chunk
    }

    static let end = BodyChunk([], isLast: true)
}
