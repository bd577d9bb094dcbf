import Client
import Daemon
import DaemonMain
import EventLoop
import SystemdBus
import TLS
import Wire

/// Starts and stops the parts of martlet-scheduler.
final class SchedulerService: Service {
    private let calls: CallDesk
    private let machine: MachineDesk?
    private let fleet: FleetDesk?
    private let dispatcher: Dispatcher?

    init(_ options: Options, _ context: DaemonContext) throws {
        var options = options
        let log = context.log
        let keyring = try context.keyring(options.store, for: .clients(wantsCertificate: true))
        let client = context.connect(options.store, keyring: keyring)
        let calls = try SchedulerService.listen(client, keyring, options, log)
        self.calls = calls
        context.onCertificateChange = { if let keyring { calls.dismiss(without: keyring) } }
        options.record.listen = calls.address
        let runsUnits = options.runsUnits && (options.owner == .user || SystemdBus.isHere)
        if options.runsUnits, !runsUnits {
            log.warning(
                "systemd is not running; this machine takes part in scheduling but runs no units")
        }
        machine = runsUnits ? try MachineDesk(client, options, log) : nil
        do throws(LoopFailure) {
            fleet = try options.fleetSocket.map { path throws(LoopFailure) in
                try FleetDesk(client, path, group: options.fleetGroup)
            }
        } catch {
            throw StartFailure("cannot serve the fleet API: \(error.description)")
        }
        // A worker has no permission to decide where units run.
        dispatcher =
            client.workerName != nil
            ? nil
            : Dispatcher(client, machine: options.machine, isBalancing: options.isBalancing, log)
        context.ready(
            machine == nil ? "scheduling only" : "running units as machine '\(options.machine)'")
    }

    private static func listen(
        _ client: Client, _ keyring: Keyring?, _ options: Options, _ log: Log
    ) throws -> CallDesk {
        if keyring == nil, !options.listen.isLoopback {
            log.warning(
                "listening on \(options.listen) without TLS: anyone on the network can read "
                    + "tickets and exec sessions; create certificates with 'martlet cert' and set "
                    + "--cert-file")
        }
        do throws(LoopFailure) {
            let calls = try CallDesk(client, keyring, options, log)
            log.info("serving logs and exec sessions on \(calls.address)")
            return calls
        } catch {
            throw StartFailure("\(error); choose another address with --listen")
        }
    }

    var healthFailure: String? {
        machine?.isRegistered == false ? "this machine is not registered in the store yet" : nil
    }

    /// Units keep running.
    func stop(then done: @escaping () -> Void) {
        calls.close()
        fleet?.close()
        machine?.close()
        guard let dispatcher else { return done() }
        dispatcher.close(then: done)
    }
}
