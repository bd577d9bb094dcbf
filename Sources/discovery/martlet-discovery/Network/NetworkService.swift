import Base
import Client
import Daemon
import DaemonMain
import DiscoveryConfig
import EventLoop
import HostNetwork
import NetworkModel
import ServiceRegistration
import Wire

/// Keeps the kernel's tunnels and rules as `HostNetwork` wants them. They stay when it stops.
///
/// It is a process of its own because it needs CAP_NET_ADMIN, which the process that serves HTTP and
/// DNS must not have.
final class NetworkService: Service {
    private let context: DaemonContext
    private let kernel: NetworkKernel
    private let files: NetworkFiles
    private var network: HostNetwork
    private var publisher: StatusPublisher?
    private var replicas: [Replica] = []
    private var unread = Set(NetworkRecords.prefixes)
    private var timer: Timer?
    private var pending: Timer?
    private var batches = ChangeBatches()
    private var gate: ContainerGate?
    private var pinger: Pinger?
    private var counts = ConnectionCounts()
    private let changes = KernelChanges()
    private var hasKernelChanged = false
    private var nextCount = 1
    private var ticks = 0
    /// Since the crossings were last read, a container has run that may have added to them.
    private var hadContainers = false
    private var isReady = false
    private(set) var healthFailure: String?

    private static let interval = Instant.Span.seconds(2)
    /// For so many intervals after its start, it waits for the store before it acts without.
    private static let startupWait = 3
    /// It looks for what other programs have changed at every so many intervals: after the kernel has
    /// announced a change, if the kernel announces none, and in any case.
    private static let inspection = (announced: 5, unannounced: 15, regular: 300)
    /// At every so many intervals it reads how many connections have failed, and less often while there
    /// are no new ones.
    private static let counting = (busy: 5, idle: 15)
    /// At every so many intervals it reads what isolation would refuse.
    private static let noting = 10

    init(_ options: Options, _ context: DaemonContext) throws {
        self.context = context
        var settings = options.network
        settings.isMember = NetworkFiles.isMember(options.host.machine, options.store)
        network = HostNetwork(machine: options.host.machine, settings)
        files = NetworkFiles(context.log)
        kernel = NetworkKernel(on: context.loop, settings, context.log)
        files.load(into: &network)
        pending = Timer(on: context.loop) { [weak self] _ in self?.reconcile() }
        timer = Timer(on: context.loop) { [weak self] _ in self?.tick() }
        timer?.start(every: NetworkService.interval)
        gate = try ContainerGate(on: context.loop) { [weak self] in
            self?.files.expectContainer()
            self?.schedule(isUrgent: true)
        }
        // martlet-provision restarts this daemon when the machine has joined.
        if !NetworkFiles.isJoining { try follow(options.store) }
        reconcile()
    }

    private func follow(_ store: StoreSettings) throws {
        let client = context.connect(store, keyring: try context.keyring(store))
        // This renews the connections to the store. The address itself comes with the plan.
        context.followAddress(store, from: store.machineAddress ?? "") { _ in }
        publisher = StatusPublisher(
            client, key: SystemKeys.networkStatuses + network.machine.utf8, of: "network",
            context.log)
        replicas = NetworkRecords.prefixes.map { prefix in
            client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] in
                self?.receive($0, under: prefix)
            }
        }
    }

    private func receive(_ notice: Replica.Notice, under prefix: [UInt8]) {
        let peers = network.records.plan.peers
        if case .whole(let pairs, _) = notice {
            if prefix == SystemKeys.networkPlan { network.wasIsolated = false }
            unread.remove(prefix)
            network.records.keep(only: Set(pairs.map(\.key)), under: prefix)
        }
        notice.replay(reset: {}, apply: { network.records.apply($0.key, $1) })
        if network.records.plan.peers != peers { kernel.needsLinks = true }
        schedule(isUrgent: network.records.hasWithdrawal || !isReady)
    }

    private func schedule(isUrgent: Bool) {
        guard isUrgent || pending?.isActive == false else { return }
        pending?.start(after: batches.delay(isUrgent: isUrgent, at: Loop.clock))
    }

    private func tick() {
        ticks += 1
        if network.settings.isOff { return finishRemoval() }
        let isDue = !countConnections() || isInspectionDue()
        let news = [
            probe(), network.records.review(), files.hasChanges,
            isDue && kernel.inspect(&network), ticks <= NetworkService.startupWait,
            healthFailure != nil, readCrossings(),
        ]
        if news.contains(true) { reconcile() }
        files.save(network.records)
        publisher?.retry()
    }

    /// True if they have changed.
    private func readCrossings() -> Bool {
        guard ticks % NetworkService.noting == 0, kernel.notesCrossings || hadContainers else {
            return false
        }
        hadContainers = kernel.notesCrossings
        guard let crossings = kernel.crossings() else { return false }
        return exchange(&network.crossings, with: crossings) != crossings
    }

    private func isInspectionDue() -> Bool {
        let every = NetworkService.inspection
        guard let changes else { return ticks % every.unannounced == 0 }
        if changes.take() { hasKernelChanged = true }
        return ticks % every.announced == 0 && exchange(&hasKernelChanged, with: false)
            || ticks % every.regular == 0
    }

    /// False if the kernel has lost its counters.
    private func countConnections() -> Bool {
        guard kernel.tunnel != nil,
            !network.records.plan.services.isEmpty && ticks >= nextCount
                || counts.isSuspicious
        else { return true }
        nextCount = ticks + NetworkService.counting.busy
        guard let text = kernel.connectionCounts() else { return false }
        let before = counts.unreachable
        counts.observe(text, network.records)
        if counts.isIdle, changes != nil { nextCount = ticks + NetworkService.counting.idle }
        if counts.unreachable != before { files.publish(unreachable: counts.unreachable) }
        return true
    }

    /// True if a tunnel has begun or ceased to work.
    private func probe() -> Bool {
        guard let tunnel = kernel.tunnel else { return false }
        if pinger?.source != tunnel.subnet.gateway { pinger = Pinger(from: tunnel.subnet.gateway) }
        guard let pinger else { return false }
        let before = (network.monitor.unreachable, network.monitor.dropsLargePackets)
        pinger.send(network.monitor.round(tunnel.peers, answers: pinger.answers()), mtu: tunnel.mtu)
        return before != (network.monitor.unreachable, network.monitor.dropsLargePackets)
    }

    private func reconcile() {
        pending?.stop()
        let began = Loop.clock
        defer { batches.applied(from: began, to: Loop.clock) }
        files.refresh(&network) { (kernel.needsPublishedPorts, kernel.needsLinks) = (true, true) }
        let waitsForStore =
            publisher != nil && ticks < NetworkService.startupWait && !network.settings.isOff
        // The rules of the last process are newer than its saved records.
        if waitsForStore, !unread.isEmpty, kernel.hasEarlierRules { return }
        let hadTunnel = kernel.tunnel != nil
        // A first firewall would shut out the other machines until the plan lists them.
        let holdsFirewall = waitsForStore && !network.isInPlan
        report(kernel.apply(&network, holdsFirewall: holdsFirewall) ?? network.obstacle)
        network.records.hasWithdrawal = false
        if kernel.notesCrossings { hadContainers = true }
        if !holdsFirewall, kernel.firewall == network.firewall { files.save(kernel.firewall) }
        if !hadTunnel { _ = probe() }
        publisher?.set(
            network.status(
                publicKey: kernel.publicKey, firewall: kernel.firewall, isolates: kernel.isolates,
                failure: healthFailure)?
                .encoded)
        // The scheduler starts after this, and should find the subnet. In a new cluster it allocates that.
        let isNewCluster = unread.isEmpty && network.records.plan.head == nil
        let isSettled = network.settings.wantsNetwork ? kernel.tunnel != nil : !holdsFirewall
        if isReady {
            context.report(summary)
        } else if isSettled || isNewCluster || !waitsForStore || healthFailure != nil {
            isReady = true
            context.ready(summary)
        }
    }

    private func report(_ failure: String?) {
        guard failure != healthFailure else { return }
        healthFailure = failure
        if let failure { context.log.error(failure) } else { context.log.notice(summary) }
    }

    private var summary: String {
        let tunnel = kernel.tunnel.map {
            "subnet \($0.subnet), MTU \($0.mtu), \(counted($0.peers.count, "peer"))"
        }
        let absence = network.settings.wantsNetwork ? "waiting for a subnet" : "network off"
        return healthFailure
            ?? "\(tunnel ?? absence); firewall \(kernel.firewall == nil ? "off" : "on")"
    }

    /// With both features off, it works only until the kernel and the store have nothing left of them.
    private func finishRemoval() {
        if healthFailure != nil { reconcile() }
        publisher?.retry()
        guard healthFailure == nil, publisher?.isSettled != false else { return }
        files.removeRecords()
        context.log.info("the container network and the firewall are off")
        stopFollowing()
    }

    func stop(then done: @escaping () -> Void) {
        if !network.settings.isOff { files.save(network.records) }
        stopFollowing()
        done()
    }

    private func stopFollowing() {
        for replica in replicas { replica.cancel() }
        replicas = []
        timer.take()?.close()
        pending.take()?.close()
        gate.take()?.close()
        publisher.take()?.close()
    }
}
