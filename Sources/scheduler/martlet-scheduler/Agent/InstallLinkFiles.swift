import Daemon
import Glibc
import UnitFiles

/// Creates and removes the links of `[Install]` in the directory of the unit files.
extension InstallLink {
    /// False if something else has its name.
    func create(in units: String) throws(SmallFile.Fault) -> Bool {
        if let directory { try SmallFile.makeFolder("\(units)/\(directory)") }
        if unsafe symlink(target, "\(units)/\(path)") == 0 { return true }
        guard errno == EEXIST else { throw .system(errno) }
        return exists(in: units)
    }

    /// Something else that has its name stays.
    func remove(from units: String) throws(SmallFile.Fault) {
        guard exists(in: units) else { return }
        try SmallFile.remove("\(units)/\(path)")
        // This fails while other units have links there.
        if let directory { unsafe _ = rmdir("\(units)/\(directory)") }
    }

    private func exists(in units: String) -> Bool {
        var found = [CChar](repeating: 0, count: target.utf8.count + 1)
        let count = unsafe readlink("\(units)/\(path)", &found, found.count)
        return count >= 0 && found[..<count].map(UInt8.init(bitPattern:)) == Array(target.utf8)
    }
}
