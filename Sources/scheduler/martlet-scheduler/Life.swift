import Client
import Daemon
import EventLoop
import SystemdBus
import TLS
import Units
import Wire

/// The daemon's life as a process.
final class Life {
    private var options: Options
    private let log: Log
    private let notify = Notify()
    private let loop = Loop()
    private var client: Client?
    private var book: AddressBook?
    private var machine: MachineDesk?
    private var calls: CallDesk?
    private var dispatcher: Dispatcher?
    private var fleet: FleetDesk?
    private var watchdog: Watchdog?
    private let papers: PaperWatch
    private var stopOrder: StopOrder?

    init(_ options: Options) {
        self.options = options
        log = Log(program: "martlet-scheduler", level: options.logLevel)
        papers = PaperWatch(log)
    }

    func run() -> Int32 {
        do throws(LoopFailure) {
            stopOrder = try StopOrder(on: loop) { [weak self] in self?.stop() }
        } catch {
            log.error(error.description)
            return 1
        }
        let keyring: Keyring?
        do throws(PaperFiles.Fault) {
            keyring = try options.papers.map { files throws(PaperFiles.Fault) in
                try papers.add(files, .clients(wantsCertificate: true))
            }
        } catch {
            log.error(error.description)
            return 1
        }
        let client = Client(
            on: loop, options.store, software: "martlet-scheduler/\(Options.version)",
            keyring: keyring)
        self.client = client
        book = client.keepAddressBook { [log] in log.warning($0) }
        do throws(LoopFailure) {
            let calls = try CallDesk(client, keyring, options, log)
            self.calls = calls
            try papers.watch(on: loop)
            papers.onRenewed = { if let keyring { calls.dismiss(without: keyring) } }
            options.record.listen = calls.address
            log.info("calls are taken at \(calls.address)")
        } catch {
            log.error("\(error). Choose another address with --listen")
            return 1
        }
        if keyring == nil, !options.listen.isLoopback {
            log.warning(
                "\(options.listen): tickets and what is typed can be read by everybody on the network; give "
                    + "certificates ('martlet cert', --cert-file)")
        }
        if options.runsUnits, options.owner == .user || SystemdBus.isHere {
            do throws(MachineDesk.Failure) {
                machine = try MachineDesk(client, options, log)
            } catch {
                log.error(error.description)
                return 1
            }
        } else if options.runsUnits {
            log.warning("systemd does not run here: this machine runs no units, and only decides")
        }
        do throws(LoopFailure) {
            fleet = try options.fleetSocket.map { path throws(LoopFailure) in
                try FleetDesk(client, path, group: options.fleetGroup)
            }
        } catch {
            log.error("cannot serve fleet's API: \(error.description)")
            return 1
        }
        dispatcher = Dispatcher(
            client, machine: options.machine, isBalancing: options.isBalancing, log)
        watchdog = Watchdog(on: loop, notify)
        notify.ready(machine == nil ? "decides" : "runs units as '\(options.machine)'")
        loop.run()
        return 0
    }

    /// Units are left as they are.
    private func stop() {
        notify.stopping("stopping")
        log.info("stopping; units go on")
        calls?.close()
        fleet?.close()
        machine?.close()
        book?.close()
        dispatcher?.close { [weak self] in
            self?.client?.close()
            self?.loop.stop()
        }
    }
}
