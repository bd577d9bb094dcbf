import ArgumentParser
import Base
import Daemon
import DaemonMain
import EventLoop
import Join
import Wire

/// What martlet-provision@recover.service runs.
struct RecoverCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover", abstract: "Carry out this member's part of a recovery.",
        discussion: """
            The daemon starts this for 'martlet cluster recover', and when a recovery has replaced this \
            member's cluster. It stops the store and moves its data aside. On the first member of the new \
            cluster it then makes the new data, and puts the old data back if that fails.
            """)

    func run() throws { try RecoveryRun().perform() }
}

/// Performs the steps of the `RecoveryJob` on disk.
private struct RecoveryRun {
    private let loop = Loop()
    private let log = Log(program: "martlet-provision")
    private let machine = ThisMachine.name

    private var data: String { MachineFiles.storeData(of: machine) }
    private var config: String { MachineFiles.storeConfig(of: machine) }
    private var store: String { "martlet-store@\(machine).service" }

    func perform() throws(JoinFailure) {
        var hasWorked = false
        while let job = try RecoveryFiles.load(), job.isRunning {
            log.info(job.activity)
            do throws(JoinFailure) {
                for step in job.steps { try perform(step, of: job) }
            } catch {
                log.error(error.description)
                guard let undoing = job.failing(error.description) else { throw error }
                try RecoveryFiles.save(undoing)
            }
            hasWorked = true
        }
        guard hasWorked else { return }
        RecoveryFiles.removeInputs()
        // The daemon's store clients and its join port belong to the cluster that it has left.
        try run(["systemctl", "try-restart", "--no-block", "martlet-provision.service"])
    }

    private func perform(_ step: RecoveryJob.Step, of job: RecoveryJob) throws(JoinFailure) {
        let kept = data + job.keptSuffix
        switch step {
        case .disableStore:
            if let text = try MachineFiles.text(config) {
                try MachineFiles.write(
                    Array(text.utf8), to: RecoveryFiles.savedStoreConfig, mode: 0o600)
                try MachineFiles.remove(config)
            }
            // A join that is just ending starts martlet.target, which would cancel an ordinary job.
            try run([
                "systemctl", "stop", "--job-mode=replace-irreversibly", "martlet-store.socket",
                store,
            ])
        case .moveDataAside:
            guard !exists(kept) else { return }
            try run(["mkdir", "-p", data])
            try move(data, to: kept)
        case .build:
            try run(["rm", "-rf", "--one-file-system", data, data + ".new"])
            try build(job, from: kept)
            try giveToStore(data)
        case .wait(let span): _ = loop.run(for: span) { false }
        case .leaveCluster:
            try MachineFiles.remember(member: job.address)
            try MachineFiles.remove(StoreSettings.clusterFile)
            try? run(["rmdir", kept])
            if exists(kept) { log.notice("the store's earlier data is kept in '\(kept)'") }
        case .moveDataBack:
            guard exists(kept) else { return }
            try run(["rm", "-rf", "--one-file-system", data, data + ".new"])
            try giveToStore(kept)
            try move(kept, to: data)
        case .enableStore:
            guard let text = try MachineFiles.text(RecoveryFiles.savedStoreConfig) else { return }
            try MachineFiles.write(Array(text.utf8), to: config, mode: 0o640)
            try run(["systemctl", "start", "--no-block", store])
        case .enter(let phase):
            var next = job
            next.phase = phase
            try RecoveryFiles.save(next)
        case .delete: try RecoveryFiles.remove()
        }
    }

    private func build(_ job: RecoveryJob, from kept: String) throws(JoinFailure) {
        let bump = ["--bump-revision", String(job.skippedRevisions)]
        guard job.kind == .restore else {
            // The store's commands open only a directory that their user owns.
            try run(["chown", "-R", "root", kept])
            return try run(
                ["martlet", "store", "force-new-cluster", "--yes", "--data-dir", kept]
                    + ["--output", data] + bump)
        }
        let keys = [
            ["--decrypt", RecoveryFiles.decryptKey], ["--secrets-key", RecoveryFiles.secretsKey],
        ].filter { exists($0[1]) }
        let peer = Join.endpoint(job.address, Join.storePeerPort)
        try run(
            ["martlet", "store", "restore", RecoveryFiles.backup, "--data-dir", data]
                + ["--name", machine, "--initial-cluster", "\(machine)=\(peer)"]
                + ["--cluster-token", Hex.id(job.record.id)] + bump + keys.joined())
    }

    private func giveToStore(_ path: String) throws(JoinFailure) {
        try run(["chown", "-R", "martlet:martlet", path])
        try run(["sync", "--file-system", path])
    }

    private func move(_ path: String, to other: String) throws(JoinFailure) {
        try run(["mv", "--no-target-directory", path, other])
        try run(["sync", "--file-system", other])
    }

    private func exists(_ path: String) -> Bool { FileStamp(of: path) != nil }

    private func run(_ words: [String]) throws(JoinFailure) {
        let done = Subprocess(words, timeout: Limits.recoveryCommand, on: loop)
        guard done.status == 0 else {
            throw .transient(done.errors.isEmpty ? "'\(words[0])' failed" : done.errors)
        }
    }
}
