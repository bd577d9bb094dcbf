internal import Base
internal import Client
internal import CommandBase
internal import EventLoop
internal import Glibc
internal import Wire

/// Holds a lock or the leadership of an election: grants a lease, waits, holds and releases.
///
/// Ownership lasts while the lease is known to be alive and the key is not deleted. When it is
/// lost, the command that runs under it is terminated.
final class LockHolder {
    struct Ownership: Equatable {
        var key: [UInt8]
        var token: Int64
    }

    typealias Acquire = (
        Client, _ lease: Int64, CallPolicy, @escaping Client.Then<Ownership>
    ) -> RetriedCall

    private let session: CommandContext
    /// The action for error messages, as in "cannot lock 'deploy'".
    private let what: String
    /// What is held, as in "lost lock 'deploy'".
    private let subject: String
    private let ttl: Int64
    private var loss: String?
    private var keeper: LeaseKeeper?
    private var watch: Watch?

    init(_ session: CommandContext, _ what: String, subject: String, ttl: Int64) {
        self.session = session
        self.what = what
        self.subject = subject
        self.ttl = ttl
    }

    /// - Parameter lease: A lease that is kept alive elsewhere. If given, this returns as soon as
    /// ownership is acquired.
    func hold(_ lease: Int64? = nil, running command: [String], _ ask: Acquire) throws(CommandError)
    {
        guard (1...86_400).contains(ttl) else {
            throw .usage("--ttl must be between 1 and 86400 seconds, got \(ttl)")
        }
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        if let lease {
            show(try acquire(lease, interrupt, ask))
            return
        }
        let own = try grant()
        defer { release(own) }
        let ownership = try acquire(own, interrupt, ask)
        watchKey(ownership, after: ownership.token)
        if command.isEmpty {
            show(ownership)
            try holdUntilInterrupted(interrupt)
        } else {
            try run(command, ownership, interrupt)
        }
    }

    private func show(_ ownership: Ownership) {
        session.print(Rendering.json(ownership), or: Rendering.plainText(ownership))
        session.terminal.flush()
    }

    // MARK: Acquiring

    private func grant() throws(CommandError) -> Int64 {
        let asked = session.loop.now
        let answer: LeaseGrantResponse = try session.call(what) {
            $0.grant(LeaseGrantRequest(ttl: ttl), session.retryPolicy, then: $1)
        }
        keeper = LeaseKeeper(
            try session.client(), lease: answer.id, ttl: answer.ttl, granted: asked
        ) { [weak self] in self?.loss = "its lease could not be renewed: \($0)" }
        return answer.id
    }

    /// Waits for ownership until `--timeout` expires, or indefinitely without it.
    private func acquire(
        _ lease: Int64, _ interrupt: Interrupt, _ ask: Acquire
    ) throws(CommandError) -> Ownership {
        var outcome: Result<Ownership, ClientFailure>?
        let policy = CallPolicy(timeout: session.globalOptions.timeout?.span, rounds: nil)
        let call = ask(try session.client(), lease, policy) { outcome = $0 }
        while outcome == nil, !interrupt.came, loss == nil {
            _ = session.loop.run(for: .seconds(3_600)) {
                outcome != nil || interrupt.came || self.loss != nil
            }
        }
        guard let outcome else {
            call.cancel()
            throw .failed("cannot \(what): \(loss ?? "interrupted while waiting")")
        }
        guard !interrupt.came else { throw .failed("cannot \(what): interrupted") }
        switch outcome {
        case .success(let ownership): return ownership
        case .failure(let failure): throw session.commandError(what, failure)
        }
    }

    /// Watches the key, because deleting it revokes ownership.
    private func watchKey(_ ownership: Ownership, after revision: Int64) {
        guard let client = try? session.client() else { return }
        watch = client.watch(
            WatchRequest(key: ownership.key, startRevision: revision + 1, noPut: true),
            CallPolicy(timeout: nil, rounds: nil),
            onAnswer: { [weak self] answer in
                if !answer.events.isEmpty { self?.loss = "its key was deleted" }
            },
            then: { [weak self] failure in
                if failure.code == .compacted { self?.readKey(ownership) }
            })
    }

    /// The history since the key was made has been compacted, so its present state must tell.
    private func readKey(_ ownership: Ownership) {
        guard let client = try? session.client() else { return }
        let request = RangeRequest(key: ownership.key)
        client.range(request, CallPolicy(timeout: nil, rounds: nil)) { [weak self] outcome in
            guard let self, case .success(let answer) = outcome else { return }
            if answer.kvs.first?.createRevision == ownership.token {
                watchKey(ownership, after: answer.header?.revision ?? 0)
            } else {
                loss = "its key was deleted"
            }
        }
    }

    // MARK: Holding

    private func holdUntilInterrupted(_ interrupt: Interrupt) throws(CommandError) {
        while !interrupt.came, loss == nil {
            _ = session.loop.run(for: .seconds(3_600)) { interrupt.came || self.loss != nil }
        }
        if let loss { throw .failed("lost \(subject): \(loss)") }
    }

    private func run(
        _ command: [String], _ ownership: Ownership, _ interrupt: Interrupt
    ) throws(CommandError) {
        var exit: Child.Exit?
        let child = try start(command, ownership) { exit = $0 }
        interrupt.onCome = { [unowned interrupt] in child.kill(interrupt.number) }
        while exit == nil, loss == nil {
            _ = session.loop.run(for: .seconds(3_600)) { exit != nil || self.loss != nil }
        }
        guard let loss else { return try end(exit!) }
        child.kill(SIGTERM)
        _ = session.loop.run(for: Limits.killAfter) { exit != nil }
        child.kill(SIGKILL)
        _ = session.loop.run(for: Limits.killAfter) { exit != nil }
        throw .failed("lost \(subject): \(loss). The command was terminated")
    }

    private func start(
        _ command: [String], _ ownership: Ownership, _ onExit: @escaping (Child.Exit) -> Void
    ) throws(CommandError) -> Child {
        let environment = session.environment(adding: [
            ("MARTLET_LOCK_KEY", String(decoding: ownership.key, as: UTF8.self)),
            ("MARTLET_LOCK_TOKEN", String(ownership.token)),
        ])
        let program = Child.Program(
            command[0], Array(command.dropFirst()), environment: environment, input: .ours)
        do throws(LoopFailure) {
            return try Child.start(on: session.loop, program, onExit: onExit)
        } catch {
            throw .failed("cannot run '\(command[0])': \(error)")
        }
    }

    /// Exits with the command's exit code, or with 128 plus the signal number, as shells do.
    private func end(_ exit: Child.Exit) throws(CommandError) {
        let code: Int32 =
            switch exit {
            case .status(let code): code
            case .signal(let number): 128 + number
            }
        if code != 0 { throw CommandError(.exited(code), "") }
    }

    // MARK: Releasing

    /// Revokes the lease, which deletes the key. If that fails, the lease expires on its own.
    private func release(_ lease: Int64) {
        keeper?.close()
        watch?.cancel()
        guard let client = try? session.client() else { return }
        let policy = CallPolicy(timeout: CommandBase.Limits.releaseTimeout, mayRepeat: true)
        let outcome: Result<LeaseRevokeResponse, ClientFailure> = client.wait {
            client.revoke(LeaseRevokeRequest(id: lease), policy, then: $0)
        }
        if case .failure(let failure) = outcome, failure.code != .leaseNotFound {
            session.note(
                "cannot release \(subject) now: \(failure.message). Its lease expires "
                    + "within \(ttl)s"
            )
        }
    }
}
