internal import Base
internal import ServiceRegistration
internal import UnitFiles

/// The entries of `domains` and `ports` in `x-martlet`.
extension MartletOptions {
    struct Domain {
        /// `HOST[/PATH]`
        var rule: String
        var port: UInt16?
        /// As in `Domain=`, without the password.
        var options: [String] = []
        /// It names a secret, as an entry of a service's `secrets` does.
        var password: Node?
        var place: Place

        init(_ node: Node) throws {
            let names = DomainOptions.Name.ofDomains
            if node.scalar == nil { try node.allow(["domain", "port"] + names.map(\.composeKey)) }
            (rule, place) = (try node.scalar ?? node.text("domain"), node.place)
            let isOneWord = rule.unicodeScalars.allSatisfy { $0 > " " && !$0.isOne(of: "\\\"=") }
            guard isOneWord, !rule.isEmpty, !rule.fields("/")[0].contains(":") else {
                throw node.error(
                    "invalid domain '\(rule)': expected HOST or HOST/PATH; for a port, write "
                        + "{domain: HOST, port: PORT}")
            }
            port = try node["port"].map { UInt16(try $0.integer(1...65_535)) }
            options = try MartletOptions.words(of: node, names.filter { $0 != .password })
            if var secret = node["password"] {
                secret.key = "secrets"
                password = secret.with(fields: ["source": try secret.text()])
            }
        }
    }

    struct IngressPort {
        var published: PortRange
        var target: UInt16
        /// As in `IngressPort=`.
        var options: [String] = []
        var place: Place

        /// "2222:22", "53/udp", or a map with the keys of an entry of `ports`.
        init(_ node: Node) throws {
            place = node.place
            let names = DomainOptions.Name.ofPorts
            var text = node.scalar ?? ""
            if node.scalar == nil {
                try node.allow(["published", "target", "protocol"] + names.map(\.composeKey))
                let transport = try node["protocol"]?.choice(["tcp", "udp"]) ?? "tcp"
                let target = try node.text("target")
                text = "\(try node["published"]?.text() ?? target):\(target)/\(transport)"
                options = try MartletOptions.words(of: node, names)
            }
            let parts = text.fields(":")
            guard parts.count <= 2, let inside = try? PortRange(parts[parts.count - 1]),
                inside.numbers.count == 1,
                let outside = parts.count == 1 ? inside.numbers.lowerBound : UInt16(parts[0]),
                outside > 0
            else {
                throw node.error(
                    "invalid port '\(text)' in 'x-martlet': expected PUBLISHED:TARGET, such as "
                        + "2222:22 or 53:53/udp, without an address or a range")
            }
            (published, target) = (
                PortRange(outside, isUDP: inside.isUDP), inside.numbers.lowerBound
            )
        }
    }

    private static func words(of node: Node, _ names: [DomainOptions.Name]) throws -> [String] {
        // An empty restriction would admit everybody.
        for (key, value) in node.mapping?.entries ?? []
        where ["password", "allow"].contains(key) && (value.isNull || value.list?.isEmpty == true) {
            throw value.error("'\(key)' is empty; give it a value, or remove it to admit everybody")
        }
        return try names.flatMap { name -> [String] in
            guard let value = node[name.composeKey] else { return [] }
            let items = name == .allow ? value.list ?? [value] : [value]
            return try items.map { item in
                let word = "\(name.rawValue)=\(try item.text())"
                do throws(ServiceDomain.Invalid) {
                    _ = try DomainOptions([word], among: names)
                } catch {
                    throw item.error(
                        error.description.replacing(name.rawValue, with: name.composeKey))
                }
                return word
            }
        }
    }
}

extension DomainOptions.Name {
    var composeKey: String { rawValue.replacing("-", with: "_") }
}
