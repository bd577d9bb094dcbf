import Base
import Daemon
import EventLoop
import RPC
import SystemdBus
import Tickets
import UnitFiles
import VolumeFiles
import Wire

/// Runs the commands of exec sessions as transient systemd units. It is connected to systemd only
/// while a command is running.
final class ExecRunner {
    /// Nil on a machine that runs no units.
    var containers: ContainerFiles?
    private let loop: Loop
    private let options: Options
    private let log: Log
    private var bus: SystemdBus?
    private var sessions: [String: ExecSession] = [:]
    /// The units that systemd has accepted.
    private var started: Set<String> = []
    private var retryTimer: Timer?

    private static let retryInterval = Instant.Span.seconds(1)

    init(_ loop: Loop, _ options: Options, _ log: Log) {
        self.loop = loop
        self.options = options
        self.log = log
        retryTimer = Timer(on: loop) { [weak self] _ in self?.checkAll() }
    }

    /// Runs the ticket's command in `unit`, or on the host if `unit` is nil.
    func run(
        _ callTicket: CallTicket, beside unit: UnitName?, _ mode: ExecSupervisor.Mode,
        _ id: String, _ session: ExecSession, _ window: Window?
    ) {
        guard let bus = connect() else {
            return session.fail(.internal, "cannot connect to systemd on '\(options.machine)'")
        }
        let name = "martlet-call-\(id).service"
        guard let unit else {
            let command = callTicket.arguments.isEmpty ? ExecRunner.shell : callTicket.arguments
            let target = ExecTarget(hasTerminal: !callTicket.terminal.isEmpty, command: command)
            return start(name, mode, target, callTicket, session, window, bus)
        }
        sessions[name] = session
        bus.status(of: unit.description) { [weak self] result in
            guard let self else { return }
            guard !session.isClosed else { return removeSession(name) }
            switch result {
            case .failure(let failure):
                fail(name, .internal, "cannot read the state of '\(unit)' from systemd: \(failure)")
            case .success(let status) where status.mainProcess == 0 || status.controlGroup.isEmpty:
                fail(name, .keyNotFound, "'\(unit)' has no running process on '\(options.machine)'")
            case .success(let status):
                var target = ExecTarget(
                    process: status.mainProcess, group: "\(status.controlGroup)/martlet-\(id)",
                    hasTerminal: !callTicket.terminal.isEmpty,
                    command: callTicket.arguments.isEmpty ? ["/bin/sh"] : callTicket.arguments)
                target.needsContainer = containers?.source(of: unit.description) != nil
                start(name, mode, target, callTicket, session, window, bus)
            }
        }
    }

    /// The user's login shell.
    private static let shell = ["/bin/sh", "-c", "exec \"${SHELL:-/bin/sh}\" -l"]

    private func start(
        _ name: String, _ mode: ExecSupervisor.Mode, _ target: ExecTarget, _ callTicket: CallTicket,
        _ session: ExecSession, _ window: Window?, _ bus: SystemdBus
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
            return fail(name, .internal, error.description)
        }
        session.onHangUp = { [weak self] in self?.stop(name) }
        session.onSignal = { [weak self] in self?.signal(name, $0) }
        let command = SystemdBus.TransientCommand(
            name, [SchedulerPrograms.own, mode.rawValue] + target.arguments,
            environment: target.environment(for: callTicket), streams: line,
            user: options.owner == .machine ? "root" : nil)
        bus.start(command) { [weak self] result in
            guard let self else { return }
            if let failure = result.failure {
                return fail(name, .internal, "systemd cannot start the command: \(failure)")
            }
            started.insert(name)
            session.sendStarted()
        }
        Pipe.letGo(descriptors)
    }

    /// If this fails, the supervisor still ends the command when it finds its output closed.
    private func stop(_ name: String) {
        bus?.runJob(.stop, name) { [log] result in
            guard let failure = result.failure, !failure.isNoSuchUnit else { return }
            log.warning("cannot stop the exec session '\(name)': \(failure)")
        }
    }

    private func signal(_ name: String, _ number: Int32) {
        bus?.signal(name, number) { [log] result in
            guard let failure = result.failure, failure.isTransient else { return }
            log.warning("cannot send signal \(number) to the exec session '\(name)': \(failure)")
        }
    }

    private func fail(_ name: String, _ code: ErrorCode, _ reason: String) {
        sessions[name]?.fail(code, reason)
        removeSession(name)
    }

    // MARK: Connection to systemd

    private func connect() -> SystemdBus? {
        if let bus { return bus }
        do throws(SystemdBus.Failure) {
            let bus = try SystemdBus(on: loop, of: options.owner)
            bus.onUnit = { [weak self] in self?.handleUnitState($0) }
            bus.onReload = { [weak self] in self?.checkAll() }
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
        if sessions[unit.name] != nil, ExecRunner.isStopped(unit.active) { check(unit.name) }
    }

    private static func isStopped(_ state: String) -> Bool {
        ["inactive", "failed"].contains(state)
    }

    private func checkAll() {
        for name in started.sorted() { check(name) }
    }

    /// Ends the session if its command has ended.
    private func check(_ name: String) {
        bus?.status(of: name) { [weak self] result in
            guard let self, let session = sessions[name] else { return }
            guard case .success(let status) = result else {
                return retryTimer?.start(after: ExecRunner.retryInterval) ?? ()
            }
            guard ExecRunner.isStopped(status.active) else { return }
            if let exit = status.exit {
                session.ended(UInt32(bitPattern: exit.shellStatus))
            } else if let problem = status.problem {
                session.fail(.internal, "systemd cannot run the command: \(problem)")
            } else if !session.isClosed {
                // The command has not started yet.
                return
            }
            bus?.unref(name)
            removeSession(name)
        }
    }

    private func removeSession(_ name: String) {
        sessions[name] = nil
        started.remove(name)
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
        started = []
        for name in all.keys.sorted() {
            all[name]?.fail(.internal, "lost the connection to systemd: \(why)")
        }
    }

    func close() {
        retryTimer?.close()
        bus?.close()
        bus = nil
    }
}
