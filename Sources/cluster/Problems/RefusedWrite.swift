internal import Base
package import ClusterModel
internal import Wire

/// Something that the leading scheduler tries to store, and that the store refuses.
///
/// Only that scheduler knows of it. Everybody else learns it from the problem's record.
package struct RefusedWrite: Equatable, Sendable {
    /// The beginning of the IDs of those that are not about one project.
    package static let generalID = "write/scheduler/"

    /// Nil unless it is a step of one project.
    package let project: String?
    /// Such as "the domains".
    package let what: String
    /// The store's message.
    package let reason: String

    package init(project: String? = nil, what: String, reason: String) {
        self.project = project
        self.what = what
        self.reason = reason
    }

    var finding: Finding {
        let name = what.split(separator: " ").dropFirst().joined(separator: "-")
        let subject = Problem.Subject(
            project == nil ? .cluster : .project, project ?? "leading scheduler")
        let problem = Problem(
            project.map { "write/project/\($0)" } ?? RefusedWrite.generalID + name, .writeRefused,
            .error, subject,
            project == nil
                ? "cannot store \(what): \(reason)"
                : "cannot go on, because the store refuses the scheduler's write: \(reason)",
            run: "martlet status")
        return Finding(problem, after: Limits.refusedWrite)
    }

    /// Those that have lasted, as the leading scheduler has recorded them.
    package static func problems(in view: ClusterView) -> [Problem] {
        view.problemRecords.filter {
            $1.kind == Problem.Kind.writeRefused.rawValue && $1.ended == 0 && $1.absentSince == 0
        }.compactMap { Problem($0.key, $0.value) }.sorted()
    }
}
