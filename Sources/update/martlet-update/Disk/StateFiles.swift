import BootSlots
import Daemon
import UpdateEngine
import Wire

/// The journal, the failure record and the progress of an installation, on the state partition.
extension BootDisk {
    /// Empty before the first update; nil if the file is damaged.
    var journal: UpdateJournal? {
        do {
            return UpdateJournal(file: try SmallFile.read(Paths.journal, limit: Limits.stateFile))
        } catch {
            return error.isMissing ? UpdateJournal() : nil
        }
    }

    var recordedFailure: BootFailure? {
        (try? SmallFile.read(Paths.failure, limit: Limits.stateFile)).flatMap(
            BootFailure.init(decoding:))
    }

    var progress: InstallProgress? { InstallProgress(text: Self.text(of: Paths.progress)) }

    func save(_ journal: UpdateJournal) throws(UpdateError) {
        try replace(Paths.journal, journal.file)
    }

    /// Nil removes the record.
    func record(_ failure: BootFailure?) throws(UpdateError) {
        try replace(Paths.failure, failure?.encoded)
    }

    func save(_ progress: InstallProgress?) throws(UpdateError) {
        try replace(Paths.progress, progress.map { Array($0.text.utf8) })
    }

    private func replace(_ path: String, _ bytes: [UInt8]?) throws(UpdateError) {
        do throws(SmallFile.Fault) {
            if let bytes { try SmallFile.replace(path, bytes) } else { try SmallFile.remove(path) }
        } catch {
            throw .failed("cannot write '\(path)': \(error)")
        }
        if bytes == nil { try DiskFile.syncDirectory(of: path) }
    }
}
