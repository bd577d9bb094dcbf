import Base
import Dashboard
import HTTP

/// The parts of a request under /api/.
struct DashboardRequest {
    let exchange: Exchange
    let path: [String]
    let query: [String: String]
    let token: String

    init(_ exchange: Exchange) throws(Refusal) {
        func decode(_ text: Substring) throws(Refusal) -> String {
            guard let bytes = try? Escape.decode(Array(text.utf8)[...], plusIsBlank: false),
                !bytes.contains(0)
            else { throw Refusal(400, "invalid escape in the URL") }
            return String(decoding: bytes, as: UTF8.self)
        }
        let halves = exchange.target.split(separator: "?", maxSplits: 1)
        self.exchange = exchange
        path = try halves[0].split(separator: "/").dropFirst().map(decode)
        var query: [String: String] = [:]
        for pair in halves.dropFirst().first?.split(separator: "&") ?? [] {
            let parts = try pair.split(separator: "=", maxSplits: 1).map(decode)
            if parts.count == 2 { query[parts[0]] = parts[1] }
        }
        for name in ["offset", "size", "limit", "before", "minutes", "since", "until"] {
            guard let text = query[name], Int(text).map({ $0 < 0 }) ?? true else { continue }
            throw Refusal(400, "'\(name)' must be a whole number that is not negative")
        }
        self.query = query
        token = String((exchange.header("authorization") ?? "").trimmingPrefix("Bearer "))
    }

    func number(_ name: String) -> Int? { query[name].flatMap { Int($0) } }
    var page: Page { Page(search: query["search"] ?? "", offset: number("offset") ?? 0) }

    func json() throws(Refusal) -> JSON {
        guard exchange.body.count <= Limits.requestBody,
            let json = try? JSON(
                parsing: exchange.body.isEmpty ? Array("{}".utf8) : exchange.body)
        else {
            throw Refusal(400, "the body must be JSON of at most \(Limits.requestBody) bytes")
        }
        return json
    }
}
