internal import Base
package import Wire

/// The formats in which other tools keep services in the v2 tree: registrator's `PREFIX/service/id`
/// with `ip:port`, and SkyDNS's `/skydns/local/domain/service/id` with JSON.
///
/// Exported IDs start with `idPrefix`, so that they are not imported again as further instances.
package enum LegacyRecordFormat: Equatable, Sendable {
    case registrator(prefix: String)
    case skydns(domain: String)

    package static let idPrefix = "martlet-"

    /// The directory that contains all records.
    package var root: String {
        switch self {
        case .registrator(let prefix):
            "/" + prefix.split(separator: "/").joined(separator: "/")
        case .skydns(let domain):
            "/skydns/" + domain.split(separator: ".").reversed().joined(separator: "/")
        }
    }

    // MARK: Node records

    /// As in `NodeRecord.imports`.
    package var importName: String {
        switch self {
        case .registrator: "registrator:\(root)"
        case .skydns(let domain): "skydns:\(domain)"
        }
    }

    /// The formats that any of the machines imports, each once.
    package static func imported(by nodes: [NodeRecord]) -> [LegacyRecordFormat] {
        Set(nodes.flatMap(\.imports)).sorted().compactMap { name -> LegacyRecordFormat? in
            let parts = name.split(separator: ":", maxSplits: 1).map(String.init)
            guard parts.count == 2 else { return nil }
            return [
                "registrator": .registrator(prefix: parts[1]), "skydns": .skydns(domain: parts[1]),
            ][parts[0]]
        }
        // No machine can make a reader follow a path that the store refuses.
        .filter { $0.isCanonical }
    }

    private var isCanonical: Bool {
        let names = root.split(separator: "/")
        return root.utf8.count <= Limits.value && names.count <= Limits.labels
            && !names.contains { $0 == "." || $0 == ".." }
    }

    // MARK: Writing

    package func path(of instance: Instance) -> String {
        let id =
            "\(LegacyRecordFormat.idPrefix)\(instance.port)-\(instance.machine)-\(instance.unit)"
        let label = id.utf8.prefix(Limits.name).map { byte in
            ServiceRegistration.isName(String(decoding: [byte], as: UTF8.self))
                ? byte : UInt8(ascii: "-")
        }
        return "\(root)/\(instance.service)/\(String(decoding: label, as: UTF8.self))"
    }

    package func value(of instance: Instance) -> [UInt8] {
        switch self {
        case .registrator:
            let isSix = instance.address.contains(":")
            let host = isSix ? "[\(instance.address)]" : instance.address
            return Array("\(host):\(instance.port)".utf8)
        case .skydns:
            let json = JSON.object([
                .init("host", .string(instance.address)),
                .init("port", .integer(Int64(instance.port))),
                .init("priority", .integer(Int64(instance.priority) + 10)),
                .init("weight", .integer(Int64(instance.weight))),
            ])
            return Array(json.line.utf8)
        }
    }

    // MARK: Reading

    /// Parses another program's record; nil for an exported record or an invalid one.
    package func instance(at path: String, _ value: [UInt8]) -> Instance? {
        guard path.hasPrefix(root + "/") else { return nil }
        let names = path.dropFirst(root.count + 1).split(separator: "/").map(String.init)
        guard names.count == 2, ServiceRegistration.isName(names[0]),
            !names[1].hasPrefix(LegacyRecordFormat.idPrefix)
        else {
            return nil
        }
        var instance = Instance(service: names[0], unit: names[1], weight: 100)
        let isRead =
            self.isRegistrator ? readHostPort(value, &instance) : readJSON(value, &instance)
        guard isRead, ServiceRegistration.isAddress(instance.address),
            (1...65_535).contains(instance.port)
        else {
            return nil
        }
        return instance
    }

    private var isRegistrator: Bool { if case .registrator = self { true } else { false } }

    private func readHostPort(_ value: [UInt8], _ instance: inout Instance) -> Bool {
        let text = String(decoding: value, as: UTF8.self).filter { !$0.isWhitespace }
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[colon...].dropFirst())
        else { return false }
        instance.address = String(text[..<colon].filter { $0 != "[" && $0 != "]" })
        instance.port = UInt32(port)
        return true
    }

    private func readJSON(_ value: [UInt8], _ instance: inout Instance) -> Bool {
        guard case .object(let members)? = try? JSON(parsing: value) else { return false }
        // Go matches field names in any case, and the last one wins.
        let json = JSON.object(members.reversed().map { .init($0.name.lowercased(), $0.value) })
        guard let host = json["host"]?.text,
            case .integer(let port)? = json["port"], let port = UInt16(exactly: port)
        else { return false }
        instance.address = host
        instance.port = UInt32(port)
        if case .integer(let weight)? = json["weight"], let weight = UInt16(exactly: weight) {
            instance.weight = UInt32(weight)
        }
        // SkyDNS's default priority is 10.
        if case .integer(let priority)? = json["priority"], let priority = UInt16(exactly: priority)
        {
            instance.priority = priority > 10 ? UInt32(priority) - 10 : 0
        }
        return true
    }
}
