internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
internal import CommandBase
internal import Compose
internal import EventLoop
internal import ImageCatalog
internal import Projects
internal import Records
internal import UnitFiles
internal import Wire

/// Gets the images of services from where `ProjectImages` says. Each name is resolved once.
struct ImageResolver {
    private typealias Waiting = (image: ComposeImage, otherwise: ServiceImage?)

    /// `up --pull`, which replaces each service's `pull_policy`.
    var policy: PullPolicy?
    /// Nothing is pulled.
    var isDryRun = false
    /// Only warnings are printed.
    var isQuiet = false
    private let client: ProjectClient
    private let view: ClusterView
    private let images: ProjectImages

    /// The pulls that run at the same time.
    private static let parallel = 4

    private var session: CommandContext { client.session }

    init(_ client: ProjectClient) throws(CommandError) {
        self.client = client
        view = try client.read(with: ProjectImages.kinds)
        images = ProjectImages(of: client.name, view)
    }

    /// By service. `built` has the references of the images that have just been pushed, by service.
    func resolve(_ wanted: [ComposeImage], built: [String: String] = [:]) throws(CommandError)
        -> [String: ServiceImage]
    {
        var (found, configs) = ([String: ServiceImage](), [String: ImageConfig]())
        var (pulls, waiting) = ([ProjectImages.Pull](), [ProjectImages.Pull: [Waiting]]())
        for image in wanted {
            switch source(of: image, built: built[image.builder ?? image.service]) {
            case .deployed(let known): found[image.service] = known
            case .cluster(let reference, let content):
                if content.unusedSince != 0, !isDryRun { try renew(reference) }
                if configs[reference] == nil {
                    configs[reference] = try config(of: content, image.name)
                }
                found[image.service] = configs[reference].map {
                    ServiceImage(image.name, reference: reference, config: $0)
                }
            case .machine(_, let known?) where image.builder != nil: found[image.service] = known
            case .machine where image.builder != nil: found[image.service] = try unbuilt(image)
            case .machine(let pull, let otherwise):
                if waiting[pull] == nil { pulls.append(pull) }
                waiting[pull, default: []].append((image, otherwise))
            }
        }
        return found.merging(try perform(pulls, for: waiting)) { $1 }
    }

    private func source(of image: ComposeImage, built: String?) -> ProjectImages.Source {
        let own = image.builder == nil ? policy ?? image.policy : .missing
        if let rejected = images.rejectedPush(for: image.service, image.name, own) {
            session.note(
                "'\(image.service)' keeps its image, because \(ServiceImage.shortened(rejected)) was "
                    + "rolled back. To try that again, run 'martlet compose up --pull always'")
        }
        return built.flatMap { images.source(ofBuilt: image.name, $0) }
            ?? images.source(of: image.service, image.name, own, at: Loop.wallClock)
    }

    private func config(of image: PushedImage, _ name: String) throws(CommandError) -> ImageConfig {
        do { return try ImageConfigReader(view, session).config(of: image) } catch {
            throw .failed("cannot use the image '\(name)': \(error.message)")
        }
    }

    /// The cluster must not collect the image before the deployment names it.
    private func renew(_ reference: String) throws(CommandError) {
        _ = try ImagePush(session, in: client.name, collectsWhenUnused: true).find(reference)
    }

    private func unbuilt(_ image: ComposeImage) throws(CommandError) -> ServiceImage {
        guard !isDryRun else { return images.guess(for: image.service, image.name) }
        let advice =
            image.builder == image.service
            ? "Leave out --no-build" : "Deploy '\(image.builder ?? "")' too, without --no-build"
        throw .failed("the cluster has no image '\(image.name)' for '\(image.service)'. \(advice)")
    }

    // MARK: Pulling

    private func perform(
        _ pulls: [ProjectImages.Pull], for waiting: [ProjectImages.Pull: [Waiting]]
    )
        throws(CommandError) -> [String: ServiceImage]
    {
        guard !pulls.isEmpty else { return [:] }
        defer { session.terminal.eraseBar() }
        let members = members()
        var (found, calls) = ([String: ServiceImage](), [PullCall?]())
        for (index, pull) in pulls.enumerated() {
            for next in pulls.prefix(index + ImageResolver.parallel).dropFirst(calls.count) {
                calls.append(begin(next, for: waiting[next] ?? [], members))
            }
            if !isQuiet {
                session.terminal.show(bar: "pulling \(ServiceImage.shortened(pull.reference))")
            }
            let result = calls[index].map { call in Result(catching: call.result) }
            for service in waiting[pull] ?? [] {
                found[service.image.service] = try image(of: service, pull, result)
            }
            if case .success(let answer)? = result { warn(about: answer, of: pull) }
        }
        return found
    }

    /// A role may lack the permission for this list.
    private func members() -> Set<String> {
        let answer: MemberListResponse? = try? session.call("list the members") {
            $0.members(session.retryPolicy, then: $1)
        }
        let members = answer?.members ?? []
        return Set(members.map { view.machines.machine(ofMember: $0.name, at: $0.peerAddress) })
    }

    private func begin(_ pull: ProjectImages.Pull, for services: [Waiting], _ members: Set<String>)
        -> PullCall?
    {
        let name = ServiceImage.shortened(pull.reference)
        let machines = images.machines(
            toPull: pull, for: services.map(\.image.service), members: members)
        guard !isDryRun, !machines.isEmpty else {
            let reason = isDryRun ? "a dry run pulls nothing" : "no machine's release can do that"
            session.note(
                "\(isDryRun ? "" : "warning: ")the digest, VOLUME, EXPOSE and HEALTHCHECK of "
                    + "'\(name)' are not looked up, because \(reason)")
            return nil
        }
        if !isQuiet, pull.policy == .always || services.contains(where: { $0.otherwise == nil }) {
            session.note("\(pull.policy == .never ? "looking for" : "pulling") '\(name)'")
        }
        return PullCall(
            pull.reference, policy: "\(pull.policy)", in: client.name,
            on: machines.map { MachineShell($0, view, session) })
    }

    private func image(
        of service: Waiting, _ pull: ProjectImages.Pull,
        _ result: Result<MachinePull, CommandError>?
    ) throws(CommandError) -> ServiceImage {
        let (name, shown) = (service.image.name, ServiceImage.shortened(pull.reference))
        switch result {
        case .success(let answer)?:
            let reference = answer.digest.map { ProjectImages.pinned(pull.reference, to: $0) }
            return ServiceImage(name, reference: reference ?? pull.reference, config: answer.config)
        case .failure(let error)?:
            let text = "cannot pull '\(shown)' for '\(service.image.service)': \(error.message)"
            guard let image = service.otherwise else {
                let isEarlier = pull.reference != name
                throw .failed(
                    text + (isEarlier ? ". For the tag's present image, add '--pull always'" : ""))
            }
            session.note("warning: \(text). The service keeps its image")
            return image
        case nil:
            guard isDryRun || pull.policy != .always else {
                throw .failed("cannot pull '\(shown)': update the machines first")
            }
            return images.guess(for: service.image.service, name)
        }
    }

    private func warn(about answer: MachinePull, of pull: ProjectImages.Pull) {
        let name = ServiceImage.shortened(pull.reference)
        if answer.isStale {
            session.note("warning: cannot pull '\(name)', so a machine's earlier copy is used")
        }
        guard let reason = answer.unkept else { return }
        session.note(
            "warning: the cluster does not keep '\(name)', so each machine needs its registry: "
                + reason.printable)
    }
}

extension ProjectClient {
    /// Commits what `plan` returns for the present state of the project's images.
    func changeImages(_ plan: (ProjectImages) -> [GuardedWrite]) throws(CommandError) {
        try session.commit("change the images of '\(name)'") { () throws(CommandError) in
            plan(ProjectImages(of: name, try read(with: ProjectImages.kinds)))
        }
    }
}
