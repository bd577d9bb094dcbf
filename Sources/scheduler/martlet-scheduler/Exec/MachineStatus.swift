import Daemon
import Wire

extension MachineStatusResponse {
    /// How this machine fares now; proc(5).
    init(of options: Options) {
        let memory = ProcFile("/proc/meminfo")
        self.init(
            machine: options.machine, boot: options.record.boot, version: Options.version,
            load: ProcFile("/proc/loadavg").hundredths(after: nil),
            memory: memory.number("MemTotal:") << 10,
            memoryAvailable: memory.number("MemAvailable:") << 10,
            uptimeSeconds: ProcFile("/proc/uptime").seconds,
            processorPressure: ProcFile("/proc/pressure/cpu").hundredths(after: "avg10="),
            memoryPressure: ProcFile("/proc/pressure/memory").hundredths(after: "avg10="))
    }
}

/// A small file under /proc, split at white space.
private struct ProcFile {
    private let words: [Substring]

    init(_ path: String) {
        let bytes = (try? SmallFile.read(path, limit: 65_536)) ?? []
        words = String(decoding: bytes, as: UTF8.self).split { $0 == " " || $0 == "\n" }
    }

    /// The number that follows the word `name`.
    func number(_ name: String) -> UInt64 {
        guard let place = words.firstIndex(of: Substring(name)), place + 1 < words.count else {
            return 0
        }
        return UInt64(words[place + 1]) ?? 0
    }

    /// The integer part of the first word.
    var seconds: UInt64 {
        words.first?.split(separator: ".").first.flatMap { UInt64($0) } ?? 0
    }

    /// The first word, or the first one with the prefix `start`, in hundredths: "1.25" is 125.
    func hundredths(after start: String?) -> UInt32 {
        guard let word = start.map({ start in words.first { $0.hasPrefix(start) } }) ?? words.first
        else { return 0 }
        let halves = word.dropFirst(start?.count ?? 0).split(separator: ".")
        guard let whole = halves.first.flatMap({ UInt32($0) }) else { return 0 }
        let part = halves.count > 1 ? UInt32((halves[1] + "00").prefix(2)) ?? 0 : 0
        return whole &* 100 &+ part
    }
}
