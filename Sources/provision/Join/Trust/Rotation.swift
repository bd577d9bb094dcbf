internal import Base
internal import TLS

/// Decides the steps of `martlet cluster rotate-ca`.
///
/// Every step follows from an observation of the store and the operator's folder, and can be repeated, so a
/// run after a crash is like any other. The cluster works in every phase, for any length of time.
///
/// Invariants:
/// - Nobody shows a certificate of the new CA before every machine trusts that CA.
/// - The old CA is retired only after every machine and the operator have a certificate of the new one.
/// - Only an offline machine that can catch up by itself is left behind, and only on request.
/// - The cloud-configs name the new CA only when it is the only one. A machine that boots with them believes so.
package struct Rotation: Equatable, Sendable {
    package struct Machine: Equatable, Sendable {
        package var name: String
        /// Nil for a store member that did not join through martlet-provision.
        package var identity: Identity?
        package var report: TrustReport?
        package var isOnline: Bool
        /// The host of its store member, if it has one.
        package var memberHost: String?

        package init(
            name: String, identity: Identity?, report: TrustReport?, isOnline: Bool,
            memberHost: String?
        ) {
            (self.name, self.identity, self.isOnline, self.memberHost) = (
                name, identity, isOnline, memberHost
            )
            self.report = report?.holderID == identity?.holderID(of: name) ? report : nil
        }
    }

    package struct Observation: Equatable, Sendable {
        package var authorities: Authorities
        package var machines: [Machine]
        /// The fingerprints of the CAs whose keys are the folder's ca.key and next.key.
        package var key: String?
        package var nextKey: String?
        /// For the new cloud-configs, once the folder has the newest CA's key.
        package var token: TokenRecord?

        package init(
            authorities: Authorities, machines: [Machine], key: String?, nextKey: String?,
            token: TokenRecord?
        ) {
            (self.authorities, self.machines) = (authorities, machines)
            (self.key, self.nextKey, self.token) = (key, nextKey, token)
        }
    }

    /// A machine that the rotation waits for.
    package struct Laggard: Equatable, Sendable {
        package var name: String
        /// Why it may never get there, and what to do about that.
        package var advice: String
        /// Where to send the new CA's key, if that is what it lacks.
        package var needsKeyAt: String?
    }

    package enum Step: Equatable, Sendable {
        /// Makes a CA, saves its key in the folder, and then stores `Authorities.introducing` it.
        case introduce(generation: Int64)
        case wait([Laggard])
        /// Gives the folder and the installed credentials the new CA and a new certificate for root.
        case switchCredentials
        /// Stores the record, unless it or an identity has changed since the observation.
        case store(Authorities)
        /// Puts the new CA and token into the cloud-configs, and takes the old CA out of the credentials.
        case rewriteFolder
        /// Ends the run before any certificate of a machine is replaced.
        case pause
        /// Deletes next.key, and ends the run.
        case finish
        case refuse(String)
    }

    private let skipped: [String]
    private let onlyPrepares: Bool
    private var isFirstStep = true
    private var hasSwitchedCredentials = false
    private var hasRewrittenFolder = false

    package init(skipping skipped: [String] = [], onlyPrepares: Bool = false) {
        (self.skipped, self.onlyPrepares) = (skipped, onlyPrepares)
    }

    /// The previous step must have succeeded, except for `store` and `wait`.
    package mutating func step(_ seen: Observation) -> Step {
        defer { isFirstStep = false }
        if isFirstStep,
            let objection = skipped.lazy.compactMap({ Rotation.objection(toSkipping: $0, seen) })
                .first
        {
            return .refuse(objection)
        }
        let (authorities, newest) = (seen.authorities, seen.authorities.newest.fingerprint)
        let hasNewKey = seen.nextKey == newest || seen.key == newest && authorities.phase != .done
        guard hasNewKey, let token = seen.token else { return begin(seen) }
        let laggards = seen.machines.compactMap { laggard($0, authorities) }
        switch authorities.phase {
        case .trusting:
            guard laggards.isEmpty else { return .wait(laggards) }
            return switchCredentials() ?? (onlyPrepares ? .pause : .store(authorities.reissuing))
        case .reissuing:
            if let step = switchCredentials() { return step }
            guard !onlyPrepares else { return .pause }
            guard laggards.isEmpty else { return .wait(laggards) }
            let holders = seen.machines.compactMap { $0.identity?.holderID(of: $0.name) }
            return .store(authorities.finished(reissued: holders, token: token))
        case .done:
            guard !hasRewrittenFolder else { return laggards.isEmpty ? .finish : .wait(laggards) }
            hasRewrittenFolder = true
            return .rewriteFolder
        }
    }

    private mutating func switchCredentials() -> Step? {
        defer { hasSwitchedCredentials = true }
        return hasSwitchedCredentials ? nil : .switchCredentials
    }

    /// A CA whose key has reached no member may be lost for good, so another takes its place.
    private func begin(_ seen: Observation) -> Step {
        let authorities = seen.authorities
        let isUnused =
            authorities.phase == .trusting
            && !seen.machines.contains {
                $0.identity?.role == .member && $0.hasKey(of: authorities)
            }
        guard isFirstStep, authorities.phase == .done || isUnused else {
            return .refuse(
                "another copy of this directory is being used for a rotation. Continue there or, if it is lost, copy "
                    + "/etc/martlet/pki/\(authorities.phase == .trusting ? "next" : "ca").key from a member to pki/next.key"
            )
        }
        guard seen.key == authorities.signer.fingerprint else {
            return .refuse("pki/ca.key is not the key of the cluster's CA")
        }
        guard seen.machines.contains(where: { $0.identity != nil }) else {
            return .refuse(
                "this cluster was not set up with 'martlet cluster init', so its machines would not follow"
            )
        }
        return .introduce(generation: authorities.newest.generation + 1)
    }

    private static func objection(toSkipping name: String, _ seen: Observation) -> String? {
        guard let machine = seen.machines.first(where: { $0.name == name }) else {
            return "there is no machine '\(name)' to skip"
        }
        return machine.canCatchUp(with: seen.authorities)
            ? nil
            : "the member '\(name)' cannot be skipped, because it lacks the new CA's key. Start it, or run "
                + "'martlet machine remove \(name)'"
    }

    private func laggard(_ machine: Machine, _ authorities: Authorities) -> Laggard? {
        let canCatchUp = machine.canCatchUp(with: authorities)
        guard !machine.hasReached(authorities),
            machine.isOnline || !canCatchUp || !skipped.contains(machine.name)
        else { return nil }
        let isReady = machine.report?.position.generation == authorities.newest.generation
        return Laggard(
            name: machine.name, advice: machine.advice(authorities),
            needsKeyAt: isReady && !canCatchUp ? machine.memberHost : nil)
    }
}

extension Rotation.Machine {
    fileprivate func hasKey(of authorities: Authorities) -> Bool {
        report?.hasKey == true && report?.position.generation == authorities.newest.generation
    }

    /// A worker asks a member for a certificate, but a member has to sign its own.
    fileprivate func canCatchUp(with authorities: Authorities) -> Bool {
        identity?.role == .worker || hasKey(of: authorities)
    }

    fileprivate func hasReached(_ authorities: Authorities) -> Bool {
        guard let report, report.position >= authorities.position, canCatchUp(with: authorities)
        else { return false }
        return authorities.phase == .trusting || report.issuer == authorities.newest.generation
    }

    fileprivate func advice(_ authorities: Authorities) -> String {
        let removal = "'martlet machine remove \(name)'"
        guard let identity else {
            return
                "its store member did not join through martlet-provision; run 'martlet store member remove \(name)'"
        }
        if identity.role == .member, memberHost == nil {
            return "it has no store member; if it has left the cluster, run \(removal)"
        }
        guard isOnline else {
            return "it is offline. Start it; if it is gone for good, run \(removal)"
                + (canCatchUp(with: authorities)
                    ? "; to let it catch up later, add --skip \(name)" : "")
        }
        let log = "see 'journalctl -u martlet-provision' there"
        guard report?.position != authorities.position else { return "it is late; \(log)" }
        return "it does not follow. If it runs an older release, update it; otherwise \(log)"
    }
}
