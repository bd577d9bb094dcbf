package import Base

/// What a message from an upstream server means for the query that was sent to it.
package enum UpstreamReply: Equatable, Sendable {
    /// Not a response to this query; keep waiting.
    case unrelated
    /// Truncated or unreadable; repeat the query over TCP (RFC 7766, 5).
    case incomplete
    /// The server does not know EDNS; repeat the query without it (RFC 6891, 7).
    case rejectsEDNS
    /// Try another server. The answer, if any, is for the clients if none does better.
    case failure(RelayedAnswer?)
    case answer(RelayedAnswer)

    package init(_ bytes: Bytes, to question: Question) {
        let message = bytes.array
        guard message.count >= Limits.head, message[2] & 0x80 != 0,
            UInt16(message[0]) << 8 | UInt16(message[1]) == question.id
        else {
            self = .unrelated
            return
        }
        let response = Response(reading: bytes)
        let code = ResponseCode(rawValue: response?.code ?? UInt16(message[3] & 15))
        let isFinal = code == .noError || code == .noSuchName
        // An error may come without the question.
        let isBareError = !isFinal && message[4] == 0 && message[5] == 0
        if !isBareError, !question.isRepeated(in: message) {
            self = .unrelated
        } else if code == .malformed || code == .notImplemented, question.extras != nil,
            response?.optStart == nil
        {
            self = .rejectsEDNS
        } else if let response, !response.isCut {
            let answer = RelayedAnswer(message, response, to: question)
            // An extended code, such as BADVERS, is about this hop only.
            self = isFinal ? .answer(answer) : .failure(response.code < 16 ? answer : nil)
        } else {
            self = isBareError ? .failure(nil) : .incomplete
        }
    }
}
