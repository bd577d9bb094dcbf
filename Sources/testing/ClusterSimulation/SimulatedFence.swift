import Base
import Simulation
import Wire

/// A hand-written copy of martlet-scheduler's fence: the claims on `Exclusive=` units, and the
/// systemd timers that stop a unit whose claim is not renewed.
final class SimulatedFence {
    private enum Claim: Equatable {
        case waiting
        case locked
        case held
    }

    private let process: Process
    var onChange: (_ unit: String, _ isHeld: Bool) -> Void = { _, _ in }
    /// The same across restarts of this machine.
    private let lease: Int64
    private var isAlive = false
    private var isAsking = false
    private var claims: [String: Claim] = [:]
    private var locking: Set<String> = []
    /// Claims that are being released. They cannot be acquired again until that completes.
    private var leaving: Set<String> = []
    private let alarm: Alarm

    private static let leaseTTL: UInt64 = 15
    private static let replyTimeout = Instant.Span.seconds(2)
    private static let renewalInterval = Instant.Span.seconds(3)

    init(_ process: Process) {
        self.process = process
        lease = 1 << 40 + Int64(process.node.number)
        alarm = Alarm(process)
        process.atEnd { [weak self] in self?.onChange = { _, _ in } }
    }

    private static func key(_ unit: String) -> [UInt8] { SystemKeys.unitLocks + Array(unit.utf8) }

    func claim(_ unit: String) {
        guard claims[unit] == nil else { return }
        claims[unit] = .waiting
        if process.world.scenario.injectedBug == .noClaims { return onChange(unit, true) }
        if isAlive { lock(unit) } else { renew() }
    }

    func release(_ unit: String) {
        locking.remove(unit)
        process.node.systemd.setFenceTimer(unit, false)
        claims[unit] = nil
        leaving.insert(unit)
        process.ask(for: .seconds(1_000_000)) { [lease] in
            $0.leave(SimulatedFence.key(unit), lease)
        } then: { [self] _ in
            leaving.remove(unit)
            if isAlive, claims[unit] == .waiting { lock(unit) }
        }
        if claims.isEmpty { alarm.stop() }
    }

    func timerFired(_ unit: String) {
        claims[unit] = nil
        locking.remove(unit)
    }

    private func lock(_ unit: String) {
        guard !leaving.contains(unit), locking.insert(unit).inserted else { return }
        ask(unit)
    }

    private func ask(_ unit: String) {
        process.ask { [self] in
            // `release` cancels the call, so that no retry of it arrives after the unlock.
            locking.contains(unit) ? $0.enqueue(for: SimulatedFence.key(unit), lease) : nil
        } then: { [self] answer in
            guard locking.contains(unit), claims[unit] == .waiting else { return }
            guard let place = answer, let place else {
                locking.remove(unit)
                if answer != nil { leaseLost() }
                return alarm.set(at: process.now + SimulatedFence.renewalInterval) { [self] in
                    renew()
                }
            }
            guard place.isFirst else {
                return process.after(.milliseconds(250)) { [self] in
                    if locking.contains(unit) { ask(unit) }
                }
            }
            locking.remove(unit)
            claims[unit] = .locked
            renew()
        }
    }

    // MARK: Lease

    private func renew() {
        guard !isAsking, !claims.isEmpty else { return }
        isAsking = true
        let sent = process.now
        let world = process.world
        process.ask(for: SimulatedFence.replyTimeout) { [lease] in
            $0.renew(lease, at: world.now)
        } then: {
            [self] isThere in
            switch isThere {
            case true?: renewed(sent)
            case false?:
                leaseLost()
                grant(sent)
            case nil: scheduleRenewal(.seconds(1))
            }
        }
    }

    private func grant(_ sent: Instant) {
        let world = process.world
        process.ask(for: SimulatedFence.replyTimeout) { [lease] in
            $0.grant(seconds: SimulatedFence.leaseTTL, id: lease, at: world.now)
        } then: { [self] granted in
            if let granted, granted != nil { renewed(sent) } else { scheduleRenewal(.seconds(1)) }
        }
    }

    private func scheduleRenewal(_ span: Instant.Span) {
        isAsking = false
        alarm.set(at: process.now + span) { [self] in renew() }
    }

    private func renewed(_ sent: Instant) {
        isAlive = true
        scheduleRenewal(SimulatedFence.renewalInterval)
        let isFresh = process.now.since(sent) <= SimulatedFence.replyTimeout
        for unit in claims.keys.sorted() {
            switch claims[unit]! {
            case .waiting: lock(unit)
            case .locked, .held: if isFresh { restartTimer(unit) }
            }
        }
    }

    private func leaseLost() {
        guard isAlive else { return }
        isAlive = false
        for unit in claims.keys.sorted() where claims[unit] != .waiting {
            claims[unit] = .waiting
            onChange(unit, false)
        }
    }

    private func restartTimer(_ unit: String) {
        process.node.systemd.setFenceTimer(unit, true)
        guard claims[unit] == .locked else { return }
        claims[unit] = .held
        onChange(unit, true)
    }
}
