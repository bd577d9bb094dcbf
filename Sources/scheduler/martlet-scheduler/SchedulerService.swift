import AccessLog
import Client
import Daemon
import DaemonMain
import EventLoop
import Prometheus
import Scheduling
import SystemdBus
import TLS
import Wire

/// Starts and stops the parts of martlet-scheduler.
final class SchedulerService: Service {
    private let server: MachineServer
    private let agent: AgentShell?
    private let fleet: FleetAPIServer?
    private let dispatcher: DispatcherShell?
    private let copy: CopiedDisk
    private var exclusion: String?

    init(_ options: Options, _ context: DaemonContext) throws {
        var options = options
        let log = context.log
        let keyring = try context.keyring(options.store, for: .clients(wantsCertificate: true))
        let client = context.connect(options.store, keyring: keyring)
        let calls = try SchedulerService.listen(client, keyring, options, log)
        self.server = calls
        options.record.listen = calls.address(at: options.record.address)
        options.record.takesProjectCalls =
            options.owner == .machine
            && keyring?.context.certifiedKey?.certificate.isForUnitsOnly != true
        copy = CopiedDisk(client, options)
        if let reason = copy.reason {
            (agent, fleet, dispatcher) = (nil, nil, nil)
            exclude(because: reason, context)
            return
        }
        let runsUnits = options.runsUnits && (options.owner == .user || SystemdBus.isHere)
        if options.runsUnits, !runsUnits {
            log.warning(
                "systemd is not running; this machine takes part in scheduling but runs no units")
        }
        let status = runsUnits ? "running units as machine '\(options.machine)'" : "scheduling only"
        agent = runsUnits ? try AgentShell(client, keyring, options, log) : nil
        calls.blobs = agent.map {
            BlobServer($0.blobs, layerGuard: keyring.map { _ in LayerGuard(client: client) })
        }
        calls.runner.containers = agent?.installer.containers
        (calls.volumes, calls.usage) = (agent?.volumes, agent?.usage)
        agent?.onAdmission = { [copy] admission in
            calls.isRefused = admission.isRefused
            context.report(admission.reason ?? status)
            guard admission.isRefused else { return }
            copy.check {
                context.fail("this machine is a copy of another; restarting without units")
            }
        }
        do throws(LoopFailure) {
            fleet = try options.fleetSocket.map { path throws(LoopFailure) in
                try FleetAPIServer(client, path, group: options.fleetGroup)
            }
        } catch {
            throw StartFailure("cannot serve the fleet API: \(error.description)")
        }
        // A worker has no permission to decide where units run.
        dispatcher =
            keyring?.context.certifiedKey?.certificate.isForUnitsOnly == true
            ? nil
            : DispatcherShell(client, options, log)
        context.followAddress(options.store, from: options.record.address) { [agent, copy] in
            agent?.move(to: $0, listen: calls.address(at: $0))
            copy.move(to: $0)
        }
        context.ready(status)
    }

    private func exclude(because reason: String, _ context: DaemonContext) {
        let status = "this machine is kept out of the cluster: \(reason)"
        (exclusion, server.isRefused) = (status, true)
        copy.isolate(because: reason, context.log)
        context.log.error(status)
        context.ready(status)
    }

    private static func listen(
        _ client: Client, _ keyring: Keyring?, _ options: Options, _ log: Log
    ) throws -> MachineServer {
        if keyring == nil, !options.listen.isLoopback {
            log.warning(
                "listening on \(options.listen) without TLS: anyone on the network can read "
                    + "tickets and exec sessions; create certificates with 'martlet cert' and set "
                    + "--cert-file")
        }
        do throws(LoopFailure) {
            let calls = try MachineServer(client, keyring, options, log)
            log.info(
                "serving logs and exec sessions on \(calls.address(at: options.record.address))")
            return calls
        } catch {
            throw StartFailure("\(error); choose another address with --listen")
        }
    }

    var healthFailure: String? { exclusion ?? agent?.healthFailure }

    func collectMetrics(into page: inout Exposition) {
        dispatcher?.collectMetrics(into: &page)
        agent?.usage.collectMetrics(into: &page)
        if let traffic = MachineTraffic.ofThisMachine {
            TrafficMetrics.collect(traffic, into: &page)
        }
    }

    /// Units keep running.
    func stop(then done: @escaping () -> Void) {
        server.close()
        copy.close()
        fleet?.close()
        agent?.close()
        let finish: () -> Void = { [agent] in
            guard let agent else { return done() }
            agent.announceReboot { agent.gates.close(then: done) }
        }
        guard let dispatcher else { return finish() }
        dispatcher.close(then: finish)
    }
}
