import ArgumentParser
import Base
import Client
import CloudConfig
import ClusterModel
import Daemon
import EventLoop
import Join
import PlatformData
import Provisioner
import Wire

/// What martlet-provision@change.service runs.
struct ChangeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "change", abstract: "Carry out the operator's request to this machine.",
        discussion: """
            The daemon starts this for 'martlet provision --machines', and the 'martlet machine' commands. A change \
            is a trial: it is reverted if it fails, or if the operator's confirmation does not arrive \
            through a new connection to the store. If the store stays unreachable after the revert, the \
            machine reboots once.
            """)

    func run() throws { try ChangeRun().perform() }
}

/// One request, from reading it to the last report.
private final class ChangeRun {
    private let loop = Loop()
    private let log = Log(program: "martlet-provision")
    private let machine = ThisMachine.name
    /// Why the last call to the store has failed.
    private var storeFailure = ""

    func perform() throws {
        guard try finishEarlierRequest(),
            let request = read(ChangeRequest.key(of: machine)).flatMap(ChangeRequest.init),
            let answer = range(ChangeReport.key(of: machine)),
            answer.kvs.first.flatMap({ ChangeReport(decoding: $0.value) })?.id != request.id,
            send(ChangeReport(id: request.id, state: .accepted))
        else { return }
        log.info("request to \(request.action.rawValue): \(TerminalText.escape(request.source))")
        let timeout = Instant.Span.seconds(UInt64(request.jobSeconds))
        switch request.action {
        case .plan:
            let preview = try provisioner().preview(try source(of: request), asTrial: true)
            send(
                ChangeReport(
                    id: request.id, state: preview.outcome.hasFailed ? .failed : .done,
                    outcome: preview.outcome.json(
                        files: preview.files, limit: Limits.reportedContents)))
        case .apply:
            try conclude(
                request,
                try provisioner().apply(try source(of: request), timeout: timeout, asTrial: true))
        case .rollback:
            try conclude(
                request,
                try provisioner().rollback(
                    to: request.generation.map(Int.init), timeout: timeout, asTrial: true))
        case .reboot:
            let report = ChangeReport(id: request.id, state: .done)
            // Without the report in the store or on the disk, the next boot would repeat the request.
            if send(report) || OwedReport.load() == report { try provisioner().reboot() }
        case .promote:
            let outcome = try provisioner().promote(with: try source(of: request).text ?? [])
            write(outcome)
            send(ChangeReport(request.id, outcome.hasFailed ? .failed : .done, outcome))
        case .retire:
            try retire(request)
        case .reset:
            if let error = awaitConfirmation(
                of: request, ChangeReport(id: request.id, state: .trial))
            {
                send(ChangeReport(request.id, .failed, Provisioner.Outcome(diagnostics: [error])))
                return
            }
            send(ChangeReport(id: request.id, state: .done))
            write(try provisioner().reset(reboots: true))
        }
    }

    /// The machine's key is gone afterwards, so the report goes through a client that has it already.
    private func retire(_ request: ChangeRequest) throws {
        let client = StoreConnection.open(on: loop)
        defer { client?.close() }
        let outcome = try provisioner().retire()
        write(outcome)
        OwedReport.remove()
        let report = ChangeReport(request.id, outcome.hasFailed ? .failed : .done, outcome)
        let put = PutRequest(key: ChangeReport.key(of: machine), value: report.encoded)
        let policy = CallPolicy(timeout: Limits.changeCall, rounds: nil, mayRepeat: true)
        let result: Result<PutResponse, ClientFailure>? = client.map { client in
            client.wait { _ = client.put(put, policy, then: $0) }
        }
        if case .failure(let failure)? = result { log.warning("cannot report: \(failure.message)") }
    }

    private func provisioner() throws -> Provisioner { try Provisioner(root: nil, on: loop) }

    private func source(of request: ChangeRequest) throws -> SourceData {
        guard let text = read(ChangeRequest.textKey(of: machine)) else {
            let error = Diagnostic(.error, "cannot read the cloud-config from the store")
            send(ChangeReport(request.id, .failed, Provisioner.Outcome(diagnostics: [error])))
            throw error
        }
        return SourceData(name: request.source, text: text)
    }

    /// Reverts a trial that was interrupted, and sends the report that is missing. False if the store
    /// does not have it yet; the daemon then starts this again.
    private func finishEarlierRequest() throws -> Bool {
        let reason = "the machine or its provisioning restarted before the change was confirmed"
        let leftover = try provisioner().revertTrial(
            because: reason, timeout: Provisioner::Limits.jobs)
        if let leftover { write(leftover) }
        let owed = OwedReport.load()
        if let owed, owed.isFinal { return send(owed) }
        guard var report = owed ?? read(ChangeReport.key(of: machine)).flatMap(ChangeReport.init),
            !report.isFinal
        else {
            OwedReport.remove()
            return true
        }
        let current = try? provisioner().generations().current
        let hasSwitched = report.previousGeneration.map { $0 != current.map(Int64.init) ?? $0 }
        guard
            let end = ConfigTrial.end(
                interruptedBefore: leftover?.run,
                isInForce: report.state == .trial && hasSwitched == true, isReportOwed: owed != nil)
        else {
            report.state = .done
            return send(report)
        }
        let outcome = Provisioner.Outcome(
            diagnostics: [Diagnostic(.error, reason)] + (leftover?.errors ?? []))
        return try reportRevert(of: report.id, end, outcome)
    }

    // MARK: Trials

    /// Confirms or reverts the trial.
    private func conclude(_ request: ChangeRequest, _ applied: Provisioner.Outcome) throws {
        write(applied)
        var outcome = applied
        let current = (try? provisioner().generations().current) ?? 0
        let trial = ConfigTrial(
            applied: applied.run, isNewGeneration: current != applied.previousGeneration)
        if trial.onlySwitchesGeneration {
            outcome.changes.append("switch to generation \(current)")
        }
        for check in trial.checks where !outcome.hasFailed {
            guard let error = try failure(of: check, request, outcome) else { continue }
            log.error(error.description)
            outcome.diagnostics.append(error)
        }
        guard let error = outcome.errors.first else {
            try provisioner().confirmTrial()
            send(ChangeReport(request.id, .done, outcome))
            return
        }
        let reverted = try provisioner().revertTrial(
            because: error.description, timeout: .seconds(UInt64(request.jobSeconds)))
        if let reverted { write(reverted) }
        outcome.diagnostics += reverted?.errors ?? []
        try reportRevert(of: request.id, trial.end(after: reverted?.run), outcome)
    }

    private func failure(
        of check: ConfigTrial.Check, _ request: ChangeRequest, _ outcome: Provisioner.Outcome
    ) throws -> Diagnostic? {
        switch check {
        case .daemonHealth:
            // systemd-networkd and the units take up a change only after their jobs have ended.
            _ = loop.run(for: Limits.trialDelay) { false }
            return try healthFailure(of: outcome.restartedDaemons)
        case .confirmation:
            return awaitConfirmation(of: request, ChangeReport(request.id, .trial, outcome))
        }
    }

    /// A store is healthy if it answers a linearizable read, for which it must follow the leader.
    private func healthFailure(of daemons: [String]) throws -> Diagnostic? {
        let (provisioner, store) = (try provisioner(), Provisioner.storeUnit(of: machine))
        do throws(Diagnostic) {
            try provisioner.awaitHealth(of: daemons)
        } catch {
            return error
        }
        guard daemons.contains(store) else { return nil }
        let answer = range(
            ChangeRequest.key(of: machine), until: Loop.clock + Provisioner::Limits.daemonHealth,
            only: try Address(Join.endpoint("127.0.0.1", Join.storeClientPort)))
        guard answer == nil else { return nil }
        return Diagnostic(.error, "\(store) is not healthy with these settings: \(storeFailure)")
    }

    /// Reports the trial. Returns why it was not confirmed; nil if it was.
    private func awaitConfirmation(of request: ChangeRequest, _ report: ChangeReport) -> Diagnostic?
    {
        let deadline = Loop.clock + .seconds(UInt64(request.confirmationSeconds))
        send(report, until: deadline)
        while Loop.clock < deadline,
            let answer = range(ChangeRequest.key(of: machine), until: deadline)
        {
            guard let present = answer.kvs.first.flatMap({ ChangeRequest(decoding: $0.value) }),
                present.id == request.id
            else { return Diagnostic(.error, "the request was withdrawn before it was confirmed") }
            if present.isConfirmed { return nil }
            _ = loop.run(for: Limits.changePoll) { false }
        }
        return Diagnostic(
            .error,
            "no confirmation came through the cluster within \(request.confirmationSeconds) s")
    }

    /// A revert does not undo what a unit has done to the kernel, such as a firewall rule; a reboot does.
    /// The final report is on the disk before the reboot, and no later run reboots for such a report.
    @discardableResult
    private func reportRevert(
        of id: String, _ end: ConfigTrial.Revert, _ outcome: Provisioner.Outcome
    ) throws -> Bool {
        let state: ChangeReport.State = end.isReverted ? .reverted : .failed
        try? OwedReport.save(ChangeReport(id, state, outcome))
        guard end.mayReboot,
            range(ChangeRequest.key(of: machine), until: Loop.clock + Limits.revertGrace) == nil
        else { return send(ChangeReport(id, state, outcome)) }
        var outcome = outcome
        outcome.diagnostics.append(
            Diagnostic(
                .warning, "the machine rebooted, because the revert left the store unreachable"))
        try OwedReport.save(ChangeReport(id, state, outcome))
        log.warning("rebooting, because the store is still unreachable after the revert")
        try provisioner().reboot()
        return false
    }

    private func write(_ outcome: Provisioner.Outcome) {
        for change in outcome.changes { log.info(change) }
        for diagnostic in outcome.diagnostics {
            if diagnostic.kind == .error {
                log.error(diagnostic.description)
            } else {
                log.info(diagnostic.description)
            }
        }
    }

    // MARK: The store

    /// Nil if the store does not answer.
    private func range(
        _ key: [UInt8], until deadline: Instant = Loop.clock + Limits.changeCall,
        only endpoint: Address? = nil
    ) -> RangeResponse? {
        call(until: deadline, only: endpoint) { $0.range(RangeRequest(key: key), $1, then: $2) }
    }

    private func read(_ key: [UInt8]) -> [UInt8]? { range(key)?.kvs.first?.value }

    /// Whether the store has taken the report. If not, the next run sends a final one.
    @discardableResult
    private func send(
        _ report: ChangeReport, until deadline: Instant = Loop.clock + Limits.changeCall
    ) -> Bool {
        do {
            try OwedReport.save(report)
        } catch {
            log.warning("cannot save the report: \(error)")
        }
        let put = PutRequest(key: ChangeReport.key(of: machine), value: report.encoded)
        guard call(until: deadline, { $0.put(put, $1, then: $2) }) != nil else { return false }
        if report.isFinal { OwedReport.remove() }
        return true
    }

    /// Each call opens a connection: an old one can outlive a change that prevents new ones.
    private func call<Answer>(
        until deadline: Instant, only endpoint: Address? = nil,
        _ begin: (Client, CallPolicy, @escaping Client.Then<Answer>) -> Any
    ) -> Answer? {
        storeFailure = "this machine has not joined a cluster"
        while Loop.clock < deadline, let client = StoreConnection.open(on: loop, only: endpoint) {
            defer { client.close() }
            let policy = CallPolicy(
                timeout: min(deadline.since(Loop.clock), Limits.probe), rounds: nil, mayRepeat: true
            )
            let result: Result<Answer, ClientFailure> = client.wait {
                _ = begin(client, policy, $0)
            }
            switch result {
            case .success(let answer): return answer
            case .failure(let failure): storeFailure = failure.message
            }
            _ = loop.run(for: Limits.changePoll) { false }
        }
        log.warning("cannot use the store: \(storeFailure)")
        return nil
    }
}

extension ChangeReport {
    fileprivate init(_ id: String, _ state: State, _ outcome: Provisioner.Outcome) {
        self.init(id: id, state: state, outcome: outcome.json)
        previousGeneration = outcome.previousGeneration.map(Int64.init)
    }
}

extension Provisioner.Outcome {
    fileprivate var run: ConfigTrial.Run {
        .init(hasFailed: hasFailed, hasChanges: !changes.isEmpty)
    }
    fileprivate var errors: [Diagnostic] { diagnostics.filter { $0.kind == .error } }
}
