import Base
import ClusterModel
import Daemon
import Dashboard
import Glibc

/// Release files that arrive in parts. They are kept with the packages, so that Omaha clients can fetch them.
struct Uploads {
    let folder: String

    var names: [String] {
        ((try? SmallFile.names(in: folder)) ?? []).filter(DashboardAction.isFileName)
    }

    var json: JSON {
        .array(
            names.map { JSON(["name": .string($0), "size": .count(size(of: "\(folder)/\($0)"))]) })
    }

    private func size(of path: String) -> Int {
        var status = stat()
        return unsafe stat(path, &status) == 0 ? status.st_size : 0
    }

    /// There is one unfinished upload at a time, so abandoned ones take no more room than one file.
    func append(
        _ bytes: [UInt8], to name: String, at offset: Int, size total: Int, current: inout String?
    )
        throws(Refusal)
    {
        guard DashboardAction.isFileName(name) else {
            throw Refusal(400, "a file name has up to 128 letters, digits and '._-+~'")
        }
        guard (1...Limits.upload).contains(total), offset >= 0, offset <= total - bytes.count else {
            throw Refusal(
                413,
                "a file has 1 byte to \(Limits.upload >> 20) MiB, and no part lies beyond its size")
        }
        guard !names.contains(name) else { throw Refusal(409, "'\(name)' exists; delete it first") }
        let temporary = folder + "/.upload"
        if offset == 0 {
            try admit(total)
            current = name
        }
        guard current == name, offset == 0 || offset == size(of: temporary) else {
            throw Refusal(409, "another upload has begun, or a part is missing; start again")
        }
        do throws(FileError) {
            let file = try AtomicFile(path: "\(folder)/\(name)", temporary: temporary)
            try (offset == 0 ? file.stage(bytes, .masked(0o644)) : file.append(bytes)).sync()
            if offset + bytes.count == total { try file.commit() }
        } catch {
            throw Refusal(507, "cannot write to '\(folder)': \(error)")
        }
    }

    /// The store may be on the same disk, and must keep its room.
    private func admit(_ size: Int) throws(Refusal) {
        try? SmallFile.makeFolder(folder)
        var facts = statvfs()
        guard unsafe statvfs(folder, &facts) == 0, names.count < Limits.uploads,
            Int(facts.f_bavail * facts.f_frsize) - size >= Limits.freeAfterUpload
        else {
            throw Refusal(507, "there is no room for the file in '\(folder)'; delete older ones")
        }
    }

    func delete(_ name: String) throws(Refusal) {
        guard names.contains(name), (try? SmallFile.remove("\(folder)/\(name)")) != nil else {
            throw Refusal(404, "no file '\(name)' was uploaded")
        }
    }
}
