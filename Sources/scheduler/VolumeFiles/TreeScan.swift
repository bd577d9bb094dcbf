internal import Base
internal import CLinux
internal import Daemon
internal import Glibc

/// The state of all files below a directory, without those of other file systems.
struct TreeScan {
    /// A file, a link or a directory. Its name need not be text.
    struct Entry {
        /// It ends with a zero.
        let path: [UInt8]
        /// From the top directory on, with a leading slash.
        let name: [UInt8]
        var info: stat

        var type: mode_t { info.st_mode & S_IFMT }
        var cPath: [CChar] {
            unsafe path.withUnsafeBytes { unsafe Array($0.assumingMemoryBound(to: CChar.self)) }
        }

        var linkTarget: [UInt8] {
            var target = [UInt8](repeating: 0, count: Int(PATH_MAX))
            let count = unsafe readlink(cPath, &target, Int(PATH_MAX))
            return Array(target.prefix(max(0, count)))
        }
    }

    var manifest = Manifest()
    /// Equal for two trees with the same names, types, owners, modes, sizes, times and link targets.
    private(set) var digest: UInt64 = 0
    /// Equal for two scans of one tree if no timestamp has changed between them.
    private(set) var version: UInt64 = 0
    /// Whether every later write changes `version`.
    private(set) var isSettled = true
    private(set) var largest = 0
    private(set) var hasHoles = false
    private var linked: Set<UInt> = []

    /// ext4, XFS and btrfs change a file's ctime at the first write to a mapped page after a sync.
    private static let reliable: [Int64] = [0xEF53, 0x5846_5342, 0x9123_683E]

    /// `syncs` makes later writes through memory maps show in the next scan.
    init(_ path: String, syncs: Bool) throws {
        let directory = try Paths.open(path)
        let type = withExtendedLifetime(directory) { martlet_file_system_type(directory.raw) }
        let settled = syncs && TreeScan.reliable.contains(type) ? time(nil) - Limits.settling : .min
        // A power cut can take back a timestamp, and leave the write.
        let boot = Array(ThisMachine.boot.utf8)
        try TreeScan.walk(path) { add($0, settledBefore: settled, boot) }
        if syncs { try Paths.sync(path) }
    }

    private static func hash(_ bytes: [UInt8], _ numbers: Int...) -> UInt64 {
        var bytes = bytes
        for number in numbers { bytes.append(little: number) }
        return Hash64.of(bytes)
    }

    private mutating func add(_ entry: Entry, settledBefore time: Int, _ boot: [UInt8]) {
        let (info, isFile) = (entry.info, entry.type == S_IFREG)
        guard isFile || entry.type == S_IFDIR || entry.type == S_IFLNK else { return }
        let stamp = TreeScan.hash(
            boot + entry.name, Int(bitPattern: info.st_ino), info.st_size, info.st_ctim.tv_sec,
            info.st_ctim.tv_nsec)
        version &+= stamp
        isSettled = isSettled && info.st_ctim.tv_sec < time
        digest &+= TreeScan.hash(
            entry.name + (entry.type == S_IFLNK ? [0] + entry.linkTarget : []), Int(info.st_mode),
            Int(info.st_uid), Int(info.st_gid), isFile ? info.st_size : 0,
            isFile ? info.st_mtim.tv_sec : 0)
        guard isFile else { return }
        manifest.files[Hash64.of(entry.name)] = .init(
            inode: UInt64(info.st_ino), stamp: stamp, isSettled: info.st_ctim.tv_sec < time)
        if info.st_nlink == 1 || linked.insert(info.st_ino).inserted {
            manifest.bytes += entry.bytes
        }
        largest = max(largest, info.st_size)
        hasHoles = hasHoles || info.st_size - 4_096 > entry.bytes
    }

    /// What is deleted meanwhile is left out.
    static func walk(_ path: String, _ body: (Entry) throws -> Void) throws {
        let top = Array((path + "/.").utf8)
        var (open, count, device) = ([[UInt8]()], 0, UInt?.none)
        while let name = open.popLast() {
            guard let entry = try Entry(top + name, name: name) else { continue }
            count += 1
            guard count <= Limits.files else {
                throw VolumeFailure("'\(path)' has more than \(Limits.files) files")
            }
            try body(entry)
            device = device ?? entry.info.st_dev
            guard entry.type == S_IFDIR, entry.info.st_dev == device else { continue }
            open += try entry.children().map { name + [0x2F] + $0 }
        }
    }
}

extension TreeScan.Entry {
    fileprivate init?(_ path: [UInt8], name: [UInt8]) throws {
        self.init(path: path + [0], name: name, info: stat())
        guard unsafe lstat(cPath, &info) != 0 else { return }
        try checkVanished(errno)
        return nil
    }

    private func checkVanished(_ code: Int32) throws {
        guard code != ENOENT, code != ENOTDIR else { return }
        throw VolumeFailure(
            "cannot read '\(String(decoding: path.dropLast(), as: UTF8.self))': \(FileError.system(code))"
        )
    }

    fileprivate func children() throws -> [[UInt8]] {
        guard let stream = unsafe opendir(cPath) else {
            try checkVanished(errno)
            return []
        }
        defer { unsafe _ = closedir(stream) }
        var names: [[UInt8]] = []
        while let entry = unsafe readdir(stream) {
            let name = unsafe withUnsafeBytes(of: &entry.pointee.d_name) {
                unsafe Array(
                    UnsafeRawBufferPointer(start: $0.baseAddress, count: strlen($0.baseAddress!)))
            }
            if name != [0x2E], name != [0x2E, 0x2E] { names.append(name) }
        }
        return names
    }

    /// On the disk.
    var bytes: UInt64 { UInt64(info.st_blocks) * 512 }
}
