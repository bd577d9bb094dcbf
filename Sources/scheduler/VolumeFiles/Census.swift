internal import Base
internal import CLinux
internal import Daemon
internal import EventLoop
internal import Glibc
package import Wire

/// Finds out whether a volume has begun again: none of the files that it had is left.
///
/// A marker among the files would stop programs that need an empty directory, such as initdb. So a
/// file counts as left if it was born before the last census, whatever its name is now.
///
/// A program such as Redis replaces its only file by a rename, and that is no loss. Afterwards it can
/// look like a file that was deleted and made again, so a census is also taken before each start of a unit.
///
/// A file that tar or a file backup has put back has a new birth time, and the old time of its last change.
/// It counts as left if the census was put back too, or if the census has it as a witness.
package struct Census {
    private struct File {
        let entry: TreeScan.Entry
        let birth: UInt64

        var id: String { Hex.id(Hash64.of(entry.name)) }
        var changed: UInt64 { Census.lastChange(entry.info) }
        /// It was copied here with its times, and has not been written since.
        var isCopied: Bool { changed < birth }
    }

    /// What a walk has found.
    private struct Sample {
        /// The first files, and the first that were written here.
        var (files, written) = ([File](), [File]())
        var count = 0
        var hasSurvivor = false

        var isEnough: Bool {
            hasSurvivor && count > files.count && (!written.isEmpty || count > Limits.witnessSearch)
        }

        /// Each is "ID@SECONDS": a copy of that file has been changed at this time or later. Copied files
        /// count only if there are no others, since an application may fill an empty volume with them again.
        var witnesses: [String] {
            (written.isEmpty && count <= Limits.witnessSearch ? files : written).map {
                "\($0.id)@\(min($0.birth, $0.changed) / 1_000_000_000)"
            }
        }
    }

    private struct Enough: Error {}

    /// What Martlet itself puts into a volume is not its data.
    private static let ownFiles = Array("/.martlet-".utf8)

    private let place: VolumePlace

    package init(_ place: VolumePlace) { self.place = place }

    private var folder: String { place.folder + "/.census" }
    private var path: String { folder + "/census" }

    private var last: VolumeCensus? {
        (try? SmallFile.read(path, limit: Limits.output)).flatMap {
            try? VolumeCensus(decoding: $0.span)
        }
    }

    /// The last that any census has found.
    package var freshStart: VolumeFreshStart? { last?.freshStart }

    /// Takes one of each volume, even after a failure. Those that cannot be copied have none.
    static func take(of volumes: [VolumeName]) throws -> [VolumeFreshStart] {
        let places = volumes.compactMap { try? VolumePlace($0) }
        return try places.map { place in Result { try Census(place).take() } }.compactMap {
            try $0.get()
        }
    }

    /// Returns `freshStart`. A full disk does not fail it, since the volume must be able to leave that.
    func take(asFirst: Bool = false) throws -> VolumeFreshStart? {
        guard try Paths.exists(place.data), isOnOwnDisk, (try? Paths.make(folder)) != nil else {
            return freshStart
        }
        let lock = try Paths.lock(folder)
        defer { extendLifetime(lock) }
        let next = try census(after: (asFirst ? nil : last) ?? VolumeCensus(freshStart: freshStart))
        try? Paths.write(path, next.encoded)
        return next.freshStart
    }

    /// podman mounts a volume with a device only while a container runs.
    private var isOnOwnDisk: Bool {
        place.name.isStateDirectory
            || Paths.info(place.data)?.st_dev == Paths.info(place.entry)?.st_dev
    }

    /// Runs `body`, which replaces the volumes on an order. What they had before is forgotten.
    static func forgetting<Value>(_ places: [VolumePlace], _ body: () throws -> Value) throws
        -> Value
    {
        let known = try places.map(Census.init).filter { try Paths.exists($0.folder) }
        let locks = try known.map { try Paths.lock($0.folder) }
        defer { extendLifetime(locks) }
        for census in known { try SmallFile.remove(census.path) }
        for lock in locks { try lock.sync() }
        return try body()
    }

    /// Runs `body`, with which the user may replace every file of the volumes that have these `data`
    /// directories. A loss before it still counts.
    package static func excusing<Value>(_ directories: [String], _ body: () -> Value) -> Value {
        let all = directories.compactMap { data -> Census? in
            let name = String(data.split(separator: "/").dropLast().last ?? "")
            let place = try? VolumePlace(VolumeName(name: name))
            return place.flatMap { $0.data == data ? Census($0) : nil }
        }
        for census in all { _ = try? census.take() }
        defer { for census in all { _ = try? census.take(asFirst: true) } }
        return body()
    }

    private func census(after last: VolumeCensus) throws -> VolumeCensus {
        let now = Loop.wallClock.nanoseconds
        let limit = max(last.newestBirth, last.time - min(last.time, Limits.tick.nanoseconds))
        let (witnesses, wasPutBack) = (Census.witnesses(in: last), wasPutBack)
        let sample = try sample { file in
            !last.hasData || file.birth <= limit
                || file.isCopied && (wasPutBack || witnesses[file.id] ?? .max <= file.changed)
        }
        let files = sample.files
        let isContinued =
            sample.hasSurvivor
            || files.contains { last.files.contains($0.id) && mayBeRenamed($0, limit) }
        var next = VolumeCensus(
            time: now, newestBirth: files.map(\.birth).max() ?? 0,
            hasData: last.hasData && isContinued || files.count > Limits.fewFiles
                || files.contains { $0.entry.info.st_size > 0 },
            files: (files.count > Limits.fewFiles ? [] : files.map(\.id))
                + sample.witnesses,
            freshStart: last.freshStart)
        if last.hasData, !isContinued, (try? place.checkLocal()) != nil {
            next.freshStart = VolumeFreshStart(
                volume: place.name, lastIntact: last.time, beganAgain: now)
        }
        return next
    }

    private var wasPutBack: Bool {
        guard let info = Paths.info(path), let birth = Census.birth(of: Array(path.utf8CString))
        else { return false }
        return Census.lastChange(info) < birth
    }

    /// The times of its witnesses in nanoseconds, by their IDs.
    private static func witnesses(in census: VolumeCensus) -> [String: UInt64] {
        var times: [String: UInt64] = [:]
        for parts in census.files.map({ $0.split(separator: "@") }) where parts.count == 2 {
            times[String(parts[0])] = UInt32(parts[1]).map { UInt64($0) * 1_000_000_000 }
        }
        return times
    }

    /// In nanoseconds since 1970. A program can set any time, so it is kept within that of a `UInt32`.
    private static func lastChange(_ info: stat) -> UInt64 {
        UInt64(UInt32(clamping: info.st_mtim.tv_sec)) * 1_000_000_000 + UInt64(info.st_mtim.tv_nsec)
    }

    private func sample(isLeft: (File) -> Bool) throws -> Sample {
        var sample = Sample()
        do {
            try TreeScan.walk(place.data) { entry in
                guard entry.type == S_IFREG, !entry.name.starts(with: Census.ownFiles),
                    let birth = Census.birth(of: entry.cPath)
                else { return }
                let file = File(entry: entry, birth: birth)
                sample.count += 1
                sample.hasSurvivor = sample.hasSurvivor || isLeft(file)
                if sample.files.count <= Limits.fewFiles { sample.files.append(file) }
                if sample.written.count <= Limits.fewFiles, !file.isCopied {
                    sample.written.append(file)
                }
                if sample.isEnough { throw Enough() }
            }
        } catch is Enough {}
        return sample
    }

    /// A rename keeps the directory, and changes it after the file was written.
    private func mayBeRenamed(_ file: File, _ limit: UInt64) -> Bool {
        let path = file.entry.cPath
        let parent = Array(path[..<path.lastIndex(of: 0x2F)!]) + [0]
        var info = stat()
        guard unsafe lstat(parent, &info) == 0, Census.birth(of: parent) ?? .max <= limit else {
            return false
        }
        let birth = (Int(file.birth / 1_000_000_000), Int(file.birth % 1_000_000_000))
        let written = file.entry.info.st_mtim
        return (info.st_mtim.tv_sec, info.st_mtim.tv_nsec) > birth
            || (written.tv_sec, written.tv_nsec) <= birth
    }

    /// Nil if the file has vanished. It is 0 if it is unknown, so that such a file counts as left.
    private static func birth(of path: [CChar]) -> UInt64? {
        let time = unsafe martlet_birth_time(path)
        return time == -Int64(ENOENT) ? nil : UInt64(max(0, time))
    }
}
