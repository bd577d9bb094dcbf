internal import Base
internal import CloudConfig
internal import Daemon
internal import DataSources
internal import PlatformData

/// Installs the platform's network settings, and reports what is wrong with its data.
///
/// The files are in /etc, so that they also serve a boot at which the source does not answer.
extension Provisioner {
    /// Exists on a machine that takes its network from the platform.
    static let networkMarker = Records.directory + "/platform-network"
    /// The errors of this boot, one a line, which the image shows on its screen.
    private static let platformErrors = "/run/martlet/platform-errors"

    /// Runs before systemd-networkd. Settings that need the network follow in `boot`.
    func prepareNetwork() -> Outcome {
        do throws(Diagnostic) {
            try checkPrivileges()
            let sources = try DataSources(root: nil, timeout: Limits.laterFetch, on: loop)
            let isInCluster = try !stores().isEmpty || tree.exists(Paths.clusterSettings)
            let marker = Provisioner.networkMarker
            guard
                sources.settings.takesNetwork(
                    hasTakenIt: tree.exists(marker), isInCluster: isInCluster)
            else {
                try writeChanged(
                    networkFiles(nil, cards: []).entries + [
                        Plan.Entry(path: marker, content: .absent)
                    ])
                return outcome
            }
            try writeChanged([Plan.Entry(path: marker, content: .file([], mode: 0o644))])
            if let source = try sources.findBeforeNetwork() {
                adoptNetwork(of: source, .beforeNetwork)
            }
        } catch {
            outcome.diagnostics.append(Diagnostic(.warning, error.message))
        }
        return outcome
    }

    enum Occasion { case beforeNetwork, boot, apply }

    /// No fault in it stops provisioning. An apply leaves the network of a running machine alone.
    func adoptNetwork(of source: SourceData, _ occasion: Occasion) {
        var findings = source.findings
        if let network = source.network, !isLive || occasion != .apply {
            do throws(Diagnostic) {
                findings += try install(network, reloads: occasion == .boot)
            } catch {
                findings.append(error)
            }
        }
        outcome.diagnostics += findings.map { Diagnostic(.warning, $0.message) }
        if occasion != .apply { announce(findings.filter { $0.kind == .error }.map(\.message)) }
    }

    private func install(_ network: NetworkSettings, reloads: Bool) throws(Diagnostic)
        -> [Diagnostic]
    {
        guard !isLive || tree.exists(Provisioner.networkMarker) else {
            let message =
                "the platform's network settings are ignored; on the image, 'network-config=enabled' applies them"
            return network.isEmpty ? [] : [Diagnostic(.warning, message)]
        }
        let cards =
            isLive && !network.isEmpty
            ? try DataSources(root: nil, timeout: Limits.laterFetch, on: loop).cards() : []
        let files = try networkFiles(network, cards: cards)
        if try writeChanged(files.entries), reloads {
            try perform(.reloadNetwork, waits: true)
            // A link loses its addresses for a moment. The waits that follow report a lasting loss.
            _ = Subprocess(
                ["/usr/lib/systemd/systemd-networkd-wait-online", "--any"], timeout: Limits.lease,
                on: loop)
        }
        return files.findings
    }

    private func networkFiles(_ network: NetworkSettings?, cards: [NetworkCard]) throws(Diagnostic)
        -> NetworkdFiles
    {
        NetworkdFiles(network, cards: cards, existing: try tree.names(in: NetworkdFiles.directory))
    }

    /// Whether any entry differed.
    @discardableResult
    private func writeChanged(_ entries: [Plan.Entry]) throws(Diagnostic) -> Bool {
        let writes = try tree.differing(among: entries)
        try write(writes)
        return !writes.isEmpty
    }

    /// A drive is read twice in a boot, and its errors are shown once.
    private func announce(_ errors: [String]) {
        let known = (try? tree.text(Provisioner.platformErrors)) ?? ""
        let new = errors.filter { !known.contains($0) }
        guard !new.isEmpty else { return }
        BootRun.console(new.map { "error: " + $0 })
        let text = known + new.map { $0 + "\n" }.joined()
        try? tree.write(
            Plan.Entry(
                path: Provisioner.platformErrors, content: .file(Array(text.utf8), mode: 0o644)))
    }
}
