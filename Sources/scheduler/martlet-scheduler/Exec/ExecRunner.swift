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
final class ExecRunner {
    private let loop: Loop
    private let options: Options
    private let log: Log
    private var bus: SystemdBus?
    private var sessions: [String: ExecSession] = [:]

    init(_ loop: Loop, _ options: Options, _ log: Log) {
        self.loop = loop
        self.options = options
        self.log = log
    }

    /// Runs the ticket's command in `unit`, or on the host if `unit` is nil.
    func run(
        _ callTicket: CallTicket, beside unit: UnitName?, _ id: String, _ session: ExecSession,
        _ window: Window?
    ) {
        guard let bus = connect() else {
            return session.fail(.internal, "cannot connect to systemd on '\(options.machine)'")
        }
        let name = "martlet-call-\(id).service"
        guard let unit else {
            let command = callTicket.arguments.isEmpty ? ExecRunner.shell : callTicket.arguments
            let target = ExecTarget(hasTerminal: !callTicket.terminal.isEmpty, command: command)
            return start(name, target, callTicket, session, window, bus)
        }
        sessions[name] = session
        bus.mainProcess(of: unit.description) { [weak self] home in
            guard let self, !session.isClosed else { return }
            guard let home else {
                return session.fail(
                    .keyNotFound, "'\(unit)' has no running process on '\(options.machine)'")
            }
            let target = ExecTarget(
                process: home.process, group: "\(home.group)/martlet-\(id)",
                hasTerminal: !callTicket.terminal.isEmpty,
                command: callTicket.arguments.isEmpty ? ["/bin/sh"] : callTicket.arguments)
            start(name, target, callTicket, session, window, bus)
        }
    }

    /// The user's login shell.
    private static let shell = ["/bin/sh", "-c", "exec \"${SHELL:-/bin/sh}\" -l"]

    private func start(
        _ name: String, _ target: ExecTarget, _ callTicket: CallTicket, _ session: ExecSession,
        _ window: Window?,
        _ bus: SystemdBus
    ) {
        sessions[name] = session
        var descriptors: [Int32] = []
        let line: SystemdBus.TransientCommand.StandardStreams
        do throws(LoopFailure) {
            if target.hasTerminal {
                let terminal = try Pseudoterminal(on: loop)
                session.attach(terminal, window)
                line = .terminal(terminal.name)
            } else {
                let input = try Pipe.writing(on: loop)
                let output = try Pipe.reading(on: loop)
                let errors = try Pipe.reading(on: loop)
                session.attach(input: input.stream)
                session.forward(to: output.stream, .output)
                session.forward(to: errors.stream, .errors)
                descriptors = [input.far, output.far, errors.far]
                line = .pipes(input: input.far, output: output.far, errors: errors.far)
            }
        } catch {
            return session.fail(.internal, error.description)
        }
        session.onHangUp = { [weak self] in self?.bus?.enqueue(.stop, name) { _ in } }
        session.onSignal = { [weak self] in self?.bus?.signal(name, $0) }
        let command = SystemdBus.TransientCommand(
            name, [ExecTarget.program, ExecSupervisor.argument] + target.arguments,
            environment: target.hasTerminal ? ["TERM=\(callTicket.terminal)"] : [], streams: line,
            user: options.owner == .machine ? "root" : nil)
        bus.start(command) { [weak self] why in
            guard let why else { return session.sendStarted() }
            self?.removeSession(name)
            session.fail(.internal, "systemd cannot start the command: \(why)")
        }
        Pipe.letGo(descriptors)
    }

    // MARK: Connection to systemd

    private func connect() -> SystemdBus? {
        if let bus { return bus }
        do throws(SystemdBus.Failure) {
            let bus = try SystemdBus(on: loop, of: options.owner)
            bus.onUnit = { [weak self] in self?.handleUnitState($0) }
            bus.onLost = { [weak self] in self?.handleBusLoss($0) }
            bus.subscribe()
            self.bus = bus
            return bus
        } catch {
            log.warning("cannot run exec sessions: \(error)")
            return nil
        }
    }

    private func handleUnitState(_ unit: SystemdBus.Unit) {
        guard let session = sessions[unit.name], ["inactive", "failed"].contains(unit.active) else {
            return
        }
        bus?.exitStatus(of: unit.name) { [weak self] leave in
            // The unit may be inactive because it has not started yet.
            guard leave.code != 0 || unit.active == "failed" else { return }
            self?.bus?.unref(unit.name)
            session.ended(UInt32(bitPattern: leave.code == 1 ? leave.status : 128 + leave.status))
            self?.removeSession(unit.name)
        }
    }

    private func removeSession(_ name: String) {
        sessions[name] = nil
        guard sessions.isEmpty else { return }
        loop.nextTurn { [weak self] in
            guard let self, sessions.isEmpty else { return }
            bus?.close()
            bus = nil
        }
    }

    private func handleBusLoss(_ why: String) {
        bus = nil
        let all = sessions
        sessions = [:]
        for name in all.keys.sorted() { all[name]?.fail(.internal, why) }
    }

    func close() {
        bus?.close()
        bus = nil
    }
}
