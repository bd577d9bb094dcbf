import Base
import ClusterModel
import Compose
import Projects
import Simulation
import UnitFiles
import Wire

/// A service of the drawn project. The raw value is its name.
enum Role: String, CaseIterable {
    case db, cache, clock, migrate, web, seed

    /// Its program does its work and exits with 0.
    var ends: Bool { self == .migrate || self == .seed }
    var hasCheck: Bool { self == .db || self == .web }
}

/// How a bad image, release or cloud-config breaks a service.
enum Defect: CaseIterable { case exitsAtOnce, exitsLater, failsItsCheck }

/// One image of a service.
struct Build: Hashable {
    var role: Role
    var number: UInt8
    var defect: Defect?

    var blob: [UInt8] { [UInt8](repeating: number, count: 32) }
    var reference: String { "\(role.rawValue)@sha256:\(Hex.text(blob))" }
    var key: ImageKey { ImageKey(.image, reference, in: DrawnProject.name) }
    var image: ServiceImage {
        ServiceImage(role.rawValue, reference: reference, config: ImageConfig(volumes: []))
    }
}

/// The Compose file of a run, and what it means to the user who wrote it.
struct DrawnProject {
    static let name = "shop"
    static let volume = "shop_data"
    static let domain = "shop.localhost"

    let roles: [Role]
    var webReplicas: Int
    /// The web tier passes its check only while the database works.
    let webNeedsDatabase: Bool
    /// The web tier mounts the database's volume too, and starts first.
    let webSharesData: Bool
    let promotesItself: Bool
    private let standby: String
    private let isClockExclusive: Bool
    private let cacheStartsFirst: Bool
    /// All that were ever made, and those that the file names now.
    private(set) var builds: [Build] = []
    var current: [Role: Build] = [:]
    /// These are deployed as the members of a database cluster, although they have no data here.
    var peers: [Role] = []
    /// The database has `auto_update`.
    var updatesItself = false

    init(machines: Int, sharesData: Bool, _ generator: inout SeededGenerator) {
        roles = Role.allCases.filter { $0 == .web || !generator.once(in: 5) }
        webReplicas = generator.draw(1...3)
        webNeedsDatabase = roles.contains(.db) && generator.coin()
        webSharesData = roles.contains(.db) && sharesData
        let hasStandby = machines > 1 && !generator.once(in: 4)
        promotesItself = hasStandby && generator.coin()
        standby = promotesItself ? "2m promote=1h" : hasStandby ? "2m" : "no"
        isClockExclusive = generator.once(in: 3)
        cacheStartsFirst = generator.once(in: 4)
        for role in roles { rebuild(role) }
    }

    /// The services that are meant to keep running.
    var servers: [Role] { roles.filter { !$0.ends } }

    func isSingleton(_ role: Role) -> Bool { role != .web && !(role == .cache && cacheStartsFirst) }

    func isExclusive(_ role: Role) -> Bool {
        role == .clock && isClockExclusive || role == .db && promotesItself
    }

    mutating func rebuild(_ role: Role, defect: Defect? = nil) {
        if let build = makeBuild(role, defect: defect) { current[role] = build }
    }

    mutating func makeBuild(_ role: Role, defect: Defect? = nil) -> Build? {
        guard roles.contains(role), let number = UInt8(exactly: builds.count) else { return nil }
        builds.append(Build(role: role, number: number, defect: defect))
        return builds.last
    }

    // MARK: The file

    var text: String {
        let services = roles.map { role in
            let keys =
                ["image: '\(role == .db ? role.rawValue : current[role]!.reference)'"]
                + keys(of: role)
            return "  \(role.rawValue): {\(keys.joined(separator: ", "))}\n"
        }
        return "name: \(Self.name)\nservices:\n\(services.joined())"
            + "volumes: {data: {x-martlet: {standby: '\(standby)'}}}\n"
    }

    private func keys(of role: Role) -> [String] {
        let check = "healthcheck: {test: check, interval: 5s}"
        let order = { (order: String) in "deploy: {update_config: {order: \(order)}}" }
        switch role {
        case .db:
            return ["volumes: ['data:/data']", "expose: [5432]", check]
                + (updatesItself ? ["x-martlet: {auto_update: true}"] : [])
        case .cache: return ["expose: [6379]"] + (cacheStartsFirst ? [order("start-first")] : [])
        case .clock: return [order("stop-first"), "x-martlet: {exclusive: \(isClockExclusive)}"]
        case .migrate: return [dependencies([.db])]
        case .seed: return ["restart: 'no'", dependencies([.db])]
        case .web:
            let update = webSharesData ? ", update_config: {order: start-first}" : ""
            return [
                "expose: [8080]", check, "deploy: {replicas: \(webReplicas)\(update)}",
                "x-martlet: {domains: [\(Self.domain)]}", dependencies([.db, .migrate]),
            ] + (webSharesData ? ["volumes: ['data:/data:ro']"] : [])
        }
    }

    private func dependencies(_ others: [Role]) -> String {
        let entries = others.filter(roles.contains).map {
            "\($0.rawValue): {condition: service_\($0.ends ? "completed_successfully" : "healthy")}"
        }
        return "depends_on: {\(entries.joined(separator: ", "))}"
    }

    private var inputs: ComposeConversion.Inputs {
        ComposeConversion.Inputs(images: current[.db].map { [Role.db.rawValue: $0.image] } ?? [:])
    }

    private func load() -> ComposeProject {
        let bytes = Array(text.utf8)
        let workstation = Workstation(
            directory: "/shop", environment: [:],
            kind: {
                $0 == "/shop/compose.yaml"
                    ? .file(size: bytes.count, isExecutable: false) : .missing
            },
            read: { _, _ in .success(bytes) }, names: { _ in .success([]) })
        return try! ComposeProject.load(ComposeRequest(), from: workstation)
    }

    /// What `martlet compose run` asks for.
    func oneOff(_ role: Role) -> DeploymentRequest.Service {
        let unit = try! load().convert(ComposeRun(role.rawValue), inputs)
        return DeploymentRequest.Service(unit.service, unit: unit.name, text: unit.text)
    }

    /// What `martlet compose up` asks for.
    func request(with bug: ApplicationBug?) -> DeploymentRequest {
        let members = peers.map(\.rawValue)
        let services = try! load().convert(inputs).units.map { unit in
            var service = DeploymentRequest.Service(
                unit.service, unit: unit.name, text: bug?.corrupt(unit.text) ?? unit.text,
                dependencies: unit.dependencies.map {
                    ServiceDependency(
                        service: $0.service,
                        condition: $0.condition == .completed ? .serviceCompleted : .serviceHealthy)
                })
            if members.contains(unit.service) {
                service.peers = members.filter { $0 != unit.service }
            }
            service.isAutoUpdated = unit.isAutoUpdated
            return service
        }
        return DeploymentRequest(Self.name, services)
    }
}
