internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Compose
internal import EventLoop
internal import ImageCatalog
internal import Plans
internal import Projects
internal import UnitFiles
internal import VolumeFiles
internal import Wire

/// Gathers what a deployment needs from the workstation and the cluster: images, secrets and units.
struct DeploymentDraft {
    var removesOrphans = false
    var buildOptions = ProjectBuilds.Options()
    var origin = DeploymentOrigin()
    var takesDependencies = true
    /// The notices about a service do not hold for a run.
    var isForRun = false
    /// The services that restart even if they are unchanged.
    var recreated: Set<String> = []
    /// The services in whose volumes files are edited.
    var edited: Set<String> = []
    /// Those of the services to deploy, as of the last plan.
    private(set) var localVolumes: [ComposeConversion.LocalVolume] = []
    /// Why the project's commit is older than the one that ran at the last plan.
    private(set) var olderCommit: String?
    /// Why the project of this name, at the last plan, may be another application.
    private(set) var stranger: String?
    let source: ProjectSource
    /// By the hash of the running commit.
    private var checkouts: [String: Checkout] = [:]
    private let project: ComposeProject
    private let client: ProjectClient
    private let readsSecrets: Bool
    /// The services to deploy.
    private var selected: Set<String>
    /// The services that run again if they have ended.
    var named: Set<String>
    private(set) var secrets: [(name: String, value: [UInt8])] = []
    /// `up --pull`.
    var pullPolicy: PullPolicy?
    /// By service; nil until they are found.
    private(set) var images: [String: ServiceImage]?
    private var printed: Set<String> = []
    private var localImages: [ComposeConversion.LocalImage] = []
    /// The references of `localImages` by path; nil until they are pushed.
    private var fileImages: [String: String]?
    /// It is read once, so that a machine that comes or goes does not change what a path becomes.
    private var mountsImages: Bool?

    private var session: CommandContext { client.session }

    init(
        _ project: ComposeProject, only services: [String], _ client: ProjectClient,
        readsSecrets: Bool = true
    )
        throws(CommandError)
    {
        (self.project, self.client, self.readsSecrets) = (project, client, readsSecrets)
        selected = Set(services.isEmpty ? project.services : services)
        named = Set(services)
        source = GitCommit.source(of: project.directory, client.session)
        for secret in project.secrets where readsSecrets {
            let value = try reporting(client.session) { () throws(ComposeError) in
                try project.content(of: secret)
            }
            if let value { secrets.append((secret.name, value)) }
        }
    }

    /// With `mayBeMissing`, nothing is pulled, and an image that was never pushed keeps its local name.
    mutating func findImages(building: Bool, mayBeMissing: Bool) throws(CommandError) {
        let wanted = project.images.filter { selected.contains($0.service) }
        let push = try ImagePush(session, in: project.name, collectsWhenUnused: true)
        let builds = ProjectBuilds(project, only: selected, push, session)
        let built = building ? try builds.build(buildOptions) : [:]
        var resolver = try ImageResolver(client)
        (resolver.policy, resolver.isDryRun) = (pullPolicy, mayBeMissing)
        images = try resolver.resolve(wanted, built: built)
    }

    /// Pushes the large paths that are only read, unless the cluster has the same files.
    mutating func pushFiles(isDryRun: Bool) throws(CommandError) {
        let push = try ImagePush(session, in: project.name, collectsWhenUnused: true)
        var references: [String: String] = [:]
        for image in localImages where references[image.path] == nil {
            let files = FileArchive(image.path, isFile: image.isFile, skipsGit: image.skipsGit)
            let tag = try BlockingCalls(session).run { () throws(CommandError) in
                try CommandError.describing(files.fingerprint)
            }
            let name = "localhost/\(image.repository):\(tag)"
            let found = try push.find(name)
            references[image.path] = found ?? name
            guard found == nil, !isDryRun else { continue }
            let outcome = try push.push(files: files, as: name)
            session.note("pushed '\(image.shownPath.printable)': \(outcome.summary)")
            references[image.path] = outcome.reference
        }
        fileImages = references
    }

    private mutating func inputs(_ secrets: ProjectSecrets, _ view: ClusterView)
        -> ComposeConversion.Inputs
    {
        let (deployed, found) = (ProjectImages(of: project.name, view), images ?? [:])
        let all = project.images.map {
            ($0.service, found[$0.service] ?? deployed.guess(for: $0.service, $0.name))
        }
        var inputs = ComposeConversion.Inputs(
            images: Dictionary(uniqueKeysWithValues: all), secrets: secrets.names,
            volumes: view.volumes(ofProject: project.name),
            latentVolumes: Set(view.latentVolumes(ofProject: project.name)))
        inputs.mountsImages = mountsImages ?? view.mountsImages(inProject: project.name)
        inputs.unkeptVolumes = deployed.unkeptVolumes
        inputs.fileImages = fileImages ?? [:]
        inputs.unitsWithData = view.unitsWithData(inProject: project.name)
        inputs.allowedKeys = view.confinements[project.name]?.allowedKeys(of: project.name)
        mountsImages = inputs.mountsImages
        return inputs
    }

    /// Reads the cluster, and plans. Warnings about ports are printed unless `isQuiet`.
    mutating func plan(isQuiet: Bool = true) throws(CommandError) -> DeploymentPlan {
        let view = try client.read(with: [.imagePins] + (needsHistory() ? [.history] : []))
        stranger =
            project.isNamedByDirectory ? source.objection(toProject: project.name, in: view) : nil
        compareCommit(view)
        var request = DeploymentRequest(project.name, [])
        request.source = source
        request.secrets = try storedSecrets(owned: view.projects[project.name]?.secrets ?? [])
        let inputs = self.inputs(request.secrets, view)
        let convert = { [project] () throws(ComposeError) in try project.convert(inputs) }
        let conversion = try reporting(session, convert)
        show(conversion.warnings.map { "warning: \($0)" })
        show(project.exposedPasswords.map { "warning: \($0)" })
        let obstacles = Concealment.obstacles(forProject: project.name, in: view)
        for unit in conversion.units {
            var service = DeploymentRequest.Service(unit)
            let wanted = concealment(of: unit, obstacles)
            try planned { () throws(PlanRefusal) in
                try request.secrets.conceal(wanted, in: &service)
            }
            request.services.append(service)
        }
        request.unselected = Set(project.inactiveServices)
        (request.removesOrphans, request.origin) = (removesOrphans, origin)
        (request.named, request.edited) = (named, edited.union(recreated))
        request.select(selected, withDependencies: takesDependencies)
        selected = Set(request.services.map(\.name))
        localVolumes = conversion.localVolumes.filter { !selected.isDisjoint(with: $0.services) }
        localImages = conversion.units.filter { selected.contains($0.service) }.flatMap(
            \.localImages)
        if let fileImages, let late = localImages.first(where: { fileImages[$0.path] == nil }) {
            throw .failed("'\(late.shownPath.printable)' has changed meanwhile. Try again")
        }
        let plan: DeploymentPlan
        do throws(CommandError) {
            plan = try planned { () throws(PlanRefusal) in
                try DeploymentPlan(request, view, id: Loop.seed(), at: Loop.wallClock)
            }
        } catch {
            // The refusal's advice would replace the other application.
            throw stranger.map { .failed("\($0.printable). If it is the same: \(error.message)") }
                ?? error
        }
        // Notices wait for the images, on which some of them depend.
        if images != nil { show(conversion.notices(about: isForRun ? [] : plan.changedServices)) }
        try session.checkPorts(in: plan.unitChanges, of: plan.record.services, isQuiet: isQuiet)
        return plan
    }

    /// It has the running commit. The role of an earlier release may not read it.
    private func needsHistory() throws(CommandError) -> Bool {
        guard !origin.commit.isEmpty else { return false }
        return try session.mayRead(SystemKeys.history + "\(project.name):".utf8, "read the history")
    }

    private mutating func compareCommit(_ view: ClusterView) {
        olderCommit = nil
        guard !origin.commit.isEmpty, stranger == nil,
            let running = RunningCommit(of: project.name, view),
            !running.matches(origin.commit)
        else { return }
        let checkout =
            checkouts[running.hash]
            ?? GitCommit.checkout(
                origin.commit, in: project.directory, running: running.hash, session)
        checkouts[running.hash] = checkout
        olderCommit = checkout.flatMap(running.loss)
    }

    private mutating func concealment(
        of unit: ComposeConversion.Unit, _ obstacles: (variables: String?, files: String?)
    ) -> Concealment {
        guard readsSecrets else { return Concealment() }
        let exposed = [
            ("variables", unit.variables.isEmpty ? nil : obstacles.variables),
            ("files", unit.hasFiles ? obstacles.files : nil),
        ]
        for case (let kind, let old?) in exposed {
            show([
                "warning: the project's \(kind) are stored in plain text, because machine "
                    + "'\(old.printable)' runs an earlier release"
            ])
        }
        guard obstacles.variables == nil else { return Concealment() }
        return Concealment(
            outside: unit.outsideVariables, literals: unit.variables,
            takesFiles: obstacles.files == nil)
    }

    /// The unit of a run. Its variables and files are added to `secrets`.
    mutating func unit(for run: ComposeRun, secrets: inout OneOffRun.Secrets, _ view: ClusterView)
        throws(CommandError) -> DeploymentRequest.Service
    {
        var inputs = self.inputs(ProjectSecrets(), view)
        inputs.secrets = secrets.names
        let unit = try reporting(session) { [project, inputs] () throws(ComposeError) in
            try project.convert(run, inputs)
        }
        for path in unit.unnamedVolumes where printed.insert(path).inserted {
            session.note(
                "as in Docker, a run gets a new volume at '\(path.printable)', without the service's "
                    + "data; only a volume with a name is shared")
        }
        var service = DeploymentRequest.Service(unit)
        let obstacles = Concealment.obstacles(forProject: project.name, in: view)
        let wanted = concealment(of: unit, obstacles)
        try planned { () throws(PlanRefusal) in try secrets.conceal(wanted, in: &service) }
        return service
    }

    /// Each message is printed once.
    private mutating func show(_ messages: [some CustomStringConvertible]) {
        for line in messages.map(\.description) where printed.insert(line).inserted {
            session.note(line)
        }
    }

    private func storedSecrets(owned: [String]) throws(CommandError) -> ProjectSecrets {
        guard !project.secrets.isEmpty || readsSecrets else { return ProjectSecrets() }
        let prefix = SystemKeys.secrets + Array("\(project.name):".utf8)
        var stored: [String: [UInt8]] = [:]
        try session.scan(prefix, "read the secrets of '\(project.name)'") {
            stored[String(decoding: $0.key.dropFirst(prefix.count), as: UTF8.self)] = $0.value
        }
        if let missing = project.secrets.first(where: { $0.isExternal && stored[$0.name] == nil }) {
            throw .failed(
                "the external secret '\(missing.name)' does not exist. "
                    + "Try 'martlet secret put \(project.name):\(missing.name) FILE'")
        }
        return ProjectSecrets(secrets, stored: stored, owned: owned)
    }
}

extension DeploymentRequest.Service {
    fileprivate init(_ unit: ComposeConversion.Unit) {
        let dependencies = unit.dependencies.map { dependency in
            let condition: DependencyCondition =
                switch dependency.condition {
                case .started: .serviceStarted
                case .healthy: .serviceHealthy
                case .completed: .serviceCompleted
                }
            return ServiceDependency(
                service: dependency.service, condition: condition, restarts: dependency.restarts)
        }
        self.init(
            unit.service, unit: unit.name, text: unit.text, dependencies: dependencies,
            externalVolumes: unit.externalVolumes)
        (peers, remedy, isAutoUpdated) = (unit.peers, unit.remedy, unit.isAutoUpdated)
    }
}
