internal import CLMDB

/// A version of the LMDB library.
///
/// This target reads and repairs LMDB's pages itself (`PageFormat.swift`), so it works only with the
/// file format of the 0.9 releases. The dynamic linker may load any other.
package struct LMDBVersion: Equatable, Sendable, CustomStringConvertible {
    var major: Int32 = 0
    var minor: Int32 = 0
    var patch: Int32 = 0

    /// The library that this process has loaded.
    static var loaded: LMDBVersion {
        var (major, minor, patch): (Int32, Int32, Int32) = (0, 0, 0)
        unsafe _ = mdb_version(&major, &minor, &patch)
        return LMDBVersion(major: major, minor: minor, patch: patch)
    }

    /// Pre-releases of 1.0 call themselves 0.9.90.
    func check() throws(DiskFailure) {
        guard major == 0, minor == 9, patch < 90 else { throw .unsupportedLMDB(self) }
    }

    package var description: String { "\(major).\(minor).\(patch)" }
}
