package import ClusterModel
internal import Wire

/// What Git says about the folder from which a project is deployed.
package struct Checkout: Equatable {
    /// What the commit that runs is to the checkout's own.
    package enum Relation: Equatable {
        case ancestor, descendant
        /// It is neither, and was committed at this time.
        case other(time: UInt64)
        /// The repository does not have it.
        case missing(isShallow: Bool)
    }

    /// As in `DeploymentOrigin`.
    let commit: String
    /// When it was committed, in seconds since 1970.
    let time: UInt64
    let running: Relation

    package init(commit: String, time: UInt64, running: Relation) {
        self.commit = commit
        self.time = time
        self.running = running
    }
}

/// The Git commit of the deployment that runs, or that is under way.
package struct RunningCommit {
    /// Only hexadecimal digits.
    package let hash: String
    /// When it was first deployed, in seconds since 1970.
    private let since: UInt64
    /// The commits that were deployed before that.
    private let earlier: [String]

    /// Nil if it is unknown. Without the kind `history`, the view has only that of the last change.
    package init?(of project: String, _ view: ClusterView) {
        guard let record = view.projects[project], !record.services.isEmpty else { return nil }
        var deployments = DeploymentHistory(of: project, view).entries
            .filter { $0.phase == .deployed }.map { (origin: $0.origin, time: $0.time) }
        if [.deploying, .deployed].contains(record.phase) {
            deployments.insert((record.origin, record.since), at: 0)
        }
        // The other verbs leave the code as it is.
        deployments.removeAll {
            ![.up, .rollback].contains($0.origin?.verb) && $0.origin?.commit.isEmpty != false
        }
        let hashes = deployments.map { RunningCommit.hash(of: $0.origin?.commit ?? "") }
        guard let hash = hashes.first, !hash.isEmpty, let first = hashes.lastIndex(of: hash) else {
            return nil
        }
        self.hash = hash
        since = deployments[first].time / 1_000_000_000
        earlier = deployments[first].origin?.verb == .rollback ? [] : Array(hashes[(first + 1)...])
    }

    private static func hash(of commit: String) -> String {
        String(commit.prefix { $0.isASCII && $0.isHexDigit })
    }

    /// Whether that is this commit, with or without changes. Git abbreviates to varying lengths.
    package func matches(_ commit: String) -> Bool {
        let other = RunningCommit.hash(of: commit)
        return !other.isEmpty && (other.hasPrefix(hash) || hash.hasPrefix(other))
    }

    /// A phrase if the checkout is older. A revert, and an amended or rebased commit, are newer.
    package func loss(to checkout: Checkout) -> String? {
        guard !matches(checkout.commit), isNewer(than: checkout) else { return nil }
        return "deploys the commit \(RunningCommit.hash(of: checkout.commit)), which is older than "
            + "the running \(hash). 'git pull' may be missing"
    }

    private func isNewer(than checkout: Checkout) -> Bool {
        switch checkout.running {
        case .ancestor: false
        case .descendant: true
        case .other(let time): checkout.time < time
        case .missing(isShallow: false): checkout.time <= since
        // A pipeline may deploy a commit after the next was made, so the times say nothing.
        case .missing(isShallow: true): earlier.contains(RunningCommit.hash(of: checkout.commit))
        }
    }
}
