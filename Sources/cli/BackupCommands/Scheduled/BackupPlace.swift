internal import Backups
internal import CommandBase
internal import ObjectStorage

/// A directory or a bucket that scheduled backups are read from.
struct BackupPlace {
    struct Entry {
        let name: BackupName
        let size: Int
    }

    /// Such as "s3://bucket/prefix" or "m1:/var/lib/martlet/backups".
    let label: String
    private let source: any ObjectSource

    init(_ label: String, _ source: any ObjectSource) {
        (self.label, self.source) = (label, source)
    }

    init(_ location: StorageLocation) { self.init(location.description, location.open()) }

    /// Other files are left out.
    func list() throws(CommandError) -> [Entry] {
        try storage("list the backups in '\(label)'") { () throws(StorageFailure) in
            try source.list(prefix: BackupName.prefix)
        }.compactMap { object in BackupName(object.name).map { Entry(name: $0, size: object.size) }
        }
    }

    /// Leaves no file behind if it fails.
    func download(_ name: BackupName, to path: String) throws(CommandError) {
        let file = try Descriptor.create(path + ".partial")
        var failure: String?
        do throws(StorageFailure) {
            try source.get(name.description) { bytes in
                failure = Descriptor.write(bytes, to: file)
                return failure == nil
            }
        } catch {
            Descriptor.close(file)
            Descriptor.remove(path + ".partial")
            throw .failed(
                failure.map { "cannot write '\(path)': \($0)" }
                    ?? "cannot get '\(name)' from '\(label)': \(error)")
        }
        try Descriptor.finish(file, path + ".partial", as: path)
    }
}

/// The error reads "cannot `what`: …".
func storage<Value>(_ what: String, _ body: () throws(StorageFailure) -> Value)
    throws(CommandError) -> Value
{
    do throws(StorageFailure) { return try body() } catch {
        throw .failed("cannot \(what): \(error)")
    }
}
