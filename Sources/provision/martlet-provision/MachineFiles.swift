import Base
import CloudConfig
import ClusterModel
import Daemon
import DaemonMain
import EventLoop
import Glibc
import Join
import NetworkModel
import TLS

/// The files in which a machine's membership is kept.
enum MachineFiles {
    static let pki = "/etc/martlet/pki"
    static let ca = pki + "/ca.crt"
    static let caKey = pki + "/ca.key"
    static let certificate = pki + "/machine.crt"
    static let key = pki + "/machine.key"
    static let settings = "/etc/martlet/provision.conf"
    static let workerMarker = "/etc/martlet/worker"
    static let status = "/var/lib/martlet/provision/join"
    static let lastCluster = "/var/lib/martlet/provision/last-cluster"
    private static let storeConfigs = "/etc/martlet/store"
    private static let knownMember = "/var/lib/martlet/provision/known-member"

    static func storeConfig(of machine: String) -> String { "\(storeConfigs)/\(machine).conf" }

    /// Those that the scheduler's settings give the machine, each as NAME=VALUE.
    static var labels: [String] {
        let lines = ((try? text("/etc/martlet/scheduler.conf")) ?? "").split(separator: "\n")
        return lines.compactMap { line in
            let halves = line.split(separator: "=", maxSplits: 1)
            guard halves.count == 2, halves[0].split(separator: " ") == ["label"] else {
                return nil
            }
            return String(halves[1].trimmingPrefix(while: \.isWhitespace).filter { $0 != "\"" })
        }
    }

    static func storeData(of machine: String) -> String { "/var/lib/martlet/store/\(machine)" }

    /// Seconds since 1970.
    static var now: Int64 { Int64(Loop.wallClock.nanoseconds / 1_000_000_000) }

    // MARK: Reading

    static func observe(_ settings: JoinSettings) throws(JoinFailure) -> MachineState {
        var rule = ThisMachine.addressRule
        var state = MachineState(
            name: ThisMachine.name, addresses: rule.interfaces.map(\.address), now: now)
        state.hasPinnedCA = try certificate(at: ca)?.fingerprint == settings.token.caHash
        state.certificate = try certificate(at: certificate).map(CertificateState.init)
        state.store = try text(storeConfig(of: state.name)).flatMap(StoreConfig.init(file:))
        let configs = ((try? SmallFile.names(in: storeConfigs)) ?? []).count {
            $0.hasSuffix(".conf")
        }
        state.hasForeignStoreConfig = configs > (state.store == nil ? 0 : 1)
        state.hasStoreData = hasStoreData(of: state.name)
        state.knownMember = try text(knownMember)
        state.lastCluster = try lastCluster(for: settings.token)
        state.isRemoved = isRemoved
        state.isSelfFounded = FileStamp(of: Paths.selfFounded) != nil
        state.recovery = try RecoveryFiles.load()
        state.cluster = try storeEndpoints()?.compactMap { Join.host(of: $0.description) }
        state.hasStartedDaemons = try text(status).map(JoinStatus.isJoined) ?? false
        state.addressSetting = rule.setting
        state.announcedAddress = ThisMachine.chosenAddress
        // Without a route to any member the rule takes the first address, so the one in use goes there.
        let used = state.store?.address ?? state.announcedAddress
        rule.interfaces.sort { $0.address == used && $1.address != used }
        state.chosenAddress = rule.choose(
            members: state.memberAddresses(settings), source: ThisMachine.source)
        if settings.role == .member {
            state.isPromoting = try read(Paths.promotion)?.isEmpty == false
        }
        if settings.role == .worker, FileStamp(of: Paths.behindNAT) != nil,
            let subnet = try text(ContainerNetwork.subnetFile).flatMap({ AddressRange($0) })
        {
            state.useTunnel(at: subnet.gateway.description)
        }
        return state
    }

    static func hasStoreData(of machine: String) -> Bool {
        (try? SmallFile.names(in: storeData(of: machine)))?.isEmpty == false
    }

    static var isRemoved: Bool { FileStamp(of: RemovedMachine.marker) != nil }

    /// A machine that has retired knows that it was removed, and calls no member.
    static var hasRetired: Bool { (try? read(RemovedMachine.marker)) == RemovedMachine.retired }

    static func knowsCluster(of token: JoinToken) -> Bool {
        FileStamp(of: knownMember) != nil || (try? lastCluster(for: token)) != nil
    }

    private static func lastCluster(for token: JoinToken) throws(JoinFailure) -> LastCluster? {
        try read(lastCluster).flatMap { LastCluster(decoding: $0, for: token) }
    }

    /// Nil before the machine has joined.
    static func storeEndpoints() throws(JoinFailure) -> [Address]? {
        let path = StoreSettings.clusterFile
        guard let bytes = try read(path) else { return nil }
        let keys = ["store", "cert-file", "key-file", "ca-file"].map { ConfigFile.Key($0) }
        let file: ConfigFile
        do {
            file = try ConfigFile(bytes.span, file: path, keys: keys)
        } catch {
            throw .refused(error.description)
        }
        let endpoints = (file["store"]?.value ?? "").split(separator: ",").compactMap {
            try? Address(String($0.drop { $0 == " " }))
        }
        guard !endpoints.isEmpty else { throw .refused("'\(path)' names no store") }
        return endpoints
    }

    /// Nil if the file is missing or holds no certificate.
    static func certificate(at path: String) throws(JoinFailure) -> Certificate? {
        guard let pem = try read(path) else { return nil }
        return try? Certificate.all(pem: pem.span).first
    }

    /// The CAs that the machine trusts: two during a rotation.
    static func authorities() throws(JoinFailure) -> [Certificate] {
        guard let pem = try read(ca) else { return [] }
        return (try? Certificate.all(pem: pem.span)) ?? []
    }

    static func issuer() throws(JoinFailure) -> Issuer {
        let authorities = try authorities()
        guard !authorities.isEmpty, let pem = try read(caKey) else {
            throw .refused("a member needs '\(ca)' and '\(caKey)'")
        }
        do {
            return try Issuer(among: authorities, key: try PrivateKey(pem: pem.span))
        } catch {
            throw .refused("cannot use '\(caKey)': \(error)")
        }
    }

    /// Made on first use. It is never replaced: the cluster knows the machine by it.
    static func privateKey() throws(JoinFailure) -> PrivateKey {
        guard let pem = try read(key) else {
            let made = PrivateKey.make()
            try write(made.pem, to: key, mode: 0o640)
            return made
        }
        do {
            return try PrivateKey(pem: pem.span)
        } catch {
            throw .refused("cannot use '\(key)': \(error)")
        }
    }

    /// The files that `context` reads.
    static let contextFiles = [ca, certificate, key, TrustFiles.denyList]

    /// TLS with the machine's certificate, or with a `new` one. As a server it also accepts clients
    /// without one.
    static func context(with new: Certificate? = nil) throws(JoinFailure) -> TLSContext {
        let (authorities, denied) = (try authorities(), try TrustFiles.denied())
        let installed = try certificate(at: certificate)
        guard !authorities.isEmpty, let own = new ?? installed
        else { throw .transient("this machine has no certificate yet") }
        let key = try privateKey()
        do {
            return try TLSContext(
                certifiedKey: try CertifiedKey(chain: [own], key: key), authorities: authorities,
                denied: denied, requiresClientCertificate: false)
        } catch {
            throw .refused("cannot use '\(certificate)': \(error)")
        }
    }

    static func text(_ path: String) throws(JoinFailure) -> String? {
        try read(path).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Nil only if there is no such file.
    static func read(_ path: String, limit: Int = Limits.file) throws(JoinFailure) -> [UInt8]? {
        do {
            return try SmallFile.read(path, limit: limit)
        } catch {
            if case .system(ENOENT) = error { return nil }
            throw .transient("cannot read '\(path)': \(error)")
        }
    }

    // MARK: Writing

    /// Replaces the file atomically and durably, unless it has this content.
    @discardableResult
    static func write(
        _ bytes: [UInt8], to path: String, mode: UInt32 = 0o644
    ) throws(JoinFailure) -> Bool {
        guard try read(path, limit: Limits.trustFile) != bytes else { return false }
        do {
            try SmallFile.makeFolder(folder(of: path))
            try SmallFile.replace(path, bytes, mode: mode)
        } catch {
            throw .transient("cannot write '\(path)': \(error)")
        }
        return true
    }

    /// Removes the file durably, if it exists.
    static func remove(_ path: String) throws(JoinFailure) {
        guard FileStamp(of: path) != nil else { return }
        do {
            try SmallFile.remove(path)
            try FileDescriptor(opening: folder(of: path), O_RDONLY | O_DIRECTORY).sync()
        } catch {
            throw .transient("cannot remove '\(path)': \(error)")
        }
    }

    static func remember(member address: String) throws(JoinFailure) {
        try write(Array(address.utf8), to: knownMember)
    }

    static func writeClusterConfig(endpoints: [String], usesTLS: Bool = true) throws(JoinFailure) {
        let lines =
            [
                "# Written by martlet-provision when this machine joined its cluster.",
                "store = \(endpoints.joined(separator: ","))",
            ]
            + (usesTLS
                ? ["cert-file = \(certificate)", "key-file = \(key)", "ca-file = \(ca)"] : [])
        try write(Array(lines.map { $0 + "\n" }.joined().utf8), to: StoreSettings.clusterFile)
    }

    private static func folder(of path: String) -> String {
        String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
    }
}

extension CertificateState {
    init(_ certificate: Certificate) {
        let addresses = certificate.otherNames.compactMap { name -> String? in
            if case .ip(let address) = name { address } else { nil }
        }
        self.init(
            commonName: certificate.commonName ?? "", addresses: addresses,
            validity: certificate.validity)
    }
}

extension Certificate {
    var validity: Issuer.Validity { Issuer.Validity(from: notBefore, to: notAfter) }
}

extension Issuer {
    /// A machine certificate that is valid from now on.
    func issue(
        _ subject: Subject, for key: PublicKey, lifetime: Int64
    ) throws(JoinFailure) -> Certificate {
        if let fault = subject.fault { throw .refused(fault) }
        let validity = try Validity(
            lifetime: lifetime, at: MachineFiles.now, within: certificate.validity)
        return issue(subject, for: key, validity)
    }
}
