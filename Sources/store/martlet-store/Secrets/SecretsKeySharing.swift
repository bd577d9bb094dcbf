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
    var activeKey: SecretsKey? { isEnabled ? exchange.activeKey(voters: voters) : nil }

    func durableKey(_ id: UInt64) -> SecretsKey? { exchange.durableKey(id, voters: voters) }

    private var isEnabled: Bool { shell.store.clusterVersion >= .third }
    private var voters: [UInt64] { shell.store.members.filter { !$0.isLearner }.map(\.id.rawValue) }

    /// Returns whether there is more to do.
    func advance() -> Bool {
        if !isLoaded { reload() }
        guard isEnabled else { return false }
        let peers = shell.links.reach.up.filter { !exchange.agrees(with: $0.rawValue) }
        for peer in peers { shell.links.send(exchange.report(to: peer.rawValue), to: peer) }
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
        let before = exchange
        if let response = exchange.receive(message, from: peer.rawValue) {
            shell.links.send(response, to: peer)
        }
        if writesInFlight == 0, keys.ids.contains(where: { keyring[$0] == nil }) {
            add(keys) { _ in }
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

    private func generate() {
        guard let key = SecretsKey.random() else { return }
        add(SecretsKeyring(key)) { [self] failure in
            guard failure == nil else { return }
            shell.report(
                .notice(
                    "created the secrets key \(Hex.id(key.id)) in '\(file.path)'. Backups do not "
                        + "contain it: save it with 'martlet secret save-key FILE'"))
        }
    }

    private func adopt(_ keys: SecretsKeyring) {
        failure = nil
        guard let all = try? keyring.adding(keys), all != keyring else { return }
        exchange.keyring = all
        for peer in shell.links.reach.up where isEnabled {
            shell.links.send(exchange.report(to: peer.rawValue), to: peer)
        }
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
