internal import Base
internal import UnitFiles
internal import Wire

/// A stage of a project's deployment, in the words of its Compose file.
struct ProjectNews {
    let project: String
    let text: String
    let stage: TimelineEvent.Stage
    /// Those that the deployment changes.
    let units: [String]

    init(_ project: String, _ record: ProjectRecord?) {
        let record = record ?? ProjectRecord(phase: .deployed)
        self.project = project
        units = record.services.filter { ![.keep, .ignore].contains($0.change) }.map(\.unit)
        let words: String
        (stage, words) =
            switch record.phase {
            case .deploying: (.began, ProjectNews.beginning(record))
            case .removing: (.began, "is being removed" + ProjectNews.author(record))
            case .rollingBack: (.failed, "is being rolled back: \(record.cause)")
            case .deployed, .rolledBack, .unrecognized: (.ended, ProjectNews.end(record))
            }
        text = "project '\(project)' \(words)"
    }

    private static func author(_ record: ProjectRecord) -> String {
        let origin = record.origin ?? DeploymentOrigin()
        return (origin.user.isEmpty ? "" : " by \(origin.user)")
            + (origin.commit.isEmpty || origin.verb != .up ? "" : " from commit \(origin.commit)")
    }

    private static func beginning(_ record: ProjectRecord) -> String {
        let updates = record.tags.filter { record.autoUpdated.contains($0.service) }.map {
            "'\($0.service)' to \(ServiceImage.shortened($0.newest))"
        }
        guard updates.isEmpty else {
            return "is updated automatically: \(updates.joined(separator: ", "))"
        }
        let names = { (change: ServiceChange) in
            record.services.filter { $0.change == change }.map(\.name).withoutRepeats
        }
        // A service is added and removed when its unit gets another name.
        let renamed = names(.add).filter(names(.remove).contains)
        let list = { (names: [String]) in names.map { "'\($0)'" }.joined(separator: ", ") }
        let groups = [
            ("add", names(.add).filter { !renamed.contains($0) }),
            ("update", names(.update) + renamed),
            ("remove", names(.remove).filter { !renamed.contains($0) }),
        ].filter { !$1.isEmpty }.map { "\($0) \(list($1))" }
        let changes = groups.isEmpty ? "" : ": " + groups.joined(separator: "; ")
        let services = ": " + list(names(.update))
        return switch record.origin?.verb {
        case .rollback?:
            "is being returned to version \(record.origin?.target ?? 0)\(author(record))\(changes)"
        case .scale?: "is being scaled\(author(record))\(services)"
        case .start?: "is being started\(author(record))\(services)"
        case .stop?: "is being stopped\(author(record))\(services)"
        case .restart?: "is being restarted\(author(record))\(services)"
        default: "is being deployed as version \(record.version)\(author(record))\(changes)"
        }
    }

    private static func end(_ record: ProjectRecord) -> String {
        let health = record.unhealthy.isEmpty ? "" : ", but is not healthy: \(record.unhealthy)"
        guard record.phase == .deployed else {
            guard !record.isRefused else { return "was refused: \(record.cause)" }
            return record.services.isEmpty
                ? "was removed again" : "is back at its previous version\(health)"
        }
        guard !record.services.isEmpty else { return "was removed" }
        return switch record.origin?.verb {
        case .start?: "has started those services\(health)"
        case .stop?: "has stopped those services\(health)"
        case .restart?: "has restarted those services\(health)"
        default: "is deployed at version \(record.version)\(health)"
        }
    }
}
