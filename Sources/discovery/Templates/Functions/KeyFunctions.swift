internal import Catalog
internal import Wire

/// The functions that read keys and services.
enum KeyFunctions {
    static let all: [String: Function] = [
        "getv": Function(1...Int.max, getv), "get": Function(1...1, get),
        "exists": Function(1...1, exists), "gets": Function(1...1, gets),
        "getvs": Function(1...1, getvs), "ls": Function(1...1, list),
        "lsdir": Function(1...1, list), "service": Function(1...1, service),
        "services": Function(0...0, services),
    ]

    private static func getv(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        guard given.values.count > 1 else { return .text(try value(given)) }
        if given.isConfd { _ = try given.bytes(1) }
        return given.context.data[try given.bytes(0)].map { .text($0) } ?? given.values[1]
    }

    private static func get(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        record(TemplateData.Pair(try given.bytes(0), try value(given)))
    }

    private static func value(_ given: FunctionArguments) throws(EvaluationError) -> [UInt8] {
        let (data, name) = (given.context.data, try given.bytes(0))
        if let value = data[name] { return value }
        let key = "key '\(try given.string(0))'"
        if let denied = data.unreadable.first(where: { name.starts(with: $0.prefix) }) {
            throw EvaluationError("\(key) is not among the readable keys: \(denied.reason)")
        }
        throw EvaluationError(
            "\(key) not found; use 'getv' with a default value, or test with 'exists'")
    }

    private static func record(_ pair: TemplateData.Pair) -> Value {
        let type = Value.Element.pair.rawValue
        return .record(Record(type, ["Key": .text(pair.name), "Value": .text(pair.value)]))
    }

    private static func exists(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .truth(given.context.data[try given.bytes(0)] != nil)
    }

    /// Sorted by key.
    private static func gets(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .list(try matches(given).map(record), of: .pair)
    }

    /// Sorted by value.
    private static func getvs(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .strings(try matches(given).map(\.value).sorted { $0.lexicographicallyPrecedes($1) })
    }

    private static func matches(
        _ given: FunctionArguments
    ) throws(EvaluationError) -> [TemplateData.Pair] {
        let pattern = try KeyPattern(try given.bytes(0))
        var (found, work) = ([TemplateData.Pair](), 0)
        for pair in given.context.data.pairs(withPrefix: pattern.literalPrefix) {
            work += 1
            if pattern.matches(pair.name, work: &work) { found.append(pair) }
            try given.context.spend(work / Limits.perStep)
            work %= Limits.perStep
        }
        return found
    }

    /// The sorted names in a directory. `lsdir` returns only directories. As in confd, `ls` of a
    /// key returns the key's own name.
    private static func list(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let (path, data) = (try given.bytes(0), given.context.data)
        let includesKeys = given.name == "ls"
        var directory = path.isEmpty ? path : SlashPath.clean(path)
        if directory.last != .slash { directory.append(.slash) }
        let pairs = data.pairs(withPrefix: directory)
        try given.context.spend(pairs.count / Limits.perStep)
        var names: Set<ArraySlice<UInt8>> = []
        if includesKeys, data[path] != nil { names.insert(SlashPath.base(path)[...]) }
        for pair in pairs {
            let rest = pair.name.dropFirst(directory.count)
            let name = rest.prefix { $0 != .slash }
            if !name.isEmpty, includesKeys || name.count < rest.count { names.insert(name) }
        }
        return .strings(names.sorted { $0.lexicographicallyPrecedes($1) })
    }

    private static func services(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .strings(given.context.data.catalog.names.map(\.utf8))
    }

    /// The routable instances; see `Service.routable`.
    private static func service(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .list(given.context.data.catalog[try given.string(0)].routable.map(record), of: .any)
    }

    private static func record(_ instance: Instance) -> Value {
        let labels = instance.labels.map {
            Record.Field(name: Array($0.name.utf8), value: .string($0.value))
        }
        return .record(
            Record(
                "Instance",
                [
                    "Name": .string(instance.service), "Address": .string(instance.address),
                    "Port": .number(Int64(instance.port)), "Machine": .string(instance.machine),
                    "Unit": .string(instance.unit), "Zone": .string(instance.zone),
                    "Weight": .number(instance.weight == 0 ? 100 : Int64(instance.weight)),
                    "Tags": .strings(instance.tags.map(\.utf8)),
                    "Meta": .record(Record(map: labels)),
                ]))
    }
}
