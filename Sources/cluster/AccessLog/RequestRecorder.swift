package import Base
internal import Wire

/// The requests for one domain during a short time.
package struct RequestTally: Sendable {
    var counts = RequestCounts.zero
    /// Those that say something about its service, and those of them with a status of 500 or more.
    var judged = 0
    var failed = 0
}

/// Takes haproxy's lines, and collects what is to be written and what was counted.
///
/// A line of a file has the time, the namespace, the domain and the replica, and then haproxy's line.
package struct RequestRecorder: Sendable {
    package var directory = RequestDirectory()
    private var unwritten: [String: [UInt8]] = [:]
    /// By domain. The requests without one are under "".
    private var tallies: [String: RequestTally] = [:]
    /// That of the last line, in microseconds since 1970.
    private var time: UInt64 = 0
    /// The lines that were lost since the last notice, by the reason.
    private var lost: [String: Int] = [:]
    private var nextNotice = Instant.zero
    private let unknown = RequestFile.Owners(namespace: nil)

    package init() {}

    /// `now` counts from 1970.
    package mutating func add(_ bytes: ArraySlice<UInt8>, at now: Instant) {
        guard let line = ProxyLine(bytes) else { return }
        let host = directory.host(of: line)
        let domain = host?.domains.first { line.hasPath($0.path) }
        let replica = host.flatMap { directory.replica(of: line, in: $0.namespace) }
        let (owners, isServed) = (host?.owners ?? unknown, line.status ?? 500 < 400)
        let time = advance(to: now)
        write(to: isServed ? owners.served : owners.failed) { file in
            Decimal.append(time, to: &file)
            RequestRecorder.append(host?.namespace ?? "", to: &file)
            RequestRecorder.append(domain?.name ?? "", to: &file)
            RequestRecorder.append(replica ?? "", to: &file)
            file.append(0x09)
            file += line.bytes
        }
        guard line.connectionError == nil else { return }
        tallies[domain?.name ?? "", default: RequestTally()].add(
            line, hasInstances: domain?.hasInstances == true)
    }

    /// Adds a line that every reader of the log gets.
    package mutating func note(_ text: String, at now: Instant) {
        let time = advance(to: now)
        write(to: RequestFile.notices) { file in
            Decimal.append(time, to: &file)
            RequestRecorder.append(TerminalText.escape(text), to: &file)
        }
    }

    package mutating func lose(_ lines: Int, because reason: String) {
        if lines > 0 { lost[reason, default: 0] += lines }
    }

    /// Notes the losses, unless it has just done that. Returns the notices, and the number of lines.
    package mutating func reportLosses(at now: Instant) -> (notices: [String], lines: Int) {
        let isPausing = now < nextNotice && nextNotice <= now + Limits.noticePause
        guard !lost.isEmpty, !isPausing else { return ([], 0) }
        let all = exchange(&lost, with: [:]).sorted { $0.key < $1.key }
        let notices = all.map {
            "dropped \(counted($0.value, "line")) of the access log: \($0.key)"
        }
        for notice in notices { note(notice, at: now) }
        nextNotice = now + Limits.noticePause
        return (notices, all.reduce(0) { $0 + $1.value })
    }

    /// Whole lines, by the owner of their file.
    package mutating func takeUnwritten() -> [String: [UInt8]] { exchange(&unwritten, with: [:]) }

    /// Takes back lines that could not be written. Notices wait for the next attempt while they are few.
    package mutating func failed(toWrite lines: [UInt8], of owner: String, because reason: String) {
        guard owner == RequestFile.notices else {
            return lose(lines.count { $0 == 0x0A }, because: reason)
        }
        let kept = (lines + (unwritten[owner] ?? [])).split(separator: 0x0A).suffix(100)
        unwritten[owner] = kept.flatMap { $0 + [0x0A] }
    }

    package mutating func takeTallies() -> [String: RequestTally] { exchange(&tallies, with: [:]) }

    /// No two lines have the same time, unless the clock was set back, so a reader can go on after one.
    private mutating func advance(to now: Instant) -> UInt64 {
        let clock = now.nanoseconds / 1_000
        time = clock <= time && time - clock < 1_000_000 ? time + 1 : clock
        return time
    }

    private mutating func write(to owner: String, _ line: (inout [UInt8]) -> Void) {
        func add(to file: inout [UInt8]) {
            line(&file)
            file.append(0x0A)
        }
        add(to: &unwritten[owner, default: []])
    }

    private static func append(_ field: String, to file: inout [UInt8]) {
        file.append(0x09)
        file += field.utf8
    }
}

extension RequestTally {
    /// A domain without an instance is stopped, or is a problem already.
    fileprivate mutating func add(_ line: ProxyLine, hasInstances: Bool) {
        let status = line.status
        counts.add(status: status, latency: line.value(.method) == nil ? nil : line.latency)
        guard hasInstances, line.judgesService, let status else { return }
        judged += 1
        if status >= 500 { failed += 1 }
    }
}

/// Finds the lines that haproxy has dropped, in its answers to `show info`.
package struct ProxyDrops: Sendable {
    private var last: (process: Substring, count: Int)?

    package init() {}

    /// Returns those since the last answer. The first may have some that were reported before.
    package mutating func read(info: String) -> Int {
        let lines = info.split(separator: "\n")
        let field = { (name: String) in lines.first { $0.hasPrefix(name) }?.dropFirst(name.count) }
        guard let process = field("Pid: "), let count = field("DroppedLogs: ").flatMap({ Int($0) }),
            let before = exchange(&last, with: (process, count))
        else { return 0 }
        return max(0, count - (before.process == process ? before.count : 0))
    }
}
