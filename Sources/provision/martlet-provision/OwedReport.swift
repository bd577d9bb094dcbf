import ClusterModel
import Daemon

/// The machine's answer to a request, kept on disk until the store has taken the final one.
///
/// It outlasts a crash and a reboot, so every request that was accepted gets an end.
enum OwedReport {
    private static let folder = "/var/lib/martlet/provision"
    private static let path = folder + "/report.json"

    static var exists: Bool { FileStamp(of: path) != nil }

    static func load() -> ChangeReport? {
        (try? SmallFile.read(path, limit: Limits.report)).flatMap(ChangeReport.init)
    }

    static func save(_ report: ChangeReport) throws {
        try SmallFile.makeFolder(folder)
        try SmallFile.replace(path, report.encoded, mode: 0o600)
    }

    static func remove() { try? SmallFile.remove(path) }
}

extension ChangeReport {
    var isFinal: Bool { state != .accepted && state != .trial }
}
