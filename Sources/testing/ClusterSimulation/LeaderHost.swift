import Base
import ClusterModel
import Leading
import Scheduling
import Simulation
import Wire

/// Performs the effects of `LeaderLoop` on a simulated machine, and publishes the dispatcher's bans.
final class LeaderHost {
    private let process: Process
    private unowned let dispatcher: DispatcherHost
    private var driver: Driver<LeaderLoop>!
    private var store: SimulatedCalls<LeaderLoop.Call>!
    private let bans: SimulatedOwnRecords
    private var banned: [String] = []

    private var world: World { process.world }

    init(_ process: Process, _ controllers: [ControllerKind], _ dispatcher: DispatcherHost) {
        (self.process, self.dispatcher, bans) = (process, dispatcher, SimulatedOwnRecords(process))
        store = SimulatedCalls(process) { [unowned self] in driver.send(.store($0)) }
        let core = LeaderLoop(machine: process.node.name, controllers: controllers) {
            [unowned world] in
            Array("\(world.now.nanoseconds)".utf8)
        }
        driver = process.drive(core, afterTick: .tickTook(world.scenario.pass)) { [unowned self] in
            perform($0)
        }
        driver.send(.start)
        bans.begin()
        publishBans()
    }

    func set(leadership: Compare?) {
        driver.send(
            .leadership(leadership.map { Leadership(condition: $0, cluster: process.clusterID) }))
    }

    private func perform(_ effect: LeaderLoop.Effect) {
        switch effect {
        case .store(let effect): store.perform(effect)
        case .survey:
            if world.scenario.controllers != [.volumes] { answer(.surveyed(world.storeReport)) }
        case .readLog(let call, _): answer(.answered(call, .lines([])))
        case .connect(let call, let address, _):
            let host = String(address.prefix { $0 != ":" })
            let target = world.nodes.first { [$0.name, $0.record.address].contains(host) }
            answer(.answered(call, .reached(target.map(process.node.reaches))))
        case .request(let call, _, _): answer(.answered(call, .delivered(failure: nil)))
        case .pull(let call, let query):
            if let result = world.application?.autoUpdates?.answer(query) {
                answer(.answered(call, result))
            }
        case .saveWebhook: break
        case .hints(let hints): dispatcher.send(.rollouts(hints))
        case .log(let line): world.note("\(process.node.name): \(line.text)")
        }
    }

    private func answer(_ event: LeaderLoop.Event) {
        process.after(world.delay(process.node)) { [unowned self] in driver.send(event) }
    }

    private func publishBans() {
        let current = dispatcher.bans
        for unit in exchange(&banned, with: current.keys.sorted()) + banned {
            bans.set(
                SystemKeys.bans + unit.utf8, current[unit].map { BanRecord(machines: $0).encoded })
        }
        process.after(.seconds(2)) { [unowned self] in publishBans() }
    }
}

extension World {
    var members: ArraySlice<Node> { nodes.prefix(nodes.count < 3 ? 1 : 3) }

    /// What `StoreSurvey` would find.
    var storeReport: StoreReport {
        let leader = store.unavailableSince == nil ? members.first(where: \.isConnected) : nil
        return StoreReport(
            members.map { node in
                var status = StatusResponse(
                    header: ResponseHeader(clusterID: store.clusterID), name: node.name)
                status.role = node === leader ? .leader : .follower
                status.leaderID = UInt64(leader?.number ?? 0)
                var member = StoreReport.Member(
                    id: UInt64(node.number), name: node.name,
                    response: node.isConnected
                        ? .status(status, at: node.name) : .unreachable("timeout"))
                member.peerAddress = "\(node.record.address):2380"
                return member
            })
    }
}
