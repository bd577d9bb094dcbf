internal import Base
package import Wire

/// What a request to the registry of clusters wants: etcd's discovery protocol, which is the keys API
/// below a token, and one request that makes tokens.
package enum RegistryPlan: Equatable, Sendable {
    case answer(KeysAnswer)
    /// Make a token for so many members, and tell where it is.
    case found(size: Int)
    /// A member says that it is there, below this token.
    case join(TreeRequest, token: String)
    /// The keys API answers, under another path.
    case keys(KeysRequest)

    /// Nil when the request is not for the registry.
    package init?(_ request: KeysRequest) {
        // No token begins like what most ask for.
        guard !request.target.hasPrefix("/v2/"),
            let plain = try? Escape.decode(request.parts.path, plusIsBlank: false)
        else { return nil }
        let parts = plain.split(separator: UInt8(ascii: "/")).map {
            String(decoding: $0, as: UTF8.self)
        }
        if parts == ["new"] {
            self = RegistryPlan.founding(request)
            return
        }
        guard let token = parts.first, Registry.isToken(token) else { return nil }
        guard let methods = RegistryPlan.methods(below: Array(parts.dropFirst())) else {
            self = .answer(.notFound)
            return
        }
        guard methods.contains(request.method) else {
            self = .answer(Route.refuse(allowing: methods))
            return
        }
        var moved = request
        moved.target = KeysPlan.prefix + Registry.path + request.target
        self = request.method == "PUT" ? RegistryPlan.joining(moved, token) : .keys(moved)
    }

    /// The token itself is only looked at, and so is the size; nil is nothing that has a name here.
    private static func methods(below parts: [String]) -> [String]? {
        if parts.isEmpty || parts == ["_config", "size"] { return ["GET"] }
        guard parts.count == 1, !parts[0].hasPrefix("_"), ![".", ".."].contains(parts[0]) else {
            return nil
        }
        return ["GET", "PUT", "DELETE"]
    }

    private static func founding(_ request: KeysRequest) -> RegistryPlan {
        guard ["GET", "POST", "PUT"].contains(request.method) else {
            return .answer(Route.refuse(allowing: ["GET", "POST", "PUT"]))
        }
        guard let form = try? Form(request, request.parts.query) else { return .answer(badSize) }
        guard let text = form[.size], !text.isEmpty else {
            return .found(size: Registry.usualSize)
        }
        guard let size = Int(String(decoding: text, as: UTF8.self)), Registry.sizes.contains(size)
        else { return .answer(badSize) }
        return .found(size: size)
    }

    private static let badSize = KeysAnswer.plain(
        400, "size must be a number from 1 to \(Registry.sizes.upperBound)")

    private static func joining(_ request: KeysRequest, _ token: String) -> RegistryPlan {
        switch KeysPlan(request, cluster: 0, wallClock: .zero) {
        case .ask(let ask, _): .join(ask, token: token)
        case .answer(let answer): .answer(answer)
        case .watch: .keys(request)
        }
    }
}

extension KeysAnswer {
    /// For those who ask a door that leads nowhere else.
    package static let onlyRegistry = KeysAnswer.plain(
        404, "this address serves only /new and its discovery tokens")

    /// Where the new token is, for `--discovery`. `host` is what the caller calls this server.
    package init(token: String, host: String) {
        self.init(
            200, [("Content-Type", "text/plain; charset=utf-8")],
            Array("http://\(host)/\(token)".utf8))
    }
}
