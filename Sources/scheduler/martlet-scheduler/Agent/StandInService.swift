import ArgumentParser
import Client
import Daemon
import DaemonMain
import EventLoop
import Scheduling
import SystemdBus
import TLS

/// What martlet-stand-in.service runs: it stops the units that `StandIn` names.
final class StandInService: Service {
    private let context: DaemonContext
    private let installer: UnitInstaller
    private var core: StandIn
    private var store: StoreShell<Never>?

    /// Saves the settings of a scheduler that has started. Its own may be why the next one does not.
    static func prepare(_ options: Options, _ installer: UnitInstaller, _ log: Log) {
        guard options.owner != .user else { return }
        let endpoints = options.store.endpoints.map(\.description).joined(separator: ",")
        var lines = [
            "machine = \(options.machine)", "data = \(options.data)", "units = \(options.units)",
            "store = \(endpoints)",
        ]
        if let files = options.store.certificates {
            lines += [
                "cert-file = \(files.certificate)", "key-file = \(files.key)",
                "ca-file = \(files.authority)",
            ]
        }
        let path = installer.runtimeDirectory + "/stand-in.conf"
        do {
            try SmallFile.replace(path, Array(lines.map { $0 + "\n" }.joined().utf8))
        } catch {
            log.warning("cannot write '\(path)': \(error); this scheduler has no stand-in")
        }
    }

    init(_ options: Options, _ context: DaemonContext) throws {
        let saved = (try? SmallFile.names(in: options.data)) ?? []
        guard !saved.isEmpty else { throw ExitCode.success }
        self.context = context
        installer = try UnitInstaller(options)
        core = StandIn(machine: options.machine, saved: saved)
        let keyring = try context.keyring(options.store, for: .client)
        store = StoreShell(context.connect(options.store, keyring: keyring)) { [weak self] event in
            guard let self, case .update(_, let update) = event else { return }
            for unit in core.unitsToStop(after: update) { stop(unit) }
        }
        store?.perform(.watch(core.prefix))
        context.ready("the scheduler is not running; watching for units that move away")
    }

    /// The successor is starting, so the first stop does not wait for the connections to drain.
    private func stop(_ unit: String) {
        context.log.notice("stopping '\(unit)', which is no longer assigned to this machine")
        // If the unit comes back, the next agent must not take it for one that has ended.
        try? installer.forgetStart(unit)
        let systemctl = Systemctl(loop: context.loop)
        systemctl.start(["stop", "--job-mode=ignore-dependencies"], [unit]) { [context] _ in
            systemctl.start(["stop", "--no-block"], [unit]) {
                guard $0.status != 0, $0.status != Systemctl.notInstalled else { return }
                context.fail("cannot stop '\(unit)': \($0.errors)")
            }
        }
    }

    func stop(then done: @escaping () -> Void) {
        store?.close()
        done()
    }
}
