internal import Base
internal import Client
internal import ClusterModel
internal import CommandBase
internal import EventLoop
internal import Tickets
internal import UnitFiles
internal import Wire

/// What units say, wherever they are, and wherever they go.
final class JournalReader {
    private struct Place: Hashable {
        var unit: String
        var machine: String
    }

    private let session: CommandContext
    private let client: Client
    private let name: UnitName
    private let ticket: CallTicket
    private let onLine: ([UInt8]) -> Void
    private var open: [Place: TicketedCall] = [:]
    /// Where it was read to the end, or the line was lost: when that was, in microseconds since 1970.
    private var left: [Place: UInt64] = [:]
    private var parts: [Place: [UInt8]] = [:]
    private var pauses: [Place: Instant] = [:]
    private(set) var failures: [String] = []
    private var isFirst = true

    /// `onLine` gets whole lines.
    init(
        _ session: CommandContext, _ name: UnitName, _ paper: CallTicket,
        onLine: @escaping ([UInt8]) -> Void
    ) throws(CommandError) {
        self.session = session
        self.name = name
        self.ticket = paper
        self.onLine = onLine
        client = try session.client()
    }

    var isDone: Bool { open.isEmpty }
    var hasRead: Bool { !left.isEmpty }

    /// Goes to each machine where it is and was not yet asked for. A template stands for its instances.
    /// A finished job is read on the machine of its last attempt.
    func connect(at view: ClusterView, on machine: String? = nil) {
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

    private func units(_ view: ClusterView) -> [String] {
        guard name.isTemplate else { return [name.description] }
        return view.units.filter { (try? UnitName($0))?.template == name }
    }

    private func begin(_ place: Place, _ view: ClusterView) {
        guard open[place] == nil, ticket.follow || left[place] == nil,
            session.loop.now >= pauses[place] ?? .zero, let unit = try? UnitName(place.unit)
        else { return }
        let address: Address
        do throws(CommandError) {
            address = try session.address(of: place.machine, view)
        } catch {
            if !ticket.follow || isFirst { failures.append(error.message) }
            if ticket.follow { pauses[place] = session.loop.now + JournalReader.pause }
            return
        }
        var paper = ticket
        // What it has said elsewhere, or before the line was lost, is known.
        if let since = left[place] ?? (isFirst ? nil : began) {
            paper.sinceUs = since
            paper.lines = Tickets.Limits.lines
        }
        open[place] = TicketedCall(
            client, to: address, .journal(unit), on: place.machine, paper,
            onOutput: { [weak self] in self?.receive($0, place) },
            then: { [weak self] in self?.ended($0, place, address) })
    }

    private let began = JournalReader.now
    private static var now: UInt64 { Loop.wallClock.nanoseconds / 1_000 }
    private static let pause = Instant.Span.seconds(1)

    private func receive(_ output: MachineOutput, _ place: Place) {
        if !output.errors.isEmpty {
            session.note(
                "machine '\(place.machine)': "
                    + Formatting.line(Array(output.errors.prefix { $0 != 0x0A })))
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
        pauses[place] = session.loop.now + JournalReader.pause
        guard case .failure(let failure) = outcome, failure != .cancelled else { return }
        let complaint = session.commandError(
            "read the logs of '\(place.unit)' on '\(place.machine)'", on: place.machine, address,
            failure)
        if ticket.follow, failure.code == nil {
            session.note("\(complaint.message); retrying")
        } else {
            failures.append(complaint.message)
        }
    }

    func close() {
        for excursion in open.values { excursion.cancel() }
        open = [:]
    }
}

extension CommandContext {
    /// A unit's most recent log lines from each of its machines that accepts remote calls.
    func lastLines(_ name: UnitName, _ count: UInt32, _ view: ClusterView) throws(CommandError)
        -> [String]
    {
        var text: [UInt8] = []
        let reader = try JournalReader(self, name, CallTicket(lines: count)) { text += $0 }
        defer { reader.close() }
        reader.connect(at: view)
        _ = loop.run(for: CommandBase.Limits.memberTimeout) { reader.isDone }
        for failure in reader.failures { note(failure) }
        return String(decoding: text, as: UTF8.self).split(separator: "\n").map(String.init)
    }
}
