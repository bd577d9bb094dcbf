internal import Base
internal import Daemon
package import EventLoop
internal import TLS
package import Wire

/// Gathers this machine's part of a support bundle. Its commands run at the same time.
package final class MachineCollector {
    private let loop: Loop
    private let machine: String
    private let paths: MachinePaths
    private let software: String
    /// Reads the files and redacts, which would hold up a daemon's loop.
    private var worker: Worker<Void>?
    package private(set) var isBusy = false

    /// The units whose logs are collected. Those of applications and templates are not: Martlet
    /// cannot know the secrets in them.
    private static let logs = [
        ("martlet-store", "martlet-store@*.service"),
        ("martlet-scheduler", "martlet-scheduler.service"),
        ("martlet-discovery", "martlet-discovery.service"),
        ("martlet-update", "martlet-update*.service"),
        ("martlet-provision", "martlet-provision*.service"),
        ("martlet-backup", "martlet-backup.service"),
        ("martlet-patch", "martlet-patch.service"),
    ]
    private static let unitProperties =
        "Id,ActiveState,SubState,Result,StatusText,NRestarts,ExecMainStatus,StateChangeTimestamp"
    private static let commands = [
        ("system/kernel.txt", ["uname", "--kernel-name", "--kernel-release", "--machine"]),
        ("system/time.txt", ["date", "--utc", "--iso-8601=seconds"]),
        ("system/disks.txt", ["df", "--local", "--human-readable", "--print-type"]),
        ("system/load.txt", ["head", "-n", "3", "/proc/uptime", "/proc/loadavg", "/proc/meminfo"]),
        ("system/os-release.txt", ["cat", "/etc/os-release"]),
        (
            "daemons.txt",
            ["systemctl", "show", "--all", "--property", unitProperties] + logs.map(\.1)
        ),
    ]

    package init(machine: String, software: String, _ paths: MachinePaths, on loop: Loop) {
        (self.machine, self.software, self.paths, self.loop) = (machine, software, paths, loop)
    }

    package func collect(
        _ request: MachineDiagnosticsRequest, then: @escaping (MachineDiagnosticsResponse) -> Void
    ) {
        precondition(!isBusy, "one collection runs at a time")
        isBusy = true
        let asked = Instant.Span.seconds(UInt64(request.timeoutSeconds))
        let timeout = request.timeoutSeconds == 0 ? Limits.machineTime : asked
        let commands = MachineCollector.commands + MachineCollector.logCommands(request.logSeconds)
        var files: [DiagnosticFile] = []
        for (name, words) in commands {
            Subprocess.start(words, timeout: min(timeout, Limits.longestMachineTime), on: loop) {
                [self] done in
                let omission = done.status == 0 ? "" : done.errors
                files.append(
                    .init(name: name, content: Array(done.output.utf8), omission: omission))
                if files.count == commands.count { finish(files, then) }
            }
        }
    }

    /// With --since, only --reverse makes --lines choose the newest entries in every version.
    private static func logCommands(_ seconds: UInt64) -> [(String, [String])] {
        let now = Loop.wallClock.nanoseconds / 1_000_000_000
        let journal = [
            "journalctl", "--quiet", "--no-pager", "--utc", "--output=short-iso-precise",
            "--no-hostname", "--reverse", "--lines=\(Limits.logEntries)",
            "--since=@\(now - min(seconds, now))",
        ]
        let kernel = journal + ["--priority=warning", "_TRANSPORT=kernel"]
        return logs.map { ("logs/\($0).log", journal + ["--unit=\($1)"]) }
            + [("logs/kernel.log", kernel)]
    }

    private func finish(
        _ outputs: [DiagnosticFile], _ then: @escaping (MachineDiagnosticsResponse) -> Void
    ) {
        let worker = Worker(on: loop, name: "diagnostics") {}
        self.worker = worker
        let version = DiagnosticFile(name: "version.txt", content: Array("\(software)\n".utf8))
        worker.perform { [paths] _ in
            let all = [version] + MachineCollector.configuration(paths) + outputs
            return MachineFiles.prepare(all, Redactor(secretsIn: paths))
        } then: { [self] (files: [DiagnosticFile]) in
            loop.nextTurn { [self] in
                self.worker.take()?.close()
                isBusy = false
                then(MachineDiagnosticsResponse(machine: machine, files: files))
            }
        }
    }

    private static func configuration(_ paths: MachinePaths) -> [DiagnosticFile] {
        let settings = paths.configFiles.map { name in
            var file = DiagnosticFile(name: "config/\(name)")
            do throws(SmallFile.Fault) {
                let bytes = try SmallFile.read("\(paths.config)/\(name)", limit: Limits.fileBytes)
                let text = String(decoding: bytes, as: UTF8.self)
                file.content = Array(VisibleSettings.text(ofConfig: text).utf8)
            } catch {
                file.omission = "cannot read it: \(error)"
            }
            return file
        }
        return settings + [DiagnosticFile(name: "certificates.txt", content: certificates(paths))]
    }

    private static func certificates(_ paths: MachinePaths) -> [UInt8] {
        let folder = paths.config + "/pki"
        return MachinePaths.names(in: folder).filter { $0.hasSuffix(".crt") }.flatMap { name in
            let pem = MachinePaths.bytes(at: "\(folder)/\(name)")
            return ((try? Certificate.all(pem: pem.span)) ?? []).flatMap {
                ("\(name): \($0.holder), serial \($0.serial), valid from \(Day.text($0.notBefore)) "
                    + "until \(Day.text($0.notAfter))\n").utf8
            }
        }
    }
}
