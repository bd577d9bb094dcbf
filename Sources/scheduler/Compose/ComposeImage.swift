internal import Containers
package import UnitFiles

/// The image that a service names, and how it is got.
package struct ComposeImage: Equatable, Sendable {
    package let service: String
    /// Its `image`, or the name that its build gets.
    package let name: String
    /// The service that builds it. That may be another one.
    package let builder: String?
    package let policy: PullPolicy

    init(_ owner: Service, in project: ComposeProject) throws {
        let written = try owner.node["image"]?.text()
        let wanted = written.map(ComposeImage.tagged)
        let build =
            project.builds.first { $0.service == owner.name }
            ?? project.builds.first {
                wanted == ComposeImage.tagged($0.image ?? "\(project.dockerName)-\($0.service)")
            }
        (service, builder) = (owner.name, build?.service)
        name = build.map(project.imageName) ?? written ?? ""
        policy = try ComposeImage.policy(of: owner.node)
    }

    private static func policy(of service: Node) throws -> PullPolicy {
        guard let node = service["pull_policy"] else { return .missing }
        guard try node.text() != "refresh" else {
            let span = try service["pull_refresh_after"]?.milliseconds()
            return span.map { .every(seconds: UInt64($0 / 1_000)) } ?? .always
        }
        guard let policy = PullPolicy(try node.text()) else {
            throw node.invalid(
                expected: "missing, always, never, build, daily, weekly or every_DURATION")
        }
        return policy
    }

    static func tagged(_ image: String) -> String {
        let reference = ImageReference(image)
        return reference.tag == nil && reference.digest == nil
            ? reference.full + ":latest" : reference.full
    }
}

extension PullPolicy {
    /// Nil for an unknown word.
    package init?(_ text: String) {
        let span = ["daily": "1d", "weekly": "1w"][text] ?? text.after("every_")
        if let milliseconds = span.flatMap(Scalars.milliseconds) {
            self = .every(seconds: UInt64(milliseconds / 1_000))
            return
        }
        switch text {
        case "never": self = .never
        case "missing", "if_not_present", "build": self = .missing
        case "always": self = .always
        default: return nil
        }
    }
}
