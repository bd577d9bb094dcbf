package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Daemon
internal import Diagnostics
internal import EventLoop
internal import Glibc
internal import Problems
internal import Wire

package struct SupportBundleVerb: Verb {
    package static let clusterCheck = ClusterCheck.Policy.note
    package static let examples = [
        Example("Collect what is needed to look into a problem", "martlet support-bundle"),
        Example("With the logs of a day", "martlet support-bundle bundle.tar --since 24h"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "support-bundle", "Collect health, events, configuration and logs into one archive.",
            more: """
                It asks all machines at once, also while the store has no quorum, and lists what it \
                could not collect. The archive has the logs of Martlet's daemons, but not those of \
                applications. Keys, tokens, passwords, secrets and the values of environment \
                variables are left out, and removed from the logs.

                Machines answer only to the certificate of the user 'root'. Run as root on a \
                machine, the command also collects that machine without one. Each machine has 30 \
                seconds, or --timeout.
                """)
    }
    @Argument(help: "The tar file to create. Default: martlet-support-TIME.tar.")
    package var file: String?
    @Option(help: ArgumentHelp("How far back the logs go. Default: 24h.", valueName: "duration"))
    package var since: DurationArgument?
    @Option(
        help: ArgumentHelp(
            "Also ask the machine at this address, such as a worker while no member runs. Repeatable.",
            valueName: "host[:port]"))
    package var address: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    private static let defaultSince = Instant.Span.seconds(24 * 3_600)

    package func perform(_ session: CommandContext) throws(CommandError) {
        let now = Loop.wallClock
        let stamp = UTC.text(seconds: now.nanoseconds / 1_000_000_000).filter { !":-".contains($0) }
        let path = file ?? "martlet-support-\(stamp).tar"
        let named = try address.map { (text) throws(CommandError) in try parse(text) }
        // A path that cannot be used is reported before the wait.
        try Descriptor.writeNew(path, [], mode: 0o600)
        Descriptor.remove(path)
        var (bundle, targets) = try readCluster(session, at: now)
        for address in named where !targets.contains(where: { $0.address == address }) {
            targets.append(.init(name: nil, address: address))
        }
        try collect(targets, into: &bundle, session)
        for omission in bundle.omissions where !session.isJSON || bundle.isEmpty {
            session.note(TerminalText.escape("missing: \(omission.item): \(omission.reason)"))
        }
        guard !bundle.isEmpty else {
            throw .failed(
                "nothing was collected, and no file was written: neither the store nor a machine has "
                    + "answered. Check the certificate, or run this as root on a machine")
        }
        let archive = bundle.finished
        try Descriptor.writeNew(path, archive, mode: 0o600)
        session.print(
            Rendering.object([
                ("file", .string(path)), ("bytes", .integer(Int64(archive.count))),
                ("machines", .array(bundle.machines.sorted().map { .string($0) })),
                ("missing", bundle.omissionsJSON),
            ]), or: "wrote '\(path)' with \(Formatting.count(bundle.machines.count, "machine"))")
    }

    private func parse(_ text: String) throws(CommandError) -> Address {
        do throws(Address.Fault) {
            return try Address(text, defaultPort: StoreRecords.machinePort)
        } catch {
            throw .usage("invalid address '\(text)' in --address: \(error)")
        }
    }

    /// Returns the bundle with the cluster's part, and the machines to ask.
    private func readCluster(
        _ session: CommandContext, at now: Instant
    ) throws(CommandError) -> (SupportBundle, [MachineSurvey.Target]) {
        let client = try session.client()
        var read: StoreRecords?
        StoreRecords.read(with: client, session.retryPolicy) { read = $0 }
        let health = try ClusterHealth(session, in: nil)
        while read == nil { _ = session.loop.run(for: .seconds(3_600)) { read != nil } }
        let records = read!
        var bundle = SupportBundle(records.redactor, at: now)
        bundle.add(
            "bundle.json",
            Rendering.object([
                ("time", .string(UTC.text(now))), ("martlet", .string(Program.version)),
            ]))
        bundle.add("cluster/health.json", .object(health.json))
        if let gap = health.gap { bundle.omit("a part of cluster/health.json", because: gap) }
        records.add(to: &bundle, members: health.store)
        for machine in records.machines where machine.address == nil {
            bundle.omit("machine '\(machine.name)'", because: "its address is not known")
        }
        let stores = MachineSurvey.stores(
            listed: health.store.members.flatMap(\.clientAddresses), configured: client.addresses)
        return (bundle, MachineSurvey.targets(machines: records.machines, stores: stores))
    }

    private func collect(
        _ targets: [MachineSurvey.Target], into bundle: inout SupportBundle,
        _ session: CommandContext
    ) throws(CommandError) {
        let timeout = min(
            globalOptions.timeout?.span ?? Diagnostics::Limits.machineTime,
            Diagnostics::Limits.longestMachineTime)
        let request = MachineDiagnosticsRequest(
            logSeconds: (since?.span ?? Self.defaultSince).nanoseconds / 1_000_000_000,
            timeoutSeconds: UInt32(max(1, timeout.nanoseconds / 1_000_000_000)))
        var (result, failures) = (bundle, [(MachineSurvey.Target, ClientFailure)]())
        let survey = MachineSurvey(targets, request, with: try session.client()) {
            target, outcome in
            switch outcome {
            case .success(let part): result.add(part, from: target.address.description)
            case .failure(let failure): failures.append((target, failure))
            }
        }
        while !session.loop.run(for: .seconds(3_600), until: { survey.isFinished }) {}
        if !result.machines.contains(ThisMachine.name), let part = collectHere(request, session) {
            result.add(part, from: "local")
        }
        for (target, failure) in failures where !result.machines.contains(target.name ?? "") {
            let reason =
                failure.code == .unknownMethod
                ? "its release cannot collect diagnostics" : failure.message
            result.omit(
                target.name.map { "machine '\($0)'" } ?? "the machine at \(target.address)",
                because: reason)
        }
        bundle = result
    }

    /// Only root can read the files whose secrets must be redacted.
    private func collectHere(
        _ request: MachineDiagnosticsRequest, _ session: CommandContext
    ) -> MachineDiagnosticsResponse? {
        let paths = MachinePaths()
        guard geteuid() == 0,
            [paths.assignments, paths.provisioning].contains(where: Descriptor.exists)
        else { return nil }
        var part: MachineDiagnosticsResponse?
        let collector = MachineCollector(
            machine: ThisMachine.name, software: "martlet/\(Program.version)", paths,
            on: session.loop)
        collector.collect(request) { part = $0 }
        while !session.loop.run(for: .seconds(3_600), until: { part != nil }) {}
        return part
    }
}
