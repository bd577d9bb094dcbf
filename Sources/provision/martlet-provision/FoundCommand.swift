import ArgumentParser
import Base
import CloudConfig
import Daemon
import EventLoop
import Join
import NetworkModel
import TLS

/// What martlet-provision@found.service runs. It writes what a join would, so that no daemon has to
/// restart under its first clients. The join daemon then turns access control on.
struct FoundCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "found", abstract: "Make the CA of a machine that has no cluster.",
        discussion: "martlet.target starts this once, before the other daemons.")

    func run() throws {
        let name = ThisMachine.name
        if let fault = Join.fault(inName: name) {
            throw JoinFailure.refused(
                "the cluster gets no CA: the host name is '\(name)', but \(fault)")
        }
        guard let address = ThisMachine.addressRule.choose(members: [], source: ThisMachine.source)
        else { throw JoinFailure.refused("the cluster gets no CA: this machine has no address") }
        let issuer = Issuer.makeClusterCA(at: MachineFiles.now)
        try MachineFiles.write([], to: Paths.selfFounded)
        let cluster = CloudConfig.Cluster(
            of: .init(name: name, address: address), token: JoinToken(of: issuer).text,
            certificate: issuer.certificate.pem, key: issuer.key.pem)
        let certificate = try issuer.issue(
            .member(name, addresses: [address, "127.0.0.1"]),
            for: MachineFiles.privateKey().publicKey,
            lifetime: Join.defaultCertificateLifetime)
        try MachineFiles.write(certificate.pem, to: MachineFiles.certificate)
        // A cloud-config has chosen for itself, and the image applies one at each boot.
        let hasChosen = [Paths.provisioningState, ContainerNetwork.configFile].contains {
            FileStamp(of: $0) != nil
        }
        let needsNetwork = !hasChosen && FileStamp(of: ContainerNetwork.hook) != nil
        // From the last of these on, the join daemon would finish after a crash.
        for entry in (needsNetwork ? [Plan.networkFileOfPackage] : []) + Plan.entries(of: cluster) {
            guard case .file(let bytes, let mode) = entry.content else { continue }
            try MachineFiles.write(bytes, to: entry.path, mode: mode)
        }
        let store = StoreConfig(.founder, address: address).file(
            pki: MachineFiles.pki, seed: Hex.id(Loop.seed()), options: [])
        try MachineFiles.write(
            Array(store.utf8), to: MachineFiles.storeConfig(of: name), mode: 0o640)
        try MachineFiles.writeClusterConfig(
            endpoints: ["127.0.0.1", address].map { Join.endpoint($0, Join.storeClientPort) })
    }
}
