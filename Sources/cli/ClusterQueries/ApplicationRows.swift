internal import Base
internal import ClusterModel
internal import CommandBase
internal import EventLoop
package import Problems

/// An application in the tables of `martlet ps` and `martlet compose ps`, after its name.
extension Application {
    package static let columns = ["IMAGE", "STATE", "HEALTHY", "RESTARTS", "AGE", "NOTE"]
    /// The characters of a digest that are shown.
    private static let digestLength = "@sha256:".count + 12

    package var cells: [String] {
        let age = since.map { Int64(Loop.wallClock.since($0).nanoseconds / 1_000_000_000) }
        let shown = image.map { image in
            let name = image.prefix { $0 != "@" }
            return String(image.prefix(name.count + Application.digestLength))
        }
        let code = state == UnitCondition.exited.rawValue ? exitCode.map { " (\($0))" } : nil
        return [
            shown ?? "-", state + (code ?? ""), "\(healthy)/\(desired)", "\(restarts)",
            age.map { Formatting.time(seconds: $0) } ?? "-",
            update.map { "update: \($0)" } ?? job?.summary ?? "",
        ]
    }
}
