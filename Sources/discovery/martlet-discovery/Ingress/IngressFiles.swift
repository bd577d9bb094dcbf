import Base
import Client
import Daemon
import DaemonMain
import EventLoop
import HostNetwork
import Ingress
import IngressKeys
import NetworkModel
import TLS
import Wire

/// Writes haproxy's files, and saves the records, keys and passwords for a start without the store.
final class IngressFiles {
    private let log: Log
    private var certificates: [String: ServerCertificate] = [:]
    private var savedRecords: SavedRecords?
    private var savedPasswords = SavedRecords()
    private var areKeysSaved = false
    private var localStamp: FileStamp?
    private var isFailing = false

    private static let keysFile = IngressHost.stateFolder + "/keys"
    private static let passwordsFile = IngressHost.stateFolder + "/passwords"
    /// martlet-haproxy.path waits for it.
    private static let startFile = "/run/martlet-ingress/.configured"

    init(_ log: Log) throws {
        self.log = log
        do { try SmallFile.makeFolder(ProxyConfig.filesFolder, mode: 0o750) } catch {
            throw StartFailure("cannot create '\(ProxyConfig.filesFolder)': \(error)")
        }
    }

    /// False if nothing was saved.
    func load(into state: inout IngressState) -> Bool {
        savedPasswords = NetworkFiles.records(at: IngressFiles.passwordsFile) ?? SavedRecords()
        state.secrets.restore(savedPasswords)
        guard let keys = NetworkFiles.records(at: IngressFiles.keysFile),
            let saved = NetworkFiles.records(at: IngressHost.recordsFile)
        else { return false }
        for record in keys.records { set(record.key, record.value) }
        for record in saved.records { state.apply(record.key, record.value) }
        (savedRecords, areKeysSaved) = (saved, true)
        return true
    }

    /// haproxy's configuration as the last process has left it.
    var lastConfig: String {
        let text = (try? SmallFile.read(ProxyConfig.path, limit: 64 << 20)) ?? []
        return String(decoding: text, as: UTF8.self)
    }

    func receive(keys notice: Replica.Notice) {
        notice.replay(
            reset: { (certificates, areKeysSaved) = ([:], false) }, apply: { set($0.key, $1) })
    }

    /// An unusable value does not replace a working certificate.
    private func set(_ key: [UInt8], _ value: [UInt8]?) {
        let name = String(decoding: key.dropFirst(SystemKeys.ingressKeys.count), as: UTF8.self)
        areKeysSaved = false
        guard let value else {
            certificates[name] = nil
            return
        }
        do {
            certificates[name] = try ServerCertificate(chain: value, key: value)
        } catch {
            log.warning("cannot use the certificate '\(name)': \(error)")
        }
    }

    var hasNewLocalInstances: Bool {
        FileStamp(of: ContainerNetwork.localInstancesFile) != localStamp
    }

    func refresh(_ state: inout IngressState) {
        state.installed = certificates.mapValues(\.record)
        state.addresses = ThisMachine.addresses
        state.hasIPv6 = FileStamp(of: "/proc/self/net/if_inet6") != nil
        guard hasNewLocalInstances else { return }
        localStamp = FileStamp(of: ContainerNetwork.localInstancesFile)
        if let local = NetworkFiles.records(at: ContainerNetwork.localInstancesFile) {
            state.network.setLocalInstances(local)
        }
    }

    /// Only an ingress machine keeps anything.
    func save(_ state: IngressState) {
        guard state.isIngressMachine else { return }
        do {
            if !areKeysSaved {
                let keys = certificates.sorted { $0.key < $1.key }.map {
                    SavedRecord(key: SystemKeys.ingressKeys + $0.key.utf8, value: $0.value.pem)
                }
                try SmallFile.replace(
                    IngressFiles.keysFile, SavedRecords(records: keys).encoded, mode: 0o600)
                areKeysSaved = true
            }
            let passwords = state.secrets.saved
            if passwords != savedPasswords {
                try SmallFile.replace(IngressFiles.passwordsFile, passwords.encoded, mode: 0o600)
                savedPasswords = passwords
            }
            let records = state.saved
            if records != savedRecords {
                try SmallFile.replace(IngressHost.recordsFile, records.encoded, mode: 0o600)
            }
            (savedRecords, isFailing) = (records, false)
        } catch {
            if !isFailing {
                log.warning("cannot save the records of the ingress: \(error); retrying")
            }
            isFailing = true
        }
    }

    /// Writes the files that the configuration refers to. A file's name determines its content.
    func writeParts(of config: ProxyConfig) throws(FileError) {
        let present = Set(try SmallFile.names(in: ProxyConfig.filesFolder))
        let used = Set(config.sites.certificates)
        var parts =
            config.files.map { ($0.name, Array($0.text.utf8)) }
            + certificates.values.filter { used.contains($0.record.id) }
            .map { ($0.record.id + ".pem", $0.pem) }
        if !present.contains(ProxyConfig.selfSignedFile) {
            parts.append(
                (ProxyConfig.selfSignedFile, ServerCertificate.selfSigned(at: Loop.wallClock)))
        }
        for (name, bytes) in parts where !present.contains(name) {
            try SmallFile.replace("\(ProxyConfig.filesFolder)/\(name)", bytes, mode: 0o640)
        }
    }

    func requestProxy() {
        guard FileStamp(of: IngressFiles.startFile) == nil else { return }
        do { try SmallFile.replace(IngressFiles.startFile, []) } catch {
            log.warning("cannot write '\(IngressFiles.startFile)': \(error); retrying")
        }
    }

    func removeParts(notIn config: ProxyConfig) {
        let used = Set(
            config.files.map(\.name) + config.sites.certificates.map { $0 + ".pem" }
                + [ProxyConfig.selfSignedFile])
        for name in (try? SmallFile.names(in: ProxyConfig.filesFolder)) ?? []
        where !used.contains(name) {
            try? SmallFile.remove("\(ProxyConfig.filesFolder)/\(name)")
        }
    }

    func removeAll() {
        for path in [
            IngressFiles.startFile, ProxyConfig.path, IngressFiles.keysFile,
            IngressFiles.passwordsFile, IngressHost.recordsFile,
        ] {
            try? SmallFile.remove(path)
        }
        try? SmallFile.removeFolder(ProxyConfig.filesFolder)
    }
}
