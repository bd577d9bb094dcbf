import CloudConfig

/// The first invariant of `CloudConfig` that `bytes` break. The fuzzer and the tests share it.
func brokenInvariant(_ bytes: [UInt8]) -> String? {
    let reading = Reading(bytes, variables: .examples)
    let conflicts = reading.draft.pathConflicts
    for diagnostic in reading.diagnostics + conflicts
    where diagnostic.message.unicodeScalars.contains(where: { $0.value < 0x20 }) {
        return "a message has a control character: \(diagnostic.message.debugDescription)"
    }
    guard let config = reading.config else { return nil }
    var machine = MachineFacts()
    machine.accounts = Accounts(passwd: "core:x:500:500::/home/core:/bin/bash")
    let plan = Plan(config, for: machine, naming: .leave)
    for path in plan.entries.map(\.path) {
        let components = Names.components(ofPath: path)
        guard Array(path.utf8) == components.flatMap({ [0x2F] + $0.utf8 }), !path.utf8.contains(0),
            !components.contains("."), !components.contains("..")
        else { return "the path \(path.debugDescription) is not canonical" }
    }
    guard Set(plan.entries.map(\.path)).count == plan.entries.count else {
        return "a path is planned twice"
    }
    var log = CommandLog()
    for unit in UnitRequests(config.units, changed: [], log: log).units { log.record(unit) }
    let again = UnitRequests(config.units, changed: [], log: CommandLog(log.text))
    return again.units.isEmpty ? nil : "a second apply repeats a command"
}
