/// Puts into words why a request has failed.
enum RequestCause {
    /// Nil for a complete answer of the service below 500, and for a redirect.
    static func of(_ line: ProxyLine, hasDomain: Bool) -> String? {
        if let error = line.connectionError { return ofConnection(error, line.text(.tlsError)) }
        let (by, phase) = line.ending
        return switch by {
        case "-": line.status ?? 0 >= 500 ? "the replica itself answered with this error" : nil
        case "C", "c": ofClient(line, isTimeout: by == "c")
        case "S", "s": ofReplica(line, isTimeout: by == "s")
        case "P" where phase == "H":
            "the replica's response is not valid HTTP, or its headers are too large"
        case "P" where phase == "D": "the body of the request or of the response is malformed"
        case "P" where phase == "C", "R": "the ingress has run out of connections or memory"
        case "P", "L": ofRefusal(line, hasDomain: hasDomain)
        case "D": "the replica has failed the ingress's check"
        case "K": "the ingress was stopped"
        default: "haproxy has ended it in the state '\(by)\(phase)'"
        }
    }

    /// OpenSSL's text is such as "error:0A000102:SSL routines::unsupported protocol".
    private static func ofConnection(_ error: String, _ tlsError: String?) -> String {
        guard let reason = tlsError?.split(separator: ":").last else {
            // OpenSSL has no reason if the client just leaves, as some do at a certificate.
            return error == "SSL handshake failure"
                ? "the TLS handshake failed: the client left, and may not trust the certificate"
                : "the connection failed: \(error)"
        }
        let isDistrust =
            reason.contains("alert") && (reason.contains(" ca") || reason.contains("cert"))
        let words =
            switch reason {
            case "http request": "the client sent plain HTTP"
            case "unsupported protocol": "the client's version of TLS is too old"
            case _ where isDistrust: "the client rejects the certificate (\(reason))"
            default: String(reason)
            }
        return "the TLS handshake failed: \(words)"
    }

    private static func ofClient(_ line: ProxyLine, isTimeout: Bool) -> String? {
        switch (line.ending.phase, isTimeout) {
        case ("R", true): "the client did not send its request in time"
        case ("R", false): "the client left before its request was complete"
        case (_, true): "the client was silent for too long"
        // That is how a WebSocket ends.
        case ("D", false) where line.status == 101: nil
        case ("D", false), ("L", false): "the client left before the response was complete"
        default: "the client left before the response"
        }
    }

    private static func ofReplica(_ line: ProxyLine, isTimeout: Bool) -> String? {
        switch (line.ending.phase, isTimeout) {
        case ("C", _) where line.value(.server) == nil, ("Q", _): "no healthy replica was available"
        case ("C", true): "the connection to the replica timed out"
        case ("C", false): "the replica refused the connection, or cannot be reached"
        case ("H", true): "the replica did not answer in time"
        case ("H", false): "the replica closed the connection without a response"
        case (_, true): "the replica was silent for too long"
        case (_, false) where line.status == 101: nil
        default: "the replica closed the connection before the response was complete"
        }
    }

    private static func ofRefusal(_ line: ProxyLine, hasDomain: Bool) -> String? {
        guard line.value(.method) != nil else {
            return "the request is not valid HTTP, or its headers are too large"
        }
        return switch line.status ?? 0 {
        case 100..<400: nil
        case 400: "the path is ambiguous, or the request is not valid"
        case 401: "the password is missing or wrong"
        case 403: "the client's address is not allowed"
        case 404 where !hasDomain: "no service has this domain"
        case 429: "the client has exceeded its limit of requests"
        case 503: "the secret with the domain's passwords cannot be used"
        default: "the ingress refused the request"
        }
    }
}
