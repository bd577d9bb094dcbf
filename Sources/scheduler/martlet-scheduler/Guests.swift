import Base
import Daemon
import EventLoop
import RPC
import SystemdBus
import Tickets
import UnitFiles
import Wire

/// Runs the commands of exec sessions as transient systemd units. It is connected to systemd only
/// while a command is running.
final class Guests {
    private let loop: Loop
    private let options: Options
    private let log: Log
    private var bus: SystemdBus?
    private var visits: [String: Visit] = [:]

    init(_ loop: Loop, _ options: Options, _ log: Log) {
        self.loop = loop
        self.options = options
        self.log = log
    }

    /// Runs the ticket's command in `unit`, or on the host if `unit` is nil.
    func run(
        _ paper: CallTicket, beside unit: UnitName?, _ id: String, _ visit: Visit, _ window: Window?
    ) {
        guard let bus = line() else {
            return visit.fail(.internal, "cannot connect to systemd on '\(options.machine)'")
        }
        let name = "martlet-call-\(id).service"
        guard let unit else {
            let command = paper.arguments.isEmpty ? Guests.shell : paper.arguments
            let house = House(hasTerminal: !paper.terminal.isEmpty, command: command)
            return begin(name, house, paper, visit, window, bus)
        }
        visits[name] = visit
        bus.home(of: unit.description) { [weak self] home in
            guard let self, !visit.isOver else { return }
            guard let home else {
                return visit.fail(
                    .keyNotFound, "'\(unit)' has no running process on '\(options.machine)'")
            }
            let house = House(
                process: home.process, group: "\(home.group)/martlet-\(id)",
                hasTerminal: !paper.terminal.isEmpty,
                command: paper.arguments.isEmpty ? ["/bin/sh"] : paper.arguments)
            begin(name, house, paper, visit, window, bus)
        }
    }

    /// The user's login shell.
    private static let shell = ["/bin/sh", "-c", "exec \"${SHELL:-/bin/sh}\" -l"]

    private func begin(
        _ name: String, _ house: House, _ paper: CallTicket, _ visit: Visit, _ window: Window?,
        _ bus: SystemdBus
    ) {
        visits[name] = visit
        var descriptors: [Int32] = []
        let line: SystemdBus.Guest.Line
        do throws(LoopFailure) {
            if house.hasTerminal {
                let terminal = try Pseudoterminal(on: loop)
                visit.take(terminal, window)
                line = .terminal(terminal.name)
            } else {
                let input = try Pipe.writing(on: loop)
                let output = try Pipe.reading(on: loop)
                let errors = try Pipe.reading(on: loop)
                visit.take(input: input.stream)
                visit.listen(to: output.stream, .output)
                visit.listen(to: errors.stream, .errors)
                descriptors = [input.far, output.far, errors.far]
                line = .pipes(input: input.far, output: output.far, errors: errors.far)
            }
        } catch {
            return visit.fail(.internal, error.description)
        }
        visit.onHangUp = { [weak self] in self?.bus?.order(.stop, name) { _ in } }
        visit.onSignal = { [weak self] in self?.bus?.signal(name, $0) }
        let guest = SystemdBus.Guest(
            name, [House.program, Attendant.word] + house.words,
            environment: house.hasTerminal ? ["TERM=\(paper.terminal)"] : [], line: line,
            user: options.owner == .machine ? "root" : nil)
        bus.begin(guest) { [weak self] why in
            guard let why else { return visit.begin() }
            self?.left(name)
            visit.fail(.internal, "systemd cannot start the command: \(why)")
        }
        Pipe.letGo(descriptors)
    }

    // MARK: Connection to systemd

    private func line() -> SystemdBus? {
        if let bus { return bus }
        do throws(SystemdBus.Failure) {
            let bus = try SystemdBus(on: loop, of: options.owner)
            bus.onUnit = { [weak self] in self?.changed($0) }
            bus.onLost = { [weak self] in self?.lost($0) }
            bus.subscribe()
            self.bus = bus
            return bus
        } catch {
            log.warning("cannot run exec sessions: \(error)")
            return nil
        }
    }

    private func changed(_ unit: SystemdBus.Unit) {
        guard let visit = visits[unit.name], ["inactive", "failed"].contains(unit.active) else {
            return
        }
        bus?.leave(of: unit.name) { [weak self] leave in
            // The unit may be inactive because it has not started yet.
            guard leave.how != 0 || unit.active == "failed" else { return }
            self?.bus?.forget(unit.name)
            visit.ended(UInt32(bitPattern: leave.how == 1 ? leave.status : 128 + leave.status))
            self?.left(unit.name)
        }
    }

    private func left(_ name: String) {
        visits[name] = nil
        guard visits.isEmpty else { return }
        loop.nextTurn { [weak self] in
            guard let self, visits.isEmpty else { return }
            bus?.close()
            bus = nil
        }
    }

    private func lost(_ why: String) {
        bus = nil
        let all = visits
        visits = [:]
        for name in all.keys.sorted() { all[name]?.fail(.internal, why) }
    }

    func close() {
        bus?.close()
        bus = nil
    }
}
