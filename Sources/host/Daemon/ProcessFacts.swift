package import Base
internal import Glibc

/// What can be said of this process from outside.
package enum ProcessFacts {
    /// Bytes of memory that are really there.
    package static var residentBytes: Int {
        let pages = words("/proc/self/statm").dropFirst().first.flatMap { Int($0) } ?? 0
        return pages * sysconf(Int32(_SC_PAGESIZE))
    }

    /// Bytes of address space.
    package static var virtualBytes: Int {
        let pages = words("/proc/self/statm").first.flatMap { Int($0) } ?? 0
        return pages * sysconf(Int32(_SC_PAGESIZE))
    }

    /// Bytes of memory that the machine has, or the least that the process's control group or one above it
    /// may have (cgroups(7), version 2).
    package static var memoryLimit: Int {
        let machine = sysconf(Int32(_SC_PHYS_PAGES)) * sysconf(Int32(_SC_PAGESIZE))
        return min(
            machine, memoryLimit(of: text("/proc/self/cgroup")) { text("/sys/fs/cgroup" + $0) })
    }

    /// - Parameters:
    ///   - groups: the lines of `/proc/self/cgroup`.
    ///   - read: a file below the root of all groups; empty when there is none.
    package static func memoryLimit(of groups: String, read: (String) -> String) -> Int {
        let names = controlGroup(of: groups).split(separator: "/")
        let folders = (0...names.count).map { names.prefix($0).map { "/\($0)" }.joined() }
        let files = folders.flatMap { ["\($0)/memory.max", "\($0)/memory.high"] }
        return files.compactMap { Int(read($0).prefix { $0 != "\n" }) }.min() ?? .max
    }

    /// The path of the process's control group (version 2) below the root of all; empty when it has none.
    package static var controlGroup: String { controlGroup(of: text("/proc/self/cgroup")) }

    private static func controlGroup(of groups: String) -> String {
        String(groups.split(separator: "\n").first { $0.hasPrefix("0::") }?.dropFirst(3) ?? "")
    }

    /// The directory of the running program, with a final slash; empty if it is not known.
    package static var programDirectory: String {
        var bytes = [CChar](repeating: 0, count: 4_096)
        let count = unsafe readlink("/proc/self/exe", &bytes, bytes.count)
        let path = bytes.prefix(max(0, count)).map { UInt8(bitPattern: $0) }
        return path.lastIndex(of: 0x2F).map { String(decoding: path[...$0], as: UTF8.self) } ?? ""
    }

    /// Descriptors that are open, the one used for looking not counted.
    package static var openDescriptors: Int {
        guard let folder = unsafe opendir("/proc/self/fd") else { return 0 }
        defer { unsafe _ = closedir(folder) }
        var count = -3
        while unsafe readdir(folder) != nil { count += 1 }
        return max(0, count)
    }

    package static var maximumDescriptors: Int {
        var limit = rlimit()
        guard unsafe getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else {
            return 0
        }
        return Int(clamping: limit.rlim_cur)
    }

    /// Processor time of all threads, in user and in kernel.
    package static var processorTime: Instant.Span {
        var time = timespec()
        unsafe clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
        return Instant.Span(
            nanoseconds: UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec))
    }

    /// Since the process was started, to a hundredth of a second.
    package static var uptime: Instant.Span {
        // Not /proc/uptime, which the service's ProcSubset=pid hides.
        var boot = timespec()
        unsafe clock_gettime(CLOCK_BOOTTIME, &boot)
        let now = Double(boot.tv_sec) + Double(boot.tv_nsec) / 1e9
        // The name in the second field may hold blanks and brackets: count from its end.
        let text = text("/proc/self/stat")
        guard let end = text.lastIndex(of: ")") else { return .seconds(0) }
        let fields = text[text.index(after: end)...].split(separator: " ")
        let ticks = fields.count > 19 ? Double(fields[19]) ?? 0 : 0
        let started = ticks / Double(sysconf(Int32(_SC_CLK_TCK)))
        return Instant.Span(nanoseconds: UInt64(max(0, now - started) * 1e9))
    }

    private static func words(_ path: String) -> [Substring] {
        text(path).split { $0 == " " || $0 == "\n" }
    }

    private static func text(_ path: String) -> String {
        String(decoding: (try? SmallFile.read(path, limit: 4096)) ?? [], as: UTF8.self)
    }
}

extension ProcessFacts {
    /// Lends the words as a list of C strings that ends with nil, as exec(3) takes it.
    package static func withStrings<Value>(
        _ words: [String], _ body: (UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>) -> Value
    ) -> Value {
        var strings = unsafe words.map { unsafe strdup($0) } + [nil]
        defer { for index in unsafe strings.indices { unsafe free(strings[index]) } }
        return unsafe strings.withUnsafeMutableBufferPointer { unsafe body($0.baseAddress!) }
    }
}
