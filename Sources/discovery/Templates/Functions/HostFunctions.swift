/// confd's functions that read the environment, the clock, DNS and the file system.
enum HostFunctions {
    static let all: [String: Function] = [
        "getenv": Function(1...Int.max, getenv), "datetime": Function(0...0, datetime),
        "fileExists": Function(1...1, fileExists), "lookupSRV": Function(3...3, lookupSRV),
        "lookupIP": lookupIP { _ in true }, "lookupIPV4": lookupIP { !$0.contains(":") },
        "lookupIPV6": lookupIP { $0.contains(":") },
    ]

    /// The default also replaces an empty value.
    private static func getenv(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let fallback = given.values.count > 1 ? try given.bytes(1) : []
        let value = given.context.data.host.environment[try given.bytes(0)] ?? []
        return .text(value.isEmpty ? fallback : value)
    }

    private static func datetime(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .time(given.context.data.host.time)
    }

    private static func fileExists(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .truth(try given.context.answer(to: .fileExists(try given.string(0))) == .fileExists(true))
    }

    /// The addresses are sorted as strings.
    private static func lookupIP(_ isWanted: @escaping @Sendable (String) -> Bool) -> Function {
        Function(1...1) { given throws(EvaluationError) in
            let answer = try given.context.answer(to: .addresses(try given.string(0)))
            guard case .addresses(let all) = answer else { return .list([], of: .string) }
            return .strings(all.filter(isWanted).sorted().map(\.utf8))
        }
    }

    /// With an empty service and protocol, the name is looked up as it is. The records are sorted
    /// by the concatenation of their fields.
    private static func lookupSRV(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let (service, transport) = (try given.string(0), try given.string(1))
        let prefix = service.isEmpty && transport.isEmpty ? "" : "_\(service)._\(transport)."
        let answer = try given.context.answer(to: .services(prefix + (try given.string(2))))
        guard case .services(let records) = answer else { return .list([], of: .any) }
        let keyed = records.map { ("\($0.target)\($0.port)\($0.priority)\($0.weight)", $0) }
        return .list(keyed.sorted { $0.0 < $1.0 }.map { value(of: $1) }, of: .any)
    }

    private static func value(of record: HostData.ServiceRecord) -> Value {
        .record(
            Record(
                "net.SRV",
                [
                    "Target": .string(record.target), "Port": .number(Int64(record.port)),
                    "Priority": .number(Int64(record.priority)),
                    "Weight": .number(Int64(record.weight)),
                ]))
    }
}
