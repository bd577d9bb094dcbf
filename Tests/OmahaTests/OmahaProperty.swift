import Omaha

/// What must hold for any bytes; nil if it does.
func omahaViolation(_ bytes: [UInt8]) -> String? {
    guard let request = (try? OmahaRequest.parse(bytes))?.first else {
        guard let response = try? OmahaResponse(parsing: bytes) else { return nil }
        let request = OmahaRequest(appID: "a", machineID: "m", version: "1", track: "t")
        let document = OmahaResponse.document([(request, response)], at: 0)
        guard document.count <= Omaha.messageLimit, response != .refused("") else { return nil }
        return (try? OmahaResponse(parsing: document)) == response
            ? nil : "a response does not survive encoding"
    }
    let document = request.document(updater: "test")
    guard document.count <= Omaha.messageLimit else { return nil }
    return (try? OmahaRequest.parse(document)) == [request]
        ? nil : "a request does not survive encoding"
}
