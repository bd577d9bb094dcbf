internal import Base

/// An answer, head and body, put together once for any number of callers.
package final class Reply {
    let head: [UInt8]
    let body: [UInt8]

    package init(_ status: Int, _ headers: [(String, String)], _ body: [UInt8]) {
        var head: [UInt8] = []
        head.reserveCapacity(256)
        Reply.writeHead(status, headers, length: body.count, to: &head)
        self.head = head
        self.body = body
    }

    /// All lines but those that tell of the time and of the connection. Without a length the body
    /// says itself where it ends.
    static func writeHead(
        _ status: Int, _ headers: [(String, String)], length: Int?, to bytes: inout [UInt8]
    ) {
        bytes += "HTTP/1.1 ".utf8
        Decimal.append(UInt64(status), to: &bytes)
        bytes.append(UInt8(ascii: " "))
        bytes.append(reason(status).utf8Span.span)
        bytes += lineEnd
        for (name, value) in headers {
            bytes.append(name.utf8Span.span)
            bytes.append(UInt8(ascii: ":"))
            bytes.append(UInt8(ascii: " "))
            let start = bytes.count
            bytes.append(value.utf8Span.span)
            // Nothing that is told back may look like another line.
            for place in start..<bytes.count where bytes[place] < 0x20 {
                bytes[place] = UInt8(ascii: " ")
            }
            bytes += lineEnd
        }
        // A 204 has no body, and no length either (RFC 9110, 8.6).
        guard let length, status != 204 else { return }
        bytes += "Content-Length: ".utf8
        Decimal.append(UInt64(length), to: &bytes)
        bytes += lineEnd
    }

    static let lineEnd: [UInt8] = [0x0D, 0x0A]

    /// For people; programs look at the number.
    private static func reason(_ status: Int) -> String {
        switch status {
        case 200: "OK"
        case 201: "Created"
        case 204: "No Content"
        case 206: "Partial Content"
        case 301: "Moved Permanently"
        case 400: "Bad Request"
        case 401: "Unauthorized"
        case 403: "Forbidden"
        case 404: "Not Found"
        case 405: "Method Not Allowed"
        case 408: "Request Timeout"
        case 409: "Conflict"
        case 412: "Precondition Failed"
        case 413: "Request Entity Too Large"
        case 414: "Request URI Too Long"
        case 415: "Unsupported Media Type"
        case 416: "Range Not Satisfiable"
        case 429: "Too Many Requests"
        case 431: "Request Header Fields Too Large"
        case 500: "Internal Server Error"
        case 501: "Not Implemented"
        case 503: "Service Unavailable"
        case 504: "Gateway Timeout"
        case 505: "HTTP Version Not Supported"
        default: "Status"
        }
    }
}
