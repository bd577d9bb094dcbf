internal import Base
internal import Client
package import ClusterModel
internal import ClusterOperations
internal import EventLoop
package import Logs
internal import UnitFiles
package import Wire

/// Reads logs from all machines that may have some, and merges them by time.
package final class JournalReader {
    package enum Machines: Equatable {
        /// Units move, and their logs stay.
        case all
        /// Those that have one of the units now, or had the last run of a job.
        case current
        case named(String)
        /// All are asked for their requests. These serve domains now; nil stands for all.
        case ingress([String]?)
    }

    /// A machine whose lines are missing.
    package struct Gap {
        package let machine: String
        package let error: OperationError
        /// It has one of the units, or was named.
        package let isNeeded: Bool
        /// It is asked again.
        package let isTemporary: Bool

        /// Follows the error's message.
        package var outlook: String {
            isTemporary ? "its lines follow when it is back" : "its lines are missing"
        }
    }

    /// Gets the lines in their order.
    package var onLines: ([LogLine]) -> Void = { _ in }
    package var onGap: (Gap) -> Void = { _ in }
    package var onFailure: (OperationError) -> Void = { _ in }
    /// Called once, after the past lines.
    package var onPresent: () -> Void = {}
    /// The error that would be the same on every machine. It ends the reading.
    package private(set) var failure: OperationError?
    /// Whether the cluster or any journal knows one of the units.
    package private(set) var hasFoundUnits = false
    package private(set) var isPresent = false

    private let caller: Caller
    private let sources: [LogSource]
    private let ticket: CallTicket
    private let machines: Machines
    private var merge: LogMerge
    private var streams: [JournalStream] = []
    private var missing: Set<String> = []
    private var mirror: ClusterMirror?
    /// The mirror's, as it was last shown.
    private var staleness: String?
    private var view = ClusterView()
    private var timers: (review: Timer, flush: Timer)?
    /// In microseconds since 1970.
    private let began = Loop.wallClock.nanoseconds / 1_000

    /// What a view needs besides `RecordKind.scheduling`, to name the machines that are offline.
    package static let kinds: [RecordKind] = [.jobs, .updates, .provisioning]

    package init(
        _ caller: Caller, _ sources: [LogSource], _ ticket: CallTicket, on machines: Machines
    ) {
        (self.caller, self.sources, self.ticket, self.machines) = (
            caller, sources, ticket, machines
        )
        merge = LogMerge(tail: ticket.lines == Logs::Limits.allLines ? nil : Int(ticket.lines))
    }

    package var isDone: Bool { failure != nil || isPresent && !ticket.follow }

    /// With `follow` in the ticket, it goes on through moves and reboots until `close`. `namespace`
    /// is the part of the cluster that the user may watch; nil stands for all.
    package func start(at view: ClusterView, in namespace: String? = nil) {
        let loop = caller.client.loop
        timers = (
            Timer(on: loop) { [weak self] _ in self?.review() },
            Timer(on: loop) { [weak self] _ in self?.flush() }
        )
        timers?.review.start(every: Limits.journalPause)
        timers?.flush.start(after: .milliseconds(0))
        self.view = view
        hasFoundUnits = view.desiredStates.keys.contains(where: includes)
        connect(isFirst: true)
        guard ticket.follow else { return }
        mirror = ClusterMirror(
            caller.client, RecordKind.scheduling, optional: [.jobs], in: namespace)
    }

    private func includes(_ unit: String) -> Bool { sources.contains { $0.includes(unit) } }

    /// The units that each machine has, or had for the last run of a job.
    private var present: [String: [String]] {
        if case .ingress(let names) = machines {
            let serving = names ?? view.machineNames.filter { view.machines[$0]?.listen != "" }
            return Dictionary(serving.map { ($0, []) }) { first, _ in first }
        }
        let placed = view.locations.filter { includes($0.key) }.flatMap { unit, places in
            places.map { (machine: $0.machine, unit: unit) }
        }
        let ended = view.jobs.keys.flatMap(view.jobResults).filter { includes($0.unit) }
            .map { (machine: $0.machine, unit: $0.unit) }
        return Dictionary(grouping: placed + ended, by: \.machine).mapValues {
            Set($0.map(\.unit)).sorted()
        }
    }

    private func connect(isFirst: Bool) {
        let present = present
        let names: [String] =
            switch machines {
            case .named(let name): [name]
            case .all where isFirst, .ingress where isFirst:
                Set(view.machineNames).union(present.keys).sorted()
            case .all, .current, .ingress: present.keys.sorted()
            }
        hasFoundUnits = hasFoundUnits || !present.isEmpty
        for name in names {
            let isNeeded = present[name] != nil || machines == .named(name)
            guard let record = view.machines[name] else {
                report(.failed("machine '\(name)' is offline"), of: name, isNeeded: isNeeded)
                continue
            }
            // A machine that schedules only has no port, and no logs.
            guard isNeeded || !record.listen.isEmpty else { continue }
            guard record.logsRequests || ticket.journal?.requests == nil else {
                let reason = "machine '\(name)' runs an earlier release, which logs no requests"
                if isNeeded { report(.failed(reason), of: name, isNeeded: true) }
                continue
            }
            for source in sources(for: record, present[name] ?? []) {
                let stream =
                    streams.first { $0.machine == name && $0.source == source }
                    ?? addStream(source, on: name, isAwaited: isFirst)
                stream.isNeeded = stream.isNeeded || isNeeded
            }
            if isFirst, !record.takesServiceCalls, machines == .all {
                caller.note(
                    "machine '\(name)' runs an earlier release, and shows only the logs of the "
                        + "containers that it has now")
            }
        }
        for stream in streams { stream.resume(in: view) }
    }

    /// An earlier release reads one unit at a time.
    private func sources(for machine: MachineRecord, _ units: [String]) -> [LogSource] {
        guard !machine.takesServiceCalls else { return sources }
        let named = sources.filter {
            if case .unit(let name) = $0 { !name.isTemplate } else { false }
        }
        let placed = units.compactMap { UnitName(exactly: $0).map(LogSource.unit) }
        return named + placed.filter { !named.contains($0) }
    }

    private func addStream(_ source: LogSource, on machine: String, isAwaited: Bool)
        -> JournalStream
    {
        var ticket = ticket
        if !isAwaited {
            (ticket.sinceUs, ticket.lines) = (max(ticket.sinceUs, began), Logs::Limits.allLines)
        }
        let stream = JournalStream(
            caller.client, source, on: machine, ticket, id: merge.addStream(isAwaited: isAwaited))
        stream.onEvent = { [weak self, unowned stream] in self?.handle($0, of: stream) }
        streams.append(stream)
        return stream
    }

    private func handle(_ event: JournalStream.Event, of stream: JournalStream) {
        switch event {
        case .entry(let entry):
            hasFoundUnits = true
            merge.add(LogLine(entry, on: stream.machine), to: stream.id)
        case .present(let hasUnits):
            hasFoundUnits = hasFoundUnits || hasUnits
            merge.release(stream.id)
            if missing.remove(stream.machine) != nil {
                caller.note("machine '\(stream.machine)' answers again")
            }
        case .failed(let error):
            merge.release(stream.id)
            report(error, of: stream.machine, isNeeded: stream.isNeeded, isFinal: stream.isBroken)
        case .refused(let error):
            guard failure == nil else { return }
            failure = error
            onFailure(error)
        }
        guard timers?.flush.isActive == false else { return }
        // New lines wait a moment for those of other machines.
        timers?.flush.start(after: isPresent ? Limits.journalWindow : .milliseconds(0))
    }

    private func report(
        _ error: OperationError, of machine: String, isNeeded: Bool, isFinal: Bool = false
    ) {
        guard missing.insert(machine).inserted || isFinal else { return }
        onGap(
            Gap(
                machine: machine, error: error, isNeeded: isNeeded,
                isTemporary: ticket.follow && isNeeded && !isFinal))
    }

    private func review() {
        guard ticket.follow, failure == nil else { return }
        // A machine that is slow to answer does not hold up the new lines of the others.
        for stream in streams where stream.isOverdue { merge.release(stream.id) }
        if let mirror, mirror.isLoaded {
            view = mirror.view
            // Without the store no machine answers, as after the user's certificate was revoked.
            let reason = missing.isEmpty ? nil : mirror.staleness
            if let reason, exchange(&staleness, with: reason) != reason {
                caller.note("cannot reach the store: \(reason)")
            }
        }
        connect(isFirst: false)
        flush()
    }

    private func flush() {
        let lines = merge.take()
        if !lines.isEmpty { onLines(lines) }
        for stream in streams where !merge.isAhead(stream.id) { stream.requestMore() }
        guard !merge.isWaiting, !isPresent else { return }
        isPresent = true
        onPresent()
    }

    package func close() {
        for stream in exchange(&streams, with: []) { stream.close() }
        mirror.take()?.close()
        timers?.review.close()
        timers.take()?.flush.close()
    }
}
