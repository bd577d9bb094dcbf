import ArgumentParser
import Base
import Client
import CloudConfig
import ClusterModel
import Daemon
import DataSources
import EventLoop
import Join
import Provisioner
import Wire

/// What martlet-provision@change.service runs.
struct ChangeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "change", abstract: "Carry out the operator's request to this machine.",
        discussion: """
            The daemon starts this for 'martlet provision --machines' and 'martlet machine reset'. A change \
            is a trial: it is reverted if it fails, or if the operator's confirmation does not arrive \
            through a new connection to the store.
            """)

    func run() throws { try ChangeRun().perform() }
}

/// One request, from reading it to the last report.
private final class ChangeRun {
    private let loop = Loop()
    private let log = Log(program: "martlet-provision")
    private let machine = ThisMachine.name

    func perform() throws {
        let jobs = Provisioner::Limits.jobs
        let leftover = try provisioner().revertTrial(
            because: "the run that applied it was interrupted", timeout: jobs)
        if let leftover { write(leftover) }
        guard let request = read(ChangeRequest.key(of: machine)).flatMap(ChangeRequest.init) else {
            return
        }
        if let report = read(ChangeReport.key(of: machine)).flatMap(ChangeReport.init),
            report.id == request.id
        {
            if [.accepted, .trial].contains(report.state) { send(request, .reverted, leftover) }
            return
        }
        guard send(request, .accepted) else { return }
        log.info("request to \(request.action.rawValue): \(TerminalText.escape(request.source))")
        let timeout = Instant.Span.seconds(UInt64(request.jobSeconds))
        switch request.action {
        case .plan:
            let preview = try provisioner().preview(try source(of: request))
            send(
                request, preview.outcome.hasFailed ? .failed : .done,
                json: preview.outcome.json(files: preview.files, limit: Limits.reportedContents))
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
            send(request, .done)
            _ = Systemctl(loop: loop).run(["--no-block", "reboot"])
        case .reset:
            guard awaitConfirmation(of: request, nil) else { return }
            send(request, .done)
            write(try provisioner().reset(reboots: true))
        }
    }

    private func provisioner() throws -> Provisioner { try Provisioner(root: nil, on: loop) }

    private func source(of request: ChangeRequest) throws -> SourceData {
        guard let text = read(ChangeRequest.textKey(of: machine)) else {
            let error = Diagnostic(.error, "cannot read the cloud-config from the store")
            send(request, .failed, Provisioner.Outcome(diagnostics: [error]))
            throw error
        }
        return SourceData(name: request.source, text: text)
    }

    /// Confirms or reverts the trial.
    private func conclude(_ request: ChangeRequest, _ applied: Provisioner.Outcome) throws {
        write(applied)
        // systemd-networkd and the units take up a change only after their jobs have ended.
        if !applied.changes.isEmpty, !applied.hasFailed {
            _ = loop.run(for: Limits.trialDelay) { false }
        }
        if !applied.hasFailed, applied.changes.isEmpty || awaitConfirmation(of: request, applied) {
            try provisioner().confirmTrial()
            send(request, .done, applied)
            return
        }
        let reason =
            applied.diagnostics.first { $0.kind == .error }?.description
            ?? "no confirmation came through the cluster within \(request.confirmationSeconds) s"
        var outcome = applied
        let timeout = Instant.Span.seconds(UInt64(request.jobSeconds))
        let reverted = try provisioner().revertTrial(because: reason, timeout: timeout)
        if let reverted { write(reverted) }
        if !applied.hasFailed { outcome.diagnostics.append(Diagnostic(.error, reason)) }
        outcome.diagnostics += reverted?.diagnostics.filter { $0.kind == .error } ?? []
        let isReverted = reverted?.hasFailed == false && !applied.changes.isEmpty
        send(request, isReverted ? .reverted : .failed, outcome)
    }

    private func awaitConfirmation(of request: ChangeRequest, _ outcome: Provisioner.Outcome?)
        -> Bool
    {
        let deadline = Loop.clock + .seconds(UInt64(request.confirmationSeconds))
        let report = ChangeReport(id: request.id, state: .trial, outcome: outcome?.json ?? .null)
        let put = PutRequest(key: ChangeReport.key(of: machine), value: report.encoded)
        guard call(until: deadline, { $0.put(put, $1, then: $2) }) != nil else { return false }
        while Loop.clock < deadline {
            let present = read(ChangeRequest.key(of: machine), until: deadline).flatMap(
                ChangeRequest.init)
            guard let present, present.id == request.id else { return false }
            if present.isConfirmed { return true }
            _ = loop.run(for: Limits.changePoll) { false }
        }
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

    private func read(_ key: [UInt8], until deadline: Instant = Loop.clock + Limits.changeCall)
        -> [UInt8]?
    {
        call(until: deadline) { $0.range(RangeRequest(key: key), $1, then: $2) }?.kvs.first?.value
    }

    @discardableResult
    private func send(
        _ request: ChangeRequest, _ state: ChangeReport.State,
        _ outcome: Provisioner.Outcome? = nil, json: JSON? = nil
    ) -> Bool {
        let report = ChangeReport(
            id: request.id, state: state, outcome: json ?? outcome?.json ?? .null)
        let put = PutRequest(key: ChangeReport.key(of: machine), value: report.encoded)
        return call(until: Loop.clock + Limits.changeCall) { $0.put(put, $1, then: $2) } != nil
    }

    /// Each call opens a connection: an old one can outlive a change that prevents new ones.
    private func call<Answer>(
        until deadline: Instant, _ begin: (Client, CallPolicy, @escaping Client.Then<Answer>) -> Any
    ) -> Answer? {
        var reason = "this machine has not joined a cluster"
        while Loop.clock < deadline, let client = StoreConnection.open(on: loop) {
            defer { client.close() }
            let policy = CallPolicy(
                timeout: min(deadline.since(Loop.clock), Limits.probe), rounds: nil, mayRepeat: true
            )
            let result: Result<Answer, ClientFailure> = client.wait {
                _ = begin(client, policy, $0)
            }
            switch result {
            case .success(let answer): return answer
            case .failure(let failure): reason = failure.message
            }
            _ = loop.run(for: Limits.changePoll) { false }
        }
        log.warning("cannot use the store: \(reason)")
        return nil
    }
}
