/// How machines bootstrap and join a cluster: the decisions of martlet-provision's daemon.
///
/// - `Joiner` decides what a machine does next: bootstrap, join, wait or renew its certificate.
/// - `Admission` decides whether a member accepts a machine, and what its certificate says.
/// - `WorkerAccess` derives a worker's permissions from its assignments and requests.
/// - `Rotation` decides the steps that replace the CA, and `MachineTrust` whom a machine trusts, from the
///   records `Authorities` and `Revocation`.
/// - `RecoveryJob` orders what a member does with its store's data in a recovery.
/// - `EtcdBootstrap` decides the same as `Joiner` for a cluster that etcd's settings describe.
/// - `JoinToken`, `TokenRecord`, `ClusterMember`, `Identity`, `JoinStatus` and `StoreConfig` are the
///   formats.
///
/// Invariants:
/// - Only the first listed member bootstraps, and only if a majority of the list responds and none
///   has joined or has ever seen a member that has.
/// - A machine that has a `LastCluster` bootstraps only in a recovery, and a removed one does nothing.
/// - In a cluster with a CA, the store has no client port before access control is on, unless the
///   machine has made that CA itself, so that nobody else has a certificate.
/// - Every attempt starts from the files on disk, and every step can be repeated.
/// - Nothing that a worker can write gives it a secret that none of its assignments names.
///
/// Imports: `Client` and `ServiceRegistration` for key names, `EventLoop` for addresses, `TLS`,
/// `UnitFiles`, `Wire`, `Base`. Never: files, sockets, clocks.
package enum Join {
    package static let storePeerPort: UInt16 = 2380
    package static let storeClientPort: UInt16 = 2390
    package static let port: UInt16 = 2386
    package static let defaultCertificateLifetime = Limits.certificateLifetime
    package static let clockSkew = Limits.clockSkew
    /// The store user of the operator, and the role that permits everything.
    package static let root = "root"

    /// Why `name` cannot be the name of a machine; nil if it can.
    package static func fault(inName name: String) -> String? {
        let isPlain = name.utf8.allSatisfy {
            switch $0 {
            case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, 0x2D, 0x5F: true
            default: false
            }
        }
        guard isPlain, (1...Limits.name).contains(name.utf8.count), name.first != "-" else {
            return "a machine's name has 1 to \(Limits.name) letters, digits, '-' and '_'"
        }
        return nil
    }
}

package enum MachineRole: String, Equatable, Sendable {
    case member, worker

    /// The common name of the machine's certificate, which is its store user.
    package func user(_ machine: String) -> String { "\(rawValue):\(machine)" }

    /// Nil if the store user is not a machine's.
    package init?(ofUser name: String) {
        guard let colon = name.firstIndex(of: ":") else { return nil }
        self.init(rawValue: String(name[..<colon]))
    }
}
