package import UnitFiles

/// The options of a unit that the agent applies.
package struct Terms: Equatable, Sendable {
    package var retry = RetryPolicy()
    package var health: HealthPolicy?
    package var isExclusive = false
    package var secrets: [String] = []

    init() {}

    package init(_ text: String, of name: String) {
        guard let name = try? UnitName(name) else { return }
        let file = UnitFile(text)
        var faults: [UnitFault] = []
        let demand = Demand(file, of: name, &faults)
        retry = demand.retry
        health = demand.health
        isExclusive = demand.isExclusive
        secrets = demand.secrets
    }
}
