// Made by proto/generate from proto/project.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

public enum ProjectPhase: RawRepresentable, Hashable, Sendable {
    /// To DEPLOYED, or to ROLLING_BACK if a service does not become healthy.
    case deploying
    case deployed
    /// To ROLLED_BACK.
    case rollingBack
    case rolledBack
    /// To DEPLOYED without services, or the record is deleted if it has no volumes.
    case removing
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .deploying
        case 1: self = .deployed
        case 2: self = .rollingBack
        case 3: self = .rolledBack
        case 4: self = .removing
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .deploying: 0
        case .deployed: 1
        case .rollingBack: 2
        case .rolledBack: 3
        case .removing: 4
        case .unrecognized(let number): number
        }
    }
}

/// What the latest deployment does to a service's unit.
public enum ServiceChange: RawRepresentable, Hashable, Sendable {
    case keep
    case add
    case update
    case remove
    /// The service belongs to the project, but the deployment neither changes nor judges it.
    case ignore
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .keep
        case 1: self = .add
        case 2: self = .update
        case 3: self = .remove
        case 4: self = .ignore
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .keep: 0
        case .add: 1
        case .update: 2
        case .remove: 3
        case .ignore: 4
        case .unrecognized(let number): number
        }
    }
}

public enum ServiceStep: RawRepresentable, Hashable, Sendable {
    /// The unit is as it was before the deployment.
    case notApplied
    case applied
    case restored
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .notApplied
        case 1: self = .applied
        case 2: self = .restored
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .notApplied: 0
        case .applied: 1
        case .restored: 2
        case .unrecognized(let number): number
        }
    }
}

/// Compose's conditions of depends_on.
public enum DependencyCondition: RawRepresentable, Hashable, Sendable {
    case serviceStarted
    case serviceHealthy
    case serviceCompleted
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .serviceStarted
        case 1: self = .serviceHealthy
        case 2: self = .serviceCompleted
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .serviceStarted: 0
        case .serviceHealthy: 1
        case .serviceCompleted: 2
        case .unrecognized(let number): number
        }
    }
}

public enum DeploymentVerb: RawRepresentable, Hashable, Sendable {
    case up
    case rollback
    case scale
    case autoUpdate
    /// These keep the unit files, and are not in the history.
    case start
    case stop
    case restart
    case down
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .up
        case 1: self = .rollback
        case 2: self = .scale
        case 3: self = .autoUpdate
        case 4: self = .start
        case 5: self = .stop
        case 6: self = .restart
        case 7: self = .down
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .up: 0
        case .rollback: 1
        case .scale: 2
        case .autoUpdate: 3
        case .start: 4
        case .stop: 5
        case .restart: 6
        case .down: 7
        case .unrecognized(let number): number
        }
    }
}

package struct ServiceDependency: WireMessage {
    /// The name of a ProjectService.
    package var service: String
    package var condition: DependencyCondition
    /// The dependent service restarts when that one is updated.
    package var restarts: Bool

    package init() { self.init(service: "") }

    package init(
        service: String = "",
        condition: DependencyCondition = DependencyCondition(rawValue: 0),
        restarts: Bool = false
    ) {
        self.service = service
        self.condition = condition
        self.restarts = restarts
    }
}

extension ServiceDependency {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ServiceDependency: @unsafe Packed {
    package static var name: StaticString { "ServiceDependency" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__ServiceDependency>) {
        unsafe martlet__project__service_dependency__init(raw)
    }

    package init(unpacking raw: Martlet__Project__ServiceDependency) {
        self.init()
        service = unsafe String(unpacking: raw.service)
        condition = unsafe DependencyCondition(rawValue: Int32(bitPattern: raw.condition.rawValue))
        restarts = unsafe raw.restarts != 0
    }

    package func pack(into raw: inout Martlet__Project__ServiceDependency, _ arena: MessageArena) {
        unsafe raw.service = arena.copy(service)
        unsafe raw.condition = .init(rawValue: UInt32(bitPattern: condition.rawValue))
        unsafe raw.restarts = restarts ? 1 : 0
    }
}

/// A service has two entries while its unit gets another name.
package struct ProjectService: WireMessage {
    /// As in the Compose file.
    package var name: String
    /// With its namespace.
    package var unit: String
    package var dependencies: [ServiceDependency]
    package var change: ServiceChange
    package var step: ServiceStep
    /// Units that are removed and have its volumes or ports. They never run at the same time as it.
    package var replaces: [String]
    /// It was not healthy before the deployment either.
    package var wasFailing: Bool
    /// RolloutRecord.since of the unit's earlier rolling update, which says nothing about this one.
    package var earlierUpdate: UInt64
    /// The JobRecord (scheduler.proto) of the unit that the deployment has replaced, for a
    /// rollback.
    /// After a rollback it is that of the file which was taken back, for the next try.
    package var earlierRun: [UInt8]
    /// The deployment that last changed its unit file, and when that ended, in nanoseconds since
    /// 1970.
    /// Both are 0 if that is unknown, and after a rollback.
    package var changedIn: UInt64
    package var changedAt: UInt64
    /// The services that are members of one cluster with it. Only one of them is updated at a time.
    package var peers: [String]
    /// A ROLLBACK puts a made-up run into `earlier_run`, so that no leader starts the job. This is
    /// what was there before.
    package var displacedRun: [UInt8]

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        unit: String = "",
        dependencies: [ServiceDependency] = [],
        change: ServiceChange = ServiceChange(rawValue: 0),
        step: ServiceStep = ServiceStep(rawValue: 0),
        replaces: [String] = [],
        wasFailing: Bool = false,
        earlierUpdate: UInt64 = 0,
        earlierRun: [UInt8] = [],
        changedIn: UInt64 = 0,
        changedAt: UInt64 = 0,
        peers: [String] = [],
        displacedRun: [UInt8] = []
    ) {
        self.name = name
        self.unit = unit
        self.dependencies = dependencies
        self.change = change
        self.step = step
        self.replaces = replaces
        self.wasFailing = wasFailing
        self.earlierUpdate = earlierUpdate
        self.earlierRun = earlierRun
        self.changedIn = changedIn
        self.changedAt = changedAt
        self.peers = peers
        self.displacedRun = displacedRun
    }
}

extension ProjectService {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ProjectService: @unsafe Packed {
    package static var name: StaticString { "ProjectService" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__ProjectService>) {
        unsafe martlet__project__project_service__init(raw)
    }

    package init(unpacking raw: Martlet__Project__ProjectService) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        unit = unsafe String(unpacking: raw.unit)
        dependencies = unsafe Array(unpacking: raw.dependencies, raw.n_dependencies)
        change = unsafe ServiceChange(rawValue: Int32(bitPattern: raw.change.rawValue))
        step = unsafe ServiceStep(rawValue: Int32(bitPattern: raw.step.rawValue))
        replaces = unsafe Array(unpacking: raw.replaces, raw.n_replaces)
        wasFailing = unsafe raw.was_failing != 0
        earlierUpdate = unsafe raw.earlier_update
        earlierRun = unsafe [UInt8](unpacking: raw.earlier_run)
        changedIn = unsafe raw.changed_in
        changedAt = unsafe raw.changed_at
        peers = unsafe Array(unpacking: raw.peers, raw.n_peers)
        displacedRun = unsafe [UInt8](unpacking: raw.displaced_run)
    }

    package func pack(into raw: inout Martlet__Project__ProjectService, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.n_dependencies = dependencies.count
        unsafe raw.dependencies = arena.copy(dependencies)
        unsafe raw.change = .init(rawValue: UInt32(bitPattern: change.rawValue))
        unsafe raw.step = .init(rawValue: UInt32(bitPattern: step.rawValue))
        unsafe raw.n_replaces = replaces.count
        unsafe raw.replaces = arena.copy(replaces)
        unsafe raw.was_failing = wasFailing ? 1 : 0
        unsafe raw.earlier_update = earlierUpdate
        unsafe raw.earlier_run = arena.copy(earlierRun)
        unsafe raw.changed_in = changedIn
        unsafe raw.changed_at = changedAt
        unsafe raw.n_peers = peers.count
        unsafe raw.peers = arena.copy(peers)
        unsafe raw.displaced_run = arena.copy(displacedRun)
    }
}

package struct ProjectRecord: WireMessage {
    /// It rises with each deployment.
    package var version: UInt64
    package var phase: ProjectPhase
    package var services: [ProjectService]
    /// When the phase began, in nanoseconds since 1970.
    package var since: UInt64
    /// Why it is rolled back; human-readable.
    package var cause: String
    /// The unit that has failed, its machine, and its last log lines.
    package var failedUnit: String
    package var failedMachine: String
    package var log: [String]
    /// What is not healthy although the phase is final; human-readable.
    package var unhealthy: String
    /// The secrets that deployments have stored, without the namespace. Each value has its own
    /// name.
    package var secrets: [String]
    /// Tells this deployment from one with the same version in a project that was removed.
    package var id: UInt64
    /// The volumes that belong to the project. The record outlives its services while there are
    /// any.
    package var volumes: [String]
    /// The jobs and one-offs that had run, in whole or in part, when the deployment was rolled
    /// back.
    /// It begins with those of a deployment that this one has replaced.
    package var completed: [String]
    /// The deployment was refused for `cause`, and has changed no unit. The phase is ROLLED_BACK.
    package var isRefused: Bool
    /// The leading scheduler keeps these up to date, for the roles that cannot read the ingress.
    package var domains: [ProjectDomain]
    /// If only `domains` or `tags` have changed since, the record's mod revision before that;
    /// otherwise 0.
    package var changedRevision: Int64
    /// The images that the next deployment takes for their tags, each as NAME:TAG@DIGEST with the
    /// registry's digest: those of `martlet compose pull` and `run`, and those that ran before
    /// `down`.
    package var pendingImages: [String]
    /// Sorted by service. An earlier release drops them when it writes the record.
    package var tags: [FollowedTag]
    /// If the leading scheduler has begun this deployment by itself, the services that get new
    /// images.
    package var autoUpdated: [String]
    /// Absent from earlier releases.
    package var origin: DeploymentOrigin?
    /// Where the last `martlet compose up` has found the project. An earlier release drops it.
    package var source: ProjectSource?

    package init() { self.init(version: 0) }

    package init(
        version: UInt64 = 0,
        phase: ProjectPhase = ProjectPhase(rawValue: 0),
        services: [ProjectService] = [],
        since: UInt64 = 0,
        cause: String = "",
        failedUnit: String = "",
        failedMachine: String = "",
        log: [String] = [],
        unhealthy: String = "",
        secrets: [String] = [],
        id: UInt64 = 0,
        volumes: [String] = [],
        completed: [String] = [],
        isRefused: Bool = false,
        domains: [ProjectDomain] = [],
        changedRevision: Int64 = 0,
        pendingImages: [String] = [],
        tags: [FollowedTag] = [],
        autoUpdated: [String] = [],
        origin: DeploymentOrigin? = nil,
        source: ProjectSource? = nil
    ) {
        self.version = version
        self.phase = phase
        self.services = services
        self.since = since
        self.cause = cause
        self.failedUnit = failedUnit
        self.failedMachine = failedMachine
        self.log = log
        self.unhealthy = unhealthy
        self.secrets = secrets
        self.id = id
        self.volumes = volumes
        self.completed = completed
        self.isRefused = isRefused
        self.domains = domains
        self.changedRevision = changedRevision
        self.pendingImages = pendingImages
        self.tags = tags
        self.autoUpdated = autoUpdated
        self.origin = origin
        self.source = source
    }
}

extension ProjectRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ProjectRecord: @unsafe Packed {
    package static var name: StaticString { "ProjectRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__ProjectRecord>) {
        unsafe martlet__project__project_record__init(raw)
    }

    package init(unpacking raw: Martlet__Project__ProjectRecord) {
        self.init()
        version = unsafe raw.version
        phase = unsafe ProjectPhase(rawValue: Int32(bitPattern: raw.phase.rawValue))
        services = unsafe Array(unpacking: raw.services, raw.n_services)
        since = unsafe raw.since
        cause = unsafe String(unpacking: raw.cause)
        failedUnit = unsafe String(unpacking: raw.failed_unit)
        failedMachine = unsafe String(unpacking: raw.failed_machine)
        log = unsafe Array(unpacking: raw.log, raw.n_log)
        unhealthy = unsafe String(unpacking: raw.unhealthy)
        secrets = unsafe Array(unpacking: raw.secrets, raw.n_secrets)
        id = unsafe raw.id
        volumes = unsafe Array(unpacking: raw.volumes, raw.n_volumes)
        completed = unsafe Array(unpacking: raw.completed, raw.n_completed)
        isRefused = unsafe raw.is_refused != 0
        domains = unsafe Array(unpacking: raw.domains, raw.n_domains)
        changedRevision = unsafe raw.changed_revision
        pendingImages = unsafe Array(unpacking: raw.pending_images, raw.n_pending_images)
        tags = unsafe Array(unpacking: raw.tags, raw.n_tags)
        autoUpdated = unsafe Array(unpacking: raw.auto_updated, raw.n_auto_updated)
        origin = unsafe DeploymentOrigin?(unpacking: raw.origin)
        source = unsafe ProjectSource?(unpacking: raw.source)
    }

    package func pack(into raw: inout Martlet__Project__ProjectRecord, _ arena: MessageArena) {
        unsafe raw.version = version
        unsafe raw.phase = .init(rawValue: UInt32(bitPattern: phase.rawValue))
        unsafe raw.n_services = services.count
        unsafe raw.services = arena.copy(services)
        unsafe raw.since = since
        unsafe raw.cause = arena.copy(cause)
        unsafe raw.failed_unit = arena.copy(failedUnit)
        unsafe raw.failed_machine = arena.copy(failedMachine)
        unsafe raw.n_log = log.count
        unsafe raw.log = arena.copy(log)
        unsafe raw.unhealthy = arena.copy(unhealthy)
        unsafe raw.n_secrets = secrets.count
        unsafe raw.secrets = arena.copy(secrets)
        unsafe raw.id = id
        unsafe raw.n_volumes = volumes.count
        unsafe raw.volumes = arena.copy(volumes)
        unsafe raw.n_completed = completed.count
        unsafe raw.completed = arena.copy(completed)
        unsafe raw.is_refused = isRefused ? 1 : 0
        unsafe raw.n_domains = domains.count
        unsafe raw.domains = arena.copy(domains)
        unsafe raw.changed_revision = changedRevision
        unsafe raw.n_pending_images = pendingImages.count
        unsafe raw.pending_images = arena.copy(pendingImages)
        unsafe raw.n_tags = tags.count
        unsafe raw.tags = arena.copy(tags)
        unsafe raw.n_auto_updated = autoUpdated.count
        unsafe raw.auto_updated = arena.copy(autoUpdated)
        unsafe raw.origin = arena.copy(origin)
        unsafe raw.source = arena.copy(source)
    }
}

/// It is the client's own statement.
package struct ProjectSource: WireMessage {
    /// The Git remote "origin" as HOST/PATH, and after a ':' the folder in the repository. Empty
    /// without one.
    package var repository: String
    /// HOST:PATH of the workstation.
    package var folder: String

    package init() { self.init(repository: "") }

    package init(repository: String = "", folder: String = "") {
        self.repository = repository
        self.folder = folder
    }
}

extension ProjectSource {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ProjectSource: @unsafe Packed {
    package static var name: StaticString { "ProjectSource" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__ProjectSource>) {
        unsafe martlet__project__project_source__init(raw)
    }

    package init(unpacking raw: Martlet__Project__ProjectSource) {
        self.init()
        repository = unsafe String(unpacking: raw.repository)
        folder = unsafe String(unpacking: raw.folder)
    }

    package func pack(into raw: inout Martlet__Project__ProjectSource, _ arena: MessageArena) {
        unsafe raw.repository = arena.copy(repository)
        unsafe raw.folder = arena.copy(folder)
    }
}

/// Who has begun a deployment. It is the client's own statement.
package struct DeploymentOrigin: WireMessage {
    package var verb: DeploymentVerb
    package var user: String
    /// The Git commit of the project's directory, with "-dirty" if tracked files had changes.
    package var commit: String
    /// The version that a ROLLBACK returns to.
    package var target: UInt64

    package init() { self.init(verb: DeploymentVerb(rawValue: 0)) }

    package init(
        verb: DeploymentVerb = DeploymentVerb(rawValue: 0),
        user: String = "",
        commit: String = "",
        target: UInt64 = 0
    ) {
        self.verb = verb
        self.user = user
        self.commit = commit
        self.target = target
    }
}

extension DeploymentOrigin {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DeploymentOrigin: @unsafe Packed {
    package static var name: StaticString { "DeploymentOrigin" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__DeploymentOrigin>) {
        unsafe martlet__project__deployment_origin__init(raw)
    }

    package init(unpacking raw: Martlet__Project__DeploymentOrigin) {
        self.init()
        verb = unsafe DeploymentVerb(rawValue: Int32(bitPattern: raw.verb.rawValue))
        user = unsafe String(unpacking: raw.user)
        commit = unsafe String(unpacking: raw.commit)
        target = unsafe raw.target
    }

    package func pack(into raw: inout Martlet__Project__DeploymentOrigin, _ arena: MessageArena) {
        unsafe raw.verb = .init(rawValue: UInt32(bitPattern: verb.rawValue))
        unsafe raw.user = arena.copy(user)
        unsafe raw.commit = arena.copy(commit)
        unsafe raw.target = target
    }
}

/// A service as a deployment has wanted it.
package struct DeployedService: WireMessage {
    package var name: String
    package var image: String
    package var replicas: UInt32
    /// As `martlet compose up` prints them. Both are empty if it was left as it was.
    package var action: String
    package var changes: [String]

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        image: String = "",
        replicas: UInt32 = 0,
        action: String = "",
        changes: [String] = []
    ) {
        self.name = name
        self.image = image
        self.replicas = replicas
        self.action = action
        self.changes = changes
    }
}

extension DeployedService {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DeployedService: @unsafe Packed {
    package static var name: StaticString { "DeployedService" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__DeployedService>) {
        unsafe martlet__project__deployed_service__init(raw)
    }

    package init(unpacking raw: Martlet__Project__DeployedService) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        image = unsafe String(unpacking: raw.image)
        replicas = unsafe raw.replicas
        action = unsafe String(unpacking: raw.action)
        changes = unsafe Array(unpacking: raw.changes, raw.n_changes)
    }

    package func pack(into raw: inout Martlet__Project__DeployedService, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.image = arena.copy(image)
        unsafe raw.replicas = replicas
        unsafe raw.action = arena.copy(action)
        unsafe raw.n_changes = changes.count
        unsafe raw.changes = arena.copy(changes)
    }
}

package struct DeploymentRecord: WireMessage {
    /// These are as in the ProjectRecord at its end. `time` is its `since`.
    package var version: UInt64
    package var time: UInt64
    package var origin: DeploymentOrigin?
    package var phase: ProjectPhase
    package var isRefused: Bool
    package var cause: String
    package var services: [DeployedService]
    /// The jobs and one-offs that it has run.
    package var jobs: [String]
    /// A hash of its DeployedUnits; 0 if there are none, as after a failure.
    package var fingerprint: UInt64
    /// What those units need. The images are kept, and so are the secrets that deployments have
    /// stored. Such a secret leaves ProjectRecord.secrets when only the history needs it.
    package var images: [String]
    package var secrets: [String]

    package init() { self.init(version: 0) }

    package init(
        version: UInt64 = 0,
        time: UInt64 = 0,
        origin: DeploymentOrigin? = nil,
        phase: ProjectPhase = ProjectPhase(rawValue: 0),
        isRefused: Bool = false,
        cause: String = "",
        services: [DeployedService] = [],
        jobs: [String] = [],
        fingerprint: UInt64 = 0,
        images: [String] = [],
        secrets: [String] = []
    ) {
        self.version = version
        self.time = time
        self.origin = origin
        self.phase = phase
        self.isRefused = isRefused
        self.cause = cause
        self.services = services
        self.jobs = jobs
        self.fingerprint = fingerprint
        self.images = images
        self.secrets = secrets
    }
}

extension DeploymentRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DeploymentRecord: @unsafe Packed {
    package static var name: StaticString { "DeploymentRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__DeploymentRecord>) {
        unsafe martlet__project__deployment_record__init(raw)
    }

    package init(unpacking raw: Martlet__Project__DeploymentRecord) {
        self.init()
        version = unsafe raw.version
        time = unsafe raw.time
        origin = unsafe DeploymentOrigin?(unpacking: raw.origin)
        phase = unsafe ProjectPhase(rawValue: Int32(bitPattern: raw.phase.rawValue))
        isRefused = unsafe raw.is_refused != 0
        cause = unsafe String(unpacking: raw.cause)
        services = unsafe Array(unpacking: raw.services, raw.n_services)
        jobs = unsafe Array(unpacking: raw.jobs, raw.n_jobs)
        fingerprint = unsafe raw.fingerprint
        images = unsafe Array(unpacking: raw.images, raw.n_images)
        secrets = unsafe Array(unpacking: raw.secrets, raw.n_secrets)
    }

    package func pack(into raw: inout Martlet__Project__DeploymentRecord, _ arena: MessageArena) {
        unsafe raw.version = version
        unsafe raw.time = time
        unsafe raw.origin = arena.copy(origin)
        unsafe raw.phase = .init(rawValue: UInt32(bitPattern: phase.rawValue))
        unsafe raw.is_refused = isRefused ? 1 : 0
        unsafe raw.cause = arena.copy(cause)
        unsafe raw.n_services = services.count
        unsafe raw.services = arena.copy(services)
        unsafe raw.n_jobs = jobs.count
        unsafe raw.jobs = arena.copy(jobs)
        unsafe raw.fingerprint = fingerprint
        unsafe raw.n_images = images.count
        unsafe raw.images = arena.copy(images)
        unsafe raw.n_secrets = secrets.count
        unsafe raw.secrets = arena.copy(secrets)
    }
}

package struct DeployedUnit: WireMessage {
    /// Its name, unit, dependencies and peers.
    package var service: ProjectService?
    /// Its text and count.
    package var state: ProjectUnitState?
    package var isAutoUpdated: Bool

    package init() { self.init(service: nil) }

    package init(
        service: ProjectService? = nil, state: ProjectUnitState? = nil, isAutoUpdated: Bool = false
    ) {
        self.service = service
        self.state = state
        self.isAutoUpdated = isAutoUpdated
    }
}

extension DeployedUnit {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DeployedUnit: @unsafe Packed {
    package static var name: StaticString { "DeployedUnit" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__DeployedUnit>) {
        unsafe martlet__project__deployed_unit__init(raw)
    }

    package init(unpacking raw: Martlet__Project__DeployedUnit) {
        self.init()
        service = unsafe ProjectService?(unpacking: raw.service)
        state = unsafe ProjectUnitState?(unpacking: raw.state)
        isAutoUpdated = unsafe raw.is_auto_updated != 0
    }

    package func pack(into raw: inout Martlet__Project__DeployedUnit, _ arena: MessageArena) {
        unsafe raw.service = arena.copy(service)
        unsafe raw.state = arena.copy(state)
        unsafe raw.is_auto_updated = isAutoUpdated ? 1 : 0
    }
}

package struct DeployedUnits: WireMessage {
    package var units: [DeployedUnit]

    package init() { self.init(units: []) }

    package init(units: [DeployedUnit] = []) {
        self.units = units
    }
}

extension DeployedUnits {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DeployedUnits: @unsafe Packed {
    package static var name: StaticString { "DeployedUnits" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__DeployedUnits>) {
        unsafe martlet__project__deployed_units__init(raw)
    }

    package init(unpacking raw: Martlet__Project__DeployedUnits) {
        self.init()
        units = unsafe Array(unpacking: raw.units, raw.n_units)
    }

    package func pack(into raw: inout Martlet__Project__DeployedUnits, _ arena: MessageArena) {
        unsafe raw.n_units = units.count
        unsafe raw.units = arena.copy(units)
    }
}

/// What is known about the tag of one service's image. A client sets `is_automatic`, and the
/// leading
/// scheduler the rest. Times are in seconds since 1970, 0 means never, and reasons are
/// human-readable.
package struct FollowedTag: WireMessage {
    package var service: String
    /// The service has `auto_update` in `x-martlet`.
    package var isAutomatic: Bool
    /// Its `Image=`. The fields below are void when the service has another.
    package var deployed: String
    /// When a machine was last asked about the tag, and PatchSettings.generation at that time.
    package var checked: UInt64
    package var generation: UInt64
    /// Why that failed, and since when it has.
    package var failure: String
    package var failingSince: UInt64
    /// The tag's image with its digest, unless that is the deployed one. With `is_automatic` it was
    /// pulled.
    package var newest: String
    /// Those of "VOLUME", "EXPOSE" and "HEALTHCHECK" in which a pulled `newest` differs from
    /// `deployed`.
    package var differences: [String]
    /// The image of a deployment that was rolled back, and why it was.
    package var rejected: String
    package var rejection: String
    /// The service's volumes need a backup from this time or later. The members' backup job takes
    /// it.
    package var backupRequested: UInt64
    /// When the leader first saw those backups.
    package var backedUp: UInt64
    /// Why there is no such backup.
    package var backupFailure: String

    package init() { self.init(service: "") }

    package init(
        service: String = "",
        isAutomatic: Bool = false,
        deployed: String = "",
        checked: UInt64 = 0,
        generation: UInt64 = 0,
        failure: String = "",
        failingSince: UInt64 = 0,
        newest: String = "",
        differences: [String] = [],
        rejected: String = "",
        rejection: String = "",
        backupRequested: UInt64 = 0,
        backedUp: UInt64 = 0,
        backupFailure: String = ""
    ) {
        self.service = service
        self.isAutomatic = isAutomatic
        self.deployed = deployed
        self.checked = checked
        self.generation = generation
        self.failure = failure
        self.failingSince = failingSince
        self.newest = newest
        self.differences = differences
        self.rejected = rejected
        self.rejection = rejection
        self.backupRequested = backupRequested
        self.backedUp = backedUp
        self.backupFailure = backupFailure
    }
}

extension FollowedTag {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension FollowedTag: @unsafe Packed {
    package static var name: StaticString { "FollowedTag" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__FollowedTag>) {
        unsafe martlet__project__followed_tag__init(raw)
    }

    package init(unpacking raw: Martlet__Project__FollowedTag) {
        self.init()
        service = unsafe String(unpacking: raw.service)
        isAutomatic = unsafe raw.is_automatic != 0
        deployed = unsafe String(unpacking: raw.deployed)
        checked = unsafe raw.checked
        generation = unsafe raw.generation
        failure = unsafe String(unpacking: raw.failure)
        failingSince = unsafe raw.failing_since
        newest = unsafe String(unpacking: raw.newest)
        differences = unsafe Array(unpacking: raw.differences, raw.n_differences)
        rejected = unsafe String(unpacking: raw.rejected)
        rejection = unsafe String(unpacking: raw.rejection)
        backupRequested = unsafe raw.backup_requested
        backedUp = unsafe raw.backed_up
        backupFailure = unsafe String(unpacking: raw.backup_failure)
    }

    package func pack(into raw: inout Martlet__Project__FollowedTag, _ arena: MessageArena) {
        unsafe raw.service = arena.copy(service)
        unsafe raw.is_automatic = isAutomatic ? 1 : 0
        unsafe raw.deployed = arena.copy(deployed)
        unsafe raw.checked = checked
        unsafe raw.generation = generation
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.failing_since = failingSince
        unsafe raw.newest = arena.copy(newest)
        unsafe raw.n_differences = differences.count
        unsafe raw.differences = arena.copy(differences)
        unsafe raw.rejected = arena.copy(rejected)
        unsafe raw.rejection = arena.copy(rejection)
        unsafe raw.backup_requested = backupRequested
        unsafe raw.backed_up = backedUp
        unsafe raw.backup_failure = arena.copy(backupFailure)
    }
}

/// How one domain of a project is doing.
package struct ProjectDomain: WireMessage {
    package var url: String
    /// Why a browser cannot use it, as in "is not served: REASON". Empty if it can, or is not meant
    /// to.
    package var trouble: String
    /// Waiting is expected to change nothing more.
    package var isSettled: Bool
    package var isSelfSigned: Bool
    /// No instance of its services is to run.
    package var isStopped: Bool

    package init() { self.init(url: "") }

    package init(
        url: String = "",
        trouble: String = "",
        isSettled: Bool = false,
        isSelfSigned: Bool = false,
        isStopped: Bool = false
    ) {
        self.url = url
        self.trouble = trouble
        self.isSettled = isSettled
        self.isSelfSigned = isSelfSigned
        self.isStopped = isStopped
    }
}

extension ProjectDomain {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ProjectDomain: @unsafe Packed {
    package static var name: StaticString { "ProjectDomain" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__ProjectDomain>) {
        unsafe martlet__project__project_domain__init(raw)
    }

    package init(unpacking raw: Martlet__Project__ProjectDomain) {
        self.init()
        url = unsafe String(unpacking: raw.url)
        trouble = unsafe String(unpacking: raw.trouble)
        isSettled = unsafe raw.is_settled != 0
        isSelfSigned = unsafe raw.is_self_signed != 0
        isStopped = unsafe raw.is_stopped != 0
    }

    package func pack(into raw: inout Martlet__Project__ProjectDomain, _ arena: MessageArena) {
        unsafe raw.url = arena.copy(url)
        unsafe raw.trouble = arena.copy(trouble)
        unsafe raw.is_settled = isSettled ? 1 : 0
        unsafe raw.is_self_signed = isSelfSigned ? 1 : 0
        unsafe raw.is_stopped = isStopped ? 1 : 0
    }
}

/// The part of a UnitWish that a deployment sets.
package struct ProjectUnitState: WireMessage {
    package var text: String
    /// As in UnitWish.
    package var count: UInt32
    /// The number of its UnitTarget.
    package var target: Int32
    package var restarts: UInt64

    package init() { self.init(text: "") }

    package init(text: String = "", count: UInt32 = 0, target: Int32 = 0, restarts: UInt64 = 0) {
        self.text = text
        self.count = count
        self.target = target
        self.restarts = restarts
    }
}

extension ProjectUnitState {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ProjectUnitState: @unsafe Packed {
    package static var name: StaticString { "ProjectUnitState" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__ProjectUnitState>) {
        unsafe martlet__project__project_unit_state__init(raw)
    }

    package init(unpacking raw: Martlet__Project__ProjectUnitState) {
        self.init()
        text = unsafe String(unpacking: raw.text)
        count = unsafe raw.count
        target = unsafe raw.target
        restarts = unsafe raw.restarts
    }

    package func pack(into raw: inout Martlet__Project__ProjectUnitState, _ arena: MessageArena) {
        unsafe raw.text = arena.copy(text)
        unsafe raw.count = count
        unsafe raw.target = target
        unsafe raw.restarts = restarts
    }
}

package struct ProjectUnit: WireMessage {
    /// Absent for a unit that is removed.
    package var wanted: ProjectUnitState?
    /// What a rollback returns to. Absent for a unit that is added.
    package var before: ProjectUnitState?

    package init() { self.init(wanted: nil) }

    package init(wanted: ProjectUnitState? = nil, before: ProjectUnitState? = nil) {
        self.wanted = wanted
        self.before = before
    }
}

extension ProjectUnit {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ProjectUnit: @unsafe Packed {
    package static var name: StaticString { "ProjectUnit" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__ProjectUnit>) {
        unsafe martlet__project__project_unit__init(raw)
    }

    package init(unpacking raw: Martlet__Project__ProjectUnit) {
        self.init()
        wanted = unsafe ProjectUnitState?(unpacking: raw.wanted)
        before = unsafe ProjectUnitState?(unpacking: raw.before)
    }

    package func pack(into raw: inout Martlet__Project__ProjectUnit, _ arena: MessageArena) {
        unsafe raw.wanted = arena.copy(wanted)
        unsafe raw.before = arena.copy(before)
    }
}

/// A file, link or directory of a relative mount.
package struct MountEntry: WireMessage {
    /// Below the top of the mount's volume.
    package var path: String
    /// "directory", "link:TARGET", "special", or a file's SHA-256 in hex; empty if nothing is
    /// there.
    package var content: String
    /// Its permission bits.
    package var mode: UInt32
    /// The file has a zero byte, as those of databases do.
    package var isBinary: Bool
    /// A process has the file open for writing.
    package var isOpen: Bool

    package init() { self.init(path: "") }

    package init(
        path: String = "",
        content: String = "",
        mode: UInt32 = 0,
        isBinary: Bool = false,
        isOpen: Bool = false
    ) {
        self.path = path
        self.content = content
        self.mode = mode
        self.isBinary = isBinary
        self.isOpen = isOpen
    }
}

extension MountEntry {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MountEntry: @unsafe Packed {
    package static var name: StaticString { "MountEntry" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__MountEntry>) {
        unsafe martlet__project__mount_entry__init(raw)
    }

    package init(unpacking raw: Martlet__Project__MountEntry) {
        self.init()
        path = unsafe String(unpacking: raw.path)
        content = unsafe String(unpacking: raw.content)
        mode = unsafe raw.mode
        isBinary = unsafe raw.is_binary != 0
        isOpen = unsafe raw.is_open != 0
    }

    package func pack(into raw: inout Martlet__Project__MountEntry, _ arena: MessageArena) {
        unsafe raw.path = arena.copy(path)
        unsafe raw.content = arena.copy(content)
        unsafe raw.mode = mode
        unsafe raw.is_binary = isBinary ? 1 : 0
        unsafe raw.is_open = isOpen ? 1 : 0
    }
}

/// The entries are sorted by their paths. The file ".martlet-sent" at the top of a relative mount's
/// volume has those that the workstation had at the last deployment.
package struct MountListing: WireMessage {
    package var entries: [MountEntry]

    package init() { self.init(entries: []) }

    package init(entries: [MountEntry] = []) {
        self.entries = entries
    }
}

extension MountListing {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MountListing: @unsafe Packed {
    package static var name: StaticString { "MountListing" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Project__MountListing>) {
        unsafe martlet__project__mount_listing__init(raw)
    }

    package init(unpacking raw: Martlet__Project__MountListing) {
        self.init()
        entries = unsafe Array(unpacking: raw.entries, raw.n_entries)
    }

    package func pack(into raw: inout Martlet__Project__MountListing, _ arena: MessageArena) {
        unsafe raw.n_entries = entries.count
        unsafe raw.entries = arena.copy(entries)
    }
}
