internal import Base
internal import CloudConfig
internal import Daemon
internal import DataSources
internal import EventLoop
internal import PlatformData

/// Provisioning at boot.
extension Provisioner {
    package enum BootEvent: Sendable {
        /// The boot is held up, for this reason.
        case waiting(String)
        /// The daemons may start, and this has happened so far. Unit jobs follow.
        case ready(Outcome)
    }

    /// Exists once the boot unit has run.
    static let bootMarker = Records.runtimeDirectory + "/booted"

    /// Applies a new or changed boot source; otherwise, or if that fails, restores the stored
    /// cloud-config. Returns the name of the source with the outcome.
    package func boot(_ notify: @escaping (BootEvent) -> Void) -> (source: String, outcome: Outcome)
    {
        do throws(Diagnostic) {
            try checkPrivileges()
            let lock = try lock()
            try tree.write(
                Plan.Entry(path: Provisioner.bootMarker, content: .file([], mode: 0o600)))
            try finishReset()
            try loadState()
            try adoptStoredText()
            var requests = try revert(
                because: "the machine rebooted before it was confirmed", mode: .firstBoot)
            if requests == nil { requests = applyBootSource(notify) }
            if requests == nil { requests = try applyStored(notify) }
            if requests == nil { try failBoot() }
            lock.release()
            if let requests {
                notify(.ready(outcome))
                try finish(requests, timeout: Limits.bootJobs)
            }
        } catch {
            outcome.diagnostics.append(error)
            try? holdBackDaemons()
        }
        return (state.source, outcome)
    }

    /// Nil when there is nothing new, or when it failed.
    private func applyBootSource(_ notify: @escaping (BootEvent) -> Void) -> UnitRequests? {
        do throws(Diagnostic) {
            guard let source = try findSource(notify) else { return nil }
            adoptNetwork(of: source, .boot)
            try adopt(source.metadata)
            guard let text = source.text else { return nil }
            if try records.text(.boot) != text {
                (state.source, state.isBootPending) = (source.name, true)
                try saveState(.applying)
                try records.save(text, as: .boot)
            }
            guard state.isBootPending || !tree.exists(Records.Copy.applied.path) else { return nil }
            state.source = source.name
            return attempt(text, source: source.name, mode: .firstBoot, notify)
        } catch {
            outcome.diagnostics.append(error)
            return nil
        }
    }

    /// A source that does not answer delays a provisioned machine only briefly, and does not fail its boot.
    private func findSource(_ notify: @escaping (BootEvent) -> Void) throws(Diagnostic)
        -> SourceData?
    {
        let isProvisioned = tree.exists(Records.Copy.applied.path)
        var sources = try DataSources(
            root: nil, patience: isProvisioned ? Limits.laterFetch : Limits.firstFetch, on: loop)
        sources.report = { [self] in
            if $0.kind == .note {
                notify(.waiting($0.message))
            } else {
                outcome.diagnostics.append($0)
            }
        }
        do throws(Diagnostic) {
            return try sources.find()
        } catch {
            guard isProvisioned else { throw error }
            outcome.diagnostics.append(
                Diagnostic(.warning, "\(error.message); the stored cloud-config is used"))
            return nil
        }
    }

    /// A machine that never had a cloud-config gets an empty one, unless its source failed.
    private func applyStored(_ notify: (BootEvent) -> Void) throws(Diagnostic) -> UnitRequests? {
        guard let text = try records.text(.applied) else {
            guard !outcome.hasFailed else { return nil }
            return attempt(Provisioner.emptyText, source: "none", mode: .firstBoot, notify)
        }
        let mode: Mode = state.result == .written ? .firstBoot : .laterBoot
        return attempt(text, source: state.appliedSource ?? "unknown", mode: mode, notify)
    }

    private func attempt(
        _ text: [UInt8], source: String, mode: Mode, _ notify: (BootEvent) -> Void
    ) -> UnitRequests? {
        do throws(Diagnostic) {
            guard let reading = validate(text) else {
                try addKeys(of: text)
                return nil
            }
            try awaitNetwork(reading, text: text, mode: mode, notify)
            return try converge(text, reading, source: source, mode: mode)
        } catch {
            outcome.diagnostics.append(error)
            return nil
        }
    }

    private func failBoot() throws(Diagnostic) {
        if state.appliedSource == nil { state.isBootPending = true }
        try holdBackDaemons()
        try saveState(.failed)
    }

    /// A machine that was never provisioned must not found a cluster of its own, even if
    /// martlet.target is enabled.
    private func holdBackDaemons() throws(Diagnostic) {
        guard !tree.exists(Records.Copy.applied.path), try stores().isEmpty else { return }
        try systemctl.stopDaemons(hostName: try facts().hostName)
    }
}
