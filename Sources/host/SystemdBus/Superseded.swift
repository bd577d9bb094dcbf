// The calls that the scheduler's agent still uses. They drop errors; use the ones that they wrap.
extension SystemdBus {
    package func list(then: @escaping ([Unit]) -> Void) {
        listUnits { [self] result in
            switch result {
            case .success(let units): then(units)
            case .failure(let failure): lose(failure.description)
            }
        }
    }

    package func group(of service: String, then: @escaping (String?) -> Void) {
        controlGroup(of: service) { then(try? $0.get()) }
    }

    package func enqueue(_ type: JobType, _ unit: String, then: @escaping (String?) -> Void) {
        var isQueued = false
        let onQueued = {
            isQueued = true
            then(nil)
        }
        runJob(type, unit, onQueued: onQueued) {
            if !isQueued, $0.failure?.kind != .disconnected { then($0.failure?.description) }
        }
    }

    package func reload(then: @escaping (String?) -> Void) {
        daemonReload { if $0.failure?.kind != .disconnected { then($0.failure?.description) } }
    }
}
