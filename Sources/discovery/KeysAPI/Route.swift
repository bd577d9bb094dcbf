internal import Base

/// Where a request belongs, by its path alone.
package enum Route: Equatable, Sendable {
    case keys
    case version
    case health
    case machines
    /// The v3 JSON gateway, with the unescaped path.
    case gateway(String)
    /// With the unescaped path.
    case members(String)
    case access(AuthPlan.Resource)
    case metrics
    case storeStatistics
    case selfStatistics
    case leaderStatistics
    /// Nobody is there, or it is spelt in another way: told at once.
    case answer(KeysAnswer)

    package init(_ request: KeysRequest) {
        let raw = request.parts.path
        if Route.isPlainKey(raw) {
            self = .keys
            return
        }
        guard let path = (try? Escape.decode(raw, plusIsBlank: false)).map(Array.init) else {
            self = .answer(.plain(400, "400 Bad Request"))
            return
        }
        let clean = Route.clean(path)
        let isGatewayRoot = clean.elementsEqual("/v3".utf8)
        guard clean == path, !isGatewayRoot else {
            let query = request.target.utf8.dropFirst(raw.count)
            let place =
                Escape.path(clean) + (isGatewayRoot ? "/" : "")
                + String(decoding: Array(query), as: UTF8.self)
            self = .answer(Route.moved(to: place, request.method))
            return
        }
        self = Route.find(String(decoding: path, as: UTF8.self))
        guard let methods, !methods.contains(request.method) else { return }
        self = .answer(Route.refuse(allowing: methods))
    }

    /// Whether it is below the keys and spelt in the one way, as nearly all are.
    private static func isPlainKey(_ path: ArraySlice<UInt8>) -> Bool {
        guard path.starts(with: "/v2/keys/".utf8) else { return false }
        var last: UInt8 = 0
        for byte in path {
            if byte == UInt8(ascii: "%") { return false }
            if last == UInt8(ascii: "/"), byte == last || byte == UInt8(ascii: ".") { return false }
            last = byte
        }
        return true
    }

    /// Those that are served there; nil where a plan looks at them.
    private var methods: [String]? {
        switch self {
        case .version, .health, .storeStatistics, .selfStatistics, .leaderStatistics: ["GET"]
        case .machines: ["GET", "HEAD"]
        case .members: ["GET", "POST", "DELETE", "PUT"]
        case .access(.users), .access(.roles): ["GET"]
        case .access: ["GET", "PUT", "DELETE"]
        case .keys, .gateway, .metrics, .answer: nil
        }
    }

    private static let gatewayPrefixes = ["/v3/", "/v3beta/", "/v3alpha/"]

    private static func find(_ path: String) -> Route {
        switch path {
        case "/v2/keys": .keys
        case _ where path.hasPrefix("/v2/keys/"): .keys
        case "/version": .version
        case "/health": .health
        case "/v2/machines": .machines
        case MembersPlan.prefix: .members(path)
        case _ where path.hasPrefix(MembersPlan.prefix + "/"): .members(path)
        case _ where path.hasPrefix(AuthPlan.prefix): access(path.dropFirst(AuthPlan.prefix.count))
        case _ where gatewayPrefixes.contains(where: path.hasPrefix): .gateway(path)
        case "/metrics": .metrics
        case "/v2/stats/store": .storeStatistics
        case "/v2/stats/self": .selfStatistics
        case "/v2/stats/leader": .leaderStatistics
        default: .answer(.notFound)
        }
    }

    private static func access(_ path: Substring) -> Route {
        let parts = path.split(separator: "/").map(String.init)
        return switch (parts.first, parts.count) {
        case ("enable", _) where path == "enable": .access(.enable)
        case ("users", 1): .access(.users)
        case ("roles", 1): .access(.roles)
        case ("users", 2): .access(.user(parts[1]))
        case ("roles", 2): .access(.role(parts[1]))
        case ("users", _), ("roles", _): .answer(KeysAnswer(message: "Invalid path", 400))
        default: .answer(.notFound)
        }
    }

    /// The shortest path to the same place, as Go's path.Clean; a slash at the end stays.
    static func clean(_ path: [UInt8]) -> [UInt8] {
        var names: [ArraySlice<UInt8>] = []
        for name in path.split(separator: UInt8(ascii: "/")) {
            if name.elementsEqual(".".utf8) { continue }
            if name.elementsEqual("..".utf8) { _ = names.popLast() } else { names.append(name) }
        }
        let clean = names.flatMap { [UInt8(ascii: "/")] + $0 }
        return path.last == UInt8(ascii: "/") || clean.isEmpty ? clean + [UInt8(ascii: "/")] : clean
    }

    private static func moved(to place: String, _ method: String) -> KeysAnswer {
        guard method == "GET" || method == "HEAD" else {
            return KeysAnswer(301, [("Location", place)])
        }
        var escaped = ""
        for character in place {
            switch character {
            case "&": escaped += "&amp;"
            case "<": escaped += "&lt;"
            case ">": escaped += "&gt;"
            case "\"": escaped += "&#34;"
            case "'": escaped += "&#39;"
            default: escaped.append(character)
            }
        }
        let page = "<a href=\"\(escaped)\">Moved Permanently</a>.\n\n"
        return KeysAnswer(
            301, [("Content-Type", "text/html; charset=utf-8"), ("Location", place)],
            Array(page.utf8))
    }

    package static let keysMethods = ["HEAD", "GET", "PUT", "POST", "DELETE"]

    /// The method is none of those that are served there.
    package static func refuse(allowing methods: [String]) -> KeysAnswer {
        .plain(405, "Method Not Allowed", [("Allow", methods.joined(separator: ","))])
    }
}
