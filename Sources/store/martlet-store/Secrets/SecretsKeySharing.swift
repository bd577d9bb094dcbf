import Base
import EventLoop
import Passwords
import Raft
import Secrets
import Store
import Wire

/// Keeps this member's key file, and exchanges keys with its peers as `KeyExchange` decides.
final class SecretsKeySharing {
    let file: SecretsKeyFile
    /// The store's record, as `SecretsKeyRotation` last read it.
    var rotation: KeyRotation?
    private unowned let shell: Shell
    private var exchange: KeyExchange
    private var writesInFlight = 0
    private var isLoaded = false
    private var hasCheckedSecrets = false
    /// The last failure of the file that was logged.
    private(set) var failure: SecretsKeyFile.Failure?

    init(_ shell: Shell, file: SecretsKeyFile) {
        self.shell = shell
        self.file = file
        exchange = KeyExchange(member: shell.store.identity.member.rawValue)
    }

    var keyring: SecretsKeyring { exchange.keyring }

    /// The key to encrypt with; nil before cluster version 3, and until a majority has one.
    var activeKey: SecretsKey? {
        isEnabled ? exchange.activeKey(voters: voters, rotation: rotation) : nil
    }

    func durableKey(_ id: UInt64) -> SecretsKey? { exchange.durableKey(id, voters: voters) }

    /// The keys that a rotation has replaced, and that no secret uses.
    var obsoleteKeys: [UInt64] {
        let summary = shell.store.secretsSummary
        return KeyRotation(decoding: summary.rotation)?.obsolete(inUse: summary.keyIDs) ?? []
    }

    var holdings: [MemberSecretsKeys] {
        let reachable = shell.links.reach.up + [shell.store.identity.member]
        return shell.store.members.map { member in
            var holding = exchange.holding(of: member.id.rawValue)
            (holding.name, holding.isVoter) = (member.name, !member.isLearner)
            holding.reachable = reachable.contains(member.id)
            return holding
        }
    }

    private var isEnabled: Bool { shell.store.clusterVersion >= .third }
    private var voters: [UInt64] { shell.store.members.filter { !$0.isLearner }.map(\.id.rawValue) }

    /// Returns whether there is more to do.
    func advance() -> Bool {
        if !isLoaded { reload() }
        guard isEnabled else { return false }
        let peers = shell.links.reach.up.filter { !exchange.agrees(with: $0.rawValue) }
        sendReports(to: peers)
        let generates = shell.store.role == .leader && exchange.needsNewKey(voters: voters)
        if generates, writesInFlight == 0 { generate() }
        if !hasCheckedSecrets, peers.isEmpty, activeKey != nil { reportMissingKeys() }
        return generates || !peers.isEmpty || !isLoaded
    }

    /// Takes the keys that the file has now: an operator may have copied it into place.
    func reload() {
        do throws(SecretsKeyFile.Failure) {
            adopt(try file.read())
            if !isLoaded, file.isPublic {
                shell.report(.warning("all users can access '\(file.path)'; set its mode to 0600"))
            }
            isLoaded = true
        } catch {
            report(error)
        }
    }

    func receive(_ body: Bytes, from peer: MemberID) {
        guard shell.store.members.contains(where: { $0.id == peer }),
            let message = try? SecretsKeyExchange(decoding: body),
            let keys = try? SecretsKeyring(rawKeys: message.keys)
        else { return }
        if !isLoaded { reload() }
        updateMembers()
        let before = exchange
        if let response = exchange.receive(message, from: peer.rawValue) {
            shell.links.send(response, to: peer)
        }
        if writesInFlight == 0, !keys.removing(keyring.ids).isEmpty,
            exchange.acceptsKeys(of: message)
        {
            let wanted = keys.removing(keyring.ids + obsoleteKeys)
            if !wanted.isEmpty { add(wanted) { _ in } }
        }
        if exchange != before { shell.secrets.wake() }
    }

    /// Makes keys durable, and only then uses them and tells the peers.
    func add(_ keys: SecretsKeyring, then: @escaping (SecretsKeyFile.Failure?) -> Void) {
        writesInFlight += 1
        // With the keys in memory, in case the file was replaced.
        let all = (try? keys.adding(keyring)) ?? keys
        shell.passwords.perform { [file] _ in
            Result { () throws(SecretsKeyFile.Failure) in try file.add(all) }
        } then: { [self] (result: Result<SecretsKeyring, SecretsKeyFile.Failure>) in
            writesInFlight -= 1
            switch result {
            case .success(let saved):
                adopt(saved)
                then(nil)
            case .failure(let error):
                report(error)
                then(error)
            }
        }
    }

    /// Removes keys from the file, and then from memory.
    func drop(_ ids: [UInt64]) {
        guard !ids.isEmpty, writesInFlight == 0 else { return }
        writesInFlight += 1
        shell.passwords.perform { [file, keyring] _ in
            Result { () throws(SecretsKeyFile.Failure) in try file.remove(ids, keeping: keyring) }
        } then: { [self] (result: Result<Void, SecretsKeyFile.Failure>) in
            writesInFlight -= 1
            if case .failure(let error) = result { return report(error) }
            failure = nil
            exchange.keyring = keyring.removing(ids)
            sendReports(to: shell.links.reach.up)
            for id in ids {
                shell.report(.notice("dropped the replaced secrets key \(Hex.id(id))"))
            }
        }
    }

    private func updateMembers() { exchange.members = shell.store.members.map(\.id.rawValue) }

    private func sendReports(to peers: [MemberID]) {
        updateMembers()
        for peer in peers { shell.links.send(exchange.report(to: peer.rawValue), to: peer) }
    }

    private func generate() {
        guard let key = SecretsKey.random() else { return }
        add(SecretsKeyring(key)) { [self] failure in
            guard failure == nil else { return }
            shell.report(
                .notice(
                    "created the secrets key \(Hex.id(key.id)) in '\(file.path)'. Not every backup "
                        + "contains it: save it with 'martlet secret save-key FILE'"))
        }
    }

    private func adopt(_ keys: SecretsKeyring) {
        failure = nil
        guard let all = try? keyring.adding(keys), all != keyring else { return }
        exchange.keyring = all
        if isEnabled { sendReports(to: shell.links.reach.up) }
        shell.secrets.wake()
    }

    private func report(_ error: SecretsKeyFile.Failure) {
        guard failure != error else { return }
        failure = error
        shell.report(
            .warning(
                "\(error). This member cannot use secrets until that is corrected; "
                    + "--secrets-key-file sets another path"))
    }

    private func reportMissingKeys() {
        hasCheckedSecrets = true
        let missing = shell.store.secretsSummary.keyIDs.filter { keyring[$0] == nil }
        guard let id = missing.first else { return }
        shell.report(
            .warning(
                "secrets that cannot be decrypted: \(missing.count). No reachable member has the "
                    + "secrets key \(Hex.id(id)). Add the saved key with 'martlet secret load-key "
                    + "FILE', or replace them with 'martlet secret put'"))
    }
}
