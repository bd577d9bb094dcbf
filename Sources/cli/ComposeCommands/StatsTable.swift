internal import Base
internal import CommandBase
internal import Usage
internal import Wire

/// A `UsageReport` for a terminal. A service with several replicas has their sum in its first row.
struct StatsTable: LiveReport {
    let report: UsageReport
    /// What is left off each name.
    let dropped: String

    var json: JSON { report.json }

    var gaps: [String] {
        report.missing.map { "cannot ask machine '\($0.machine)': \($0.reason)".printable }
    }

    var text: String {
        var table = Table(
            [
                "NAME", "MACHINE", "CPU / LIMIT", "MEMORY / LIMIT", "NET IN / OUT",
                "DISK READ / WRITE", "VOLUMES",
            ])
        let services = report.services.filter { !$0.replicas.isEmpty }
        for service in services {
            let isSingle = service.replicas.count == 1
            let machine = isSingle ? service.replicas[0].machine : ""
            table.add(
                [String(service.name.trimmingPrefix(dropped)), machine] + cells(service.total))
            for replica in service.replicas where !isSingle {
                table.add(
                    ["  " + replica.name.trimmingPrefix(dropped), replica.machine]
                        + cells(replica.figures))
            }
        }
        let kills = services.filter { $0.total.oomKills > 0 }.map {
            "'\($0.name.trimmingPrefix(dropped))' ran out of memory: "
                + "\(counted($0.total.oomKills, "process", "processes")) killed"
        }
        return services.isEmpty
            ? "nothing is running" : ([table.text] + sharedLimits + kills).joined(separator: "\n")
    }

    /// A line for each confined project.
    private var sharedLimits: [String] {
        report.confinedProjects.compactMap { name, limits in
            let parts = [
                (UInt64(limits.cpu), "\(StatsTable.percent(UInt64(limits.cpu) * 1_000)) CPU"),
                (limits.memory, "\(StatsTable.size(min(limits.memory, 1 << 56))) of memory"),
                (limits.disk, "\(StatsTable.size(min(limits.disk, 1 << 56))) of disk"),
                (UInt64(limits.processes), "\(limits.processes) processes"),
            ].filter { $0.0 > 0 }.map(\.1)
            guard !parts.isEmpty else { return nil }
            return "on each machine, the services of '\(name.printable)' share "
                + parts.joined(separator: ", ")
        }
    }

    func lines(columns: Int, rows: Int, _ paint: (String, Terminal.Colour) -> String) -> [String] {
        (gaps + text.split(separator: "\n").map(String.init)).prefix(rows).map {
            String($0.prefix(columns))
        }
    }

    private func cells(_ figures: UsageFigures) -> [String] {
        let size = { (bytes: UInt64) in StatsTable.size(bytes) }
        let rates = { (pair: (UInt64, UInt64)?) in
            pair.map { "\(size($0))/s / \(size($1))/s" } ?? "-"
        }
        let percent = { (millionths: UInt64) in StatsTable.percent(millionths) }
        return [
            "\(percent(figures.cpu)) / \(figures.cpuLimit.map(percent) ?? "-")",
            "\(size(figures.memory)) / \(figures.memoryLimit.map(size) ?? "-")",
            rates(figures.network), rates(figures.disk), figures.volumeBytes.map(size) ?? "-",
        ]
    }

    private static func percent(_ millionths: UInt64) -> String {
        "\(millionths / 10_000).\(millionths / 1_000 % 10)%"
    }

    /// In powers of 1024, as a Compose file's limits are.
    private static func size(_ bytes: UInt64) -> String {
        let power = min(4, (63 - max(1, bytes).leadingZeroBitCount) / 10)
        let tenths = (bytes * 10) >> (10 * power)
        return power == 0
            ? "\(bytes) B" : "\(tenths / 10).\(tenths % 10) \(["K", "M", "G", "T"][power - 1])iB"
    }
}
