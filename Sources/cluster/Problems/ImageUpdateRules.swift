internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Wire

/// The findings about services with `auto_update`. They are warnings: the services keep their images.
struct ImageUpdateRules {
    private let project: String
    private let tag: FollowedTag

    static func findings(in view: ClusterView, at now: Instant) -> [Finding] {
        view.projects.sorted { $0.key < $1.key }.flatMap { project, record in
            record.tags.filter(\.isAutomatic).compactMap {
                ImageUpdateRules(project: project, tag: $0).problem(at: now).map { Finding($0) }
            }
        }
    }

    private func problem(at now: Instant) -> Problem? {
        let pull = "martlet compose up --pull always \(tag.service.shellWord)"
        if !tag.rejected.isEmpty {
            return problem(
                .imageRejected, tag.rejected,
                "was rolled back, and is not tried again: \(tag.rejection)",
                run: "martlet compose -p \(project.shellWord) ps")
        }
        if !tag.differences.isEmpty {
            let names = tag.differences.joined(separator: " and ")
            return problem(
                .imageUpdateBlocked, tag.newest,
                "is not deployed automatically, because it changes \(names)", run: pull)
        }
        if !tag.backupFailure.isEmpty {
            return problem(
                .imageUpdateBlocked, tag.newest,
                "is not deployed without a backup: \(tag.backupFailure)",
                run: "martlet backup target show")
        }
        guard !tag.failure.isEmpty, now.seconds >= Limits.tagFailureSeconds,
            tag.failingSince <= now.seconds - Limits.tagFailureSeconds
        else { return nil }
        return problem(
            .imageUpdateBlocked, tag.deployed, "cannot be checked for updates: \(tag.failure)",
            run: "martlet compose pull \(tag.service.shellWord)")
    }

    private func problem(
        _ kind: Problem.Kind, _ image: String, _ cause: String, run command: String
    )
        -> Problem
    {
        Problem(
            "image-update/\(project)/\(tag.service)", kind, .warning,
            .init(.image, ServiceImage.shortened(image)),
            "for service '\(tag.service)' of project '\(project)' \(cause)", run: command)
    }
}
