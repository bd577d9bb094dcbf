internal import Base
internal import Client
package import ClusterModel
internal import ClusterOperations
internal import EventLoop
internal import Tickets
package import UnitFiles
package import Wire

/// Reads a unit's logs from the machines that run it.
package final class JournalReader {
    private struct Place: Hashable {
        var unit: String
        var machine: String
    }

    private let caller: Caller
    private let name: UnitName
    private let ticket: CallTicket
    private let onLine: ([UInt8]) -> Void
    private var open: [Place: TicketedCall] = [:]
    /// When each finished or lost call ended, in microseconds since 1970.
    private var left: [Place: UInt64] = [:]
    private var parts: [Place: [UInt8]] = [:]
    private var pauses: [Place: Instant] = [:]
    /// The failures that are not retried.
    package private(set) var failures: [OperationError] = []
    package var onFailure: (OperationError) -> Void = { _ in }
    private var isFirst = true
    private var mirror: ClusterMirror?
    private var timer: Timer?

    /// `onLine` gets whole lines.
    package init(
        _ caller: Caller, _ name: UnitName, _ ticket: CallTicket,
        onLine: @escaping ([UInt8]) -> Void
    ) {
        (self.caller, self.name, self.ticket, self.onLine) = (caller, name, ticket, onLine)
    }

    package var isDone: Bool { open.isEmpty }

    /// Calls each of the unit's machines that has no call yet. A template stands for its instances.
    /// A finished job is read on the machine of its last attempt.
    package func connect(at view: ClusterView, on machine: String? = nil) {
        for unit in units(view) {
            let machines = machine.map { [$0] } ?? view.currentLocations(unit).map(\.machine)
            for machine in machines { begin(Place(unit: unit, machine: machine), view) }
        }
        for result in view.jobResults(of: name.description)
        where view.currentLocations(result.unit).isEmpty {
            // With --follow, an offline machine must not end the wait for the next run.
            if ticket.follow, machine == nil, view.machines[result.machine] == nil { continue }
            begin(Place(unit: result.unit, machine: machine ?? result.machine), view)
        }
        isFirst = false
    }

    /// After `connect`, follows the unit to other machines and restores lost calls, until `close`.
    package func follow(in namespace: String?, on machine: String? = nil) {
        let reconnect = { [weak self] in
            guard let self, let mirror, mirror.isLoaded else { return }
            connect(at: mirror.view, on: machine)
        }
        mirror = ClusterMirror(caller.client, RecordKind.scheduling, in: namespace)
        mirror?.onNotice = { _ in reconnect() }
        timer = Timer(on: caller.client.loop) { _ in reconnect() }
        timer?.start(every: Limits.journalPause)
    }

    private func fail(_ error: OperationError) {
        failures.append(error)
        onFailure(error)
    }

    private func units(_ view: ClusterView) -> [String] {
        guard name.isTemplate else { return [name.description] }
        return view.units.filter { (try? UnitName($0))?.template == name }
    }

    private func begin(_ place: Place, _ view: ClusterView) {
        guard open[place] == nil, ticket.follow || left[place] == nil,
            caller.client.loop.now >= pauses[place] ?? .zero, let unit = try? UnitName(place.unit)
        else { return }
        let address: Address
        do throws(RequestError) {
            address = try view.agentAddress(of: place.machine)
        } catch {
            if !ticket.follow || isFirst { fail(.request(error)) }
            if ticket.follow { pauses[place] = caller.client.loop.now + Limits.journalPause }
            return
        }
        var request = ticket
        // Earlier entries have been read on another machine, or before the connection was lost.
        if let since = left[place] ?? (isFirst ? nil : began) {
            request.sinceUs = since
            request.lines = Tickets.Limits.lines
        }
        open[place] = TicketedCall(
            caller.client, to: address, .journal(unit), on: place.machine, request,
            onOutput: { [weak self] in self?.receive($0, place) },
            then: { [weak self] in self?.ended($0, place, address) })
    }

    private let began = JournalReader.now
    private static var now: UInt64 { Loop.wallClock.nanoseconds / 1_000 }

    private func receive(_ output: MachineOutput, _ place: Place) {
        if !output.errors.isEmpty {
            caller.note(
                "machine '\(place.machine)': "
                    + TerminalText.escape(Array(output.errors.prefix { $0 != 0x0A })))
        }
        // Lines of several machines do not mix.
        guard let end = output.output.lastIndex(of: 0x0A) else {
            parts[place, default: []] += output.output
            return
        }
        let start = parts.updateValue(Array(output.output[(end + 1)...]), forKey: place) ?? []
        onLine(start + output.output[...end])
    }

    private func ended(_ outcome: Result<UInt32, ClientFailure>, _ place: Place, _ address: Address)
    {
        open[place] = nil
        left[place] = JournalReader.now
        pauses[place] = caller.client.loop.now + Limits.journalPause
        guard case .failure(let failure) = outcome, failure != .cancelled else { return }
        let error = OperationError.agent(
            "read the logs of '\(place.unit)' on '\(place.machine)'", on: place.machine, address,
            failure)
        if ticket.follow, failure.code == nil {
            caller.note("\(error.message); retrying")
        } else {
            fail(error)
        }
    }

    package func close() {
        for call in open.values { call.cancel() }
        open = [:]
        mirror.take()?.close()
        timer.take()?.close()
    }
}
