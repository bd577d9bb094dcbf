import Base
import Client
import Daemon
import DaemonMain
import EventLoop
import Fetch
import Join
import Wire

/// Performs the decisions of `EtcdBootstrap`, until the machine is in its cluster.
final class EtcdJoinService: Service {
    struct Settings {
        var isProxy: Bool
        var members: [String]
        var address: String?
        var discoveryURL: String?
    }

    private let context: DaemonContext
    private let settings: Settings
    private let reporter: StatusReporter
    private var http: HTTPClient?
    private var timer: Timer?
    private let name = ThisMachine.name

    init(_ context: DaemonContext, _ settings: Settings, _ reporter: StatusReporter) {
        (self.context, self.settings, self.reporter) = (context, settings, reporter)
        timer = Timer(on: context.loop) { [weak self] _ in self?.attempt() }
        attempt()
    }

    var healthFailure: String? {
        reporter.status?.state == .joined ? nil : reporter.status?.message ?? "starting"
    }

    func stop(then done: @escaping () -> Void) {
        timer?.close()
        timer = nil
        http?.close()
        done()
    }

    private func attempt() {
        if (try? MachineFiles.text(MachineFiles.status)).map(JoinStatus.isJoined) == true,
            (try? MachineFiles.storeEndpoints()) != nil
        {
            return finish(nil)
        }
        guard
            let address = settings.address
                ?? ThisMachine.addressRule.choose(
                    members: settings.members, source: ThisMachine.source)
        else {
            return finish(.transient("waiting for a network address"))
        }
        guard let url = settings.discoveryURL else {
            return probe(
                EtcdBootstrap(
                    members: settings.members, address: address, isProxy: settings.isProxy))
        }
        discover(at: url.hasSuffix("/") ? String(url.dropLast()) : url, address: address)
    }

    private func finish(_ failure: JoinFailure?) {
        guard let failure else {
            http?.close()
            http = nil
            return reporter.report(JoinStatus(.joined, "joined as '\(name)', without TLS"))
        }
        guard case .refused = failure else {
            reporter.report(JoinStatus(.joining, failure.description))
            return timer?.start(after: Limits.etcdRetry) ?? ()
        }
        reporter.report(JoinStatus(.refused, failure.description))
        timer?.start(after: Join::Limits.slowRetry)
    }

    // MARK: etcd's discovery protocol

    private func discover(at url: String, address: String) {
        let id = String(ThisMachine.id.prefix(16))
        var size = 0
        var bootstrap: EtcdBootstrap?
        let readSize = request(url + "/_config/size") {
            size = (try? JSON(parsing: $0))?["node"]?["value"]?.text.flatMap { Int($0) } ?? 0
        }
        let entry =
            "\(name)%3Dhttp://\(Escape.path(Array(Join.endpoint(address, Join.storePeerPort).utf8)))"
        let register = request("\(url)/\(id)?prevExist=false", put: "value=\(entry)")
        let list = request(url) { [settings] in
            bootstrap = EtcdBootstrap(
                listing: $0, size: size, id: id, address: address, isProxy: settings.isProxy)
        }
        inOrder([readSize] + (settings.isProxy ? [] : [register]) + [list]) { [weak self] failure in
            guard failure == nil, let bootstrap, size > 0 else {
                return self?.finish(
                    failure ?? .refused("the discovery URL does not answer as etcd's service does"))
                    ?? ()
            }
            self?.probe(bootstrap)
        }
    }

    /// The token in the URL is a secret, so no message has it.
    private func request(
        _ url: String, put body: String? = nil, use: @escaping ([UInt8]) -> Void = { _ in }
    ) -> Action {
        let client =
            http
            ?? HTTPClient(
                on: context.loop,
                .init(agent: context.software, timeout: Limits.probe, usesProxy: true))
        http = client
        var request = HTTPClient.Request(
            url: url, body: body, authorization: nil, limit: Limits.file)
        request.method = body == nil ? nil : "PUT"
        return { [request] done in
            client.send(request) { result in
                switch result {
                // 412 is the answer to a machine that has registered before.
                case .success(let response)
                where (200..<300).contains(response.status) || response.status == 412:
                    use(response.body)
                    done(nil)
                case .success(let response) where response.status == 404:
                    done(.refused("the discovery service does not know the token"))
                case .success(let response):
                    done(
                        .transient(
                            "the discovery service answered with HTTP status \(response.status)"))
                case .failure(.failed(let reason)), .failure(.untrustedServer(let reason)):
                    done(.transient("cannot reach the discovery service: \(reason)"))
                case .failure(.tooLarge):
                    done(.refused("the discovery service's response is too large"))
                }
            }
        }
    }

    // MARK: The store

    private func probe(_ bootstrap: EtcdBootstrap) {
        var probes: [String: EtcdBootstrap.Probe] = [:]
        let others = bootstrap.others.withoutRepeats
        if others.isEmpty { return perform(bootstrap.decide(probes), bootstrap) }
        for host in others {
            let client = Client(
                on: context.loop, [.host(host, port: Join.storeClientPort)],
                software: context.software)
            client.members(CallPolicy(timeout: Limits.probe, rounds: 1, mayRepeat: true)) {
                [weak self] result in
                client.loop.nextTurn { client.close() }
                switch result {
                case .success, .failure(.refused): probes[host] = .answered
                case .failure(let failure):
                    probes[host] = failure.isConnectionRefused ? .refused : .silent
                }
                if probes.count == others.count {
                    self?.perform(bootstrap.decide(probes), bootstrap)
                }
            }
        }
    }

    private func perform(_ decision: EtcdBootstrap.Decision, _ bootstrap: EtcdBootstrap) {
        guard timer != nil else { return }
        // A store that has been configured keeps its part, whatever the others say now.
        let present = (try? MachineFiles.text(MachineFiles.storeConfig(of: name))).flatMap(
            StoreConfig.init(file:))
        var store = present?.stage == .founder ? present : nil
        switch decision {
        case _ where store != nil: break
        case .wait(let reason): return finish(.transient(reason))
        case .found: store = StoreConfig(.founder, address: bootstrap.address)
        case .join(let member): store = StoreConfig(.joiner(member), address: bootstrap.address)
        case .work: break
        }
        let units = MachineUnits(loop: context.loop, machine: name)
        let file = store.map {
            $0.fileWithoutTLS(
                isLocal: ThisMachine.addresses.contains($0.address), seed: ThisMachine.id)
        }
        let path = file == nil ? MachineFiles.workerMarker : MachineFiles.storeConfig(of: name)
        let hosts =
            (store == nil ? [] : ["127.0.0.1", bootstrap.address])
            + bootstrap.others.prefix(Client.maximumEndpoints - 2)
        let actions: [Action] = [
            {
                complete($0) { () throws(JoinFailure) in
                    try MachineFiles.write(Array((file ?? "").utf8), to: path)
                }
            },
            { file == nil ? $0(nil) : units.restartStore($0) },
            {
                complete($0) { () throws(JoinFailure) in
                    try MachineFiles.writeClusterConfig(
                        endpoints: hosts.map { Join.endpoint($0, Join.storeClientPort) },
                        usesTLS: false)
                }
            },
            units.startDaemons,
        ]
        inOrder(actions) { [weak self] in self?.finish($0) }
    }
}
