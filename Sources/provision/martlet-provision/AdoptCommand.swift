import ArgumentParser
import Base
import CloudConfig
import Daemon
import EventLoop
import PlatformData
import Provisioner

/// What martlet-provision@adopt.service runs.
struct AdoptCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "adopt",
        abstract: "Apply the cloud-config that the cluster has for this machine.",
        discussion: "The daemon starts this while a new machine joins, before the other daemons.")

    static let unit = "martlet-provision@adopt.service"
    static let file = "/var/lib/martlet/provision/cluster-config"

    /// A unit of the cloud-config may wait for the cluster, so its job must not hold up the join.
    func run() throws {
        let (loop, log) = (Loop(), Log(program: "martlet-provision"))
        let text = try SmallFile.read(AdoptCommand.file, limit: Limits.adoptedConfig)
        try SmallFile.remove(AdoptCommand.file)
        let provisioner = try Provisioner(root: nil, on: loop)
        let outcome = provisioner.apply(
            SourceData(name: "the cluster", text: text), timeout: Limits.adoptedJobs)
        for change in outcome.changes { log.info(change) }
        for error in outcome.diagnostics where error.kind == .error { log.error(error.description) }
        guard provisioner.digest == Provisioner.digest(of: text) else { throw ExitCode.failure }
    }
}
