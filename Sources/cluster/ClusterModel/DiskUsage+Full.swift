package import Wire

extension DiskUsage {
    /// A large disk has ample space even at a high percentage, so both must hold.
    package var isFilling: Bool { usedPercent >= DiskUsage.fillingPercent && freeBytes < 20 << 30 }
    package var isFull: Bool { usedPercent >= 97 && freeBytes < 2 << 30 }

    package static let fillingPercent: UInt32 = 90

    /// Whether units' files, images or volumes may be on it.
    package var holdsUnits: Bool {
        let folder = path == "/" ? path : path + "/"
        return ["/var/lib/containers/storage/", "/var/lib/martlet/scheduler/.blobs/"].contains {
            $0.hasPrefix(folder)
        }
    }
}
