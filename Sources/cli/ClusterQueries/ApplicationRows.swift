internal import Base
internal import ClusterModel
internal import CommandBase
internal import EventLoop
package import Problems
internal import UnitFiles

/// An application in the tables of `martlet ps` and `martlet compose ps`, after its name.
extension Application {
    package static let columns = ["IMAGE", "STATE", "HEALTHY", "RESTARTS", "AGE", "NOTE"]

    package var cells: [String] {
        let age = since.map { Int64(Loop.wallClock.since($0).nanoseconds / 1_000_000_000) }
        let shown = image.map(ServiceImage.shortened)
        let code = state == UnitCondition.exited.rawValue ? exitCode.map { " (\($0))" } : nil
        return [
            shown ?? "-", state + (code ?? ""), "\(healthy)/\(desired)", "\(restarts)",
            age.map { Formatting.time(seconds: $0) } ?? "-",
            update.map { "update: \($0)" } ?? job?.summary ?? lastExit.map { "last exit: \($0)" }
                ?? "",
        ]
    }
}
