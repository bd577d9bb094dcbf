internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Compose
internal import EventLoop
internal import Plans
internal import Projects
internal import UnitFiles
internal import VolumeFiles
internal import Wire

/// Gathers what a deployment needs from the workstation and the cluster: images, secrets and units.
struct DeploymentDraft {
    var removesOrphans = false
    /// The services in whose volumes files are edited.
    var edited: Set<String> = []
    /// Those of the services to deploy, as of the last plan.
    private(set) var localVolumes: [ComposeConversion.LocalVolume] = []
    private let project: ComposeProject
    private let client: ProjectClient
    /// The services to deploy.
    private var selected: Set<String>
    /// The services that run again if they have ended.
    var named: Set<String>
    private var secrets: [(name: String, value: [UInt8])] = []
    private var images: [String: String] = [:]
    private var localImages: [ComposeConversion.LocalImage] = []
    /// The references of `localImages` by path; nil until they are pushed.
    private var fileImages: [String: String]?
    /// It is read once, so that a machine that comes or goes does not change what a path becomes.
    private var mountsImages: Bool?

    private var session: CommandContext { client.session }

    init(_ project: ComposeProject, only services: [String], _ client: ProjectClient)
        throws(CommandError)
    {
        (self.project, self.client) = (project, client)
        selected = Set(services.isEmpty ? project.services : services)
        named = Set(services)
        for secret in project.secrets {
            let value = try reporting(client.session) { () throws(ComposeError) in
                try project.content(of: secret)
            }
            if let value { secrets.append((secret.name, value)) }
        }
    }

    /// With `mayBeMissing`, an image that was never pushed keeps its local name.
    mutating func findImages(building: Bool, mayBeMissing: Bool) throws(CommandError) {
        let push = try ImagePush(session, in: project.name, collectsWhenUnused: true)
        // With its digest in the unit, an image that is pushed again under its tag is a change.
        for (service, name) in project.pulledImages where selected.contains(service) {
            images[service] = try push.find(name)
        }
        var built: [(recipe: ImagePush.Build, name: String)] = []
        for build in project.builds where selected.contains(build.service) {
            let name = project.imageName(of: build)
            guard building else {
                images[build.service] = try push.find(name)
                if images[build.service] != nil || mayBeMissing { continue }
                throw .failed(
                    "the cluster has no image '\(name)' for '\(build.service)'. Leave out --no-build"
                )
            }
            let recipe = ImagePush.Build(build)
            let outcome: ImagePush.Outcome
            if let same = built.first(where: { $0.recipe == recipe }) {
                outcome = try push.push(local: same.name, as: name)
            } else {
                session.note("building '\(build.service)'")
                outcome = try push.build(recipe, as: name)
                built.append((recipe, name))
            }
            session.note("pushed '\(name)': \(outcome.summary)")
            images[build.service] = outcome.reference
            let volumes = push.volumes(ofLocal: built.first { $0.recipe == recipe }?.name ?? name)
            for warning in project.warnings(aboutImageVolumes: volumes, of: build.service) {
                session.note("warning: \(warning)")
            }
        }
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
        var inputs = ComposeConversion.Inputs(
            images: images, secrets: secrets.names, volumes: view.volumes(ofProject: project.name),
            latentVolumes: Set(view.latentVolumes(ofProject: project.name)))
        inputs.mountsImages = mountsImages ?? view.mountsImages(inProject: project.name)
        inputs.fileImages = fileImages ?? [:]
        inputs.unitsWithData = view.unitsWithData(inProject: project.name)
        mountsImages = inputs.mountsImages
        return inputs
    }

    /// Reads the cluster, and plans. Warnings are printed unless `isQuiet`.
    mutating func plan(isQuiet: Bool = true) throws(CommandError) -> DeploymentPlan {
        let view = try client.read()
        var request = DeploymentRequest(project.name, [])
        request.secrets = try storedSecrets(owned: view.projects[project.name]?.secrets ?? [])
        let inputs = self.inputs(request.secrets, view)
        let convert = { [project] () throws(ComposeError) in try project.convert(inputs) }
        let conversion =
            try isQuiet ? reporting(session, convert) : project.convert(inputs, session)
        request.services = conversion.units.map(DeploymentRequest.Service.init)
        request.unselected = Set(project.inactiveServices)
        request.removesOrphans = removesOrphans
        (request.named, request.edited) = (named, edited)
        request.select(selected)
        selected = Set(request.services.map(\.name))
        localVolumes = conversion.localVolumes.filter { !selected.isDisjoint(with: $0.services) }
        localImages = conversion.units.filter { selected.contains($0.service) }.flatMap(
            \.localImages)
        if let fileImages, let late = localImages.first(where: { fileImages[$0.path] == nil }) {
            throw .failed("'\(late.shownPath.printable)' has changed meanwhile. Try again")
        }
        let plan = try planned { () throws(PlanRefusal) in
            try DeploymentPlan(request, view, id: Loop.seed(), at: Loop.wallClock)
        }
        try session.checkPorts(in: plan.unitChanges, isQuiet: isQuiet)
        return plan
    }

    private func storedSecrets(owned: [String]) throws(CommandError) -> ProjectSecrets {
        guard !project.secrets.isEmpty else { return ProjectSecrets() }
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
            return ServiceDependency(service: dependency.service, condition: condition)
        }
        self.init(
            unit.service, unit: unit.name, text: unit.text, dependencies: dependencies,
            restartsWith: unit.dependencies.filter(\.restarts).map(\.service),
            externalVolumes: unit.externalVolumes)
        (peers, remedy) = (unit.peers, unit.remedy)
    }
}

extension ImagePush.Build {
    fileprivate init(_ build: ComposeBuild) {
        self.init(
            context: build.context,
            dockerfile: build.inlineDockerfile.map { .inline($0) }
                ?? build.dockerfile.map { .path($0) } ?? .standard,
            arguments: build.arguments, target: build.target, options: build.options)
    }
}
