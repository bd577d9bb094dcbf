import Base
import Client
import Daemon
import EventLoop
import SystemdBus
import Wire

/// Ensures that a unit with `Exclusive=` runs on at most one machine, even if this machine is
/// partitioned or this process hangs or is killed.
///
/// The machine holds a claim (a lock in the store, attached to a lease) for each such unit. Each
/// unit also has a systemd timer that stops it, and only a successful renewal of the lease restarts
/// that timer. So the unit has stopped here before another machine can acquire the claim:
///
///     renewal ── reply within 2 s ── `fuse` ── stop, SIGKILL 2 s later ── the lease expires
final class Fence {
    /// Seconds; a machine that begins anew finds its own again.
    private static let life: Int64 = 15
    /// An answer that took longer winds nothing up.
    private static let answer = Instant.Span.seconds(2)
    private static let beat = Instant.Span.seconds(3)
    /// Milliseconds that a beat may wait for those of others.
    private static let sharing: UInt32 = 250
    private static let fuse = 9

    private enum Claim: Equatable {
        /// → `locked` when nobody else has it.
        case waiting
        /// → `held` when its timer runs.
        case locked
        case held
    }

    private let client: Client
    private let options: Options
    private let log: Log
    private let bus: () -> SystemdBus?
    /// Nobody else runs the unit, and it may begin; or that is over.
    private let onChange: (_ unit: String, _ isHeld: Bool) -> Void
    private let lease: Int64
    private var isAlive = false
    private var isAsking = false
    private var claims: [String: Claim] = [:]
    private var ending: [String: String] = [:]
    private var lockCalls: [String: RetriedCall] = [:]
    /// Claims that are being given back; until then none of them can be had again.
    private var leaving: Set<String> = []
    private var timer: Timer?

    init(
        _ client: Client, _ options: Options, _ log: Log, bus: @escaping () -> SystemdBus?,
        onChange: @escaping (_ unit: String, _ isHeld: Bool) -> Void
    ) {
        self.client = client
        self.options = options
        self.log = log
        self.bus = bus
        self.onChange = onChange
        // The same in each life of this machine, so that its claims are its own after a new start.
        let seed = Hash64.of(Array("fence \(options.record.id) \(options.machine)".utf8))
        lease = Int64(seed >> 1) | 1
        timer = Timer(on: client.loop) { [weak self] _ in self?.keep() }
    }

    // MARK: Claims

    func claim(_ unit: String) {
        guard claims[unit] == nil else { return }
        claims[unit] = .waiting
        if isAlive { lock(unit) } else { keep() }
    }

    /// The unit has ended. The store may have a claim that is forgotten here: its timer has ended the unit, or
    /// this program began anew.
    func release(_ unit: String) {
        lockCalls.removeValue(forKey: unit)?.cancel()
        bus()?.enqueue(.stop, Fence.timer(of: unit)) { _ in }
        claims[unit] = nil
        leaving.insert(unit)
        let key = Fence.name(of: unit) + Array("/\(String(lease, radix: 16))".utf8)
        // Until it is heard: the lease lives on with other claims, and would keep this one for ever.
        let patience = CallPolicy(timeout: nil, rounds: nil, mayRepeat: true)
        client.unlock(UnlockRequest(key: key), patience) { [weak self] _ in
            guard let self else { return }
            leaving.remove(unit)
            if isAlive, claims[unit] == .waiting { lock(unit) }
        }
        if claims.isEmpty { timer?.stop() }
    }

    private static func name(of unit: String) -> [UInt8] { SystemKeys.unitLocks + Array(unit.utf8) }

    /// The state of what ends a unit. True when that begins, and when it is done.
    func hears(_ state: String, of unit: String) -> Bool {
        guard ending[unit] != state else { return false }
        ending[unit] = state == "inactive" ? nil : state
        guard state == "activating" || state == "active" else { return false }
        blown(unit)
        return true
    }

    private func blown(_ unit: String) {
        guard claims.removeValue(forKey: unit) != nil else { return }
        log.warning(
            "stopped exclusive unit '\(unit)': its lock in the store was not renewed in time"
        )
        lockCalls.removeValue(forKey: unit)?.cancel()
    }

    private func lock(_ unit: String) {
        guard !leaving.contains(unit) else { return }
        let request = LockRequest(name: Fence.name(of: unit), lease: lease)
        lockCalls[unit] = client.lock(request, CallPolicy(timeout: nil, rounds: nil)) {
            [weak self] outcome in
            guard let self else { return }
            lockCalls[unit] = nil
            switch outcome {
            case .success:
                claims[unit] = .locked
                keep()
            case .failure(.cancelled): break
            case .failure(let failure):
                if failure.code == .leaseNotFound { lose() }
                timer?.start(after: Fence.beat)
            }
        }
    }

    // MARK: The lease

    /// Keeps it alive, or asks for it anew when it has ended.
    private func keep() {
        guard !isAsking, !claims.isEmpty else { return }
        isAsking = true
        let sent = client.loop.now
        let patience = CallPolicy(timeout: Fence.answer)
        let request = LeaseKeepAliveRequest(id: lease, patienceMs: Fence.sharing)
        client.keepAlive(request, patience) { [weak self] outcome in
            guard let self else { return }
            switch outcome {
            case .success: kept(sent)
            case .failure(.cancelled): break
            case .failure(let failure) where failure.code == .leaseNotFound:
                lose()
                grant(sent)
            case .failure: rest(.seconds(1))
            }
        }
    }

    private func grant(_ sent: Instant) {
        let request = LeaseGrantRequest(ttl: Fence.life, id: lease)
        client.grant(request, CallPolicy(timeout: Fence.answer)) { [weak self] outcome in
            guard let self else { return }
            if case .success = outcome { kept(sent) } else { rest(.seconds(1)) }
        }
    }

    private func rest(_ span: Instant.Span) {
        isAsking = false
        timer?.start(after: span)
    }

    private func kept(_ sent: Instant) {
        isAlive = true
        rest(Fence.beat)
        let isFresh = client.loop.now.since(sent) <= Fence.answer
        for unit in claims.keys.sorted() {
            switch claims[unit]! {
            case .waiting: if lockCalls[unit] == nil { lock(unit) }
            case .locked, .held: if isFresh { wind(unit) }
            }
        }
    }

    /// Others may have the claims now; what is not had again in time is ended by its timer.
    private func lose() {
        guard isAlive else { return }
        isAlive = false
        for unit in claims.keys.sorted() where claims[unit] != .waiting {
            claims[unit] = .waiting
            onChange(unit, false)
        }
    }

    // MARK: The timers

    private static func timer(of unit: String) -> String { "martlet-fence@\(unit).timer" }

    /// The unit that this one of systemd's units has ended; nil when it is another.
    static func unit(endedBy name: String) -> String? {
        unit(in: name, ".service")
    }

    /// The unit that this one of systemd's will end; nil when it is another.
    static func unit(guardedBy name: String) -> String? {
        unit(in: name, ".timer")
    }

    private static func unit(in name: String, _ kind: String) -> String? {
        let stem = "martlet-fence@"
        guard name.hasPrefix(stem), name.hasSuffix(kind) else { return nil }
        return String(name.dropFirst(stem.count).dropLast(kind.count))
    }

    private func wind(_ unit: String) {
        guard let bus = bus() else { return }
        if claims[unit] == .locked {
            // What ended it before has nothing more to do.
            bus.enqueue(.stop, "martlet-fence@\(unit).service") { _ in }
        }
        bus.enqueue(.restart, Fence.timer(of: unit)) { [weak self] why in
            guard let self else { return }
            if let why {
                return log.error(
                    "cannot start exclusive unit '\(unit)': cannot start its fence timer: \(why)")
            }
            guard claims[unit] == .locked else { return }
            claims[unit] = .held
            onChange(unit, true)
        }
    }

    /// What systemd has to know before any of this; false when it knew already.
    static func install(_ options: Options) throws(SmallFile.Fault) -> Bool {
        let control = options.owner == .user ? "/usr/bin/systemctl --user" : "/usr/bin/systemctl"
        let timer = """
            [Unit]
            Description=Ends %i unless this machine renews its claim on it
            [Timer]
            OnActiveSec=\(fuse)s
            AccuracySec=100ms
            RemainAfterElapse=no

            """
        let service = """
            [Unit]
            Description=Has ended %i, which another machine may run from now on
            [Service]
            Type=oneshot
            RemainAfterExit=yes
            ExecStart=-/usr/bin/timeout 2 \(control) stop %i
            ExecStart=-\(control) kill --signal=KILL %i
            ExecStart=-\(control) stop %i

            """
        var isNew = false
        for (kind, text) in [("timer", timer), ("service", service)] {
            let path = "\(options.units)/martlet-fence@.\(kind)"
            let bytes = Array(text.utf8)
            if (try? SmallFile.read(path, limit: 4096)) == bytes { continue }
            try SmallFile.replace(path, bytes)
            isNew = true
        }
        return isNew
    }

    /// Units go on for as long as their timers let them; who follows winds those up again.
    func close() {
        timer?.close()
        for errand in lockCalls.values { errand.cancel() }
    }
}
