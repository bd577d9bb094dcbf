import Base
import Client
import Daemon
import EventLoop
import Ingress
import SystemdBus
import Wire

/// Performs the effects of `FloatingAddress` with the store, ip(8) and arping(8).
final class FloatingAddressHolder {
    /// Why this machine cannot have the address.
    private(set) var failure: String?

    private let client: Client
    private let machine: String
    private let log: Log
    private var core: FloatingAddress
    private var placement: FloatingAddress.Placement?
    private var lookup: (address: String, at: Instant)?
    private var lease: Int64?
    /// The key is on `lease`.
    private var hasKey = false
    /// The commands for the address run one after another.
    private var commands: [[String]] = []
    private var onIdle: (() -> Void)?

    /// A claim must end well within the address's lifetime.
    private static let policy = CallPolicy(timeout: .milliseconds(1_500), mayRepeat: true)
    private static let lookupInterval = Instant.Span.seconds(10)

    init(_ client: Client, machine: String, _ log: Log) {
        (self.client, self.machine, self.log) = (client, machine, log)
        core = FloatingAddress(machine: machine)
    }

    /// `address` is empty if there is none, or if this machine does not serve.
    func tick(address: String, holder: String?) {
        let now = client.loop.now
        if holder != machine { hasKey = false }
        if address.isEmpty {
            (placement, lookup, failure) = (nil, nil, nil)
        } else if lookup?.address != address
            || now.since(lookup?.at ?? .zero) >= FloatingAddressHolder.lookupInterval
        {
            lookup = (address, now)
            findLink(of: address)
        }
        send(.tick(wanted: placement?.address == address ? placement : nil, holder: holder))
    }

    /// A restart leaves the address in place, because the next process renews it in time.
    func close(then done: @escaping () -> Void) {
        guard let held = core.held, !SystemdBus.isRestart else { return done() }
        _ = core.step(.tick(wanted: nil, holder: nil))
        onIdle = { [self] in resign(then: done) }
        perform(.remove(held))
    }

    private func findLink(of address: String) {
        Subprocess.start(["ip", "-o", "-4", "address", "show"], on: client.loop) { [self] result in
            guard result.status == 0 else {
                failure = result.errors
                return
            }
            guard FileStamp(of: "/usr/bin/arping") != nil else {
                failure = "arping is not installed; install the package 'iputils-arping'"
                return
            }
            do throws(FloatingAddress.Unplaceable) {
                placement = try FloatingAddress.placement(of: address, in: result.output)
                failure = nil
            } catch {
                (placement, failure) = (nil, error.reason)
            }
        }
    }

    private func send(_ event: FloatingAddress.Event) {
        let before = core.held
        for effect in core.step(event) { perform(effect) }
        guard core.held != before, let address = (core.held ?? before)?.address else { return }
        log.notice("\(core.held == nil ? "gave up" : "took") the floating address \(address)")
    }

    private func perform(_ effect: FloatingAddress.Effect) {
        switch effect {
        case .claim: claim()
        case .resign: resign {}
        case .assign(let place):
            let lifetime = String(FloatingAddress.lifetimeSeconds)
            enqueue(
                ["ip", "address", "replace", place.address + "/32", "dev", place.link]
                    + ["label", place.label, "valid_lft", lifetime, "preferred_lft", lifetime])
        case .remove(let place):
            enqueue(["ip", "address", "delete", place.address + "/32", "dev", place.link])
        case .announce(let place):
            enqueue(["arping", "-q", "-U", "-c", "1", "-I", place.link, place.address])
        case .probe(let place):
            // It exits with 1 if another machine answers.
            let words = [
                "arping", "-q", "-D", "-c", "1", "-w", "1", "-I", place.link, place.address,
            ]
            Subprocess.start(words, on: client.loop) { [self] in
                send(.probed(isTaken: $0.status == 1))
            }
        }
    }

    private func enqueue(_ words: [String]) {
        commands.append(words)
        if commands.count == 1 { runNext() }
    }

    /// A machine that cannot add the address leaves it to the others until its next lookup.
    private func runNext() {
        guard let words = commands.first else { return onIdle.take()?() ?? () }
        Subprocess.start(words, on: client.loop) { [self] result in
            if result.status != 0, words.contains("replace") {
                (placement, failure) = (nil, result.errors)
            }
            commands.removeFirst()
            runNext()
        }
    }

    // MARK: The store

    private func claim() {
        let policy = FloatingAddressHolder.policy
        guard let id = lease else {
            client.grant(LeaseGrantRequest(ttl: FloatingAddress.leaseSeconds), policy) { [self] in
                guard case .success(let answer) = $0 else { return send(.claimed(.unknown)) }
                (lease, hasKey) = (answer.id, false)
                putKey(on: answer.id)
            }
            return
        }
        client.keepAlive(LeaseKeepAliveRequest(id: id), policy) { [self] outcome in
            switch outcome {
            case .success: if hasKey { send(.claimed(.granted)) } else { putKey(on: id) }
            case .failure(let failure):
                if failure.code == .leaseNotFound { lease = nil }
                send(.claimed(.unknown))
            }
        }
    }

    /// The key may still be on the lease of this machine's last process.
    private func putKey(on lease: Int64) {
        let (key, name) = (SystemKeys.floatingAddress, Array(machine.utf8))
        let put = [Operation(operation: .put(PutRequest(key: key, value: name, lease: lease)))]
        let ifOwn = TxnRequest(
            compare: [Compare(target: .value, key: key, value: name)], success: put)
        let request = TxnRequest(
            compare: [Compare(target: .mod, key: key, number: 0)], success: put,
            failure: [Operation(operation: .txn(ifOwn))])
        client.transact(request, FloatingAddressHolder.policy) { [self] outcome in
            guard case .success(let answer) = outcome else { return send(.claimed(.unknown)) }
            hasKey = answer.succeeded
            if case .txn(let nested)? = answer.responses.first?.response {
                hasKey = nested.succeeded
            }
            send(.claimed(hasKey ? .granted : .refused))
        }
    }

    private func resign(then done: @escaping () -> Void) {
        guard let id = lease.take() else { return done() }
        client.revoke(LeaseRevokeRequest(id: id), FloatingAddressHolder.policy) { _ in done() }
    }
}
