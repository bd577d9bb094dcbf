internal import Glibc
internal import WAL

/// How much of a volume a member uses for its WAL and keeps free.
///
/// Each size is a share of the volume, up to a maximum that all of them reach at about 2 GiB. On
/// 128 MiB this leaves over half of the volume for the database and any copy of it.
package struct SpaceBudget: Equatable, Sendable {
    package let segmentBytes: Int
    /// The most unused segments that are kept for reuse.
    package let spareSegments: Int
    /// See `Reserve`.
    package let reserveBytes: UInt64
    /// The free space below which the disk alarm is raised. It covers the writes in flight.
    package let alarmBytes: UInt64
    /// Upper limits for the store's settings of the same names.
    package let checkpointBytes: Int
    package let trailingLogBytes: Int
    package let catchUpBytes: Int

    private static let mebibyte = 1 << 20

    package init(volumeBytes: UInt64) {
        let volume = Int(clamping: volumeBytes)
        let mebibyte = SpaceBudget.mebibyte
        func share(_ divisor: Int, least: Int, most: Int) -> Int {
            min(max(volume / divisor / mebibyte * mebibyte, least), most)
        }
        // A segment must hold the largest record.
        segmentBytes = share(
            32, least: WAL.Limits.recordBytes + mebibyte, most: WAL.Limits.segmentBytes)
        spareSegments = Disk.Limits.spareSegments - (segmentBytes < WAL.Limits.segmentBytes ? 1 : 0)
        reserveBytes = UInt64(share(16, least: 4 * mebibyte, most: Disk.Limits.reserveBytes))
        alarmBytes = UInt64(share(5, least: 16 * mebibyte, most: Disk.Limits.alarmBytes))
        checkpointBytes = share(64, least: mebibyte, most: .max)
        trailingLogBytes = share(64, least: mebibyte, most: .max)
        catchUpBytes = share(8, least: mebibyte, most: .max)
    }

    /// The budget for the file system of `path`; that of a large one if its size is unknown.
    package init(volumeOf path: String) {
        var status = statvfs()
        let isKnown = unsafe statvfs(path, &status) == 0 && status.f_blocks > 0
        self.init(volumeBytes: isKnown ? UInt64(status.f_blocks) * UInt64(status.f_frsize) : .max)
    }

    /// The free space that a new member needs. An existing one starts with less, so that it can
    /// clean up.
    package var initialBytes: UInt64 {
        min(alarmBytes + reserveBytes + 3 * UInt64(segmentBytes), Disk.Limits.initialBytes)
    }

    /// The free space that a copy of the database needs. It leaves room for two WAL segments.
    package func bytesToCopy(database bytes: Int64) -> Int64 { 2 * (bytes + Int64(segmentBytes)) }
}
