package import TLS

/// What a machine finds on its disk and its interfaces at the start of an attempt.
package struct MachineState: Equatable, Sendable {
    package var name: String
    package var addresses: [String]
    /// The one by which the cluster should know it; nil if it has none that `addressSetting` allows.
    package var chosenAddress: String?
    /// The value of `martlet.address`.
    package var addressSetting: String?
    /// The address that the other daemons were last told during this boot.
    package var announcedAddress: String?
    /// The addresses in the store's member list; empty while that is unknown.
    package var storeMembers: [String] = []
    /// Seconds since 1970.
    package var now: Int64
    /// The CA certificate on disk is the one that the token names.
    package var hasPinnedCA = false
    package var certificate: CertificateState?
    package var store: StoreConfig?
    /// The store has a config file that somebody else wrote.
    package var hasForeignStoreConfig = false
    package var hasStoreData = false
    /// The hosts in cluster.conf; nil until the machine has joined.
    package var cluster: [String]?
    /// The other daemons were started after the join.
    package var hasStartedDaemons = false
    /// A member that had joined when this machine had not. It proves that there is a cluster.
    package var knownMember: String?
    /// A worker that has a certificate has asked for the cluster, which proves that there was one.
    package var hasSeenWorker = false
    /// This worker was ordered to become a member, and has not finished.
    package var isPromoting = false
    /// It has made its own CA, and with that all the files of a join.
    package var isSelfFounded = false
    package var lastCluster: LastCluster?
    /// A member has said that the cluster has revoked this machine's key.
    package var isRemoved = false
    package var recovery: RecoveryJob?
    /// When a recovery replaced the store that this worker cannot use; 0 if none did.
    package var recoveredAt: Int64 = 0

    package init(name: String, addresses: [String], now: Int64) {
        self.name = name
        self.addresses = addresses
        self.now = now
        chosenAddress = addresses.first
    }
}

/// What matters about a machine certificate.
package struct CertificateState: Equatable, Sendable {
    /// What a rotation has made of its CA.
    package enum Standing: Equatable, Sendable {
        case current
        /// It is still trusted, but another one signs.
        case outgoing
        case retired
    }

    package var standing = Standing.current
    package var commonName: String
    package var addresses: [String]
    package var validity: Issuer.Validity

    package init(commonName: String, addresses: [String], validity: Issuer.Validity) {
        self.commonName = commonName
        self.addresses = addresses
        self.validity = validity
    }

    var issued: Int64 { validity.from + Limits.clockSkew }

    package func isValid(at now: Int64) -> Bool {
        standing != .retired && validity.from <= now && now < validity.to
    }

    /// Half of its lifetime is over, its CA is being replaced, or it is from a time when the clock was ahead.
    package func isDue(at now: Int64) -> Bool {
        !isValid(at: now) || standing == .outgoing || now >= issued + (validity.to - issued) / 2
    }
}

extension Issuer.Validity {
    /// Of a certificate that is issued now. It ends with the CA's at the latest.
    package init(lifetime: Int64, at now: Int64, within ca: Issuer.Validity) throws(JoinFailure) {
        guard now >= ca.from else {
            throw .transient(
                "this machine's clock (\(Day.text(now))) is behind the start of the CA's validity "
                    + "(\(Day.text(ca.from))); waiting for it to be set")
        }
        guard now < ca.to else {
            throw .refused("the CA expired on \(Day.text(ca.to)), or this machine's clock is wrong")
        }
        self.init(from: now - Limits.clockSkew, to: min(now + lifetime, ca.to))
    }
}
