import BootSlots
import Daemon
import ReleaseBundle
import UpdateEngine

extension BootDisk {
    /// Performs `LoaderUpdate.plan`. Returns the new version, if there is one.
    func updateLoader() throws(UpdateError) -> String? {
        let read = { (path: String) in (try? SmallFile.read(path, limit: Limits.loader)) ?? [] }
        let shipped = read(Paths.shippedLoader)
        let version = LoaderUpdate.version(of: shipped)
        let plan = LoaderUpdate.plan(
            try table(), installed: LoaderUpdate.version(of: read(Paths.loader)), shipped: version)
        guard !plan.isEmpty else { return nil }
        defer { try? SmallFile.remove(path(of: .newLoader)) }
        let file = try openForWriting(.newLoader)
        for step in plan {
            switch step {
            case .write: try file.write(shipped, at: 0)
            case .sync(let target): try sync(file, of: target)
            case .verify(let target):
                try verify(target, size: shipped.count, sha256: SHA256.of(shipped))
            default: try perform([step])
            }
        }
        return version
    }
}
