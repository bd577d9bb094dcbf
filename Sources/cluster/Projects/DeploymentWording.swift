package import Base
internal import ClusterModel
internal import UnitFiles
package import Wire

/// An entry of the history, for `martlet compose history` and the dashboard.
extension DeploymentRecord {
    package var result: String {
        phase == .deployed ? "deployed" : isRefused ? "refused" : "rolled-back"
    }

    /// Empty if that is unknown.
    package var user: String { origin?.verb == .autoUpdate ? "auto-update" : origin?.user ?? "" }

    /// A phrase for each service that it has changed, such as "web: update Environment".
    package var changes: [String] {
        let rollback =
            origin?.verb == .rollback ? ["rollback to version \(origin?.target ?? 0)"] : []
        return rollback
            + services.filter { !$0.action.isEmpty }.map {
                "\($0.name): "
                    + ($0.changes.isEmpty ? $0.action : $0.changes.joined(separator: ", "))
            }
    }

    /// Those of its services, with short digests.
    package var shortImages: [String] {
        services.map(\.image).filter { !$0.isEmpty }.withoutRepeats.map(ServiceImage.shortened)
    }

    package func json(isCurrent: Bool) -> JSON {
        let text = { (text: String?) in text?.isEmpty == false ? JSON.string(text!) : .null }
        let services = services.map {
            JSON([
                "service": .string($0.name), "image": text($0.image),
                "replicas": .count($0.replicas), "action": text($0.action),
                "changes": .strings($0.changes),
            ])
        }
        return JSON([
            "version": .count(version), "time": .string(UTC.text(seconds: time / 1_000_000_000)),
            "user": text(user), "commit": text(origin?.commit), "result": .string(result),
            "cause": text(cause), "current": .bool(isCurrent),
            "can_roll_back": .bool(fingerprint != 0),
            "rollback_to": origin?.verb == .rollback ? .count(origin?.target ?? 0) : .null,
            "images": .strings(self.services.map(\.image).filter { !$0.isEmpty }.withoutRepeats),
            "changes": .strings(changes), "jobs": .strings(jobs), "services": .array(services),
        ])
    }
}
